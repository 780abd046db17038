package io.blockdb.db;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.base.Internal;
import io.blockdb.base.LedgerId;
import io.blockdb.base.LedgerPoint;
import io.blockdb.base.Position;
import io.blockdb.base.TableName;
import io.blockdb.db.commit.BlockAppender;
import io.blockdb.db.duty.WriteThrottle;
import io.blockdb.db.packing.SegmentPacker;
import io.blockdb.db.rules.DeletedKeys;
import io.blockdb.db.signing.SigningService;
import io.blockdb.db.state.EntryCounter;
import io.blockdb.db.state.LedgerState;
import io.blockdb.db.state.UnfinishedCopy;
import io.blockdb.db.totals.TotalsRecorder;
import io.blockdb.ledger.DiskFullException;
import io.blockdb.ledger.ErasedValues;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerCursor;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.evidence.EntryCount;
import java.io.IOException;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The deterministic state machine of a database. Raft replication calls it on every member, and the commit pipeline of
 * an embedded database calls it in the same way. {@link #apply} validates a proposal, appends a block and indexes it.
 * {@link #publish} makes the block visible to readers.
 *
 * <p>The state is a function of the ledger alone. An engine whose ledger was copied with {@link #blocksFrom} and
 * {@link #appendVerified} gives every later proposal the same outcome as the original does.
 *
 * <p>Threading: thread-safe. {@link #apply}, {@link #appendVerified} and {@link #publish} are mutually exclusive.
 *
 * @hidden
 */
@Internal
public final class Engine {
    private final LedgerState state;
    private final EntryCounter counter;
    private final TotalsRecorder totals;
    private final BlockAppender appender;
    private final UnfinishedCopy copy;
    private final SegmentPacker packer;
    private final Supplier<SigningService> signing;

    Engine(
            LedgerState state,
            BlockAppender appender,
            UnfinishedCopy copy,
            TotalsRecorder totals,
            SegmentPacker packer,
            Supplier<SigningService> signing) {
        this.state = state;
        this.counter = new EntryCounter(state, EntryCounter.BYTES_PER_CALL);
        this.totals = totals;
        this.appender = appender;
        this.copy = copy;
        this.packer = packer;
        this.signing = signing;
    }

    LedgerState state() {
        return state;
    }

    /** Returns whether sealed ledger segments are compressed in the background. */
    public boolean isPacking() {
        return packer.isEnabled();
    }

    /**
     * Enables background compression of segments, as in a new database, unless {@link Options#packing} sets it
     * explicitly. Calls must not be concurrent.
     */
    public void packByDefault() throws IOException {
        packer.enableByDefault();
    }

    /** Returns the ledger's id, or null if the ledger has no block yet. */
    public @Nullable LedgerId ledgerId() {
        return state.ledgerId();
    }

    /** Returns the end of the last applied block, or null if the ledger has no block yet. */
    public @Nullable LedgerPoint head() {
        return state.head();
    }

    /**
     * Returns the consensus log position of the last applied proposal. Directly after opening, this is the position of
     * the last proposal that added a block. Proposals at or before this position must not be applied again.
     */
    public Position appliedPosition() {
        return state.appliedPosition();
    }

    /** Returns the consensus log position up to which the effects of all proposals are synced to disk. */
    public Position syncedPosition() {
        return state.syncedPosition();
    }

    /**
     * Accepts or rejects each batch of a proposal, and appends the accepted entries as one block. The block stays
     * invisible to readers until {@link #publish}.
     *
     * <p><b>Determinism.</b> The outcomes and the block depend only on the ledger, the proposal, and the validation
     * rules of this release. They never depend on this machine's disk, memory, clock or settings. A local problem is
     * always an exception, never an {@link Outcome.Refused}. The replication layer must ensure one precondition: before
     * a proposal raises the feature version, every member runs a release that supports it.
     *
     * <p><b>Order.</b> Every replica must apply all proposals in the same order, and skip none. If this method throws,
     * the next proposal must wait until this one has been applied.
     *
     * <p><b>After an exception</b>, either nothing has changed, not even {@link #appliedPosition}, or
     * {@link #hasFailed} returns true:
     * <ul>
     *   <li>If {@link #writeFailure} returns null and the database is open for writing, nothing has changed. Retry the
     *       same proposal after a pause. This applies to a {@link DiskFullException}, to a failed read, and to a
     *       {@link ReadOnlyException} while the index cannot be flushed or no new ledger segment can be created. If a
     *       {@link CorruptionException} persists, the ledger needs a repair.
     *   <li>Otherwise, close and reopen the database, and apply the proposals after the new {@link #appliedPosition}.
     *       The failed proposal's block may or may not be in the ledger.
     * </ul>
     *
     * <p><b>Full disk.</b> Appends leave {@link Options#diskReserve} free, plus the space that the index and the Merkle
     * tree still need. If a block does not fit, this throws {@link DiskFullException}, and reads keep working.
     * {@link #writableBytes} returns the remaining space.
     *
     * <p><b>Blocking.</b> This method never waits for another member. It waits only:
     * <ul>
     *   <li>for another call of {@code apply}, {@link #appendVerified} or {@link #publish}, and briefly while a rebuilt
     *       Merkle tree is installed;
     *   <li>for the reads that validation needs, and for the write of the block;
     *   <li>for a unique index of a written table, while that index is flushed or, if its files are lost, rebuilt;
     *   <li>for an fsync when a ledger segment is full, about once every {@link Options#segmentSize} bytes;
     *   <li>in a write stall: while {@link Options#memtablesMax} memtables await flushing, while too many SSTables
     *       await compaction, or while the memtable budget of all databases is exhausted and one of this database's
     *       memtables awaits flushing. A stall has no timeout. It ends when a flush or compaction finishes, when
     *       flushing fails repeatedly, or when the database is closed.
     * </ul>
     *
     * <p>An interrupt does not end a wait, and the thread keeps its interrupt flag.
     *
     * @throws DiskFullException if there is too little disk space; nothing was changed
     * @throws ReadOnlyException if the database accepts no writes, temporarily or until it is reopened; nothing was
     *     changed
     * @throws IOException if a read failed, in which case nothing was changed; or if the write failed, in which case
     *     {@link #hasFailed} returns true
     */
    public Applied apply(Proposal proposal) throws IOException {
        return appender.apply(proposal);
    }

    /**
     * Verifies and appends a block that was copied from another replica of this ledger. The block must follow the head,
     * its root must match its entries, every entry must conform to LEDGER.md, and every value must match its entry. The
     * block stays invisible until {@link #publish}. This method waits in the same cases as {@link #apply}.
     *
     * <p>Only salted values may be missing, because they can have been erased. {@link #publish} holds back such a block
     * until the entry that erases those values is published too. Append all blocks up to that entry before applying
     * proposals. A restart ends that protection, so a member copies with {@link #appendCopied}.
     *
     * @throws CorruptionException if the block fails a check; nothing was changed
     * @throws io.blockdb.base.UnsupportedFormatException if the block raises the feature version beyond what this
     *     release supports; nothing was changed
     * @throws DiskFullException if there is too little disk space; nothing was changed
     * @throws ReadOnlyException if the database accepts no writes; nothing was changed
     * @throws IOException if writing failed. If {@link #hasFailed} returns false, nothing was changed
     */
    public void appendVerified(LedgerBlock block) throws IOException {
        appender.appendVerified(block);
    }

    /**
     * Appends a block as {@link #appendVerified} does, and publishes it. From the first block that lacks a value, the
     * blocks stay invisible instead, even after a crash or restart. Call {@link #finishCopy} or {@link #abandonCopy}
     * before applying proposals.
     */
    public void appendCopied(LedgerBlock block) throws IOException {
        copy.beforeAppending(block);
        appender.appendVerified(block);
        state.publish(block.position());
    }

    /**
     * Publishes the blocks that {@link #appendCopied} has held back, if each missing value has its erasure. After a
     * restart, this reads those blocks once.
     *
     * @return the sequence of the first missing value that has no erasure, in which case nothing was published; or -1
     */
    public long finishCopy() throws IOException {
        return copy.finish();
    }

    /**
     * Publishes the blocks that {@link #appendCopied} has held back, if there are any, because no more blocks will be
     * copied. A missing value without an erasure is then reported as corruption.
     */
    public void abandonCopy() throws IOException {
        copy.abandon();
    }

    /**
     * Makes all proposals up to and including a consensus log position visible to readers. If several proposals share
     * that position, all of them are included.
     *
     * <p>A block with a missing value, and all later blocks, stay invisible until the entry that erases the value is
     * published too.
     *
     * @throws IllegalArgumentException if no applied, unpublished proposal has that position; nothing was changed
     */
    public void publish(Position position) {
        state.publish(position);
    }

    /**
     * Returns a predicate for whether an applied entry has erased a given value. Each test costs an index lookup,
     * unless the ledger has no erasures.
     */
    public ErasedValues erasedValues() {
        return state.erasedValues();
    }

    /**
     * Throws if the ledger is corrupt after the blocks that readers see. Call this before reporting that a block or
     * entry does not exist, because it might lie beyond the corruption.
     */
    public void requireWhole() throws CorruptionException {
        state.requireWhole();
    }

    /**
     * Returns whether no corruption was found after the blocks that readers see, so that {@link #requireWhole} would
     * not throw.
     */
    public boolean isWhole() {
        return state.isWhole();
    }

    /**
     * Returns the throttle that applies backpressure to the writes that this database proposes. It never delays
     * {@link #apply}.
     */
    public WriteThrottle throttle() {
        return state.throttle();
    }

    /**
     * Returns how often the index has stored data without its own compression because that failed, since the database
     * was opened. It counts failed trainings, and values and pages that did not decode to their original.
     */
    public long indexCodingFailures() {
        return state.index().compression().failures();
    }

    /**
     * Returns how long {@link #apply} has been stalled waiting for a flush or compaction, in milliseconds; -1 if it is
     * not stalled.
     */
    public long indexWaitMillis() {
        return state.index().writeStalls().waitingMillis();
    }

    /** Returns the number of blocks that are visible to readers. */
    public long publishedBlocks() {
        return state.published().blocks();
    }

    /**
     * Syncs the ledger to disk, which makes everything applied before this call durable.
     *
     * @throws IOException if the fsync failed; the engine then accepts no more proposals
     */
    public void sync() throws IOException {
        state.sync();
    }

    /**
     * Returns how many bytes can be written before writes throw {@link DiskFullException}; 0 if they already do. This
     * queries the file system, which takes a few microseconds.
     */
    public long writableBytes() throws IOException {
        return state.writableBytes();
    }

    /**
     * Returns a cursor over the blocks from a height to the current head. Erased values are omitted, even if their
     * bytes are still on disk. A value that is missing without an erasure is reported as corruption. If the ledger is
     * corrupt, the cursor throws on reaching the corruption.
     *
     * @param height the height of the first block to read, at most the number of blocks
     */
    public LedgerCursor blocksFrom(long height) throws IOException {
        return state.blocksFrom(height);
    }

    /**
     * Signs a checkpoint of the first {@code blocks} blocks, if this replica's Merkle tree has the given root there.
     * Unlike {@code BlockDb.cosign}, this needs no other member's signature.
     */
    public Checkpoint cosign(long blocks, Hash root) throws IOException {
        return signing.get().cosign(blocks, root);
    }

    /**
     * Returns the number of a table's entries in the blocks from height {@code start}, inclusive, to {@code end},
     * exclusive.
     *
     * @throws CheckpointPendingException if the range is too long for one call. The next call resumes the count
     */
    public long count(TableName table, long start, long end) throws IOException {
        return counter.count(table, start, end);
    }

    /** Returns the recorder of table totals: the cumulative entry and key counts that are stored in {@code _totals}. */
    public TotalsRecorder totals() {
        return totals;
    }

    /**
     * Recounts a table's entries, and signs the count as an extension line of the given checkpoint of this ledger.
     *
     * @throws CannotSignException if {@link #count} gives a different number
     */
    public Checkpoint signCount(Checkpoint tree, EntryCount count) throws IOException {
        counter.requireTrue(tree, count);
        return signing.get().signCount(tree, count);
    }

    /**
     * Returns the receipt (inclusion proof) for the entry with a sequence, usually without reading the entry's block.
     * The table and key are only lookup hints: the result proves that sequence even if it belongs to another key.
     *
     * @param covering the checkpoint to prove against; null for the newest one, which is signed first if necessary
     */
    public Receipt receipt(TableName table, byte[] key, long sequence, @Nullable Checkpoint covering)
            throws IOException {
        return signing.get().receipt(table, key, sequence, covering);
    }

    /**
     * Returns the block that contains an entry, from the block cache of the receipts. The block may lack the values
     * that are stored in separate frames.
     */
    public LedgerBlock bodyOf(long sequence) throws IOException {
        return signing.get().bodyOf(sequence);
    }

    /**
     * Returns whether a batch's range conditions cover so many deleted or expired keys that
     * {@linkplain Batch#countingDeletedKeys counting them} would be slow, or would cause a rejection. The result
     * depends on this replica's index, and may differ between replicas, so applying a proposal must never call this
     * method.
     */
    public boolean hasManyDeletedKeys(Batch batch) throws IOException {
        return DeletedKeys.areMany(state.index(), batch.conditions());
    }

    /** Returns whether the ledger contains any erasure. */
    public boolean hasErasures() {
        return state.index().erasures().any();
    }

    /**
     * Returns the sequence of the newest erasure entry applied since the database was opened, or -1 if there is none.
     */
    public long newestErasure() {
        return state.index().erasures().newest();
    }

    /** Returns the number of erased values that have not been overwritten on disk yet. */
    public long pendingErasures() {
        return state.index().erasures().pending();
    }

    /**
     * Returns whether an erasure is visible to readers, and its value has been overwritten on disk.
     *
     * @param erasure the sequence of the entry in {@code _erasures}
     */
    public boolean isOverwritten(long erasure) {
        return state.published().entries() > erasure
                && !state.index().erasures().isPending(erasure);
    }

    /**
     * Returns the point in the ledger just before the block with the given height. A height equal to the block count
     * gives the head.
     */
    public LedgerPoint pointAt(long height) throws IOException {
        return state.ledger().pointAt(height);
    }

    /**
     * Returns the root of the Merkle tree over the first {@code blocks} blocks.
     *
     * @throws IllegalArgumentException if the ledger has fewer blocks
     */
    public Hash rootAt(long blocks) throws IOException {
        return state.ledger().tree().rootAt(blocks);
    }

    /**
     * Returns the roots of {@code count} consecutive complete subtrees of the Merkle tree. Each covers {@code 2^height}
     * blocks, and {@code first} is the zero-based index of the first among the subtrees of that size.
     */
    public List<Hash> subtrees(int height, long first, int count) throws IOException {
        return state.ledger().tree().subtrees(height, first, count);
    }

    /**
     * Returns whether writing or syncing the ledger has failed. The contents of the disk are then unknown until the
     * database is reopened.
     */
    public boolean hasFailed() {
        return state.hasFailed();
    }

    /**
     * Returns the failure that has made the database read-only until it is reopened: a failed ledger write or fsync, or
     * a corrupt index. Returns null if there is none.
     */
    public @Nullable Throwable writeFailure() {
        return state.writeFailure();
    }

    /**
     * Describes a problem in the background maintenance of the index, the Merkle tree or the proved tables, or returns
     * null if there is none. Reads keep working, and writes do until the index must be flushed. While the Merkle tree
     * is broken, no proofs are available. {@code BlockDb.duties} reports on all background tasks.
     */
    public @Nullable String upkeepProblem() {
        return state.maintenanceProblem();
    }
}
