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
 * The declared indexes of an open database. They follow the ledger: a background thread reads what was written and adds
 * it to all of them in one {@link SharedScan}, and a search first adds what it lacks. So writes do nothing for them,
 * and a new index is built in the same way as an old one is kept up to date. Only a write to a table with a unique
 * index waits for that index ({@link UniqueLookup}). Writers are slowed if the indexes fall seconds behind
 * ({@link Lag}).
 *
 * <p>Threading: any thread. Locks are taken in this order: the commit lock, this object, {@link DeclaredIndex#adding}.
 */
public final class FieldIndexes implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(FieldIndexes.class);

    /** The background thread starts when the ledger has grown by more entries than this. */
    static final long BEHIND_MAX = 1000;

    /** If a reader lacks more entries, it first looks for newer files of the writer. */
    private static final long MANY_MIN = 50_000;

    /** After a crash, an index reads at most about this many entries of the ledger again. */
    private static final long UNSAVED_MAX = 1_000_000;

    /** With fewer entries and bytes in memory, a close flushes nothing, and the next open reads them again. */
    private static final long FLUSHED_AT_CLOSE_MIN = 10_000;

    private static final long FLUSHED_AT_CLOSE_BYTES_MIN = 1 << 20;

    /** The compactions that heavy load has put off run after this time without it. */
    private static final Duration QUIET = Duration.ofSeconds(1);

    private final LedgerState state;
    private final DataDirectory data;
    private final Options options;
    private final Path directory;
    private final FieldIndexUpdater updater;

    /** Only for {@link #advance}. */
    private final SharedScan<DeclaredIndex> scans;

    /** By the sequence of their declaration. Replaced as a whole. */
    private volatile Map<Long, DeclaredIndex> declared = Map.of();

    /** The same indexes by their table. Replaced before {@link #declared}. */
    private volatile Map<TableName, List<DeclaredIndex>> byTable = Map.of();

    /** The number of entries when the background thread last looked at the indexes. */
    private volatile long advanced;

    /** Until when the load counts as heavy. Only for {@link #advance}. */
    private long busyUntil = Duty.MACHINE.nanos();

    /** All entries of {@code _indexes} with a lower sequence are considered in {@link #declared}. */
    private volatile long known;

    /** Whether {@link #declared} must be read again although no declaration has changed. */
    private volatile boolean stale = true;

    /** Fair, so that a search gets its turn while another index is built. */
    private final Lock adding = new ReentrantLock(true);

    /** It ends after the writes, which may wait for it. One compaction of a large index is a long step. */
    private final Duty duty = new Duty("field_indexes", "updating the indexes of fields", this::advance)
            .retryAfter(Duration.ofSeconds(1), Duration.ofSeconds(1))
            .stuckAfter(Duration.ofHours(1))
            .behind("entries", this::entriesBehind)
            .stoppedByOwner();

    /** The indexes whose files could not be deleted. They may have parts of values. */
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

    /** Begins the background work that needs the whole database: these indexes, and erasing. */
    public void begin() {
        state.duties().add(duty);
        if (!options.readOnly()) {
            duty.start();
            state.throttle().setSource("field_indexes", () -> Lag.pressure(lag.seconds()));
            state.publication().addListener(this::published);
            state.index().onFieldMemoryShrunk(this::wakeIfAnyIndex);
        }
        state.index().erasures().begins(state::entries, this::erase);
        state.index().wake();
        published();
    }

    private static boolean isIndex(String fileName) {
        return fileName.chars().allMatch(c -> c >= '0' && c <= '9');
    }

    /** Called after every publication, and when the database is open. */
    private void published() {
        if (state.level() < IndexesTable.LEVEL || options.readOnly()) {
            return;
        }
        long entries = state.published().entries();
        if (isOutdated(entries) || (entries - advanced > BEHIND_MAX && !declared.isEmpty())) {
            wake();
        }
    }

    /** Lets the background thread add what the indexes lack. */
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
        busyUntil = entries - advanced > BEHIND_MAX ? now + QUIET.toNanos() : busyUntil;
        boolean busy = now - busyUntil < 0;
        advanced = entries;
        Collection<DeclaredIndex> all = current().values();
        SharedScan.Round round = updater.round(scans, new LinkedHashSet<>(all), entries);
        boolean more = false;
        for (DeclaredIndex each : all) {
            more |= maintain(each, busy);
        }
        if (more || round.moreOrThrow()) {
            return StepResult.MORE;
        }
        return busy ? StepResult.DONE.nextIn(QUIET) : StepResult.DONE;
    }

    /** What the slowest index lacks. A reader has no duty that opens the indexes. */
    private long entriesBehind() throws IOException {
        long entries = state.published().entries();
        return entries - updater.slowest((options.readOnly() ? current() : declared).values(), entries);
    }

    /** How far the slowest index is, as a {@link Lag.Position}. */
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

    /** Whether a failure says that the files of an index are damaged. */
    private static boolean isDamage(Exception cause) {
        return cause instanceof CorruptionException
                || cause instanceof UnsupportedFormatException
                || cause instanceof NoSuchFileException;
    }

    /**
     * Flushes or compacts an index that has changed, or whose share of the memory has shrunk. Returns whether there was
     * something to do.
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
     * Replaces an index if a failure says that it is damaged, and returns whether it did. A writer builds it again. A
     * reader opens it again if a writer has changed its files.
     */
    boolean repair(DeclaredIndex index, Exception cause) throws IOException {
        boolean helps = isDamage(cause) && (!options.readOnly() || index.index().isOvertaken());
        if (helps) {
            replace(index);
            published();
        }
        return helps;
    }

    /** Closes an index, so that its next user opens it again. A writer also deletes its files. */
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
        // A reader does not insert every declaration: it finds some in the files of another process.
        return stale || (entries > known && (options.readOnly() || state.index().newestDeclaration() >= known));
    }

    /** The declared indexes, as of now. */
    Map<Long, DeclaredIndex> current() throws IOException {
        return declared(state.published().entries());
    }

    /** As {@link #current}, by table. */
    Map<TableName, List<DeclaredIndex>> byTable() throws IOException {
        Map<Long, DeclaredIndex> unused = current();
        return byTable;
    }

    /** The indexes after at least this number of entries, by the sequence of their declaration. */
    Map<Long, DeclaredIndex> declared(long entries) throws IOException {
        if (state.level() >= IndexesTable.LEVEL && isOutdated(entries)) {
            refresh(entries);
        }
        return declared;
    }

    /** The active declarations after this number of entries, sorted by their sequence. */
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
        long entries = Math.max(known, wanted);
        Map<Long, DeclaredIndex> before = declared;
        Map<Long, DeclaredIndex> after = new TreeMap<>();
        for (Map.Entry<Long, IndexesTable.Entry> each :
                declarations(state, entries).entrySet()) {
            DeclaredIndex open = before.get(each.getKey());
            after.put(each.getKey(), open != null && !open.isClosed() ? open : open(each.getValue(), each.getKey()));
        }
        byTable = after.values().stream().collect(Collectors.groupingBy(DeclaredIndex::table));
        declared = after;
        known = entries;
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
            // The table had no entries before the declaration.
            index.reach(ledger.pointAt(ledger.bodyOfSequence(sequence).header().height()));
        }
        return new DeclaredIndex(entry, sequence, index, entry.unique() ? new ReentrantLock(true) : adding);
    }

    /** Deletes the directories of indexes that are not declared any more. */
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

    /** Throws while files of a dropped index are left. */
    private synchronized void finishDrops() throws IOException {
        for (long sequence : undeleted) {
            if (!declared.containsKey(sequence)) {
                deleteFiles(sequence);
            }
        }
    }

    /** How many claims in unique indexes some writes have. Stops counting at {@link UniqueClaims#BATCH_MAX}. */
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
            return UniqueClaims.BATCH_MAX; // Only a write that needs the index may fail.
        }
        return count;
    }

    // ---- Following the ledger

    FieldIndexUpdater updater() {
        return updater;
    }

    /**
     * Builds all indexes in the caller's thread, and returns when they have every entry that was written before.
     *
     * @param progress receives the number of entries that the slowest index has, and how many there are
     */
    public void build(CopyProgress progress) throws IOException {
        long entries = state.published().entries();
        Collection<DeclaredIndex> all = current().values();
        updater.addAll(all, entries, progress);
        for (DeclaredIndex each : all) {
            each.flush();
        }
    }

    /** Removes what the indexes have of values that are being erased. */
    private void erase(long[] sequences, ErasureQueue.Pause pause) throws IOException {
        Map<Long, DeclaredIndex> all = current();
        finishDrops();
        new FieldIndexEraser(this::repair, all.values(), state.ledger()).erase(sequences, pause);
    }

    // ---- Answering

    /** An index that can answer a query, and the part of it that has the answer. */
    record Choice(DeclaredIndex index, IndexRange range) {}

    /** The best index for a query, or null if none helps. It may lack entries. */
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

    /** As {@link #current}. A reader first takes newer files of the writer instead of holding much in memory. */
    Map<Long, DeclaredIndex> searchable(long entries) throws IOException {
        if (options.readOnly()) {
            for (DeclaredIndex each : current().values()) {
                long missing = updater.lacks(each, entries);
                if (missing
                                > (each.index().bytesInMemory() > FLUSHED_AT_CLOSE_BYTES_MIN
                                                || !each.index().takesMore()
                                        ? 0
                                        : MANY_MIN)
                        && each.index().isOvertaken()) {
                    replace(each);
                }
            }
        }
        return current();
    }

    /** All declared indexes, sorted by table and name. */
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
