package io.blockdb.db;

import io.blockdb.base.Internal;
import io.blockdb.base.TableName;
import io.blockdb.db.diff.ActivityScan;
import io.blockdb.db.diff.AuthorSearch;
import io.blockdb.db.diff.DiffBound;
import io.blockdb.db.diff.DiffExecution;
import io.blockdb.db.diff.LargeValues;
import io.blockdb.db.diff.SnapshotActivity;
import io.blockdb.db.erasure.RetentionReader;
import io.blockdb.db.find.execution.FieldIndexes;
import io.blockdb.db.find.execution.QueryExecution;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.rules.RulesTable;
import io.blockdb.db.rules.StateTable;
import io.blockdb.db.state.KeyCursor;
import io.blockdb.db.state.PrincipalReader;
import io.blockdb.db.state.ReadView;
import io.blockdb.db.state.ReadViewFactory;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A consistent, read-only view of the database at one point in its history. It does not see later writes. The only
 * exception is erasure: an erased value disappears from existing snapshots too.
 *
 * <p>A snapshot holds no resources and need not be closed, because the ledger keeps all entries. Do not use it after
 * its database is closed.
 *
 * <p>Threading: thread-safe.
 */
public final class Snapshot {
    private static final Logger LOG = LoggerFactory.getLogger(Snapshot.class);

    private final ReadView view;
    private final ReadViewFactory.Moment pointInTime;
    private final FieldIndexes indexes;

    Snapshot(ReadViewFactory.Moment pointInTime, FieldIndexes indexes) {

        this.indexes = indexes;
        this.view = pointInTime.view();
        this.pointInTime = pointInTime;
    }

    /** Returns the height of the newest block that is visible in this snapshot, or -1 if there is none. */
    public long height() {
        return pointInTime.height();
    }

    /** Returns the number of entries in this snapshot. Exactly the entries with a lower sequence are visible. */
    public long sequence() {
        return view.entries();
    }

    /**
     * Returns the sequence of a key's newest entry, even if that is a delete or has expired. Returns -1 if the key has
     * no entry.
     */
    public long newestSequence(TableName table, byte[] key) throws IOException {
        return view.newestSequence(table, key);
    }

    /**
     * Returns the time against which this snapshot evaluates expiry, in microseconds since the Unix epoch. This is when
     * the snapshot was created, even if it shows an earlier state, unless {@link #withExpired} or
     * {@link #withSinceExpired} has changed it.
     */
    public long timeMicros() {
        return view.timeMicros();
    }

    /**
     * Returns the value of a key, or null if the key is absent: never written, deleted or expired.
     *
     * @throws ErasedException if the value was erased
     */
    public byte @Nullable [] get(TableName table, byte[] key) throws IOException {
        return view.get(table, key);
    }

    /**
     * Returns the newest revision of a key, or null if the key is absent. Unlike {@link #get}, this does not throw for
     * an erased value, but returns a revision in the state {@link Revision.State#ERASED}.
     */
    public @Nullable Revision find(TableName table, byte[] key) throws IOException {
        return view.find(table, key);
    }

    /**
     * Returns a cursor (iterator) over a range of a table's keys, without deleted and expired keys. The caller must
     * close it.
     */
    public Cursor cursor(TableName table, KeyRange range) throws IOException {
        return new Cursor(view.cursor(table, range));
    }

    /** Returns all revisions of a key in this snapshot, newest first, including deletes and expired entries. */
    public List<Revision> history(TableName table, byte[] key) throws IOException {
        return view.history(table, key);
    }

    /**
     * Returns one page of a key's history, oldest revision first, including deletes and expired entries. Only the page
     * is held in memory.
     *
     * @param from the lowest sequence to include: 0 for the first page, and then {@link HistoryPage#next}
     * @param countMax the maximum number of revisions in the page, at least 1
     * @param bytesMax the page ends once its values reach this many bytes, but it always includes the first revision
     */
    public HistoryPage history(TableName table, byte[] key, long from, int countMax, long bytesMax) throws IOException {
        return view.history(table, key, from, countMax, bytesMax);
    }

    /**
     * Returns one page of a key's history, newest revision first. The limits work as in
     * {@link #history(TableName, byte[], long, int, long)}.
     *
     * @param from the highest sequence to include: {@link Long#MAX_VALUE} for the first page, and then
     *     {@link HistoryPage#next}
     */
    public HistoryPage reversedHistory(TableName table, byte[] key, long from, int countMax, long bytesMax)
            throws IOException {
        return view.reversedHistory(table, key, from, countMax, bytesMax);
    }

    /**
     * Returns the sequences of all revisions of the keys in a range, including deleted and expired keys, but at most
     * {@code limit} of them.
     *
     * @hidden
     */
    @Internal
    public List<Long> sequences(TableName table, KeyRange range, int limit) throws IOException {
        List<Long> found = new ArrayList<>();
        forEachRevision(table, range, (key, sequence) -> found.size() < limit && found.add(sequence));
        return found;
    }

    /**
     * Passes the key and the sequence of every revision in a range to an action, including those of deleted and expired
     * keys. It stops when the action returns false.
     *
     * @hidden
     */
    @Internal
    public void forEachRevision(TableName table, KeyRange range, BiPredicate<byte[], Long> action) throws IOException {
        view.forEachRevision(table, range, action);
    }

    /**
     * Runs a query on a table's JSON values, and returns one page of results. A secondary index is used if one applies.
     *
     * @throws SearchLimitException if the search would take too much time or memory
     */
    public Hits search(Query query) throws IOException {
        return search(query, () -> {});
    }

    /**
     * Runs a query like {@link #search(Query)}, with a callback for cancellation.
     *
     * @param goingOn called periodically; an exception that it throws aborts the search
     */
    public Hits search(Query query, Runnable goingOn) throws IOException {
        return search(query, goingOn, Map.of());
    }

    /**
     * Runs a counting or aggregating query, and reads some keys from other snapshots.
     *
     * @param replaced maps each such key to the snapshot from which it is read
     * @hidden
     */
    @Internal
    public Hits search(Query query, Runnable goingOn, Map<byte[], Snapshot> replaced) throws IOException {
        NavigableMap<byte[], ReadView> views = new TreeMap<>(Arrays::compareUnsigned);
        replaced.forEach((key, other) -> views.put(key, other.view.announcing(length -> {})));
        return new QueryExecution(view.announcing(length -> {}), indexes, query.criteria(), goingOn, views).run();
    }

    /**
     * Returns the entry of a search hit, with its value. The value is read unless the hit already contains it.
     *
     * @param table the table that was searched
     * @param hit a hit from a search in this snapshot
     * @throws IllegalArgumentException if the value must be read, and the key is absent from this snapshot
     */
    public Revision read(TableName table, Hits.Hit hit) throws IOException {
        Revision known = hit.revision();
        Revision revision = known != null ? known : view.find(table, hit.key());
        if (revision == null) {
            throw new IllegalArgumentException("the entry was found in another snapshot");
        }
        return revision;
    }

    /**
     * Returns all user tables that were created or have entries in this snapshot, and always {@code default}, sorted by
     * name.
     */
    public List<TableInfo> tables() throws IOException {
        return view.tables();
    }

    /** Returns a table's retention rule, or {@link RetentionRule#NONE} if it has none. */
    public RetentionRule retention(TableName table) throws IOException {
        return RetentionReader.rule(view, table);
    }

    /**
     * Returns the table constraints (rules) in this snapshot, and whether tables accept writes without having been
     * created.
     */
    public TableRules rules() throws IOException {
        Map<TableName, String> conditions = new HashMap<>();
        try (KeyCursor cursor = view.cursor(SystemTables.RULES, KeyRange.all())) {
            while (cursor.next()) {
                if (!Arrays.equals(cursor.key(), RulesTable.IMPLICIT)) {
                    conditions.put(
                            TableName.of(new String(cursor.key(), StandardCharsets.UTF_8)),
                            RulesTable.condition(cursor.value()));
                }
            }
        }
        conditions.values().removeIf(String::isEmpty);
        return new TableRules(RulesTable.allowsImplicit(view.get(SystemTables.RULES, RulesTable.IMPLICIT)), conditions);
    }

    /** Returns whether state proofs are enabled for a table. */
    public boolean isProved(TableName table) throws IOException {
        return StateTable.parse(view.get(SystemTables.STATE, StateTable.key(table)))
                .proved();
    }

    /** Returns the legal holds that are active in this snapshot, sorted by name. */
    public List<Hold> holds() throws IOException {
        return RetentionReader.holds(view);
    }

    /**
     * Returns a view of this snapshot that reports each value's size before reading it, so that the caller can reserve
     * memory.
     *
     * @param announced receives the length in bytes of each value that is not stored inline in the index, before the
     *     value is read. An exception that it throws aborts the read. A search does not report the values that it only
     *     examines, because it holds just one at a time
     */
    public Snapshot announcing(IntConsumer announced) {
        return with(view.announcing(announced));
    }

    /** Returns a view of this snapshot in which no entry has expired. */
    public Snapshot withExpired() {
        return with(view.withExpired());
    }

    /**
     * Returns a view of this snapshot that evaluates expiry at the point in time that the snapshot shows, so that
     * entries which have expired since then are visible. That point is the requested time for
     * {@link BlockDb#snapshotAtTime}, the time of creation for {@link BlockDb#snapshot}, and otherwise the timestamp of
     * the snapshot's newest block.
     */
    public Snapshot withSinceExpired() {
        return with(view.at(view.entries(), pointInTime.time()));
    }

    private Snapshot with(ReadView other) {
        return new Snapshot(pointInTime.with(other, pointInTime.time()), indexes);
    }

    /**
     * Returns a snapshot of the same entries that represents the given point in time, in microseconds since the Unix
     * epoch. Diffs and {@link #withSinceExpired} evaluate expiry at that time.
     *
     * @hidden
     */
    @Internal
    public Snapshot dated(long micros) {
        return new Snapshot(pointInTime.with(view, micros), indexes);
    }

    /**
     * Returns one page of the changes to a table's records between an earlier snapshot and this one. Each snapshot
     * evaluates expiry {@linkplain #withSinceExpired at its own point in time}.
     *
     * <p>If a filter on an end user skips entries that are attributed to {@code several users}, this logs a warning.
     * {@link #activity(Snapshot, ActivityQuery, String)} returns that warning with its page instead.
     *
     * @param from the earlier snapshot; null to start before the first entry
     * @throws IllegalArgumentException if {@code from} is later than this snapshot, or belongs to another database
     *     instance
     */
    public DiffPage diff(@Nullable Snapshot from, DiffQuery query) throws IOException {
        AuthorSearch author = AuthorSearch.resolve(query.authors(), () -> PrincipalReader.list(view), id -> true);
        Set<String> warnings = new TreeSet<>();
        DiffPage page = diffByIds(from, query.by(author.authors()), warnings::add);
        warnings.forEach(warning -> LOG.warn("a diff of {}: {}", query.table(), warning));
        return page;
    }

    /**
     * Returns one page of changes like {@link #diff(Snapshot, DiffQuery)}, but does not resolve principal names in the
     * author filter. Not every caller of a server may look those up.
     *
     * @hidden
     */
    @Internal
    public DiffPage diffByIds(@Nullable Snapshot from, DiffQuery query) throws IOException {
        return diffByIds(from, query, warning -> {});
    }

    /**
     * Returns one page of changes without resolving principal names. {@code warnings} receives a message if the author
     * filter skips entries that are attributed to several users or references.
     *
     * @hidden
     */
    @Internal
    public DiffPage diffByIds(@Nullable Snapshot from, DiffQuery query, Consumer<String> warnings) throws IOException {
        requireSameDatabase(from);
        DiffPage page =
                diff(from == null ? DiffBound.BEGINNING : from.bound(Map.of()), bound(Map.of()), query, warnings);
        return LargeValues.load(
                page,
                query,
                (key, value) ->
                        Objects.requireNonNull(view.at(value.sequence() + 1, 0).find(query.table(), key)));
    }

    /**
     * Returns one page of the changes between two bounds in this snapshot's ledger. The bytes of large values are
     * omitted; {@link LargeValues} loads them.
     *
     * @hidden
     */
    @Internal
    public DiffPage diff(DiffBound from, DiffBound to, DiffQuery query) throws IOException {
        return diff(from, to, query, warning -> {});
    }

    /**
     * Returns one page of the changes between two bounds, without the bytes of large values. {@code warnings} receives
     * a message if the author filter skips entries that are attributed to several users or references.
     *
     * @hidden
     */
    @Internal
    public DiffPage diff(DiffBound from, DiffBound to, DiffQuery query, Consumer<String> warnings) throws IOException {
        return new DiffExecution(view, pointInTime.blocks(), query, from, to, warnings).run();
    }

    /**
     * Returns this snapshot as the start or end bound of a diff.
     *
     * @param replaced keys that are to be read from other snapshots, each mapped to its snapshot
     * @hidden
     */
    @Internal
    public DiffBound bound(Map<byte[], Snapshot> replaced) {
        NavigableMap<byte[], Long> entriesByKey = new TreeMap<>(Arrays::compareUnsigned);
        replaced.forEach((key, other) -> entriesByKey.put(key, other.sequence()));
        return new DiffBound(sequence(), pointInTime.time(), entriesByKey);
    }

    /**
     * Returns one page of the activity log: the entries written between an earlier snapshot and this one, newest first.
     *
     * @param from the earlier snapshot; null to start before the first entry
     * @param cursor null for the first page, and then {@link Activity#cursor}. A cursor also works with a later
     *     snapshot. Even a tampered cursor cannot reach entries outside the two snapshots
     * @throws IllegalArgumentException if {@code from} or the cursor is later than this snapshot, or belongs to another
     *     database
     */
    public Activity activity(@Nullable Snapshot from, ActivityQuery query, @Nullable String cursor) throws IOException {
        requireSameDatabase(from);
        SnapshotActivity activity = new SnapshotActivity(view, pointInTime.blocks());
        long first = from == null ? 0 : from.sequence();
        return cursor == null ? activity.since(first, query) : activity.after(cursor, first, query);
    }

    private void requireSameDatabase(@Nullable Snapshot other) {
        if (other != null && !other.view.state().equals(view.state())) {
            throw new IllegalArgumentException("the two snapshots are not of the same open database");
        }
    }

    /**
     * Returns one page of the activity log since an earlier snapshot, without resolving principal names.
     *
     * @param remaining {@link ActivityPage#remaining} of the previous page; {@link Long#MAX_VALUE} for the first page
     * @hidden
     */
    @Internal
    public ActivityPage activity(Snapshot from, ActivityQuery query, long remaining) throws IOException {
        return activity(
                new ActivityScan.Bound(from.sequence(), Map.of()),
                new ActivityScan.Bound(sequence(), Map.of()),
                query,
                remaining);
    }

    /**
     * Returns one page of this shard's activity log between the bounds of two cross-shard snapshots, without resolving
     * principal names.
     *
     * @hidden
     */
    @Internal
    public ActivityPage activity(ActivityScan.Bound from, ActivityScan.Bound to, ActivityQuery query, long remaining)
            throws IOException {
        return activity(from, to, query, remaining, warning -> {});
    }

    /**
     * Returns one page of the activity log between two bounds. {@code warnings} receives a message if the author filter
     * skips entries that are attributed to several users or references.
     *
     * @hidden
     */
    @Internal
    public ActivityPage activity(
            ActivityScan.Bound from,
            ActivityScan.Bound to,
            ActivityQuery query,
            long remaining,
            Consumer<String> warnings)
            throws IOException {
        return new ActivityScan(view, pointInTime.blocks(), query).run(from, to, remaining, warnings);
    }
}
