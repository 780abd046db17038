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
 * Changes the signing key.
 *
 * <ol>
 *   <li>Write the new key to disk: a generated one, or use the one of the configured signer or file. A crash leaves the
 *       file, and the next rotation uses it.
 *   <li>Commit its entry in {@code _keys}. The old key keeps signing. After a crash the next rotation continues here.
 *   <li>Have the old key sign a checkpoint that covers this entry. This is the handover. Preparing a key ends here.
 *   <li>Retire the old key with an entry. From then on the new key signs.
 * </ol>
 *
 * <p>If no key can sign any more, one batch adds the new key and retires the others, and verifiers must be given the
 * new key. If the anchor is unknown or belongs to another history, the new key starts a new anchor, and the old one is
 * kept beside it.
 *
 * <p>In a cluster, {@link KeyCensus} decides which keys are lost. Only an operator retires keys while no member can
 * sign.
 *
 * <p>Threading: one thread at a time.
 */
final class KeyRotator {
    /** The command line knows this refusal by its first words, also from a server of an older release. */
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

    /** As {@code BlockDb.prepareKey}. */
    KeyRotation prepare(String author) throws IOException {
        NextKey next = introduceNext(author, true);
        return new KeyRotation(next.key().key(), List.of(), next.handover());
    }

    /** As {@code BlockDb.rotateKey}. */
    KeyRotation rotate(String author) throws IOException {
        NextKey next = introduceNext(author, false);
        LedgerKey added = next.key();
        LedgerKeys keys = checkpointer.keys();
        // Another member may hold a key that has this member's name.
        List<LedgerKey> retired = (isAlone() ? keys.active() : availableKeys(keys))
                .stream().filter(key -> key.sequence() < added.sequence()).toList();
        writes.commit(retirements(retired), author);
        if (checkpointer.files().has(added.key().keyId())) {
            checkpointer.files().leaveGiven();
        }
        signIfPossible();
        return new KeyRotation(added.key(), retired.stream().map(LedgerKey::key).toList(), next.handover());
    }

    /** @param handover null if no older key has signed its entry */
    private record NextKey(LedgerKey key, @Nullable Receipt handover) {}

    /**
     * Takes those of the first three steps that are left.
     *
     * @param prefersConfigured whether a new key in the settings takes the place of one that was prepared before
     */
    private NextKey introduceNext(String author, boolean prefersConfigured) throws IOException {
        open.checkWritable();
        KeyFiles files = checkpointer.files();
        ExternalSigner signer = files.signer();
        if (signer != null) {
            byte[] unused = signer.newest(); // It may have a new key. An interrupted rotation also needs it working.
        }
        LedgerKeys keys = checkpointer.keysToSign();
        Checkpointer.SignedCheckpoint newest = checkpointer.newest();
        Checkpoint before = newest == null ? null : newest.checkpoint();
        SigningKeySelector.SelectedKey old = SigningKeySelector.chooseOlder(files, keys, before);
        KeyHolder.test(old.holder(), old.key().key().publicKey());
        LedgerKey prepared = prefersConfigured && isConfiguredKeyNew(keys) ? null : prepared(keys, old.key());
        LedgerKey added = prepared != null ? prepared : add(keys, nameAfter(old.key()), List.of(), author);
        requireReadable(added); // The old key must not be retired for one that cannot sign.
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

    /** The key that an earlier call has added and that waits for the last step, or null. */
    private @Nullable LedgerKey prepared(LedgerKeys keys, LedgerKey signing) throws IOException {
        LedgerKey newest = null;
        for (LedgerKey key : availableKeys(keys)) {
            newest = keys.succeeds(key, signing) ? key : newest;
        }
        // A prepared key signs early if the old one is lost. A member retires that one by itself.
        boolean signsEarly = isAlone()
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
     * The name for the successor of a key. Verifiers count the keys of one name as one signer, and both keys are active
     * for a while. So the name stays, unless it is that of another member.
     */
    private String nameAfter(LedgerKey old) {
        return replication.get().otherNodes().contains(old.node()) ? node : old.node();
    }

    private boolean isAlone() {
        return replication.get().otherNodes().isEmpty();
    }

    /** @throws CannotSignException if the data directory has a file for the key, but with something else in it */
    private void requireReadable(LedgerKey key) throws IOException {
        if (checkpointer.files().has(key.key().keyId())) {
            SigningKey unused =
                    checkpointer.files().read(key.key().keyId(), key.key().origin());
        }
    }

    /** The rotation is complete. An outage of the new signer must not keep its result from the caller. */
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

    /** The active keys of this node whose private side is there, and was not stolen. */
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

    /** As {@code BlockDb.addNodeKey}. */
    long addNodeKey() throws IOException {
        open.checkWritable();
        LedgerKeys keys = checkpointer.keysToSign();
        List<LedgerKey> atHand = availableKeys(keys);
        if (atHand.isEmpty()) {
            return addFirstKey(keys).height();
        }
        if (checkpointer.needsAnchorOfOthers()) {
            return open.ledger().syncedBlocks() - 1;
        }
        LedgerKey own = atHand.get(0);
        if (!keys.maySign(own, signedSize())) {
            return own.height();
        }
        requireReadable(own);
        List<LedgerKey> missing = missing(keys, atHand);
        if (!missing.isEmpty() && !isAlone()) {
            checkpointer.files().requireSignersWorking();
            List<LedgerKey> lost = replication.get().census().lost(missing, true);
            if (!lost.isEmpty()) {
                writes.commit(retirements(lost));
            }
        }
        return -1;
    }

    /** Adds a key for a member that has none, if another member can introduce it. */
    private LedgerKey addFirstKey(LedgerKeys keys) throws IOException {
        checkpointer.files().requireSignersWorking(); // A key that cannot be reached is not lost.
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

    /** The active keys that have this node's name, but whose private side it does not have. */
    private List<LedgerKey> missing(LedgerKeys keys, List<LedgerKey> atHand) {
        return keys.active().stream()
                .filter(key -> key.node().equals(node) && !atHand.contains(key))
                .toList();
    }

    private long signedSize() throws IOException {
        Checkpointer.SignedCheckpoint newest = checkpointer.newest();
        return newest == null ? 0 : newest.checkpoint().treeSize();
    }

    /** Adds a new key under a name, and retires others in the same batch. */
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

    /** As {@code BlockDb.replaceLostKey}. */
    KeyRotation replaceLost(String author) throws IOException {
        open.checkWritable();
        ExternalSigner signer = checkpointer.files().signer();
        if (signer != null) {
            byte[] unused = signer.newest(); // It may have a new key, or have lost one.
        }
        KeyCensus census = replication.get().census();
        LedgerKeys keys = checkpointer.keysToSign();
        String helper = census.signer();
        if (helper != null && availableKeys(keys).isEmpty()) {
            checkpointer.beginIfMissing(keys.origin()); // A new member has not lost its anchor.
        }
        boolean forget = !knowsWhatWasSigned(keys);
        List<LedgerKey> lost = helper == null ? allActive(keys, census) : lostHere(keys, census, forget);
        VerifierKey key = add(keys, node, lost, author).key();
        if (checkpointer.files().has(key.keyId())) {
            checkpointer.files().leaveGiven();
        }
        if (forget) {
            checkpointer.startAnew(key);
        }
        if (helper == null) {
            signIfPossible(); // Otherwise the new key first needs its introduction.
        }
        return new KeyRotation(key, lost.stream().map(LedgerKey::key).toList(), null);
    }

    /**
     * The keys to retire if no member can sign. A new key signs without an introduction only if no older one is left.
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
     * The keys to retire if only this member cannot sign.
     *
     * @param forget whether its anchor is unusable
     * @throws IllegalArgumentException if it only waits for its key
     */
    private List<LedgerKey> lostHere(LedgerKeys keys, KeyCensus census, boolean forget) throws IOException {
        List<LedgerKey> atHand = availableKeys(keys);
        if (!forget && (atHand.isEmpty() || !keys.maySign(atHand.get(0), signedSize()))) {
            throw new IllegalArgumentException(
                    NOTHING_LOST + ": member " + census.signer() + " can sign, so this member gets a key by itself");
        }
        return Stream.concat(atHand.stream(), census.lost(missing(keys, atHand), false).stream())
                .toList();
    }

    /**
     * Whether the anchor is usable.
     *
     * @throws IllegalArgumentException if it is, and a key can sign, so that nothing is lost
     */
    private boolean knowsWhatWasSigned(LedgerKeys keys) throws IOException {
        Checkpointer.SignedCheckpoint newest;
        try {
            newest = checkpointer.newest();
        } catch (CannotSignException e) {
            checkpointer.requireMemoryReachable();
            return false;
        }
        LedgerKey there;
        try {
            there = SigningKeySelector.chooseOlder(
                            checkpointer.files(), keys, newest == null ? null : newest.checkpoint())
                    .key();
        } catch (CannotSignException e) {
            return true;
        }
        throw new IllegalArgumentException(NOTHING_LOST + ": key " + there.key().keyId()
                + " can sign; 'key rotate' replaces it in a way that verifiers can follow");
    }

    private List<Operation> retirements(List<LedgerKey> keys) {
        List<Operation> operations = new ArrayList<>();
        for (LedgerKey key : keys) {
            operations.add(new Operation.RetireKey(key.key(), key.node()));
        }
        return operations;
    }

    /**
     * Returns a key that the ledger never had: the configured one, one that an interrupted rotation left, or a new one.
     * With a signer it is never a key file.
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
            SigningKey drawn = KeyFiles.generate(environment.randomness());
            VerifierKey key = drawn.verifierKey(origin);
            if (keys.find(key.keyId()) == null && !files.has(key.keyId())) {
                files.write(key.keyId(), drawn);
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
