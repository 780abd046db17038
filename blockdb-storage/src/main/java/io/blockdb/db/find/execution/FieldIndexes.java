package io.blockdb.db.find.execution;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.TableName;
import io.blockdb.base.UnsupportedFormatException;
import io.blockdb.db.CopyProgress;
import io.blockdb.db.IndexInfo;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Operation;
import io.blockdb.db.Options;
import io.blockdb.db.duty.Duty;
import io.blockdb.db.duty.Lag;
import io.blockdb.db.duty.StepResult;
import io.blockdb.db.erasure.overwrite.ErasureQueue;
import io.blockdb.db.find.IndexKeys;
import io.blockdb.db.find.IndexRange;
import io.blockdb.db.find.ParsedQuery;
import io.blockdb.db.find.SortField;
import io.blockdb.db.find.UniqueClaims;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.index.FieldIndex;
import io.blockdb.db.index.SharedScan;
import io.blockdb.db.rules.IndexesTable;
import io.blockdb.db.state.KeyCursor;
import io.blockdb.db.state.LedgerState;
import io.blockdb.db.state.ReadView;
import io.blockdb.ledger.Ledger;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The secondary indexes of an open database. They are maintained asynchronously: a background task reads new ledger
 * entries, and adds them to all indexes in one {@link SharedScan}. A query first catches its index up. Writes therefore
 * do no index work, and building a new index is the same as updating an old one. Only a write to a table with a unique
 * index waits for that index ({@link UniqueLookup}). Writers get backpressure if the indexes fall seconds behind
 * ({@link Lag}).
 *
 * <p>Threading: thread-safe. The lock order is the commit lock, this object's monitor, and then
 * {@link DeclaredIndex#adding}.
 */
public final class FieldIndexes implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(FieldIndexes.class);

    /** The number of new ledger entries above which the background task is woken to update the indexes. */
    static final long BEHIND_MAX = 1000;

    /**
     * The number of missing entries above which a read-only database looks for newer index files from the writing
     * process, before it indexes the entries in memory.
     */
    private static final long REOPEN_THRESHOLD = 50_000;

    /**
     * The number of ledger entries that an index may cover only in memory before it is flushed. This bounds the rescan
     * after a crash.
     */
    private static final long UNSAVED_MAX = 1_000_000;

    /**
     * An index is flushed on close if it has at least this many unflushed ledger entries, or at least
     * {@link #FLUSHED_AT_CLOSE_BYTES_MIN} bytes in memory. Otherwise the next open indexes those entries again.
     */
    private static final long FLUSHED_AT_CLOSE_MIN = 10_000;

    private static final long FLUSHED_AT_CLOSE_BYTES_MIN = 1 << 20;

    /** How long the write load must stay low before postponed compactions run. */
    private static final Duration QUIET_PERIOD = Duration.ofSeconds(1);

    private final LedgerState state;
    private final DataDirectory data;
    private final Options options;
    private final Path directory;
    private final FieldIndexUpdater updater;

    /** The shared ledger scan of the background task. Only {@link #advance} runs it. */
    private final SharedScan<DeclaredIndex> scans;

    /** The open indexes, keyed by the sequence of the entry that created each. The map is replaced, never modified. */
    private volatile Map<Long, DeclaredIndex> declared = Map.of();

    /** The indexes of {@link #declared}, grouped by table. It is replaced just before that field. */
    private volatile Map<TableName, List<DeclaredIndex>> byTable = Map.of();

    /** The ledger's entry count at the start of the background task's last step. */
    private volatile long entriesAtLastStep;

    /**
     * The time, in monotonic nanoseconds, until which the write load counts as heavy. Only {@link #advance} uses it.
     */
    private long busyUntil = Duty.MACHINE.nanos();

    /** The ledger's entry count up to which {@link #declared} reflects the definitions in {@code _indexes}. */
    private volatile long definitionsReadUpTo;

    /**
     * Whether {@link #declared} must be rebuilt although no definition has changed: at first, and after an index was
     * closed for replacement.
     */
    private volatile boolean stale = true;

    /**
     * The update lock that all non-unique indexes share. It is fair, so that a query gets its turn while another index
     * is being built.
     */
    private final Lock sharedUpdateLock = new ReentrantLock(true);

    /**
     * The background task that updates, flushes and compacts the indexes. A write may wait for this task, so on close
     * the task is stopped only after all writes have ended. It counts as stuck only after an hour, because a whole
     * compaction of a large index is a single step.
     */
    private final Duty duty = new Duty("field_indexes", "updating the indexes of fields", this::advance)
            .retryAfter(Duration.ofSeconds(1), Duration.ofSeconds(1))
            .stuckAfter(Duration.ofHours(1))
            .behind("entries", this::entriesBehind)
            .stoppedByOwner();

    /**
     * The sequences of dropped indexes whose files could not be deleted. Those files may still contain data from
     * erasable values.
     */
    private final Set<Long> undeleted = ConcurrentHashMap.newKeySet();

    private final Lag lag;

    private volatile boolean closed;

    public FieldIndexes(DataDirectory directory, Options options, LedgerState state) {
        this.state = state;
        this.data = directory;
        this.options = options;
        this.directory = directory.index();
        this.lag = new Lag(state::entries, this::position, duty);
        this.updater = new FieldIndexUpdater(state, lag, options.readOnly(), () -> closed, this::wake);
        this.scans = new SharedScan<>(state.scanner());
    }

    /**
     * Starts the background work that needs a fully opened database: updating the secondary indexes, and executing
     * erasures.
     */
    public void begin() {
        state.duties().add(duty);
        if (!options.readOnly()) {
            duty.start();
            state.throttle().setSource("field_indexes", () -> Lag.pressure(lag.seconds()));
            state.publication().addListener(this::onPublished);
            state.index().onFieldMemoryShrunk(this::wakeIfAnyIndex);
        }
        state.index().erasures().begins(state::entries, this::erase);
        state.index().wake();
        onPublished();
    }

    private static boolean isIndex(String fileName) {
        return fileName.chars().allMatch(c -> c >= '0' && c <= '9');
    }

    /**
     * Wakes the background task if the index definitions have changed, or enough entries were written. It runs after
     * every publication of new blocks, and once at startup.
     */
    private void onPublished() {
        if (state.level() < IndexesTable.LEVEL || options.readOnly()) {
            return;
        }
        long entries = state.published().entries();
        if (isOutdated(entries) || (entries - entriesAtLastStep > BEHIND_MAX && !declared.isEmpty())) {
            wake();
        }
    }

    /** Wakes the background task, which catches the indexes up with the ledger. */
    void wake() {
        duty.wake();
    }

    private void wakeIfAnyIndex() {
        if (!declared.isEmpty()) {
            wake();
        }
    }

    private StepResult advance() throws IOException {
        long entries = state.published().entries();
        long now = Duty.MACHINE.nanos();
        busyUntil = entries - entriesAtLastStep > BEHIND_MAX ? now + QUIET_PERIOD.toNanos() : busyUntil;
        boolean busy = now - busyUntil < 0;
        entriesAtLastStep = entries;
        Collection<DeclaredIndex> all = current().values();
        SharedScan.Round round = updater.round(scans, new LinkedHashSet<>(all), entries);
        boolean more = false;
        for (DeclaredIndex each : all) {
            more |= maintain(each, busy);
        }
        if (more || round.moreOrThrow()) {
            return StepResult.MORE;
        }
        return busy ? StepResult.DONE.nextIn(QUIET_PERIOD) : StepResult.DONE;
    }

    /**
     * Returns how many ledger entries the slowest index is behind. A read-only database opens its indexes here, because
     * it runs no background task that would.
     */
    private long entriesBehind() throws IOException {
        long entries = state.published().entries();
        return entries - updater.slowest((options.readOnly() ? current() : declared).values(), entries);
    }

    /**
     * Returns the sequence that the slowest index has reached, or {@link Lag#BLOCKED} if an index has failed or is
     * still in its initial build.
     */
    private long position() throws IOException {
        long slowest = Long.MAX_VALUE;
        for (DeclaredIndex each : declared.values()) {
            long reached = each.index().reached().entries();
            long next = state.scanner().nextKnown(each.table(), reached);
            boolean firstBuild = next < each.sequence();
            slowest = Math.min(slowest, firstBuild || scans.hasFailed(each) ? Lag.BLOCKED : next);
        }
        return slowest;
    }

    /** Returns whether an exception shows that an index's files are corrupt, missing or in an unsupported format. */
    private static boolean isCorruption(Exception cause) {
        return cause instanceof CorruptionException
                || cause instanceof UnsupportedFormatException
                || cause instanceof NoSuchFileException;
    }

    /**
     * Flushes or compacts an index that has changed, or that exceeds its share of the memory. Returns whether
     * {@link FieldIndex#maintain} had work to do.
     *
     * @param busy whether the write load is heavy, in which case a compaction may be postponed
     */
    private boolean maintain(DeclaredIndex index, boolean busy) throws IOException {
        if (!index.takeChanged() && !index.index().exceedsItsShare()) {
            return false;
        }
        try {
            if (updater.unsaved(index) > UNSAVED_MAX || index.index().exceedsItsShare()) {
                index.flush();
            }
            if (busy && index.index().canPutOffCompaction()) {
                index.markChanged();
                return false;
            }
            boolean worked = index.index().maintain();
            if (worked) {
                index.markChanged();
            }
            return worked;
        } catch (IOException e) {
            index.markChanged();
            repair(index, e);
            throw e;
        }
    }

    /**
     * Replaces an index if a failure shows that its files are corrupt, and returns whether it did. A writable database
     * rebuilds the index. A read-only one reopens it, and only if the writing process has changed its files.
     */
    boolean repair(DeclaredIndex index, Exception cause) throws IOException {
        boolean repairable =
                isCorruption(cause) && (!options.readOnly() || index.index().isOvertaken());
        if (repairable) {
            replace(index);
            onPublished();
        }
        return repairable;
    }

    /**
     * Closes an index, so that it is reopened on its next use. A writable database also deletes its files, which forces
     * a rebuild.
     */
    synchronized void replace(DeclaredIndex index) {
        if (!closed && !index.isClosed()) {
            stale = true;
            index.close();
            if (!options.readOnly()) {
                drop(index.sequence());
            }
        }
    }

    private boolean isOutdated(long entries) {
        // A read-only database cannot rely on newestDeclaration, which is updated on insertion. Some index definitions
        // reach such a database in SSTables of the writing process, and are never inserted.
        return stale
                || (entries > definitionsReadUpTo
                        && (options.readOnly() || state.index().newestDeclaration() >= definitionsReadUpTo));
    }

    /**
     * Returns the secondary indexes that are defined in the published ledger, keyed by the sequence that created each.
     */
    Map<Long, DeclaredIndex> current() throws IOException {
        return declared(state.published().entries());
    }

    /** Returns the secondary indexes that are defined in the published ledger, grouped by table. */
    Map<TableName, List<DeclaredIndex>> byTable() throws IOException {
        Map<Long, DeclaredIndex> unused = current();
        return byTable;
    }

    /** Returns whether the published ledger defines a unique index on a table. Catches no index up. */
    public boolean hasUnique(TableName table) throws IOException {
        List<DeclaredIndex> indexes = byTable().get(table);
        return indexes != null && indexes.stream().anyMatch(DeclaredIndex::isUnique);
    }

    /**
     * Returns the secondary indexes that are defined after at least {@code entries} ledger entries, keyed by the
     * sequence that created each. Opens and closes indexes as needed.
     */
    Map<Long, DeclaredIndex> declared(long entries) throws IOException {
        if (state.level() >= IndexesTable.LEVEL && isOutdated(entries)) {
            refresh(entries);
        }
        return declared;
    }

    /**
     * Reads the definitions of the indexes that exist after the first {@code entries} ledger entries, sorted and keyed
     * by sequence.
     */
    static Map<Long, IndexesTable.Entry> declarations(LedgerState state, long entries) throws IOException {
        Map<Long, IndexesTable.Entry> active = new TreeMap<>();
        try (KeyCursor cursor =
                new ReadView(state, entries, 0, state.damage()).cursor(SystemTables.INDEXES, KeyRange.all())) {
            while (cursor.next()) {
                IndexesTable.Entry entry = IndexesTable.parse(cursor.key(), cursor.value());
                if (entry.active()) {
                    active.put(cursor.sequence(), entry);
                }
            }
        }
        return active;
    }

    private synchronized void refresh(long wanted) throws IOException {
        if (closed || !isOutdated(wanted)) {
            return;
        }
        long entries = Math.max(definitionsReadUpTo, wanted);
        Map<Long, DeclaredIndex> before = declared;
        Map<Long, DeclaredIndex> after = new TreeMap<>();
        for (Map.Entry<Long, IndexesTable.Entry> each :
                declarations(state, entries).entrySet()) {
            DeclaredIndex open = before.get(each.getKey());
            after.put(each.getKey(), open != null && !open.isClosed() ? open : open(each.getValue(), each.getKey()));
        }
        byTable = after.values().stream().collect(Collectors.groupingBy(DeclaredIndex::table));
        declared = after;
        definitionsReadUpTo = entries;
        stale = false;
        for (DeclaredIndex each : before.values()) {
            if (!after.containsKey(each.sequence())) {
                each.close();
            }
        }
        if (!options.readOnly()) {
            dropOthers(after);
        }
    }

    private DeclaredIndex open(IndexesTable.Entry entry, long sequence) throws IOException {
        Ledger ledger = state.ledger();
        FieldIndex index = FieldIndex.open(
                directory.resolve(Long.toString(sequence)),
                options,
                state.index(),
                ledger,
                options.readOnly() && data.writer() != null,
                IndexKeys.hasTimes(SortField.parse(entry.fields())));
        if (entry.unique() && index.reached().isGenesis()) {
            // A unique index requires an empty table, so skip all blocks before its definition.
            index.reach(ledger.pointAt(ledger.bodyOfSequence(sequence).header().height()));
        }
        return new DeclaredIndex(entry, sequence, index, entry.unique() ? new ReentrantLock(true) : sharedUpdateLock);
    }

    /** Deletes the directories of all indexes that are not in {@code kept}. */
    private void dropOthers(Map<Long, DeclaredIndex> kept) throws IOException {
        for (String name : options.environment().fileSystem().list(directory)) {
            if (isIndex(name) && !kept.containsKey(Long.parseLong(name))) {
                drop(Long.parseLong(name));
            }
        }
    }

    private void drop(long sequence) {
        try {
            deleteFiles(sequence);
        } catch (IOException e) {
            undeleted.add(sequence);
            LOG.warn(
                    "the files of index {} could not be deleted; the next open tries again: {}",
                    sequence,
                    e.toString());
        }
    }

    private void deleteFiles(long sequence) throws IOException {
        FieldIndex.delete(options.environment().fileSystem(), directory.resolve(Long.toString(sequence)));
        undeleted.remove(sequence);
    }

    /** Retries deleting the files of dropped indexes, and throws if that fails again. */
    private synchronized void finishDrops() throws IOException {
        for (long sequence : undeleted) {
            if (!declared.containsKey(sequence)) {
                deleteFiles(sequence);
            }
        }
    }

    /**
     * Returns how many keys (claims) the puts among some operations have in unique indexes. Counting stops at
     * {@link UniqueClaims#BATCH_MAX}.
     */
    public int claims(List<Operation> operations) {
        if (state.level() < IndexesTable.UNIQUE_LEVEL) {
            return 0;
        }
        int count = 0;
        try {
            Map<TableName, List<DeclaredIndex>> indexes = byTable();
            Set<TableName> seen = new HashSet<>();
            for (Operation operation : operations) {
                if (operation instanceof Operation.Put put && seen.add(put.table())) {
                    for (DeclaredIndex each : indexes.getOrDefault(put.table(), List.of())) {
                        count += each.isUnique() ? each.claims(operations, UniqueClaims.BATCH_MAX - count) : 0;
                    }
                }
            }
        } catch (IOException e) {
            return UniqueClaims.BATCH_MAX; // Assume the maximum: only a write that needs the index may fail.
        }
        return count;
    }

    // ---- Updating the indexes

    FieldIndexUpdater updater() {
        return updater;
    }

    /**
     * Builds all indexes in the calling thread and flushes them. Returns once they cover every entry written before the
     * call.
     *
     * @param progress receives the number of ledger entries that the slowest index covers, and the total
     */
    public void build(CopyProgress progress) throws IOException {
        long entries = state.published().entries();
        Collection<DeclaredIndex> all = current().values();
        updater.addAll(all, entries, progress);
        for (DeclaredIndex each : all) {
            each.flush();
        }
    }

    /** Removes all data derived from the values with the given sequences from the indexes, as part of their erasure. */
    private void erase(long[] sequences, ErasureQueue.Pause pause) throws IOException {
        Map<Long, DeclaredIndex> all = current();
        finishDrops();
        new FieldIndexEraser(this::repair, all.values(), state.ledger()).erase(sequences, pause);
    }

    // ---- Serving queries

    /** A query plan: the secondary index to use, and the key range to scan in it. */
    record Choice(DeclaredIndex index, IndexRange range) {}

    /**
     * Returns the best secondary index for a query, or null if none applies. The index may still be behind the ledger.
     */
    @Nullable
    Choice choose(ParsedQuery query, long entries) throws IOException {
        Map<Long, DeclaredIndex> unused = searchable(entries);
        Choice best = null;
        for (DeclaredIndex each : byTable.getOrDefault(query.table(), List.of())) {
            IndexRange range = IndexRange.of(each.fields(), query.ranges(), query.sortFields());
            if (range != null && (best == null || range.value() > best.range().value())) {
                best = new Choice(each, range);
            }
        }
        return best;
    }

    /**
     * Returns the current secondary indexes for a query. In a read-only database, an index that is far behind is first
     * reopened if the writing process has newer files for it. That avoids indexing many entries in memory.
     */
    Map<Long, DeclaredIndex> searchable(long entries) throws IOException {
        if (options.readOnly()) {
            for (DeclaredIndex each : current().values()) {
                long missing = updater.lacks(each, entries);
                if (missing
                                > (each.index().bytesInMemory() > FLUSHED_AT_CLOSE_BYTES_MIN
                                                || !each.index().takesMore()
                                        ? 0
                                        : REOPEN_THRESHOLD)
                        && each.index().isOvertaken()) {
                    replace(each);
                }
            }
        }
        return current();
    }

    /**
     * Returns information on all secondary indexes, sorted by table and name. Indexes that are only slightly behind are
     * caught up first.
     */
    public List<IndexInfo> list() throws IOException {
        long entries = state.published().entries();
        Collection<DeclaredIndex> all = current().values();
        List<DeclaredIndex> near = new ArrayList<>();
        for (DeclaredIndex each : all) {
            if (updater.isNear(each, entries)) {
                near.add(each);
            }
        }
        updater.addAll(near, entries, (done, total) -> {});
        return all.stream()
                .sorted(Comparator.comparing(each -> each.table() + "/" + each.name()))
                .map(each -> each.info(entries))
                .toList();
    }

    /** Stops the background work and closes the files. */
    @Override
    public void close() {
        closed = true;
        duty.cancel();
        declared.values().forEach(each -> each.index().stop());
        duty.stop();
        for (DeclaredIndex each : declared.values()) {
            try {
                if (!state.hasFailed()
                        && (updater.unsaved(each) >= FLUSHED_AT_CLOSE_MIN
                                || each.index().bytesInMemory() >= FLUSHED_AT_CLOSE_BYTES_MIN)) {
                    each.flush();
                }
            } catch (IOException e) {
                LOG.warn("an index was not flushed at close, so the next open reads more: {}", e.toString());
            } finally {
                each.close();
            }
        }
    }
}
