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
 * The deterministic core of a database. Replication calls it on every member, and the commit pipeline of an embedded
 * database calls it in the same way. {@link #apply} decides a proposal, appends a block and indexes it. {@link
 * #publish} makes the block visible to readers.
 *
 * <p>The state depends on the ledger alone. An engine whose ledger was copied with {@link #blocksFrom} and {@link
 * #appendVerified} decides every later proposal like the original.
 *
 * <p>Threading: all methods may be called from any thread. {@link #apply}, {@link #appendVerified} and {@link #publish}
 * exclude each other.
 *
 * @hidden
 */
@Internal
public final class Engine {
    private final LedgerState state;
    private final EntryCounter counter;
    private final TotalsRecorder totals;
    private final BlockAppender appender;
    private final SegmentPacker packer;
    private final Supplier<SigningService> signing;

    Engine(
            LedgerState state,
            BlockAppender appender,
            TotalsRecorder totals,
            SegmentPacker packer,
            Supplier<SigningService> signing) {
        this.state = state;
        this.counter = new EntryCounter(state, EntryCounter.BYTES_PER_CALL);
        this.totals = totals;
        this.appender = appender;
        this.packer = packer;
        this.signing = signing;
    }

    LedgerState state() {
        return state;
    }

    /** Whether full segments are compressed in the background. */
    public boolean isPacking() {
        return packer.isEnabled();
    }

    /**
     * Enables compression as for a new database, unless the options set it explicitly. One thread at a time may call
     * this.
     */
    public void packByDefault() throws IOException {
        packer.enableByDefault();
    }

    /** The ledger's id, or null if the ledger has no block yet. */
    public @Nullable LedgerId ledgerId() {
        return state.ledgerId();
    }

    /** The end of the last block that was applied, or null if the ledger has no block yet. */
    public @Nullable LedgerPoint head() {
        return state.head();
    }

    /**
     * Position of the last applied proposal. After opening, it is the position of the last proposal that added a block.
     * Do not apply proposals at or before this position again.
     */
    public Position appliedPosition() {
        return state.appliedPosition();
    }

    /** Position up to which the effects of all proposals survive a power failure. */
    public Position syncedPosition() {
        return state.syncedPosition();
    }

    /**
     * Decides a proposal and appends the accepted entries as one block. Does not publish the block.
     *
     * <p><b>Same decision everywhere.</b> The outcomes and the block depend only on the ledger, on the proposal and on
     * the rules that this version knows. They never depend on this machine's disk, memory, clock or settings. A problem
     * of this machine is always an exception, never an {@link Outcome.Refused}. One rule is left to the replication:
     * before a proposal raises the level of the rules, every member must run a version that knows that level.
     *
     * <p><b>Order.</b> A replica applies every proposal in the same order and skips none. If this method throws, the
     * next proposal must wait until this one was applied.
     *
     * <p><b>After an exception</b> either nothing was changed, not even {@link #appliedPosition}, or {@link #hasFailed}
     * returns true:
     * <ul>
     *   <li>If {@link #writeFailure} returns null and the database is open for writing, nothing was changed. Apply the
     *       same proposal again, after a pause. This is the case for a {@link DiskFullException}, while the index
     *       cannot be flushed, while no new ledger segment can be created (both {@link ReadOnlyException}), and after a
     *       failed read. If a {@link CorruptionException} persists, the ledger needs a repair.
     *   <li>Otherwise close the database, open it, and apply the proposals after the new {@link #appliedPosition}. The
     *       block of the failed proposal may be in the ledger or not.
     * </ul>
     *
     * <p><b>Full disk.</b> Blocks leave {@link Options#diskReserve} free, and the space that the index and the ledger
     * tree still need. A block that does not fit throws {@link DiskFullException}; reads keep working.
     * {@link #writableBytes} tells how much space is left.
     *
     * <p><b>Blocking.</b> This method waits only for this machine, never for another member:
     * <ul>
     *   <li>for another call of {@code apply}, {@link #appendVerified} or {@link #publish}, and briefly while a rebuilt
     *       ledger tree is put in place;
     *   <li>for reads that the decision needs, and for the write of the block;
     *   <li>for a unique index of a table that is written to, while it is flushed or, if its files are lost, rebuilt;
     *   <li>for a sync, but only when a ledger segment is full, about once every {@link Options#segmentSize} bytes;
     *   <li>while {@link Options#memtablesMax} memtables wait to be flushed, or too many SSTables wait to be compacted.
     *       Also while the memtables of all databases have used up their memory, and one of its own waits. There is no
     *       time limit. The wait ends when one of them is done, when flushing fails repeatedly, or when the database is
     *       closed.
     * </ul>
     * An interrupt does not end a wait; the thread keeps its interrupt flag.
     *
     * @throws DiskFullException if there is too little space; nothing was changed
     * @throws ReadOnlyException if the database accepts no writes, now or until it is opened again; nothing was changed
     * @throws IOException if a read failed; nothing was changed. Or if the write failed; then {@link #hasFailed}
     *     returns true
     */
    public Applied apply(Proposal proposal) throws IOException {
        return appender.apply(proposal);
    }

    /**
     * Appends a block that another engine of this ledger made. First checks that the block follows the head, that its
     * root matches its entries, that every entry obeys LEDGER.md, and that every value matches its entry. Only salted
     * values may be missing, because they were erased. {@link #publish} holds the block back until the entry that
     * erases them is published too; append the blocks up to that entry before applying proposals. Does not publish the
     * block. Blocks as {@link #apply} does.
     *
     * @throws CorruptionException if the block fails a check; nothing was changed
     * @throws io.blockdb.base.UnsupportedFormatException if the block raises the rules to a level that this version
     *     does not know; nothing was changed
     * @throws DiskFullException if there is too little space; nothing was changed
     * @throws ReadOnlyException if the database accepts no writes; nothing was changed
     * @throws IOException if writing failed. If {@link #hasFailed} returns false, nothing was changed
     */
    public void appendVerified(LedgerBlock block) throws IOException {
        appender.appendVerified(block);
    }

    /**
     * Makes all proposals up to a position visible to readers. If several proposals have that position, the last of
     * them counts.
     *
     * <p>A block whose value is missing stays invisible until an entry that erases the value is published too, and so
     * do the blocks after it.
     *
     * @throws IllegalArgumentException if no applied, unpublished proposal has that position; nothing was changed
     */
    public void publish(Position position) {
        state.publish(position);
    }

    /**
     * Tells which values were erased by an applied entry. Looks into the index for each value, if there are erasures at
     * all.
     */
    public ErasedValues erasedValues() {
        return state.erasedValues();
    }

    /**
     * Throws if the ledger is damaged after the part that readers see. The blocks and entries there are unknown, so
     * nobody can say that one does not exist.
     */
    public void requireWhole() throws CorruptionException {
        state.requireWhole();
    }

    /** Whether {@link #requireWhole} returns normally. */
    public boolean isWhole() {
        return state.isWhole();
    }

    /** Slows the writes that this database proposes. It never delays {@link #apply}. */
    public WriteThrottle throttle() {
        return state.throttle();
    }

    /**
     * For how many milliseconds {@link #apply} has been waiting for a flush or a compaction; -1 if it does not wait.
     */
    public long indexWaitMillis() {
        return state.index().writeStalls().waitingMillis();
    }

    /** Number of blocks that readers see. */
    public long publishedBlocks() {
        return state.published().blocks();
    }

    /**
     * Makes everything that was applied before this call survive a power failure.
     *
     * @throws IOException if the sync failed; the engine then accepts no more proposals
     */
    public void sync() throws IOException {
        state.sync();
    }

    /**
     * How many bytes can be written before writes throw {@link DiskFullException}; 0 if they already do. Asks the file
     * system, which takes a few microseconds.
     */
    public long writableBytes() throws IOException {
        return state.writableBytes();
    }

    /**
     * Reads blocks in order, from a height to the current head. Erased values are left out, even if their bytes are
     * still on the disk. A value that is gone without an erasure is reported as damage. If the ledger is damaged, the
     * last step throws.
     *
     * @param height at most the number of blocks
     */
    public LedgerCursor blocksFrom(long height) throws IOException {
        return state.blocksFrom(height);
    }

    /** As {@code BlockDb.cosign}, for a tree that nobody needs to have signed yet. */
    public Checkpoint cosign(long blocks, Hash root) throws IOException {
        return signing.get().cosign(blocks, root);
    }

    /**
     * The number of a table's entries from block {@code start} to before block {@code end}.
     *
     * @throws CheckpointPendingException if the period is long. The next call continues the count
     */
    public long count(TableName table, long start, long end) throws IOException {
        return counter.count(table, start, end);
    }

    /** The totals of the tables. */
    public TotalsRecorder totals() {
        return totals;
    }

    /**
     * Signs a count, as an extension line of a checkpoint of this ledger.
     *
     * @throws CannotSignException unless {@link #count} gives the same number
     */
    public Checkpoint signCount(Checkpoint tree, EntryCount count) throws IOException {
        counter.requireTrue(tree, count);
        return signing.get().signCount(tree, count);
    }

    /**
     * As {@code BlockDb.receipt(sequence)}, but usually without reading the entry's block. Table and key are only
     * hints: the result is the receipt of the sequence even if that belongs to another key.
     *
     * @param covering null for the newest checkpoint, which is signed if necessary
     */
    public Receipt receipt(TableName table, byte[] key, long sequence, @Nullable Checkpoint covering)
            throws IOException {
        return signing.get().receipt(table, key, sequence, covering);
    }

    /** The block of an entry, from the cache of the receipts. It may lack the values that have their own frames. */
    public LedgerBlock bodyOf(long sequence) throws IOException {
        return signing.get().bodyOf(sequence);
    }

    /**
     * Whether the ranges in the conditions of a batch have so many deleted or expired keys that
     * {@link Batch#countingDeletedKeys counting them} would be slow, or would refuse the batch. No decision may depend
     * on the answer.
     */
    public boolean hasManyDeletedKeys(Batch batch) throws IOException {
        return DeletedKeys.areMany(state.index(), batch.conditions());
    }

    /** Whether the ledger has entries that erase values. */
    public boolean hasErasures() {
        return state.index().erasures().any();
    }

    /**
     * Sequence of the newest entry that erases a value, of those applied since the database was opened; -1 for none.
     */
    public long newestErasure() {
        return state.index().erasures().newest();
    }

    /** Number of erased values that are not overwritten yet. */
    public long pendingErasures() {
        return state.index().erasures().pending();
    }

    /**
     * Whether readers see an erasure and its value is overwritten.
     *
     * @param erasure sequence of the entry that erases the value
     */
    public boolean isOverwritten(long erasure) {
        return state.published().entries() > erasure
                && !state.index().erasures().isPending(erasure);
    }

    /** The point before the block of a height, at most behind the head. */
    public LedgerPoint pointAt(long height) throws IOException {
        return state.ledger().pointAt(height);
    }

    /**
     * Root of the ledger tree of the first blocks.
     *
     * @throws IllegalArgumentException if the ledger has fewer
     */
    public Hash rootAt(long blocks) throws IOException {
        return state.ledger().tree().rootAt(blocks);
    }

    /**
     * The roots of {@code count} full subtrees of the ledger tree with {@code 2^height} blocks each, after
     * {@code first} such.
     */
    public List<Hash> subtrees(int height, long first, int count) throws IOException {
        return state.ledger().tree().subtrees(height, first, count);
    }

    /**
     * Whether writing or syncing the ledger failed. The content of the disk is then unknown until the database is
     * opened again.
     */
    public boolean hasFailed() {
        return state.hasFailed();
    }

    /**
     * Why the database accepts no writes until it is opened again: a failed write or sync of the ledger, or a damaged
     * index. Null if it does.
     */
    public @Nullable Throwable writeFailure() {
        return state.writeFailure();
    }

    /**
     * Describes a problem of the background work on the index, the ledger tree and the proved tables, or returns null.
     * Reads keep working. Writes keep working until the index must be flushed. While the ledger tree is broken, there
     * are no proofs. {@code BlockDb.duties} shows all background work.
     */
    public @Nullable String upkeepProblem() {
        return state.maintenanceProblem();
    }
}
