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
 * The database as it is now, or as it was at some height. Later writes do not show. A snapshot holds no resources and
 * need not be closed, because the ledger keeps all entries. Only erased values disappear from snapshots too.
 *
 * <p>Threading: any thread.
 */
public final class Snapshot {
    private static final Logger LOG = LoggerFactory.getLogger(Snapshot.class);

    private final ReadView view;
    private final ReadViewFactory.Moment moment;
    private final FieldIndexes indexes;

    Snapshot(ReadViewFactory.Moment moment, FieldIndexes indexes) {

        this.indexes = indexes;
        this.view = moment.view();
        this.moment = moment;
    }

    /** Height of the newest visible block, or -1 if there is none. */
    public long height() {
        return moment.height();
    }

    /** Number of visible entries. They are the ones with a lower sequence. */
    public long sequence() {
        return view.entries();
    }

    /** Sequence of the newest entry of a key, even if it is a delete or has expired; -1 if there is none. */
    public long newestSequence(TableName table, byte[] key) throws IOException {
        return view.newestSequence(table, key);
    }

    /** When the snapshot was taken, in microseconds since the Unix epoch. It hides what had expired at that time. */
    public long timeMicros() {
        return view.timeMicros();
    }

    /**
     * The value of a key, or null if the key is absent.
     *
     * @throws ErasedException if the value was erased
     */
    public byte @Nullable [] get(TableName table, byte[] key) throws IOException {
        return view.get(table, key);
    }

    /** The newest revision of a key, or null if the key is absent. */
    public @Nullable Revision find(TableName table, byte[] key) throws IOException {
        return view.find(table, key);
    }

    /** A cursor over the present keys of a table. The caller closes it. */
    public Cursor cursor(TableName table, KeyRange range) throws IOException {
        return new Cursor(view.cursor(table, range));
    }

    /** Every revision of a key, newest first, including deletes and expired entries. */
    public List<Revision> history(TableName table, byte[] key) throws IOException {
        return view.history(table, key);
    }

    /**
     * A page of the history of a key, oldest revision first, including deletes and expired entries. Only the page is
     * held in memory.
     *
     * @param from the smallest sequence of interest
     * @param countMax the most revisions, at least 1
     * @param bytesMax the page ends after this many bytes of values, but has at least one revision
     */
    public HistoryPage history(TableName table, byte[] key, long from, int countMax, long bytesMax) throws IOException {
        return view.history(table, key, from, countMax, bytesMax);
    }

    /**
     * As {@link #history(TableName, byte[], long, int, long)}, but the newest revision comes first.
     *
     * @param from the largest sequence of interest: {@link Long#MAX_VALUE}, and then {@link HistoryPage#next}
     */
    public HistoryPage reversedHistory(TableName table, byte[] key, long from, int countMax, long bytesMax)
            throws IOException {
        return view.reversedHistory(table, key, from, countMax, bytesMax);
    }

    /**
     * The sequences of all revisions of the keys in a range, also of deleted and expired keys. It stops at a limit.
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
     * Searches a table for entries with certain fields.
     *
     * @throws SearchLimitException if that takes too much time or memory
     */
    public Hits search(Query query) throws IOException {
        return search(query, () -> {});
    }

    /**
     * As {@link #search(Query)}.
     *
     * @param goingOn called regularly; an exception that it throws ends the search
     */
    public Hits search(Query query, Runnable goingOn) throws IOException {
        return search(query, goingOn, Map.of());
    }

    /**
     * As {@link #search(Query, Runnable)}, for a query that lists no entries.
     *
     * @param replaced keys that count as they are in other snapshots
     * @hidden
     */
    @Internal
    public Hits search(Query query, Runnable goingOn, Map<byte[], Snapshot> replaced) throws IOException {
        NavigableMap<byte[], ReadView> views = new TreeMap<>(Arrays::compareUnsigned);
        replaced.forEach((key, other) -> views.put(key, other.view.announcing(length -> {})));
        return new QueryExecution(view.announcing(length -> {}), indexes, query.criteria(), goingOn, views).run();
    }

    /**
     * An entry that a search in this snapshot has found, with its value.
     *
     * @param table in which it was found
     */
    public Revision read(TableName table, Hits.Hit hit) throws IOException {
        Revision known = hit.revision();
        Revision revision = known != null ? known : view.find(table, hit.key());
        if (revision == null) {
            throw new IllegalArgumentException("the entry was found in another snapshot");
        }
        return revision;
    }

    /** All tables that were created or have entries, and {@code default}, sorted by name. */
    public List<TableInfo> tables() throws IOException {
        return view.tables();
    }

    /** The retention rule of a table; {@link RetentionRule#NONE} if it has none. */
    public RetentionRule retention(TableName table) throws IOException {
        return RetentionReader.rule(view, table);
    }

    /** What the database requires of new writes. */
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

    /** Whether a table gives proofs of state. */
    public boolean isProved(TableName table) throws IOException {
        return StateTable.parse(view.get(SystemTables.STATE, StateTable.key(table)))
                .proved();
    }

    /** The legal holds that stand, sorted by name. */
    public List<Hold> holds() throws IOException {
        return RetentionReader.holds(view);
    }

    /**
     * The same snapshot, for callers that must know the size of a value before it is read into memory.
     *
     * @param announced receives the length of each value that is not in the index, before the value is read. An
     *     exception that it throws ends the read. A search does not announce the values that it only examines, one at
     *     a time
     */
    public Snapshot announcing(IntConsumer announced) {
        return with(view.announcing(announced));
    }

    /** The same snapshot with expired entries visible. */
    public Snapshot withExpired() {
        return with(view.withExpired());
    }

    /**
     * The same snapshot with the entries that have expired since its moment. That is the time that it was asked for, or
     * else that of its newest block.
     */
    public Snapshot withSinceExpired() {
        return with(view.at(view.entries(), moment.time()));
    }

    private Snapshot with(ReadView other) {
        return new Snapshot(moment.with(other, moment.time()), indexes);
    }

    /**
     * The same entries, as the moment of another time.
     *
     * @hidden
     */
    @Internal
    public Snapshot dated(long micros) {
        return new Snapshot(moment.with(view, micros), indexes);
    }

    /**
     * A page of what has happened to the records of a table after an earlier snapshot, up to this one. Both count
     * {@linkplain #withSinceExpired as they were}. If a search for an end user leaves out entries of
     * {@code several users}, it logs a warning. {@link #activity(Snapshot, ActivityQuery, String)} returns that warning
     * with its page.
     *
     * @param from null to begin before the first entry
     * @throws IllegalArgumentException if it is later than this one, or of another database
     */
    public DiffPage diff(@Nullable Snapshot from, DiffQuery query) throws IOException {
        AuthorSearch author = AuthorSearch.resolve(query.authors(), () -> PrincipalReader.list(view), id -> true);
        Set<String> warnings = new TreeSet<>();
        DiffPage page = diffByIds(from, query.by(author.authors()), warnings::add);
        warnings.forEach(warning -> LOG.warn("a diff of {}: {}", query.table(), warning));
        return page;
    }

    /**
     * The same without looking up names, which not every caller of a server may do.
     *
     * @hidden
     */
    @Internal
    public DiffPage diffByIds(@Nullable Snapshot from, DiffQuery query) throws IOException {
        return diffByIds(from, query, warning -> {});
    }

    /**
     * The same, with warnings of left-out entries of several users or references.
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
     * A page of changes in the ledger of this snapshot, without large values.
     *
     * @hidden
     */
    @Internal
    public DiffPage diff(DiffBound from, DiffBound to, DiffQuery query) throws IOException {
        return diff(from, to, query, warning -> {});
    }

    /**
     * The same, with warnings of left-out entries of several users or references.
     *
     * @hidden
     */
    @Internal
    public DiffPage diff(DiffBound from, DiffBound to, DiffQuery query, Consumer<String> warnings) throws IOException {
        return new DiffExecution(view, moment.blocks(), query, from, to, warnings).run();
    }

    /**
     * This snapshot as an end of a period.
     *
     * @param replaced keys that count as they are in other snapshots
     * @hidden
     */
    @Internal
    public DiffBound bound(Map<byte[], Snapshot> replaced) {
        NavigableMap<byte[], Long> late = new TreeMap<>(Arrays::compareUnsigned);
        replaced.forEach((key, other) -> late.put(key, other.sequence()));
        return new DiffBound(sequence(), moment.time(), late);
    }

    /**
     * Returns one page of the entries that were written between an earlier snapshot and this one, the newest first.
     *
     * @param from null to begin before the first entry
     * @param cursor null for the first page, and then {@link Activity#cursor}. It works in a later snapshot too. Even
     *     an edited one stays between the two snapshots
     * @throws IllegalArgumentException if the other snapshot or the cursor is later than this one, or of another
     *     database
     */
    public Activity activity(@Nullable Snapshot from, ActivityQuery query, @Nullable String cursor) throws IOException {
        requireSameDatabase(from);
        SnapshotActivity activity = new SnapshotActivity(view, moment.blocks());
        long first = from == null ? 0 : from.sequence();
        return cursor == null ? activity.since(first, query) : activity.after(cursor, first, query);
    }

    private void requireSameDatabase(@Nullable Snapshot other) {
        if (other != null && !other.view.state().equals(view.state())) {
            throw new IllegalArgumentException("the two snapshots are not of the same open database");
        }
    }

    /**
     * The same without looking up names.
     *
     * @param remaining as in the page before; {@link Long#MAX_VALUE} for the first one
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
     * The same in a shard, between two cuts.
     *
     * @hidden
     */
    @Internal
    public ActivityPage activity(ActivityScan.Bound from, ActivityScan.Bound to, ActivityQuery query, long remaining)
            throws IOException {
        return activity(from, to, query, remaining, warning -> {});
    }

    /**
     * The same, with warnings of left-out entries of several users or references.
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
        return new ActivityScan(view, moment.blocks(), query).run(from, to, remaining, warnings);
    }
}
