package io.blockdb.db.signing;

import io.blockdb.db.CannotSignException;
import io.blockdb.db.KeyRotation;
import io.blockdb.db.LedgerKey;
import io.blockdb.db.Operation;
import io.blockdb.db.Options;
import io.blockdb.db.Replication;
import io.blockdb.db.index.OpenLedger;
import io.blockdb.io.Environment;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.KeyHolder;
import io.blockdb.proof.Origin;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.SigningKey;
import io.blockdb.proof.VerifierKey;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Rotates the signing key. The database can sign after each step:
 * <ol>
 *   <li>Generate the new key and write it to disk, or take it from the external signer or the configured key file.
 *       After a crash, the next rotation reuses the file.
 *   <li>Commit the key's entry in {@code _keys}. The old key keeps signing. After a crash, the next rotation resumes
 *       from here.
 *   <li>Have the old key sign a checkpoint that covers this entry. This endorsement is the <i>handover</i>.
 *       {@link #prepare} stops here.
 *   <li>Commit an entry that retires the old key. From then on the new key signs.
 * </ol>
 *
 * <p>If no key can sign any more, {@link #replaceLost} adds the new key and retires the others in one batch, and
 * verifiers must be given the new key directly. If the anchor file is unusable or the ledger does not extend its
 * checkpoint, a new anchor file is started, and the old one is kept beside it.
 *
 * <p>In a cluster, {@link KeyCensus} determines which keys are lost. While no member can sign, only an operator may
 * retire keys.
 *
 * <p>Threading: not thread-safe. {@link SigningService} serialises the calls.
 */
final class KeyRotator {
    /**
     * The start of the message that rejects replacing a key that is not lost. The command line matches these words,
     * also in responses of older servers, so they must not change.
     */
    private static final String NOTHING_LOST = "no key is lost";

    private final OpenLedger open;
    private final SystemTableWriter writes;
    private final Checkpointer checkpointer;
    private final ReceiptFactory receipts;
    private final Environment environment;
    private final String node;
    private final Supplier<Replication> replication;

    KeyRotator(
            OpenLedger open,
            SystemTableWriter writes,
            Checkpointer checkpointer,
            ReceiptFactory receipts,
            Options options,
            Supplier<Replication> replication) {
        this.open = open;
        this.receipts = receipts;
        this.writes = writes;
        this.checkpointer = checkpointer;
        this.environment = options.environment();
        this.node = options.nodeName();
        this.replication = replication;
    }

    /**
     * Adds the next signing key and has the old key endorse it, without retiring the old key. Repeating the call
     * returns the same key.
     */
    KeyRotation prepare(String author) throws IOException {
        NextKey next = introduceNext(author, true);
        return new KeyRotation(next.key().key(), List.of(), next.handover());
    }

    /**
     * Completes a key rotation: adds and endorses a new key unless one is prepared, and then retires this node's older
     * keys.
     */
    KeyRotation rotate(String author) throws IOException {
        NextKey next = introduceNext(author, false);
        LedgerKey added = next.key();
        LedgerKeys keys = checkpointer.keys();
        // In a cluster, retire only keys that this member holds: another member may hold a key with this member's name.
        List<LedgerKey> retired = (isStandalone() ? keys.active() : availableKeys(keys))
                .stream().filter(key -> key.sequence() < added.sequence()).toList();
        writes.commit(retirements(retired), author);
        if (checkpointer.files().has(added.key().keyId())) {
            checkpointer.files().leaveGiven();
        }
        signIfPossible();
        return new KeyRotation(added.key(), retired.stream().map(LedgerKey::key).toList(), next.handover());
    }

    /**
     * A key that was added to the ledger to succeed the signing key.
     *
     * @param handover the receipt of the key's entry under a checkpoint signed by an older key; null if no older key
     *     signed the checkpoint
     */
    private record NextKey(LedgerKey key, @Nullable Receipt handover) {}

    /**
     * Generates the next key, commits its entry and has the old key endorse it, skipping the steps that an earlier call
     * completed. It first fetches the external signer's public keys again, since there may be a new one, and so fails
     * early if the signer is down.
     *
     * @param prefersConfigured whether a newly configured key takes precedence over one that was prepared earlier
     */
    private NextKey introduceNext(String author, boolean prefersConfigured) throws IOException {
        open.checkWritable();
        KeyFiles files = checkpointer.files();
        ExternalSigner signer = files.signer();
        if (signer != null) {
            byte[] unused = signer.newest();
        }
        LedgerKeys keys = checkpointer.keysToSign();
        Checkpointer.SignedCheckpoint newest = checkpointer.newest();
        Checkpoint before = newest == null ? null : newest.checkpoint();
        SigningKeySelector.SelectedKey old = SigningKeySelector.chooseOlder(files, keys, before);
        KeyHolder.test(old.holder(), old.key().key().publicKey());
        LedgerKey prepared = prefersConfigured && isConfiguredKeyNew(keys) ? null : prepared(keys, old.key());
        LedgerKey added = prepared != null ? prepared : add(keys, nameAfter(old.key()), List.of(), author);
        requireReadable(added); // The old key must not be retired in favour of a key that cannot sign.
        Checkpoint cover = before;
        if (cover == null || cover.treeSize() <= added.height()) {
            cover = checkpointer.checkpoint();
        }
        List<VerifierKey> older = checkpointer.keys().all().stream()
                .filter(key -> key.sequence() < added.sequence())
                .map(LedgerKey::key)
                .toList();
        boolean signedByOlder = CheckpointSignatures.problem(cover, older) == null;
        return new NextKey(added, signedByOlder ? receipts.of(added.sequence(), cover) : null);
    }

    /** Returns the key that an earlier call added and whose predecessor is not retired yet, or null. */
    private @Nullable LedgerKey prepared(LedgerKeys keys, LedgerKey signing) throws IOException {
        LedgerKey newest = null;
        for (LedgerKey key : availableKeys(keys)) {
            newest = keys.succeeds(key, signing) ? key : newest;
        }
        // If the old private key is lost, the prepared key is already signing, and the rotation still has to retire the
        // old one. A cluster member does that automatically.
        boolean signsEarly = isStandalone()
                && keys.active().stream()
                        .anyMatch(
                                old -> keys.succeeds(signing, old) && old.node().equals(signing.node()));
        return newest == null && signsEarly ? signing : newest;
    }

    private boolean isConfiguredKeyNew(LedgerKeys keys) throws IOException {
        VerifierKey configured = checkpointer.files().configuredKey(keys.origin());
        return configured != null && keys.find(configured.keyId()) == null;
    }

    /**
     * Returns the node name for the successor of a key. Both keys are active for a while, and verifiers count the keys
     * of one name as one signer. So the successor inherits the old name, unless that is another member's.
     */
    private String nameAfter(LedgerKey old) {
        return replication.get().otherNodes().contains(old.node()) ? node : old.node();
    }

    private boolean isStandalone() {
        return replication.get().otherNodes().isEmpty();
    }

    /**
     * Checks that the key's file in the data directory, if there is one, contains that key.
     *
     * @throws CannotSignException if the file contains something else
     */
    private void requireReadable(LedgerKey key) throws IOException {
        if (checkpointer.files().has(key.key().keyId())) {
            SigningKey unused =
                    checkpointer.files().read(key.key().keyId(), key.key().origin());
        }
    }

    /**
     * Signs a checkpoint after a completed key change, but ignores an outage of the external signer, so that the caller
     * still gets the result of the change.
     */
    private void signIfPossible() throws IOException {
        try {
            checkpointer.checkpoint();
        } catch (CannotSignException e) {
            ExternalSigner signer = checkpointer.files().signer();
            if (signer == null || signer.failure() == null) {
                throw e;
            }
        }
    }

    /** Returns this node's active keys whose private key is available and not compromised, oldest first. */
    private List<LedgerKey> availableKeys(LedgerKeys keys) throws IOException {
        SigningKey given = checkpointer.files().readGiven();
        String givenId = given == null ? "" : given.verifierKey(keys.origin()).keyId();
        List<LedgerKey> found = new ArrayList<>();
        for (LedgerKey key : keys.active()) {
            if (checkpointer.files().isStolen(key.key())) {
                continue;
            }
            String id = key.key().keyId();
            if (id.equals(givenId)
                    || checkpointer.files().has(id)
                    || checkpointer.files().outsideWith(key.key()) != null) {
                found.add(key);
            }
        }
        return found;
    }

    /**
     * Adds a key for a cluster member that has no usable one. If the member can sign, retires any lost keys that bear
     * its name instead.
     *
     * @return the height of a block that another member's checkpoint must cover before this member can sign; -1 if it
     *     can sign already
     */
    long addNodeKey() throws IOException {
        open.checkWritable();
        LedgerKeys keys = checkpointer.keysToSign();
        List<LedgerKey> available = availableKeys(keys);
        if (available.isEmpty()) {
            return addFirstKey(keys).height();
        }
        if (checkpointer.needsAnchorOfOthers()) {
            return open.ledger().syncedBlocks() - 1;
        }
        LedgerKey own = available.get(0);
        if (!keys.maySign(own, signedSize())) {
            return own.height();
        }
        requireReadable(own);
        List<LedgerKey> missing = missing(keys, available);
        if (!missing.isEmpty() && !isStandalone()) {
            checkpointer.files().requireSignersWorking();
            List<LedgerKey> lost = replication.get().census().lost(missing, true);
            if (!lost.isEmpty()) {
                writes.commit(retirements(lost));
            }
        }
        return -1;
    }

    /** Adds a key for a member that has none. Fails unless another member can sign, and so endorse the key. */
    private LedgerKey addFirstKey(LedgerKeys keys) throws IOException {
        checkpointer.files().requireSignersWorking(); // A key in an unreachable signer must not be treated as lost.
        KeyCensus census = replication.get().census();
        if (!census.others().isEmpty()) {
            checkpointer.beginIfMissing(keys.origin());
        }
        if (census.signer() == null) {
            throw new CannotSignException(
                    census.silent().isEmpty()
                            ? "no member has a key that can sign. " + SigningKeySelector.WHEN_NOBODY_SIGNS
                            : "this member has no key, and no member that answers can introduce one. Start "
                                    + String.join(" and ", census.silent()));
        }
        return add(keys, node, census.lost(missing(keys, List.of()), false), "");
    }

    /** Returns the active keys that bear this node's name, but are not among the {@code available} ones. */
    private List<LedgerKey> missing(LedgerKeys keys, List<LedgerKey> available) {
        return keys.active().stream()
                .filter(key -> key.node().equals(node) && !available.contains(key))
                .toList();
    }

    private long signedSize() throws IOException {
        Checkpointer.SignedCheckpoint newest = checkpointer.newest();
        return newest == null ? 0 : newest.checkpoint().treeSize();
    }

    /** Adds a new key under the node name {@code name}, and retires the {@code lost} keys in the same batch. */
    private LedgerKey add(LedgerKeys keys, String name, List<LedgerKey> lost, String author) throws IOException {
        VerifierKey key = newKey(keys);
        List<Operation> operations = new ArrayList<>();
        operations.add(new Operation.AddKey(key, name));
        operations.addAll(retirements(lost));
        writes.commit(operations, author);
        LedgerKey added = checkpointer.keys().find(key.keyId());
        if (added == null) {
            throw new IllegalStateException("key " + key.keyId() + " was added but cannot be found");
        }
        return added;
    }

    /**
     * Adds a new key and retires the unusable ones when this node cannot sign, because its private keys are lost or its
     * anchor file is unusable. In the latter case, it also starts a new anchor file.
     */
    KeyRotation replaceLost(String author) throws IOException {
        open.checkWritable();
        ExternalSigner signer = checkpointer.files().signer();
        if (signer != null) {
            byte[] unused = signer.newest(); // Refresh the signer's keys, since it may have gained or lost one.
        }
        KeyCensus census = replication.get().census();
        LedgerKeys keys = checkpointer.keysToSign();
        String signingMember = census.signer();
        // A new member never had an anchor file, so a missing file is not a loss.
        if (signingMember != null && availableKeys(keys).isEmpty()) {
            checkpointer.beginIfMissing(keys.origin());
        }
        boolean anchorUnusable = !isAnchorUsable(keys);
        List<LedgerKey> lost = signingMember == null ? allActive(keys, census) : lostHere(keys, census, anchorUnusable);
        VerifierKey key = add(keys, node, lost, author).key();
        if (checkpointer.files().has(key.keyId())) {
            checkpointer.files().leaveGiven();
        }
        if (anchorUnusable) {
            checkpointer.startAnew(key);
        }
        if (signingMember == null) {
            signIfPossible(); // If another member can sign, the new key awaits that member's endorsement instead.
        }
        return new KeyRotation(key, lost.stream().map(LedgerKey::key).toList(), null);
    }

    /**
     * Returns all active keys, to be retired when no member can sign. A new key may sign without an endorsement only if
     * no older key stays active. Fails while any member's keys are unknown.
     */
    private static List<LedgerKey> allActive(LedgerKeys keys, KeyCensus census) throws CannotSignException {
        if (!census.silent().isEmpty()) {
            throw new CannotSignException("nothing was changed, because a member that does not serve may have a key"
                    + " that can sign: " + String.join(", ", census.silent())
                    + ". Start it, or take it out with 'cluster remove'. Then repeat this command");
        }
        return keys.all().stream().filter(LedgerKey::active).toList();
    }

    /**
     * Returns the keys to retire when this member cannot sign, but another one can.
     *
     * @param anchorUnusable whether this member's anchor file is missing, invalid or from a forked history
     * @throws IllegalArgumentException if the member is merely waiting for its key to be added or endorsed
     */
    private List<LedgerKey> lostHere(LedgerKeys keys, KeyCensus census, boolean anchorUnusable) throws IOException {
        List<LedgerKey> available = availableKeys(keys);
        if (!anchorUnusable && (available.isEmpty() || !keys.maySign(available.get(0), signedSize()))) {
            throw new IllegalArgumentException(
                    NOTHING_LOST + ": member " + census.signer() + " can sign, so this member gets a key by itself");
        }
        return Stream.concat(available.stream(), census.lost(missing(keys, available), false).stream())
                .toList();
    }

    /**
     * Returns whether the anchor file is valid and the ledger extends its checkpoint.
     *
     * @throws IllegalArgumentException if that is so and a key can sign, so that there is nothing to replace
     */
    private boolean isAnchorUsable(LedgerKeys keys) throws IOException {
        Checkpointer.SignedCheckpoint newest;
        try {
            newest = checkpointer.newest();
        } catch (CannotSignException e) {
            checkpointer.requireMemoryReachable();
            return false;
        }
        LedgerKey usable;
        try {
            usable = SigningKeySelector.chooseOlder(
                            checkpointer.files(), keys, newest == null ? null : newest.checkpoint())
                    .key();
        } catch (CannotSignException e) {
            return true;
        }
        throw new IllegalArgumentException(NOTHING_LOST + ": key "
                + usable.key().keyId() + " can sign; 'key rotate' replaces it in a way that verifiers can follow");
    }

    private List<Operation> retirements(List<LedgerKey> keys) {
        List<Operation> operations = new ArrayList<>();
        for (LedgerKey key : keys) {
            operations.add(new Operation.RetireKey(key.key(), key.node()));
        }
        return operations;
    }

    /**
     * Returns a key that the ledger has never had: the configured one, one left by an interrupted rotation, or a newly
     * generated one. If an external signer is configured, the key always comes from it.
     */
    private VerifierKey newKey(LedgerKeys keys) throws IOException {
        KeyFiles files = checkpointer.files();
        Origin origin = keys.origin();
        ExternalSigner signer = files.signer();
        if (signer != null) {
            return newKeyOf(signer, keys);
        }
        SigningKey given = files.readGiven();
        if (given != null
                && keys.find(given.verifierKey(origin).keyId()) == null
                && !files.isStolen(given.verifierKey(origin))) {
            return given.verifierKey(origin);
        }
        SigningKey left = files.unpublished(keys);
        if (left != null) {
            return left.verifierKey(origin);
        }
        for (; ; ) {
            SigningKey generated = KeyFiles.generate(environment.randomness());
            VerifierKey key = generated.verifierKey(origin);
            if (keys.find(key.keyId()) == null && !files.has(key.keyId())) {
                files.write(key.keyId(), generated);
                return key;
            }
        }
    }

    private VerifierKey newKeyOf(ExternalSigner signer, LedgerKeys keys) throws IOException {
        VerifierKey key = VerifierKey.of(keys.origin(), signer.newest());
        if (checkpointer.files().isStolen(key)) {
            throw new CannotSignException(
                    "key " + key.keyId() + " of the signer " + signer + " was compromised; give the signer a new one");
        }
        LedgerKey known = keys.find(key.keyId());
        if (known == null) {
            return key;
        }
        if (!keys.active().contains(known)) {
            throw SigningKeySelector.taken(signer, known);
        }
        throw new CannotSignException("the signer " + signer + " has no newer key than " + key.keyId()
                + ", which the ledger has already. Rotate the key in Vault first. To move to another signer or to a"
                + " key file, configure this one as previous signer.");
    }
}
