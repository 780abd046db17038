package io.blockdb.db.signing;

import io.blockdb.base.Hash;
import io.blockdb.base.LedgerPoint;
import io.blockdb.db.CannotSignException;
import io.blockdb.db.LedgerKey;
import io.blockdb.db.Options;
import io.blockdb.db.Replication;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.db.index.OpenLedger;
import io.blockdb.ledger.Ledger;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.MerkleTree;
import io.blockdb.proof.Origin;
import io.blockdb.proof.StateConfirmation;
import io.blockdb.proof.VerifierKey;
import io.blockdb.proof.evidence.EntryCount;
import java.io.IOException;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Signs checkpoints of an open database.
 *
 * <ol>
 *   <li>Read the newest signed checkpoint from the anchor ({@link LocalAnchor}). If the ledger is shorter than that, or
 *       has another root there, its history is another one, and nothing is signed.
 *   <li>Choose a key ({@link SigningKeySelector}).
 *   <li>Sync the part of the ledger to be signed.
 *   <li>Read the blocks since the newest signature back from the disk and recompute their hashes
 *       ({@link ReadBackVerifier}). This happens in slices, so that other callers wait for one slice at most.
 *   <li>Wait for the {@link Replication} to agree. In a cluster, a majority of the members must have the same root.
 *   <li>Sign the tree, write the anchor, and only then return the checkpoint. Each tree size is signed once.
 * </ol>
 *
 * <p>Callers that wait share these steps: the first one signs all that was written by then.
 *
 * <p>Threading: any thread.
 */
final class Checkpointer {
    /** Number of bytes that are read back while holding the lock. */
    private static final long SLICE_BYTES = 8 << 20;

    private final OpenLedger open;
    private final Ledger ledger;
    private final Options options;
    private final @Nullable Replication replication;
    private final KeyFiles files;
    private final LocalAnchor memory;
    private final SigningLock lock;
    private final ReceiptBlockCache cache;

    /** Whether the anchor was read. Guarded by {@link #lock}. */
    private boolean remembered;

    /** Set with {@link #lock} held; null until the first blocks are read back. */
    private volatile @Nullable ReadBackVerifier readBack;

    /**
     * Held while {@link #readBack} is used, and never while a signer or the cluster is asked. Taken after
     * {@link #lock}.
     */
    private final Lock reading = new ReentrantLock(true);

    /** The newest signed checkpoint, once the anchor was read. */
    private volatile @Nullable SignedCheckpoint newest;

    /** The newest checkpoint that this object has signed itself. */
    private volatile @Nullable Checkpoint signedHere;

    private volatile @Nullable LedgerKeys lastKeys;

    /**
     * A checkpoint that was signed and recorded in the anchor.
     *
     * @param entries number of entries in its blocks
     */
    record SignedCheckpoint(Checkpoint checkpoint, long entries) {
        boolean covers(long blocks) {
            return checkpoint.treeSize() >= blocks;
        }
    }

    /** @param replication null if this database signs nothing */
    Checkpointer(
            OpenLedger open,
            CompromisedKeys thefts,
            Options options,
            DataDirectory directory,
            @Nullable Replication replication,
            ReceiptBlockCache cache) {
        this.open = open;
        this.ledger = open.ledger();
        this.options = options;
        this.replication = replication;
        this.cache = cache;
        this.files = KeyFiles.toSign(directory, options, thefts);
        this.lock = new SigningLock(files.signers());
        this.memory = LocalAnchor.of(directory, options);
    }

    /** The private keys. */
    KeyFiles files() {
        return files;
    }

    /** The ledger's keys as readers see them. */
    LedgerKeys keys() throws IOException {
        return keysAmong(open.entries());
    }

    private LedgerKeys keysAmong(long entries) throws IOException {
        Set<String> others = replication == null ? Set.of() : replication.otherNodes();
        LedgerKeys keys = LedgerKeys.read(
                open,
                entries,
                options.nodeName(),
                key -> others.isEmpty()
                        || key.node().equals(options.nodeName())
                        || files.has(key.key().keyId())
                        || (!others.contains(key.node()) && files.outsideWith(key.key()) != null)
                        || isGiven(key),
                lastKeys);
        lastKeys = keys;
        return keys;
    }

    private boolean isGiven(LedgerKey key) {
        try {
            return files.isGiven(key.key());
        } catch (IOException e) {
            return false; // Choosing the key reports a file that cannot be read.
        }
    }

    /**
     * Chooses the key for the first blocks. They may include the retirement of a key before readers see it. That key
     * must not sign them, because verifiers refuse its signatures on trees that end after its retirement.
     */
    private SigningKeySelector.SelectedKey choose(LedgerKeys visible, long blocks, @Nullable Checkpoint known)
            throws IOException {
        if (!visible.isRotating()) {
            return SigningKeySelector.choose(files, visible, known);
        }
        long entries;
        Lock appending = open.index().commitLock();
        appending.lock(); // The index gets a block after the ledger.
        try {
            entries = Math.max(open.entries(), ledger.pointAt(blocks).entries());
        } finally {
            appending.unlock();
        }
        return SigningKeySelector.choose(files, keysAmong(entries), known);
    }

    /** As {@link #keys}, after the signers have said which keys they have. */
    LedgerKeys keysToSign() throws IOException {
        files.learn();
        return keys();
    }

    /**
     * The newest signed checkpoint, or null if there is none. Signs nothing.
     *
     * @throws CannotSignException if it is unknown what was signed, or if it belongs to another history
     */
    @Nullable
    SignedCheckpoint newest() throws IOException {
        SignedCheckpoint known = newest;
        if (known != null && newestSize() == known.checkpoint().treeSize()) {
            return known;
        }
        lock.lockForRequest();
        try {
            remembered &= !options.readOnly();
            return remembered(keys());
        } catch (CannotSignException e) {
            // Another process may have signed blocks that this one has not seen yet.
            if (!open.refresh()) {
                throw e;
            }
            return remembered(keys());
        } finally {
            lock.unlock();
        }
    }

    /** Size of the newest signed tree according to the anchor, without checking it; 0 if none was signed. */
    long newestSize() throws IOException {
        SignedCheckpoint known = newest;
        if (known != null && !options.readOnly()) {
            return known.checkpoint().treeSize();
        }
        long size = memory.statedSize();
        LedgerPoint head = ledger.head();
        if (options.readOnly() && size > (head == null ? 0 : head.blocks())) {
            open.refresh(); // Another process has signed what it has written since.
        }
        return size;
    }

    /** Reads the anchor once and compares it with the ledger. */
    private @Nullable SignedCheckpoint remembered(LedgerKeys keys) throws IOException {
        if (!remembered) {
            Checkpoint found = memory.newest(keys);
            if (found != null) {
                requireExtends(found);
                if (!options.readOnly()) {
                    memory.remember(found);
                }
            }
            newest = found == null
                    ? null
                    : new SignedCheckpoint(
                            found, ledger.pointAt(found.treeSize()).entries());
            remembered = true;
        }
        return newest;
    }

    private void requireExtends(Checkpoint signed) throws IOException {
        requireExtends(signed.treeSize(), signed.root());
    }

    private void requireExtends(long size, Hash root) throws IOException {
        LedgerPoint head = ledger.head();
        long blocks = head == null ? 0 : head.blocks();
        String difference = null;
        if (size > blocks) {
            difference = "the ledger has " + blocks + " blocks, a checkpoint of " + size + " was signed";
        } else if (!ledger.tree().rootAt(size).equals(root)) {
            difference = "the first " + size + " blocks have the root "
                    + ledger.tree().rootAt(size) + ", signed was " + root;
        }
        if (difference != null) {
            throw new CannotSignException(
                    "this ledger does not extend the newest signed checkpoint, so nothing is signed: " + difference
                            + ". It may have been restored from a backup and then continued differently. Restore the"
                            + " ledger that was signed. If it is permanently lost, 'key rotate --lost' continues with"
                            + " a new key, which verifiers must be given.");
        }
    }

    /**
     * Returns a checkpoint that covers all writes completed before the call, signing one if necessary. May take long,
     * because all blocks that were not signed yet are read back.
     *
     * @throws CannotSignException if nothing can be signed; the message says why
     * @throws IOException if the blocks cannot be read or are damaged, or if the anchor cannot be written
     */
    Checkpoint checkpoint() throws IOException {
        return covering(requireHead().blocks(), true);
    }

    /** As {@link #checkpoint}, but signs nothing if there are no new writes or {@code stopped} returns true. */
    void checkpointUnless(BooleanSupplier stopped) throws IOException {
        LedgerPoint end = ledger.head();
        boolean done = end == null || covers(newest, end);
        while (end != null && !done && !stopped.getAsBoolean()) {
            lock.lock(); // The background thread is never turned away.
            try {
                done = step(end.blocks()) != null;
            } finally {
                lock.unlock();
            }
        }
    }

    /** Remembers that nothing was signed, if nothing is remembered. A node that never had a key has never signed. */
    void beginIfMissing(Origin origin) throws IOException {
        lock.lock();
        try {
            memory.beginIfMissing(origin);
        } finally {
            lock.unlock();
        }
    }

    /** Whether this is a new or wiped member. It gets its key and its anchor when it has joined. */
    boolean isJoining() throws IOException {
        if (newest != null
                || replication == null
                || replication.leads()
                || !memory.each().isEmpty()) {
            return false;
        }
        for (LedgerKey key : keys().active()) {
            if (files.holds(key.key())) {
                return false;
            }
        }
        return true;
    }

    /**
     * Whether this is a member whose key has outlived its disk. It has signed only what a majority had, so a new
     * checkpoint of another member extends all of that, and can replace the lost anchor.
     */
    boolean needsAnchorOfOthers() throws IOException {
        return !files.signers().isEmpty()
                && replication != null
                && !replication.otherNodes().isEmpty()
                && memory.each().isEmpty();
    }

    /**
     * Remembers a checkpoint that another node signed. From then on this node extends it, and signs with a key that it
     * covers.
     *
     * @throws CannotSignException if it belongs to another ledger, or covers more than this database has
     */
    void accept(Checkpoint signed) throws IOException {
        lock.lock();
        try {
            LedgerKeys keys = keys();
            String problem =
                    signed.origin().equals(keys.origin()) ? keys.problemOf(signed) : "it belongs to another ledger";
            if (problem != null) {
                throw new CannotSignException("the checkpoint of another node cannot be used: " + problem);
            }
            requireExtends(signed);
            // After a power failure, the anchor counts as evidence that these blocks were on the disk.
            if (ledger.syncedBlocks() < signed.treeSize()) {
                open.sync();
            }
            if (needsAnchorOfOthers()) {
                memory.remember(signed);
            }
            SignedCheckpoint known = remembered(keys);
            if (known == null || known.checkpoint().treeSize() < signed.treeSize()) {
                memory.remember(signed);
                newest = new SignedCheckpoint(
                        signed, ledger.pointAt(signed.treeSize()).entries());
            }
        } finally {
            lock.unlock();
        }
    }

    /**
     * Signs the tree of another node, if this database has the same blocks. They are read back first, as for every
     * signature.
     *
     * @throws CannotSignException if nothing can be signed, or that tree contradicts this ledger
     */
    Checkpoint cosign(long blocks, Hash root) throws IOException {
        requireExtends(blocks, root);
        // The newest checkpoint may be one that was accepted from another member. Then it is not the answer.
        Checkpoint known = covering(blocks);
        return Objects.equals(known, signedHere) && known.treeSize() == blocks ? known : signAgain(known, blocks, root);
    }

    /** Signs a tree of at least this many blocks, with a confirmation. The anchor never gets that line. */
    Checkpoint confirm(StateConfirmation confirmation, long blocks) throws IOException {
        Checkpoint known = covering(blocks);
        return confirm(known, known, confirmation);
    }

    /** As {@link #cosign(long, Hash)}, with a confirmation. */
    Checkpoint cosign(Checkpoint other, StateConfirmation confirmation) throws IOException {
        requireExtends(other);
        return confirm(covering(other.treeSize()), other, confirmation);
    }

    private Checkpoint confirm(Checkpoint known, Checkpoint tree, StateConfirmation confirmation) throws IOException {
        SigningKeySelector.SelectedKey chosen = choose(keys(), tree.treeSize(), known);
        return Checkpoint.sign(chosen.key().key(), tree.treeSize(), tree.root(), confirmation, chosen.holder());
    }

    /**
     * Signs the hash of a part of an evidence file, with a checkpoint of this ledger. The anchor never gets that line.
     */
    Checkpoint seal(Checkpoint tree, Hash contents) throws IOException {
        requireExtends(tree);
        Checkpoint known = covering(tree.treeSize());
        SigningKeySelector.SelectedKey chosen = choose(keysToSign(), tree.treeSize(), known);
        return tree.seal(contents, chosen.key().key(), chosen.holder());
    }

    /** Signs a count that the caller has made, with a checkpoint of this ledger. The anchor never gets that line. */
    Checkpoint sign(Checkpoint tree, EntryCount count) throws IOException {
        requireExtends(tree);
        Checkpoint known = covering(tree.treeSize());
        SigningKeySelector.SelectedKey chosen = choose(keysToSign(), tree.treeSize(), known);
        return count.sign(tree, chosen.key().key(), chosen.holder());
    }

    /** Signs exactly the first blocks, which have this root. */
    Checkpoint checkpointOf(long blocks, Hash root) throws IOException {
        Checkpoint known = covering(blocks);
        return known.treeSize() == blocks ? known : signAgain(known, blocks, root);
    }

    private Checkpoint covering(long blocks) throws IOException {
        return covering(blocks, false);
    }

    /**
     * @param shared whether to sign also what was written during the wait, for the callers that wait behind this one
     */
    private Checkpoint covering(long blocks, boolean shared) throws IOException {
        if (newest == null && replication != null) {
            replication.awaitKey();
        }
        long end = blocks;
        SignedCheckpoint signed = newest;
        for (boolean first = true; signed == null || !signed.covers(blocks); first = false) {
            lock.lockForRequest();
            try {
                signed = newest;
                if (signed != null && signed.covers(blocks)) {
                    break;
                }
                if (shared && first) {
                    long synced = ledger.syncedBlocks();
                    end = synced >= blocks ? synced : requireHead().blocks();
                }
                signed = step(end);
            } finally {
                lock.unlock();
            }
        }
        return signed.checkpoint();
    }

    /** The anchor has a checkpoint that covers these blocks, so this one says nothing new and needs no record. */
    private Checkpoint signAgain(Checkpoint known, long blocks, Hash root) throws IOException {
        lock.lockForRequest();
        try {
            return choose(keysToSign(), blocks, known).sign(blocks, root);
        } finally {
            lock.unlock();
        }
    }

    /**
     * Starts without a signed checkpoint, because a new key continues this history. The previous anchor is kept beside
     * the new one.
     */
    void startAnew(VerifierKey key) throws IOException {
        lock.lock();
        try {
            memory.startAnew(key.origin(), key.keyId());
            remembered = false;
            newest = null;
            readBack = null;
        } finally {
            lock.unlock();
        }
    }

    /**
     * @throws CannotSignException if the directory of the second anchor is missing, so that it is unknown what was
     *     signed
     */
    void requireMemoryReachable() throws IOException {
        memory.requireReachable();
    }

    /** Leaves the anchor as a plain note, which people and older releases can read. */
    void leaveAnchorPlain() throws IOException {
        if (!memory.leavePlain()) {
            SignedCheckpoint unused =
                    newest(); // The first look at the anchor checks it, and writes it as a plain note.
        }
    }

    /**
     * Approximate number of bytes to read back before a checkpoint can cover all writes completed before the call.
     * It is 0 only if one covers them already.
     */
    long bytesToReadBack() throws IOException {
        LedgerPoint end = requireHead();
        lock.lockForRequest();
        try {
            return covers(remembered ? newest : remembered(keys()), end)
                    ? 0
                    : Math.max(1, readBackBehind(newest).bytesTo(end, options.segmentSize()));
        } finally {
            lock.unlock();
        }
    }

    private LedgerPoint requireHead() {
        LedgerPoint head = ledger.head();
        if (head == null) {
            throw new IllegalStateException("the ledger has no block yet");
        }
        return head;
    }

    private static boolean covers(@Nullable SignedCheckpoint signed, LedgerPoint end) {
        return signed != null && signed.covers(end.blocks());
    }

    /**
     * Reads back a slice of the first blocks. After the last slice signs and returns a checkpoint; else returns null.
     * The caller holds the lock.
     */
    private @Nullable SignedCheckpoint step(long blocks) throws IOException {
        LedgerKeys keys = keys();
        SignedCheckpoint before = remembered(keys);
        if (before != null && before.covers(blocks)) {
            return before;
        }
        if (!files.signers().isEmpty()) {
            keys = keysToSign();
        }
        SigningKeySelector.SelectedKey chosen = choose(keys, blocks, before == null ? null : before.checkpoint());
        CheckedTree checked = advance(readBackBehind(before), blocks);
        if (checked == null) {
            return null;
        }
        if (checked.blocks() > blocks) {
            // Somebody else has read further, and these blocks may retire the key.
            chosen = choose(keys(), checked.blocks(), before == null ? null : before.checkpoint());
        }
        Hash root = checked.root();
        if (replication != null) {
            replication.awaitAgreement(checked.blocks(), root);
        }
        Checkpoint signed = chosen.sign(checked.blocks(), root);
        memory.rememberNew(signed);
        SignedCheckpoint done = new SignedCheckpoint(signed, checked.entries());
        signedHere = signed;
        newest = done;
        return done;
    }

    /** The blocks that were read back. */
    private record CheckedTree(long blocks, long entries, Hash root) {}

    /** Syncs the first blocks, and reads a slice of them back. Returns null if some are left. */
    private @Nullable CheckedTree advance(ReadBackVerifier verifier, long blocks) throws IOException {
        if (ledger.syncedBlocks() < blocks) {
            open.sync();
        }
        reading.lock();
        try {
            return verifier.advance(blocks, SLICE_BYTES, cache)
                    ? new CheckedTree(verifier.blocks(), verifier.point().entries(), verifier.root())
                    : null;
        } finally {
            reading.unlock();
        }
    }

    /** Reads back a slice of the blocks before a point, and signs nothing. Returns whether none is left. */
    boolean readBackSlice(LedgerPoint end) throws IOException {
        ReadBackVerifier verifier = readBack;
        if (verifier == null) {
            lock.lock();
            try {
                SignedCheckpoint before = remembered(keys());
                if (covers(before, end)) {
                    return true;
                }
                verifier = readBackBehind(before);
            } finally {
                lock.unlock();
            }
        }
        return advance(verifier, end.blocks()) != null;
    }

    /** The end of the blocks that were read back; null if that has not begun. Takes no lock. */
    @Nullable
    LedgerPoint readBackEnd() {
        ReadBackVerifier verifier = readBack;
        return verifier == null ? null : verifier.point();
    }

    private ReadBackVerifier readBackBehind(@Nullable SignedCheckpoint before) throws IOException {
        ReadBackVerifier current = readBack;
        if (current == null) {
            long size = before == null ? 0 : before.checkpoint().treeSize();
            Hash root =
                    before == null ? MerkleTree.EMPTY_ROOT : before.checkpoint().root();
            current = ReadBackVerifier.behind(ledger, open.erasedValues(), size, root);
            readBack = current;
        }
        return current;
    }
}
