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
 * Signs the checkpoints of an open database, and ensures that each extends the previous one. A new checkpoint takes
 * these steps:
 * <ol>
 *   <li>Load the newest signed checkpoint from the anchor file ({@link LocalAnchor}). If the ledger is shorter, or has
 *       a different root at that size, it has forked, and nothing is signed.
 *   <li>Choose a key ({@link SigningKeySelector}).
 *   <li>Sync the blocks to be signed.
 *   <li>Reread the blocks after the newest checkpoint from disk, and recompute their hashes ({@link ReadBackVerifier}).
 *       The lock is released after each slice of about 8 MiB, so that other callers can proceed.
 *   <li>Call {@link Replication#awaitAgreement}. In a cluster, a quorum must report the same root.
 *   <li>Sign the tree, write and sync the anchor file, and only then return the checkpoint. Each tree size goes through
 *       these steps once.
 * </ol>
 *
 * <p>Concurrent requests are batched as in group commit: the first caller also signs what was written while it waited
 * for the lock, and the callers behind it reuse that checkpoint.
 *
 * <p>Threading: thread-safe.
 */
final class Checkpointer {
    /** The approximate number of bytes that read-back verification reads before it releases its locks. */
    private static final long SLICE_BYTES = 8 << 20;

    private final OpenLedger open;
    private final Ledger ledger;
    private final Options options;
    private final @Nullable Replication replication;
    private final KeyFiles files;
    private final LocalAnchor anchor;
    private final SigningLock lock;
    private final ReceiptBlockCache cache;

    /** Whether the anchor file has been loaded into {@link #newest}. Guarded by {@link #lock}. */
    private boolean anchorLoaded;

    /** The state of read-back verification; null until it starts. Assigned only while {@link #lock} is held. */
    private volatile @Nullable ReadBackVerifier readBack;

    /**
     * Serialises the use of {@link #readBack}. It is never held during a call to an external signer or the cluster.
     * Lock order: {@link #lock} first.
     */
    private final Lock readBackLock = new ReentrantLock(true);

    /** The newest checkpoint in the anchor file; null if none was signed, or the file has not been loaded yet. */
    private volatile @Nullable SignedCheckpoint newest;

    /**
     * The newest checkpoint that this object has signed, or null. Unlike {@link #newest}, it is never one that was
     * loaded from the anchor file or accepted from another member.
     */
    private volatile @Nullable Checkpoint signedHere;

    private volatile @Nullable LedgerKeys lastKeys;

    /**
     * A checkpoint that was signed and written to the anchor file.
     *
     * @param entries the number of entries in the blocks that it covers
     */
    record SignedCheckpoint(Checkpoint checkpoint, long entries) {
        boolean covers(long blocks) {
            return checkpoint.treeSize() >= blocks;
        }
    }

    /**
     * Creates the checkpointer of an open database. Reads no files yet.
     *
     * @param replication null if this database signs nothing
     */
    Checkpointer(
            OpenLedger open,
            CompromisedKeys compromisedKeys,
            Options options,
            DataDirectory directory,
            @Nullable Replication replication,
            ReceiptBlockCache cache) {
        this.open = open;
        this.ledger = open.ledger();
        this.options = options;
        this.replication = replication;
        this.cache = cache;
        this.files = KeyFiles.toSign(directory, options, compromisedKeys);
        this.lock = new SigningLock(files.signers());
        this.anchor = LocalAnchor.of(directory, options);
    }

    /** Returns this node's private keys and external signers. */
    KeyFiles files() {
        return files;
    }

    /** Returns the ledger's keys, according to the {@code _keys} entries that are visible to readers. */
    LedgerKeys keys() throws IOException {
        return keysUpTo(open.entries());
    }

    private LedgerKeys keysUpTo(long entries) throws IOException {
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
            return false; // Key selection reports an unreadable key file.
        }
    }

    /**
     * Chooses the key that signs the first {@code blocks} blocks. During a rotation, these blocks may retire a key
     * before that entry is visible to readers, so the keys are read again up to their end. Verifiers reject a key's
     * signature on a tree that includes its retirement.
     */
    private SigningKeySelector.SelectedKey choose(LedgerKeys visible, long blocks, @Nullable Checkpoint known)
            throws IOException {
        if (!visible.isRotating()) {
            return SigningKeySelector.choose(files, visible, known);
        }
        long entries;
        Lock appending = open.index().commitLock();
        appending.lock(); // A block reaches the ledger before the index. The lock waits until it is in both.
        try {
            entries = Math.max(open.entries(), ledger.pointAt(blocks).entries());
        } finally {
            appending.unlock();
        }
        return SigningKeySelector.choose(files, keysUpTo(entries), known);
    }

    /**
     * Returns the ledger's keys like {@link #keys}, but first fetches the public keys of the external signers if they
     * are not known yet.
     */
    LedgerKeys keysToSign() throws IOException {
        files.learn();
        return keys();
    }

    /**
     * Returns the newest signed checkpoint, or null if there is none. Signs nothing.
     *
     * @throws CannotSignException if the anchor file is missing or invalid, or the ledger does not extend its
     *     checkpoint
     */
    @Nullable
    SignedCheckpoint newest() throws IOException {
        SignedCheckpoint known = newest;
        if (known != null && newestSize() == known.checkpoint().treeSize()) {
            return known;
        }
        lock.lockForRequest();
        try {
            anchorLoaded &= !options.readOnly();
            return loadAnchor(keys());
        } catch (CannotSignException e) {
            // In read-only mode, the writing process may have signed blocks that this process has not loaded yet.
            if (!open.refresh()) {
                throw e;
            }
            return loadAnchor(keys());
        } finally {
            lock.unlock();
        }
    }

    /** Returns the number of blocks in the newest signed checkpoint, without verifying it; 0 if none was signed. */
    long newestSize() throws IOException {
        SignedCheckpoint known = newest;
        if (known != null && !options.readOnly()) {
            return known.checkpoint().treeSize();
        }
        long size = anchor.statedSize();
        LedgerPoint head = ledger.head();
        if (options.readOnly() && size > (head == null ? 0 : head.blocks())) {
            open.refresh(); // The writing process has appended and signed more blocks.
        }
        return size;
    }

    /**
     * Returns the newest signed checkpoint, or null if there is none. The first call loads it from the anchor files,
     * checks that the ledger extends it and, unless the database is read-only, rewrites every anchor file that differs.
     * The caller holds {@link #lock}.
     */
    private @Nullable SignedCheckpoint loadAnchor(LedgerKeys keys) throws IOException {
        assert lock.isHeldByCurrentThread() : "the anchor is loaded without the signing lock";
        if (!anchorLoaded) {
            Checkpoint found = anchor.newest(keys);
            if (found != null) {
                requireExtends(found);
                if (!options.readOnly()) {
                    anchor.remember(found);
                }
            }
            newest = found == null
                    ? null
                    : new SignedCheckpoint(
                            found, ledger.pointAt(found.treeSize()).entries());
            anchorLoaded = true;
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
     * Returns a checkpoint that covers all writes completed before the call, signing one if necessary. This may take
     * long, because all unsigned blocks must first pass read-back verification.
     *
     * @throws CannotSignException if nothing can be signed; the message says why
     * @throws IOException if the blocks are unreadable or corrupt, or if the anchor file cannot be written
     */
    Checkpoint checkpoint() throws IOException {
        return covering(requireHead().blocks(), true);
    }

    /**
     * Signs a checkpoint of the whole ledger for the background task, unless the newest one covers it already. Gives up
     * if {@code stopped}, which is polled before each slice of read-back verification, returns true.
     */
    void checkpointUnless(BooleanSupplier stopped) throws IOException {
        LedgerPoint end = ledger.head();
        boolean done = end == null || covers(newest, end);
        while (end != null && !done && !stopped.getAsBoolean()) {
            lock.lock(); // Unlike a request, the background task always waits for a slow signer.
            try {
                done = step(end.blocks()) != null;
            } finally {
                lock.unlock();
            }
        }
    }

    /**
     * Creates an anchor file which states that nothing was signed, unless an anchor file exists. This is safe for a
     * node that never had a key, because it cannot have signed anything.
     */
    void beginIfMissing(Origin origin) throws IOException {
        lock.lock();
        try {
            anchor.beginIfMissing(origin);
        } finally {
            lock.unlock();
        }
    }

    /**
     * Returns whether this node is a new or wiped cluster member: it does not lead, and has neither an anchor file nor
     * a private key. It gets both after it has joined.
     */
    boolean isJoining() throws IOException {
        if (newest != null
                || replication == null
                || replication.leads()
                || !anchor.each().isEmpty()) {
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
     * Returns whether this cluster member has an external signer but no anchor file, as happens when its key outlives
     * its disk. The member has signed only trees that a quorum had, so a new checkpoint from another member extends
     * them all, and can replace the lost file.
     */
    boolean needsAnchorOfOthers() throws IOException {
        return !files.signers().isEmpty()
                && replication != null
                && !replication.otherNodes().isEmpty()
                && anchor.each().isEmpty();
    }

    /**
     * Verifies a checkpoint that another member signed, and stores it in the anchor file if it is newer than the one
     * there. This node's later checkpoints must extend it, and a key whose entry it covers may then sign. Its blocks
     * first pass read-back verification, because this node signs whatever its anchor file covers without reading it
     * again. For a new member, that reads the whole ledger.
     *
     * @throws CannotSignException if it belongs to another ledger, is not validly signed, or is not a prefix of this
     *     node's ledger
     * @throws IOException if the blocks are unreadable or corrupt, or if the anchor file cannot be written
     */
    void accept(Checkpoint signed) throws IOException {
        if (options.readOnly()) {
            throw readOnly("store a checkpoint");
        }
        for (boolean done = false; !done; ) {
            lock.lock();
            try {
                done = acceptStep(signed);
            } finally {
                lock.unlock();
            }
        }
    }

    /**
     * Verifies the next slice of the blocks of another member's checkpoint. Returns false if more slices remain, and
     * otherwise true, after storing the checkpoint if necessary. The caller holds {@link #lock}.
     */
    private boolean acceptStep(Checkpoint signed) throws IOException {
        LedgerKeys keys = keys();
        String problem =
                signed.origin().equals(keys.origin()) ? keys.problemOf(signed) : "it belongs to another ledger";
        if (problem != null) {
            throw new CannotSignException("the checkpoint of another node cannot be used: " + problem);
        }
        requireExtends(signed);
        long blocks = signed.treeSize();
        boolean lacksAnchor = needsAnchorOfOthers();
        SignedCheckpoint before = lacksAnchor ? newest : loadAnchor(keys);
        // This also syncs the blocks: crash recovery treats the anchor file as evidence that they were durable.
        if ((before == null || !before.covers(blocks)) && advance(readBackAfter(before), blocks) == null) {
            return false;
        }
        if (lacksAnchor) {
            anchor.remember(signed);
        }
        SignedCheckpoint known = loadAnchor(keys);
        if (known == null || !known.covers(blocks)) {
            anchor.remember(signed);
            newest = new SignedCheckpoint(signed, ledger.pointAt(blocks).entries());
        }
        return true;
    }

    /**
     * Signs the tree of the first {@code blocks} blocks for another member, if this ledger has the same root there.
     * Blocks that the anchor file does not cover yet first go through all steps of a new checkpoint.
     *
     * @throws CannotSignException if nothing can be signed, or the tree is not a prefix of this ledger
     */
    Checkpoint cosign(long blocks, Hash root) throws IOException {
        requireExtends(blocks, root);
        // The newest checkpoint may have been accepted from another member, and then lacks this member's signature.
        Checkpoint known = covering(blocks);
        return Objects.equals(known, signedHere) && known.treeSize() == blocks ? known : signAgain(known, blocks, root);
    }

    /**
     * Signs a checkpoint of at least {@code blocks} blocks, with the confirmation of a state root as its extension
     * line. The anchor file stores only the checkpoint without that line.
     */
    Checkpoint confirm(StateConfirmation confirmation, long blocks) throws IOException {
        Checkpoint known = covering(blocks);
        return confirm(known, known, confirmation);
    }

    /**
     * Signs the tree of another member's checkpoint, with the confirmation of a state root as its extension line. Fails
     * unless that tree is a prefix of this ledger.
     */
    Checkpoint cosign(Checkpoint other, StateConfirmation confirmation) throws IOException {
        requireExtends(other);
        return confirm(covering(other.treeSize()), other, confirmation);
    }

    private Checkpoint confirm(Checkpoint known, Checkpoint tree, StateConfirmation confirmation) throws IOException {
        SigningKeySelector.SelectedKey chosen = choose(keys(), tree.treeSize(), known);
        return Checkpoint.sign(chosen.key().key(), tree.treeSize(), tree.root(), confirmation, chosen.holder());
    }

    /**
     * Seals part of an evidence file: signs the checkpoint {@code tree} again, with the hash {@code contents} as its
     * extension line. The result is not stored in the anchor file.
     */
    Checkpoint seal(Checkpoint tree, Hash contents) throws IOException {
        requireExtends(tree);
        Checkpoint known = covering(tree.treeSize());
        SigningKeySelector.SelectedKey chosen = choose(keysToSign(), tree.treeSize(), known);
        return tree.seal(contents, chosen.key().key(), chosen.holder());
    }

    /**
     * Signs the checkpoint {@code tree} again, with an entry count as its extension line. The caller is responsible for
     * the count being true. The result is not stored in the anchor file.
     */
    Checkpoint sign(Checkpoint tree, EntryCount count) throws IOException {
        requireExtends(tree);
        Checkpoint known = covering(tree.treeSize());
        SigningKeySelector.SelectedKey chosen = choose(keysToSign(), tree.treeSize(), known);
        return count.sign(tree, chosen.key().key(), chosen.holder());
    }

    /**
     * Returns a checkpoint of exactly {@code blocks} blocks, signing one if necessary. The caller guarantees that
     * {@code root} is this ledger's root at that size.
     */
    Checkpoint checkpointOf(long blocks, Hash root) throws IOException {
        Checkpoint known = covering(blocks);
        return known.treeSize() == blocks ? known : signAgain(known, blocks, root);
    }

    private Checkpoint covering(long blocks) throws IOException {
        return covering(blocks, false);
    }

    /**
     * Returns a checkpoint of at least {@code blocks} blocks, signing one if necessary. A read-only database throws
     * instead of signing.
     *
     * @param shared whether to include blocks that were written while waiting for the lock, so that the callers queued
     *     behind this one can reuse the checkpoint
     */
    private Checkpoint covering(long blocks, boolean shared) throws IOException {
        if (options.readOnly()) {
            SignedCheckpoint known = newest();
            if (known == null || !known.covers(blocks)) {
                throw readOnly("sign block " + (blocks - 1));
            }
            return known.checkpoint();
        }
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

    /**
     * Signs a tree that {@code known}, the checkpoint in the anchor file, already covers. The signature commits to
     * nothing new, so it needs no read-back verification, quorum or write to the anchor file.
     */
    private Checkpoint signAgain(Checkpoint known, long blocks, Hash root) throws IOException {
        lock.lockForRequest();
        try {
            return choose(keysToSign(), blocks, known).sign(blocks, root);
        } finally {
            lock.unlock();
        }
    }

    /**
     * Resets the anchor files to "nothing was signed", so that a new key can sign this ledger even if it does not
     * extend the old checkpoint. The old files are kept beside the new ones.
     */
    void startAnew(VerifierKey key) throws IOException {
        lock.lock();
        try {
            anchor.startAnew(key.origin(), key.keyId());
            anchorLoaded = false;
            newest = null;
            readBack = null;
        } finally {
            lock.unlock();
        }
    }

    /**
     * Checks that the directory of the second anchor file exists, if one is configured.
     *
     * @throws CannotSignException if it is missing, so that the newest signed checkpoint is unknown
     */
    void requireMemoryReachable() throws IOException {
        anchor.requireReachable();
    }

    /** Converts the anchor files from the two-slot format to plain notes, which people and older releases can read. */
    void leaveAnchorPlain() throws IOException {
        if (!anchor.leavePlain()) {
            // A crash has left slots. Loading the anchor verifies it, and rewrites it as a plain note.
            SignedCheckpoint unused = newest();
        }
    }

    /**
     * Returns the approximate number of bytes that need read-back verification before a checkpoint can cover all writes
     * completed before the call. Returns 0 only if a checkpoint covers them already.
     */
    long bytesToReadBack() throws IOException {
        LedgerPoint end = requireHead();
        lock.lockForRequest();
        try {
            return covers(anchorLoaded ? newest : loadAnchor(keys()), end)
                    ? 0
                    : Math.max(1, readBackAfter(newest).bytesTo(end, options.segmentSize()));
        } finally {
            lock.unlock();
        }
    }

    /** Only the writing process can sync blocks and advance the anchor file. */
    private static CannotSignException readOnly(String action) {
        return new CannotSignException("the database was opened read-only; open it for writing to " + action);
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
     * Verifies the next slice of the first {@code blocks} blocks. Returns null if more slices remain, and otherwise a
     * checkpoint that covers these blocks, which it signs and stores if necessary. The caller holds {@link #lock}.
     */
    private @Nullable SignedCheckpoint step(long blocks) throws IOException {
        LedgerKeys keys = keys();
        SignedCheckpoint before = loadAnchor(keys);
        if (before != null && before.covers(blocks)) {
            return before;
        }
        if (!files.signers().isEmpty()) {
            keys = keysToSign();
        }
        SigningKeySelector.SelectedKey chosen = choose(keys, blocks, before == null ? null : before.checkpoint());
        CheckedTree checked = advance(readBackAfter(before), blocks);
        if (checked == null) {
            return null;
        }
        if (checked.blocks() > blocks) {
            // Another thread has verified beyond the requested size, and the additional blocks may retire the chosen
            // key.
            chosen = choose(keys(), checked.blocks(), before == null ? null : before.checkpoint());
        }
        assert ledger.syncedBlocks() >= checked.blocks() : checked + " would be signed before it is synced";
        assert before == null || !before.covers(checked.blocks()) : checked + " does not extend " + before;
        assert Objects.equals(before, newest) : "the newest checkpoint changed while the signing lock was held";
        Hash root = checked.root();
        if (replication != null) {
            replication.awaitAgreement(checked.blocks(), root);
        }
        Checkpoint signed = chosen.sign(checked.blocks(), root);
        anchor.rememberNew(signed);
        SignedCheckpoint done = new SignedCheckpoint(signed, checked.entries());
        signedHere = signed;
        newest = done;
        return done;
    }

    /**
     * The prefix of the ledger that has passed read-back verification: its numbers of blocks and entries, and its
     * recomputed root.
     */
    private record CheckedTree(long blocks, long entries, Hash root) {}

    /**
     * Syncs the first {@code blocks} blocks, and verifies the next slice of them. Returns the verified prefix, which
     * may be longer than requested, or null if more slices remain.
     */
    private @Nullable CheckedTree advance(ReadBackVerifier verifier, long blocks) throws IOException {
        if (ledger.syncedBlocks() < blocks) {
            open.sync();
        }
        readBackLock.lock();
        try {
            return verifier.advance(blocks, SLICE_BYTES, cache)
                    ? new CheckedTree(verifier.blocks(), verifier.point().entries(), verifier.root())
                    : null;
        } finally {
            readBackLock.unlock();
        }
    }

    /**
     * Runs read-back verification on the next slice of the blocks before {@code end}, without signing. Returns true if
     * no such block remains.
     */
    boolean readBackSlice(LedgerPoint end) throws IOException {
        ReadBackVerifier verifier = readBack;
        if (verifier == null) {
            lock.lock();
            try {
                SignedCheckpoint before = loadAnchor(keys());
                if (covers(before, end)) {
                    return true;
                }
                verifier = readBackAfter(before);
            } finally {
                lock.unlock();
            }
        }
        return advance(verifier, end.blocks()) != null;
    }

    /**
     * Returns the end of the blocks that have passed read-back verification; null if it has not started. Takes no lock.
     */
    @Nullable
    LedgerPoint readBackEnd() {
        ReadBackVerifier verifier = readBack;
        return verifier == null ? null : verifier.point();
    }

    private ReadBackVerifier readBackAfter(@Nullable SignedCheckpoint before) throws IOException {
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
