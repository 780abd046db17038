package io.blockdb.db;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.base.IndexHit;
import io.blockdb.base.LedgerId;
import io.blockdb.base.LedgerPoint;
import io.blockdb.base.Position;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.index.Index;
import io.blockdb.db.index.LastBlock;
import io.blockdb.db.rules.BatchDecider;
import io.blockdb.db.rules.Catalog;
import io.blockdb.db.rules.OpenParts;
import io.blockdb.db.rules.ScannedErasures;
import io.blockdb.db.rules.ShardsTable;
import io.blockdb.db.rules.Standing;
import io.blockdb.db.rules.VerifiedBlock;
import io.blockdb.ledger.BlockEntry;
import io.blockdb.ledger.DiskFullException;
import io.blockdb.ledger.ErasedValues;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerCursor;
import io.blockdb.ledger.NotBegunException;
import io.blockdb.proof.BlockHeader;
import java.io.IOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.locks.Lock;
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
 */
public final class Engine {
    private final Ledger ledger;
    private final Index index;
    private final BlockIndexer indexer;
    private final Catalog catalog;
    private final LastBlock lastBlock;
    private final OpenParts openParts;
    private final boolean readOnly;
    private final Timings timings;
    private final Lock commitLock;

    private final Publication publication;
    private final UniqueLookup unique = new UniqueLookup(this);

    /** Changed under {@link #commitLock}. */
    private volatile int level;

    private volatile @Nullable FieldIndexes fieldIndexes;

    /** Held while syncing, so that {@link #syncedPosition} never decreases. */
    private final Object syncLock = new Object();

    private final @Nullable CorruptionException damage;

    private volatile @Nullable LedgerId ledgerId;
    private volatile Position appliedPosition;
    private volatile Position syncedPosition;
    private volatile @Nullable Throwable failure;
    private volatile boolean stopped;

    /** Null if the database is open for writing. */
    private volatile @Nullable Follower follower;

    /**
     * @param seen the end of what readers see
     * @param damage where the ledger is damaged; null if it is whole or open for writing
     */
    Engine(
            Ledger ledger,
            Index index,
            Catalog catalog,
            int level,
            @Nullable LedgerId ledgerId,
            boolean readOnly,
            Timings timings,
            @Nullable LedgerPoint seen,
            @Nullable CorruptionException damage) {
        this.ledger = ledger;
        this.index = index;
        this.indexer = new BlockIndexer(index, ledger);
        this.commitLock = index.commitLock();
        this.catalog = catalog;
        this.lastBlock = new LastBlock(ledger);
        this.openParts = new OpenParts(index, ledger);
        this.level = level;
        this.ledgerId = ledgerId;
        this.readOnly = readOnly;
        this.timings = timings;
        LedgerPoint head = ledger.head();
        this.appliedPosition = head == null ? Position.NONE : head.position();
        this.syncedPosition = appliedPosition;
        this.publication = new Publication(index, seen);
        this.damage = damage;
    }

    /** Begins the background work that needs the whole database: erasing, and the indexes of fields. */
    void begin(FieldIndexes indexes) {
        fieldIndexes = indexes;
        index.erasures().begins(() -> published().entries(), indexes::erase);
        index.wake();
    }

    /** The indexes of fields, or null if the database is only open to be verified. */
    @Nullable
    FieldIndexes fieldIndexes() {
        return fieldIndexes;
    }

    /** The level of the rules. */
    int level() {
        return level;
    }

    /** The ledger's id, or null if the ledger has no block yet. */
    public @Nullable LedgerId ledgerId() {
        return ledgerId;
    }

    /** The end of the last block that was applied, or null if the ledger has no block yet. */
    public @Nullable LedgerPoint head() {
        return ledger.head();
    }

    /**
     * Position of the last applied proposal. After opening, it is the position of the last proposal that added a block.
     * Do not apply proposals at or before this position again.
     */
    public Position appliedPosition() {
        return appliedPosition;
    }

    /** Position up to which the effects of all proposals survive a power failure. */
    public Position syncedPosition() {
        return syncedPosition;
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
     * <li>If {@link #writeFailure} returns null and the database is open for writing, nothing was changed. Apply the
     *   same proposal again, after a pause. This is the case for a {@link DiskFullException}, while the index cannot be
     *   flushed, while no new ledger segment can be created (both {@link ReadOnlyException}), and after a failed read.
     *   If a {@link CorruptionException} persists, the ledger needs a repair.
     * <li>Otherwise close the database, open it, and apply the proposals after the new {@link #appliedPosition}. The
     *   block of the failed proposal may be in the ledger or not.
     * </ul>
     *
     * <p><b>Full disk.</b> Blocks leave {@link Options#diskReserve} free, and the space that the index and the ledger
     * tree still need. A block that does not fit throws {@link DiskFullException}; reads keep working. {@link
     * #writableBytes} tells how much space is left.
     *
     * <p><b>Blocking.</b> This method waits only for this machine, never for another member:
     * <ul>
     * <li>for another call of {@code apply}, {@link #appendVerified} or {@link #publish}, and briefly while a rebuilt
     *   ledger tree is put in place;
     * <li>for reads that the decision needs, and for the write of the block;
     * <li>for a unique index of a table that is written to, while it is flushed or, if its files are lost, rebuilt;
     * <li>for a sync, but only when a ledger segment is full, about once every {@link Options#segmentSize} bytes;
     * <li>while {@link Options#memtablesMax} memtables wait to be flushed, or too many SSTables wait to be compacted.
     *   With shared {@link Resources}, also while their memory is used up and a memtable waits. There is no time limit.
     *   The wait ends when one of them is done, when flushing fails repeatedly, or when the database is closed.
     * </ul>
     * An interrupt does not end a wait; the thread keeps its interrupt flag.
     *
     * @throws DiskFullException if there is too little space; nothing was changed
     * @throws ReadOnlyException if the database accepts no writes, now or until it is opened again; nothing was changed
     * @throws IOException if a read failed; nothing was changed. Or if the write failed; then {@link #hasFailed}
     *     returns true
     */
    public Applied apply(Proposal proposal) throws IOException {
        return change(() -> applyLocked(proposal));
    }

    /** Runs a change as the committer. Blocks and fails as {@link #apply} does. */
    <T> T change(LedgerChange<T> change) throws IOException {
        index.room().await();
        LedgerPoint before = null;
        commitLock.lock();
        try {
            before = ledger.head();
            checkWritable();
            return change.run();
        } catch (DiskFullException | ReadOnlyException e) {
            throw e;
        } catch (NotBegunException e) {
            throw new ReadOnlyException(
                    "the database accepts no writes now; each write tries again: " + e.getMessage(), e);
        } catch (IOException e) {
            failUnlessUnchanged(before, e);
            throw e;
        } catch (RuntimeException | Error e) {
            fail(e);
            throw e;
        } finally {
            commitLock.unlock();
        }
    }

    /** An append that wrote nothing leaves the engine usable. */
    private void failUnlessUnchanged(@Nullable LedgerPoint before, IOException cause) {
        if (ledger.failure() != null || !Objects.equals(before, ledger.head())) {
            fail(cause);
        }
    }

    private Applied applyLocked(Proposal proposal) throws IOException {
        long begin = timings.now();
        LedgerPoint before = ledger.head();
        ProposedBlock block = new ProposedBlock(
                proposal,
                before,
                ledgerId,
                new Standing(index, before == null ? null : ledger, lastBlock, before == null ? 0 : before.entries()));
        BatchDecider decider = block.decide(catalog, unique, openParts, level);
        timings.record(Timings.Stage.DECIDE, begin);
        // Read before the append: a read that fails must change nothing.
        List<@Nullable BlockHeader> earlier = block.earlierBlocks(lastBlock);
        Ledger.Appended appended = null;
        if (!block.planned().isEmpty()) {
            appended = append(block, proposal.position());
            ledgerId = appended.header().ledgerId();
            decider.tablesChanged().forEach(catalog::put);
            level = decider.level();
            if (level >= ShardsTable.LEVEL) {
                openParts.remember(headAfterAppend().entries(), decider.openParts());
            }
        }
        appliedPosition = proposal.position();
        publication.add(proposal.position(), ledger.head());
        return new Applied(Outcomes.of(block.decisions(), earlier, appended), appended == null ? null : ledger.head());
    }

    private Ledger.Appended append(ProposedBlock block, Position position) throws IOException {
        long begin = timings.now();
        List<BlockEntry> entries = block.entries();
        ledger.keepFree(index.unflushedBytes());
        Ledger.Appended appended = ledger.append(block.header(entries), entries, position);
        begin = timings.record(Timings.Stage.WRITE, begin);
        indexer.add(block.planned(), appended, entries);
        index.blockInserted(headAfterAppend());
        timings.record(Timings.Stage.INDEX, begin);
        return appended;
    }

    private LedgerPoint headAfterAppend() {
        return Objects.requireNonNull(ledger.head(), "a ledger without a head after an append");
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
        index.room().await();
        commitLock.lock();
        try {
            checkWritable();
            LedgerPoint before = ledger.head();
            VerifiedBlock verified =
                    VerifiedBlock.of(block, before == null ? Ledger.GENESIS : before, ledgerId, catalog, level);
            appendChecked(verified);
        } finally {
            commitLock.unlock();
        }
    }

    private void appendChecked(VerifiedBlock verified) throws IOException {
        LedgerPoint before = ledger.head();
        try {
            ledger.keepFree(index.unflushedBytes());
            long begin = timings.now();
            Ledger.Appended appended = ledger.append(verified.header(), verified.entries(), verified.position());
            begin = timings.record(Timings.Stage.WRITE, begin);
            insert(verified, appended);
            timings.record(Timings.Stage.INDEX, begin);
        } catch (IOException e) {
            failUnlessUnchanged(before, e);
            throw e;
        } catch (RuntimeException | Error e) {
            fail(e);
            throw e;
        }
    }

    private void insert(VerifiedBlock block, Ledger.Appended appended) {
        indexer.add(block, appended);
        index.blockInserted(headAfterAppend());
        ledgerId = block.header().ledgerId();
        block.tablesChanged().forEach(catalog::put);
        level = block.level();
        appliedPosition = block.position();
        publication.add(block.position(), headAfterAppend());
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
        commitLock.lock();
        try {
            publication.publish(position);
        } finally {
            commitLock.unlock();
        }
    }

    /** Makes all applied proposals visible to readers. */
    void publishAll() {
        commitLock.lock();
        try {
            publication.publishAll(ledger.head());
        } finally {
            commitLock.unlock();
        }
    }

    /** Sets what moves a read-only database to the present. */
    void follow(Follower writer) {
        follower = writer;
    }

    /** As {@link BlockDb#refresh}. */
    boolean refresh() throws IOException {
        Follower behind = follower;
        return behind != null && behind.refresh();
    }

    /** Shows readers the ledger up to a point that another process has written and that the index contains. */
    void publishFollowed(LedgerPoint head, int newLevel) throws IOException {
        commitLock.lock();
        try {
            ledgerId = ledger.ledgerId();
            level = newLevel;
            appliedPosition = head.position();
            syncedPosition = head.position();
            publication.publishAll(head);
        } finally {
            commitLock.unlock();
        }
    }

    /**
     * Tells which values were erased by an applied entry. Looks into the index for each value, if there are erasures at
     * all.
     */
    public ErasedValues erasedValues() {
        if (!index.isReadable()) {
            return new ScannedErasures(ledger);
        }
        ErasedValues known = sequence -> index.erasures().any() && erasedBy(sequence, Long.MAX_VALUE) >= 0;
        return follower == null ? known : new FollowedErasures(this, known);
    }

    /**
     * Sequence of the entry that erased a value, or -1. Considers only entries with a sequence of at most {@code
     * maxSequence}.
     */
    long erasedBy(long sequence, long maxSequence) throws IOException {
        IndexHit hit = index.get(SystemTables.ERASURES, SystemTables.erasureKey(sequence), maxSequence);
        return hit == null ? -1 : hit.sequence();
    }

    /** The damage after the part of the ledger that readers see, or null. */
    @Nullable
    CorruptionException damage() {
        return damage;
    }

    /**
     * Throws if the ledger is damaged after the part that readers see. The blocks and entries there are unknown, so
     * nobody can say that one does not exist.
     */
    public void requireWhole() throws CorruptionException {
        CorruptionException behind = damage;
        if (behind != null) {
            throw View.unreadable(behind);
        }
    }

    /** Whether {@link #requireWhole} returns normally. */
    public boolean isWhole() {
        return damage == null;
    }

    Publication publication() {
        return publication;
    }

    /** Number of blocks that readers see. */
    public long publishedBlocks() {
        return publication.published().blocks();
    }

    /** The end of what readers see. */
    Publication.Published published() {
        return publication.published();
    }

    /**
     * Makes everything that was applied before this call survive a power failure.
     *
     * @throws IOException if the sync failed; the engine then accepts no more proposals
     */
    public void sync() throws IOException {
        long begin = timings.now();
        synchronized (syncLock) {
            Position position = appliedPosition;
            try {
                ledger.sync();
            } catch (IOException | RuntimeException | Error e) {
                fail(e);
                throw e;
            }
            syncedPosition = position;
        }
        timings.record(Timings.Stage.SYNC, begin);
    }

    /**
     * How many bytes can be written before writes throw {@link DiskFullException}; 0 if they already do. Asks the file
     * system, which takes a few microseconds.
     */
    public long writableBytes() throws IOException {
        return ledger.writableBytes(index.unflushedBytes());
    }

    /**
     * Reads blocks in order, from a height to the current head. Erased values are left out, even if their bytes are
     * still on the disk. A value that is gone without an erasure is reported as damage. If the ledger is damaged, the
     * last step throws.
     *
     * @param height at most the number of blocks
     */
    public LedgerCursor blocksFrom(long height) throws IOException {
        return ledger.blocksFrom(ledger.pointAt(height), erasedValues());
    }

    /** Whether the ledger has entries that erase values. */
    public boolean hasErasures() {
        return index.erasures().any();
    }

    /** Sequence of the newest entry that erases a value, of those applied since the database was opened; -1 for none. */
    public long newestErasure() {
        return index.erasures().newest();
    }

    /** Number of erased values that are not overwritten yet. */
    public long pendingErasures() {
        return index.erasures().pending();
    }

    /**
     * Whether readers see an erasure and its value is overwritten.
     *
     * @param erasure sequence of the entry that erases the value
     */
    public boolean isOverwritten(long erasure) {
        return published().entries() > erasure && !index.erasures().isPending(erasure);
    }

    /** The point before the block of a height, at most behind the head. */
    public LedgerPoint pointAt(long height) throws IOException {
        return ledger.pointAt(height);
    }

    /**
     * Root of the ledger tree of the first blocks.
     *
     * @throws IllegalArgumentException if the ledger has fewer
     */
    public Hash rootAt(long blocks) throws IOException {
        return ledger.tree().rootAt(blocks);
    }

    Index index() {
        return index;
    }

    Ledger ledger() {
        return ledger;
    }

    OpenParts openParts() {
        return openParts;
    }

    Catalog catalog() {
        return catalog;
    }

    Timings timings() {
        return timings;
    }

    /** Keeps the first failure. The engine accepts no writes after it. */
    void fail(Throwable cause) {
        if (failure == null) {
            failure = cause;
        }
    }

    /**
     * Whether writing or syncing the ledger failed. The content of the disk is then unknown until the database is
     * opened again.
     */
    public boolean hasFailed() {
        return failure != null;
    }

    /**
     * Why the database accepts no writes until it is opened again: a failed write or sync of the ledger, or a damaged
     * index. Null if it does.
     */
    public @Nullable Throwable writeFailure() {
        Throwable cause = failure;
        return cause != null ? cause : index.failure();
    }

    /**
     * Describes background work that keeps failing and is being retried, or null. Reads keep working. Writes keep
     * working until the index must be flushed. While the ledger tree is broken, there are no proofs.
     */
    public @Nullable String upkeepProblem() {
        IOException tree = readOnly ? null : ledger.tree().failure();
        String problem = index.problem();
        return tree == null || problem != null
                ? problem
                : "there are no proofs until the ledger tree is rebuilt: " + tree.getMessage();
    }

    /** Accepts no more proposals because the database is being closed. Waits for a proposal that is being applied. */
    void stop() {
        stopped = true;
        index.stopWaiting();
        commitLock.lock();
        try {
            publication.stop();
        } finally {
            commitLock.unlock();
        }
    }

    void checkWritable() throws ReadOnlyException {
        if (readOnly) {
            throw new ReadOnlyException("the database was opened read-only", null);
        }
        if (stopped) {
            throw new ReadOnlyException("the database was closed", null);
        }
        Throwable cause = writeFailure();
        if (cause != null) {
            throw new ReadOnlyException(
                    "the database accepts no more writes because one failed: " + cause.getMessage()
                            + "; close it and open it again",
                    cause);
        }
    }
}
