package io.blockdb.db.signing;

import io.blockdb.db.CannotSignException;
import io.blockdb.db.KeyRotation;
import io.blockdb.db.LedgerKey;
import io.blockdb.db.Operation;
import io.blockdb.db.Options;
import io.blockdb.db.index.OpenLedger;
import io.blockdb.io.Environment;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.KeyHolder;
import io.blockdb.proof.Origin;
import io.blockdb.proof.SigningKey;
import io.blockdb.proof.VerifierKey;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Changes the signing key.
 *
 * <ol>
 * <li>Write the new key to disk: a generated one, or use the one of the configured signer or file. A crash leaves the
 *   file, and the next rotation uses it.
 * <li>Commit its entry in {@code _keys}. The old key keeps signing. After a crash the next rotation continues here.
 * <li>Have the old key sign a checkpoint that covers this entry. This is the handover.
 * <li>Retire the old key with an entry. From then on the new key signs.
 * </ol>
 *
 * <p>If no key can sign any more, one batch adds the new key and retires the others, and verifiers must be given the
 * new key. If the anchor is unknown or belongs to another history, the new key starts a new anchor, and the old one is
 * kept beside it.
 *
 * <p>Threading: one thread at a time.
 */
final class KeyRotator {
    private final OpenLedger open;
    private final SystemTableWriter writes;
    private final Checkpointer checkpointer;
    private final ReceiptFactory receipts;
    private final Environment environment;
    private final String node;

    KeyRotator(
            OpenLedger open,
            SystemTableWriter writes,
            Checkpointer checkpointer,
            ReceiptFactory receipts,
            Options options) {
        this.open = open;
        this.receipts = receipts;
        this.writes = writes;
        this.checkpointer = checkpointer;
        this.environment = options.environment();
        this.node = options.nodeName();
    }

    /** As {@code BlockDb.rotateKey}. */
    KeyRotation rotate() throws IOException {
        open.checkWritable();
        ExternalSigner signer = checkpointer.files().signer();
        if (signer != null) {
            byte[] unused = signer.newest(); // It may have a new key. An interrupted rotation also needs it working.
        }
        LedgerKeys keys = checkpointer.keysToSign();
        Checkpointer.SignedCheckpoint newest = checkpointer.newest();
        Checkpoint before = newest == null ? null : newest.checkpoint();
        SigningKeySelector.SelectedKey old = SigningKeySelector.chooseOlder(checkpointer.files(), keys, before);
        KeyHolder.test(old.holder(), old.key().key().publicKey());
        List<LedgerKey> atHand = availableKeys(keys);
        // With more than one key, a rotation was interrupted after its second step.
        LedgerKey added = atHand.size() > 1 ? atHand.get(atHand.size() - 1) : add(keys);
        Checkpoint cover = before;
        if (cover == null || cover.treeSize() <= added.height()) {
            cover = checkpointer.checkpoint();
        }
        List<LedgerKey> older = new ArrayList<>(checkpointer.keys().all());
        older.removeIf(key -> key.sequence() >= added.sequence());
        boolean signedByOlder = CheckpointSignatures.problem(
                        cover, older.stream().map(LedgerKey::key).toList())
                == null;
        List<LedgerKey> retired = checkpointer.keys().active().stream()
                .filter(key -> key.sequence() < added.sequence())
                .toList();
        writes.commit(retirements(retired));
        if (checkpointer.files().has(added.key().keyId())) {
            checkpointer.files().leaveGiven();
        }
        signIfPossible();
        return new KeyRotation(
                added.key(),
                retired.stream().map(LedgerKey::key).toList(),
                signedByOlder ? receipts.of(added.sequence(), cover) : null);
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

    /** The active keys of this node whose private side is there. */
    private List<LedgerKey> availableKeys(LedgerKeys keys) throws IOException {
        SigningKey given = checkpointer.files().readGiven();
        String givenId = given == null ? "" : given.verifierKey(keys.origin()).keyId();
        List<LedgerKey> found = new ArrayList<>();
        for (LedgerKey key : keys.active()) {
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
        LedgerKey own;
        if (atHand.isEmpty()) {
            checkpointer.files().requireSignersWorking(); // A key that cannot be reached is not lost.
            List<LedgerKey> lost = keys.active();
            if (keys.all().stream().filter(LedgerKey::active).allMatch(lost::contains)) {
                throw new CannotSignException(
                        "every key that could introduce a new one is lost; 'key rotate --lost' adds one, which verifiers"
                                + " must be given by hand");
            }
            VerifierKey key = newKey(keys);
            checkpointer.beginIfMissing(keys.origin());
            List<Operation> operations = new ArrayList<>();
            operations.add(new Operation.AddKey(key, node));
            operations.addAll(retirements(lost));
            writes.commit(operations);
            keys = checkpointer.keys();
            own = requireAdded(keys, key);
        } else if (checkpointer.needsAnchorOfOthers()) {
            return open.ledger().syncedBlocks() - 1;
        } else {
            own = atHand.get(0);
        }
        Checkpointer.SignedCheckpoint newest = checkpointer.newest();
        return keys.maySign(own, newest == null ? 0 : newest.checkpoint().treeSize()) ? -1 : own.height();
    }

    private LedgerKey add(LedgerKeys keys) throws IOException {
        VerifierKey key = newKey(keys);
        writes.commit(List.of(new Operation.AddKey(key, node)));
        return requireAdded(checkpointer.keys(), key);
    }

    private static LedgerKey requireAdded(LedgerKeys keys, VerifierKey key) {
        LedgerKey added = keys.find(key.keyId());
        if (added == null) {
            throw new IllegalStateException("key " + key.keyId() + " was added but cannot be found");
        }
        return added;
    }

    /** As {@code BlockDb.replaceLostKey}. */
    KeyRotation replaceLost() throws IOException {
        open.checkWritable();
        ExternalSigner signer = checkpointer.files().signer();
        if (signer != null) {
            byte[] unused = signer.newest(); // It may have a new key, or have lost one.
        }
        LedgerKeys keys = checkpointer.keysToSign();
        boolean forget = !knowsWhatWasSigned(keys);
        List<LedgerKey> lost = keys.active();
        List<Operation> operations = new ArrayList<>();
        VerifierKey key = newKey(keys);
        operations.add(new Operation.AddKey(key, node));
        operations.addAll(retirements(lost));
        writes.commit(operations);
        if (checkpointer.files().has(key.keyId())) {
            checkpointer.files().leaveGiven();
        }
        if (forget) {
            checkpointer.startAnew(key);
        }
        signIfPossible();
        return new KeyRotation(key, lost.stream().map(LedgerKey::key).toList(), null);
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
        throw new IllegalArgumentException("no key is lost: key " + there.key().keyId()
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
        if (given != null && keys.find(given.verifierKey(origin).keyId()) == null) {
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

    private static VerifierKey newKeyOf(ExternalSigner signer, LedgerKeys keys) throws IOException {
        VerifierKey key = VerifierKey.of(keys.origin(), signer.newest());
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
