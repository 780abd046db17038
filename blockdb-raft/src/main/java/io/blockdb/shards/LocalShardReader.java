package io.blockdb.shards;

import io.blockdb.base.TableName;
import io.blockdb.db.ActivityPage;
import io.blockdb.db.ActivityQuery;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Cursor;
import io.blockdb.db.DiffPage;
import io.blockdb.db.DiffQuery;
import io.blockdb.db.DueCount;
import io.blockdb.db.Footprint;
import io.blockdb.db.HistoryPage;
import io.blockdb.db.Hits;
import io.blockdb.db.KeyRange;
import io.blockdb.db.OpenPart;
import io.blockdb.db.Query;
import io.blockdb.db.Revision;
import io.blockdb.db.Snapshot;
import io.blockdb.db.TableInfo;
import io.blockdb.db.TableSize;
import io.blockdb.db.diff.ActivityScan;
import io.blockdb.db.diff.DiffBound;
import io.blockdb.db.format.BreaksFile;
import io.blockdb.service.ActivityReader;
import io.blockdb.service.Cut;
import io.blockdb.service.DatedCut;
import io.blockdb.service.Deadline;
import io.blockdb.service.LocalStore;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * A {@link ShardReader} that runs on this member's replica of a shard. Reads at a cross-shard snapshot include the
 * <i>late</i> writes. Their transactions committed within the snapshot, but this shard applied the writes only after
 * the snapshot (see {@link CrossShardReads}).
 *
 * <p>Threading: thread-safe.
 */
record LocalShardReader(LocalParticipant replica) implements ShardReader {
    /**
     * The largest value that is sent with its row. Larger values are fetched one at a time, so that a scan of many
     * shards needs little memory.
     */
    private static final int VALUE_BYTES_MAX = 16 << 10;

    private static final int PAGE_BYTES_MAX = 256 << 10;

    /**
     * The first byte of an unsorted query's continuation position while the query returns late keys. A late key's write
     * committed within the snapshot, but was applied after it. Late keys are returned before all other keys.
     */
    private static final byte AMONG_LATE = 0;

    private static final byte AMONG_OTHERS = 1;

    /**
     * One table of this shard as a cross-shard snapshot sees it. A transaction is <i>late</i> if it committed within
     * the cross-shard snapshot, but is only prepared in {@code base}.
     *
     * @param base the shard's state at the snapshot's height
     * @param late the keys that late transactions write, each with the shard's state just after that write. The key was
     *     locked until then, so that state has no other change to the key
     * @param lateTables all user tables that these transactions write to
     */
    private record Moment(Snapshot base, NavigableMap<byte[], Snapshot> late, Set<TableName> lateTables) {
        Snapshot of(byte[] key) {
            return late.getOrDefault(key, base);
        }

        /** Returns the same view with expiry evaluated at a past time, in microseconds since the Unix epoch. */
        Moment asOf(long time) {
            NavigableMap<byte[], Snapshot> dated = new TreeMap<>(late);
            dated.replaceAll((key, after) -> after.dated(time).withSinceExpired());
            return new Moment(base.dated(time).withSinceExpired(), dated, lateTables);
        }
    }

    /** Aborts a read before it loads a large value into memory. */
    private static final class LargeValueException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private final int length;

        LargeValueException(int length) {
            super(null, null, false, false);
            this.length = length;
        }
    }

    private BlockDb database() {
        return replica.database();
    }

    private Moment moment(TableName table, KeyRange range, @Nullable Cut cut) throws IOException {
        return moment(table, new Footprint().addRead(table, range), cut);
    }

    private Moment moment(TableName table, Footprint read, @Nullable Cut cut) throws IOException {
        NavigableMap<byte[], Snapshot> late = new TreeMap<>(Arrays::compareUnsigned);
        if (cut == null) {
            replica.awaitCurrent();
            replica.resolveIfDecided(replica.writing(read, database().snapshot()));
            return new Moment(database().snapshot(), late, Set.of());
        }
        Snapshot base = snapshot(cut);
        Set<TableName> lateTables = new HashSet<>();
        for (OpenPart part : lateParts(read, base, cut)) {
            Revision done = Objects.requireNonNull(database().shard().outcome(part.transaction()));
            assert done.sequence() >= base.sequence() : "a late part is resolved after the snapshot";
            Snapshot after = database().snapshotAtSequence(done.sequence());
            part.keys().written(table).forEach(key -> late.put(key, after));
            lateTables.addAll(part.keys().writtenTables());
        }
        return new Moment(base, late, lateTables);
    }

    /**
     * Returns the prepared parts in {@code base} that write any of the keys to be read, and whose commit record is
     * within {@code cut}. All of them are resolved when this method returns.
     */
    private List<OpenPart> lateParts(Footprint read, Snapshot base, Cut cut) throws IOException {
        List<OpenPart> parts = replica.writing(read, base);
        List<Optional<OutcomeEntry>> decisions = replica.resolveIfDecided(parts);
        List<OpenPart> late = new ArrayList<>();
        for (int i = 0; i < parts.size(); i++) {
            OutcomeEntry decided = decisions.get(i).orElse(null);
            if (decided != null
                    && decided.outcome().committed()
                    && decided.block().height() <= cut.height(decided.shard())) {
                late.add(parts.get(i));
            }
        }
        return late;
    }

    @Override
    public List<String> late(TableName table, Cut cut) throws IOException {
        return lateParts(new Footprint().addRead(table, KeyRange.all()), snapshot(cut), cut).stream()
                .map(OpenPart::transaction)
                .toList();
    }

    @Override
    public Head head(long time, long from) throws IOException {
        replica.awaitCurrent();
        Snapshot snapshot = database().snapshot();
        if (time != NOW && time < database().block(snapshot.height()).timestamp()) {
            snapshot = time < database().block(0).timestamp()
                    ? database().snapshotAt(0)
                    : database().snapshotAtTime(time);
        }
        return new Head(
                snapshot.height(), snapshot.sequence(), database().shard().dependencies(from, snapshot));
    }

    @Override
    public long entries(Cut cut) throws IOException {
        return snapshot(cut).sequence();
    }

    private Snapshot snapshot(Cut cut) throws IOException {
        long height = cut.height(replica.shard());
        if (database().snapshot().height() < height) {
            replica.awaitCurrent();
        }
        return database().snapshotAt(height);
    }

    @Override
    public Stamp stamp(TableName table, List<byte[]> keys) throws IOException {
        replica.awaitCurrent();
        Snapshot snapshot = database().snapshot();
        Footprint read = new Footprint();
        long newest = -1;
        for (byte[] key : keys) {
            read.addRead(table, key);
            newest = Math.max(newest, snapshot.newestSequence(table, key));
        }
        boolean whole = replica.resolveIfDecided(replica.writing(read, snapshot)).stream()
                .flatMap(Optional::stream)
                .noneMatch(decided -> decided.outcome().committed());
        return new Stamp(snapshot.height(), newest, whole);
    }

    @Override
    public Optional<CrossShardReads.LocatedRow> find(TableName table, byte[] key, @Nullable Cut cut)
            throws IOException {
        ShardRow row =
                row(moment(table, new Footprint().addRead(table, key), cut).of(key), table, key, VALUE_BYTES_MAX);
        return row == null
                ? Optional.empty()
                : Optional.of(new CrossShardReads.LocatedRow(row, database().blockOf(row.sequence())));
    }

    private static Snapshot limited(Snapshot snapshot, long bytesMax) {
        return snapshot.announcing(length -> {
            if (length > bytesMax) {
                throw new LargeValueException(length);
            }
        });
    }

    private static @Nullable ShardRow row(Snapshot snapshot, TableName table, byte[] key, long bytesMax)
            throws IOException {
        try {
            Revision revision = limited(snapshot, bytesMax).find(table, key);
            return revision == null ? null : ShardRow.of(revision);
        } catch (LargeValueException e) {
            return new ShardRow(key, snapshot.newestSequence(table, key), null, e.length, 0, -1);
        }
    }

    private static ShardRow row(Cursor cursor, boolean keyOnly) throws IOException {
        try {
            return keyOnly
                    ? new ShardRow(cursor.key(), cursor.sequence(), null, 0, cursor.expiresAt(), -1)
                    : ShardRow.of(cursor.revision());
        } catch (LargeValueException e) {
            return new ShardRow(cursor.key(), cursor.sequence(), null, e.length, 0, -1);
        }
    }

    @Override
    public ShardRow fetch(TableName table, byte[] key, long sequence) throws IOException {
        awaitEntry(sequence);
        return ShardRow.of(Objects.requireNonNull(
                database().snapshotAtSequence(sequence + 1).withExpired().find(table, key)));
    }

    private void awaitEntry(long sequence) throws IOException {
        if (database().snapshot().sequence() <= sequence) {
            replica.awaitCurrent();
        }
    }

    @Override
    public Origin origin(long sequence) throws IOException {
        awaitEntry(sequence);
        return new Origin(database().blockOf(sequence), database().authorOf(sequence));
    }

    @Override
    public Optional<String> transactionOf(long sequence) throws IOException {
        awaitEntry(sequence);
        return Optional.ofNullable(database().shard().transactionOf(sequence));
    }

    @Override
    public byte[] breaks() throws IOException {
        return BreaksFile.encode(database().shard().breaks().all());
    }

    @Override
    public Optional<byte[]> keyAt(TableName table, long sequence) throws IOException {
        awaitEntry(sequence);
        return Optional.ofNullable(new LocalStore(this::database).keyAt(table, 0, sequence));
    }

    @Override
    public History revisions(HistoryRange span, Cut cut) throws IOException {
        return historyPage(span, cut, VALUE_BYTES_MAX);
    }

    @Override
    public History history(HistoryRange span, Cut cut) throws IOException {
        return historyPage(span, cut, Long.MAX_VALUE);
    }

    private History historyPage(HistoryRange span, Cut cut, long valueBytesMax) throws IOException {
        TableName table = span.table();
        byte[] key = span.key();
        Snapshot snapshot =
                limited(moment(table, new Footprint().addRead(table, key), cut).of(key), valueBytesMax);
        List<HistoryRow> rows = new ArrayList<>();
        long next = span.from();
        long bytes = 0;
        do {
            try {
                HistoryPage one = snapshot.history(table, key, next, 1, 0);
                for (Revision revision : one.revisions()) {
                    rows.add(new HistoryRow(ShardRow.of(revision), origin(revision.sequence())));
                    bytes += revision.value() == null ? 0 : revision.value().length;
                }
                next = one.next();
            } catch (LargeValueException e) {
                // A history page with a limit of 0 yields the next revision's sequence number without loading its
                // value.
                long sequence = snapshot.history(table, key, next, 0, 0).next();
                rows.add(new HistoryRow(new ShardRow(key, sequence, null, e.length, 0, -1), origin(sequence)));
                bytes += e.length;
                next = snapshot.history(table, key, sequence + 1, 0, 0).next();
            }
        } while (next >= 0 && rows.size() < span.countMax() && bytes < span.bytesMax());
        return new History(rows, next);
    }

    @Override
    public Page list(ShardScanSpec spec, int limit, @Nullable Cut cut) throws IOException {
        TableName table = spec.table();
        Moment moment = moment(table, spec.range(), cut);
        UnaryOperator<Snapshot> seen = spec.expired() ? Snapshot::withExpired : UnaryOperator.identity();
        Deque<byte[]> late = new ArrayDeque<>(moment.late.keySet().stream()
                .filter(spec.range()::contains)
                .sorted(spec.order())
                .toList());
        List<ShardRow> rows = new ArrayList<>();
        try (Cursor cursor = limited(seen.apply(moment.base), VALUE_BYTES_MAX).cursor(table, spec.range())) {
            boolean valid = spec.reverse() ? cursor.last() : cursor.first();
            for (long bytes = 0; (valid || !late.isEmpty()) && rows.size() < limit && bytes < PAGE_BYTES_MAX; ) {
                int order = late.isEmpty() ? 1 : !valid ? -1 : spec.order().compare(late.element(), cursor.key());
                ShardRow row = order > 0
                        ? row(cursor, spec.keysOnly())
                        : row(seen.apply(moment.of(late.element())), table, late.remove(), VALUE_BYTES_MAX);
                if (order >= 0) {
                    valid = spec.reverse() ? cursor.previous() : cursor.next();
                }
                if (row != null) {
                    rows.add(row);
                    bytes += row.size();
                }
            }
            return new Page(rows, valid || !late.isEmpty(), moment.base.sequence(), moment.base.timeMicros());
        }
    }

    @Override
    public CrossShardSearch.Result search(BasicQuery question, byte @Nullable [] after, Cut cut) throws IOException {
        return inquire(question.query(), after, cut, new Deadline(Shards.READ_PATIENCE))
                .result();
    }

    @Override
    public CrossShardSearch.Answer inquire(ExtendedQuery inquiry, byte @Nullable [] after, Cut cut) throws IOException {
        return inquire(inquiry.query(), after, cut, new Deadline(Shards.READ_PATIENCE));
    }

    @Override
    public CrossShardSearch.Sums sum(ExtendedQuery inquiry, byte @Nullable [] after, Cut cut, @Nullable Long time)
            throws IOException {
        Query query = inquiry.query().after(after);
        return CrossShardSearch.Sums.of(groups(query, cut, time, new Deadline(Shards.READ_PATIENCE)));
    }

    Hits groups(Query query, Cut cut, @Nullable Long time, Runnable checkCancelled) throws IOException {
        Moment now = moment(query.table(), KeyRange.all(), cut);
        Moment moment = time == null ? now : now.asOf(time);
        return moment.base.search(query, checkCancelled, moment.late);
    }

    CrossShardSearch.Answer inquire(Query query, byte @Nullable [] after, Cut cut, Runnable checkCancelled)
            throws IOException {
        return inquire(query, after, moment(query.table(), KeyRange.all(), cut), checkCancelled);
    }

    @Override
    public CrossShardSearch.Answer inquireAsOf(ExtendedQuery inquiry, byte @Nullable [] after, DatedCut at)
            throws IOException {
        Query query = inquiry.query();
        return inquire(
                query,
                after,
                moment(query.table(), KeyRange.all(), at.cut()).asOf(at.time()),
                new Deadline(Shards.READ_PATIENCE));
    }

    private static CrossShardSearch.Answer inquire(
            Query query, byte @Nullable [] after, Moment moment, Runnable checkCancelled) throws IOException {
        if (query.isCounting() || query.isGrouped()) {
            Hits all = moment.base.search(query.after(query.isGrouped() ? after : null), checkCancelled, moment.late);
            return CrossShardSearch.Answer.of(List.of(), all.next(), all);
        }
        boolean ordered = !query.order().isBlank();
        byte[] start = after == null || ordered
                ? after
                : after[0] == AMONG_LATE ? null : Arrays.copyOfRange(after, 1, after.length);
        Hits hits = moment.base.search(query.after(start), checkCancelled);
        // For keys whose committed write was applied only after the base snapshot, the index has the old values. Drop
        // those hits, and match these keys individually.
        NavigableMap<byte[], byte[]> keys = new TreeMap<>(Arrays::compareUnsigned);
        byte[] lastPosition = null;
        for (Hits.Hit hit : hits.hits()) {
            lastPosition = ordered ? hit.position() : CrossShardSearch.marked(AMONG_OTHERS, hit.position());
            if (!moment.late.containsKey(hit.key())) {
                keys.put(lastPosition, hit.key());
            }
        }

        for (byte[] key : moment.late.keySet()) {
            Hits.Hit hit = match(query, moment.of(key), key);
            if (hit != null) {
                keys.put(ordered ? hit.position() : CrossShardSearch.marked(AMONG_LATE, key), key);
            }
        }
        return CrossShardSearch.Answer.of(
                hits(moment, query.table(), after == null ? keys : keys.tailMap(after, false)),
                hits.complete() ? null : lastPosition,
                hits);
    }

    private static Hits.@Nullable Hit match(Query query, Snapshot snapshot, byte[] key) throws IOException {
        Revision revision = snapshot.find(query.table(), key);
        return revision == null ? null : query.match(revision);
    }

    private static List<CrossShardSearch.Hit> hits(Moment moment, TableName table, Map<byte[], byte[]> keysByPosition)
            throws IOException {
        List<CrossShardSearch.Hit> hits = new ArrayList<>();
        long bytes = 0;
        for (Map.Entry<byte[], byte[]> key : keysByPosition.entrySet()) {
            ShardRow row = Objects.requireNonNull(row(
                    moment.of(key.getValue()), table, key.getValue(), bytes < PAGE_BYTES_MAX ? VALUE_BYTES_MAX : 0));
            hits.add(new CrossShardSearch.Hit(row, key.getKey()));
            bytes += row.size();
        }
        return hits;
    }

    @Override
    public List<CrossShardReads.Table> tables(boolean sizes, @Nullable Cut cut) throws IOException {
        Set<TableInfo> found = new LinkedHashSet<>();
        Moment moment = moment(TableName.DEFAULT, new Footprint().addReadOfAll(), cut);
        found.addAll(moment.base.tables());
        found.addAll(moment.lateTables.stream()
                .filter(name -> found.stream().noneMatch(known -> known.name().equals(name)))
                .map(database().shard()::table)
                .toList());
        List<CrossShardReads.Table> tables = new ArrayList<>();
        for (TableInfo table : found) {
            tables.add(new CrossShardReads.Table(
                    table, sizes ? TableSize.of(database(), table.name()) : new TableSize(0, false)));
        }
        return tables;
    }

    @Override
    public long time(Cut cut) throws IOException {
        return database().block(snapshot(cut).height()).timestamp();
    }

    @Override
    public BasicDiff diff(@Nullable DatedCut from, DatedCut to, BasicDiffQuery query) throws IOException {
        return BasicDiff.of(diffWithGaps(from, to, query));
    }

    @Override
    public DiffPage diffWithGaps(@Nullable DatedCut from, DatedCut to, BasicDiffQuery query) throws IOException {
        return filteredDiff(from, to, query.query());
    }

    @Override
    public DiffPage filteredDiff(@Nullable DatedCut from, DatedCut to, DiffQuery query) throws IOException {
        return diffWithWarnings(from, to, query).page();
    }

    @Override
    public DiffWithWarnings diffWithWarnings(@Nullable DatedCut from, DatedCut to, DiffQuery query) throws IOException {
        Set<String> warnings = new TreeSet<>();
        DiffPage page = snapshot(to.cut())
                .diff(from == null ? DiffBound.BEGINNING : bound(from, query), bound(to, query), query, warnings::add);
        return new DiffWithWarnings(page, List.copyOf(warnings));
    }

    private DiffBound bound(DatedCut at, DiffQuery query) throws IOException {
        Moment moment = moment(query.table(), query.range(), at.cut());
        return moment.base.dated(at.time()).bound(moment.late);
    }

    @Override
    public ActivityReader.Part activity(Cut from, Cut to, BasicActivityQuery query, long remaining) throws IOException {
        return filteredActivity(from, to, query.query(), remaining);
    }

    @Override
    public ActivityReader.Part filteredActivity(Cut from, Cut to, ActivityQuery query, long remaining)
            throws IOException {
        return activityWithWarnings(from, to, query, remaining).part();
    }

    @Override
    public ActivityWithWarnings activityWithWarnings(Cut from, Cut to, ActivityQuery query, long remaining)
            throws IOException {
        Set<String> warnings = new TreeSet<>();
        ActivityScan.Bound start = boundOfAll(from);
        ActivityPage page = snapshot(to).activity(start, boundOfAll(to), query, remaining, warnings::add);
        return new ActivityWithWarnings(new ActivityReader.Part(start.entries(), page), List.copyOf(warnings));
    }

    private ActivityScan.Bound boundOfAll(Cut cut) throws IOException {
        Moment all = moment(TableName.DEFAULT, new Footprint().addReadOfAll(), cut);
        Map<TableName, DiffBound> late = new HashMap<>();
        for (TableName table : all.lateTables) {
            late.put(table, all.base.bound(moment(table, KeyRange.all(), cut).late));
        }
        return new ActivityScan.Bound(all.base.sequence(), late);
    }

    @Override
    public DueCount countDue(TableName table, long seconds) throws IOException {
        return database().retention().countDue(table, Duration.ofSeconds(seconds));
    }
}
