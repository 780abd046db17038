package io.blockdb.db;

import io.blockdb.base.Internal;
import io.blockdb.base.TableName;
import io.blockdb.db.find.FieldGapCollector;
import io.blockdb.db.find.GroupAggregator;
import io.blockdb.db.find.ParsedQuery;
import io.blockdb.db.find.Projection;
import io.blockdb.db.find.QueryMatcher;
import io.blockdb.db.find.QueryOutputs;
import io.blockdb.db.find.QueryOutputs.Role;
import io.blockdb.db.find.SearchPosition;
import io.blockdb.db.find.SortField;
import io.blockdb.db.find.WhereClause;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * A query that filters, sorts and aggregates a table's JSON values, such as {@code
 * Query.of(invoices).where("customer.id = 17 and total >= 1000").order("date:desc").limit(20)}. Run it with
 * {@link Snapshot#search(Query)}. {@code docs/data/find.md} describes the syntax of conditions and fields.
 *
 * <p>Threading: immutable and thread-safe. Each method that sets an option returns a modified copy, in which the
 * option's previous value is replaced.
 */
public final class Query {
    /** The maximum page size, in entries or groups. */
    public static final int LIMIT_MAX = 10_000;

    /** The default for the maximum number of entries that a search examines; see {@link #scanMax(long)}. */
    public static final long SCAN_MAX = 1_000_000;

    private static final long SELECTED_MAX = 8 << 20;

    private final TableName table;
    private final WhereClause where;
    private final String order;
    private final List<SortField> sortFields;
    private final QueryOutputs outputs;
    private final int limit;
    private final long scanMax;
    private final boolean counting;
    private final boolean indexed;
    private final byte @Nullable [] after;

    private Query(
            TableName table,
            WhereClause where,
            String order,
            List<SortField> sortFields,
            QueryOutputs outputs,
            int limit,
            long scanMax,
            boolean counting,
            boolean indexed,
            byte @Nullable [] after) {
        this.table = table;
        this.where = where;
        this.outputs = outputs;
        this.indexed = indexed;
        this.order = order;
        this.sortFields = sortFields;
        this.limit = limit;
        this.scanMax = scanMax;
        this.counting = counting;
        this.after = after;
    }

    /** Returns a query for all records of a table, with 1,000 per page. */
    public static Query of(TableName table) {
        return new Query(table, WhereClause.NONE, "", List.of(), QueryOutputs.NONE, 1000, SCAN_MAX, false, true, null);
    }

    /**
     * Returns a copy that matches only the records whose values satisfy the conditions. As with SQL's {@code NULL}, a
     * comparison with a missing field is neither true nor false.
     *
     * @param conditions comparisons combined with {@code and}, {@code or} and {@code not}; empty for none
     * @throws IllegalArgumentException if the conditions cannot be parsed
     */
    public Query where(String conditions) {
        return new Query(
                table,
                WhereClause.parse(conditions),
                order,
                sortFields,
                outputs,
                limit,
                scanMax,
                counting,
                indexed,
                after);
    }

    /**
     * Returns a copy that sorts by the given fields, such as {@code date:desc, total}. Records that lack one of the
     * fields are omitted.
     *
     * @param fields the comma-separated sort fields; empty for an unspecified order
     * @throws IllegalArgumentException if the fields cannot be parsed
     */
    public Query order(String fields) {
        List<SortField> parsed = fields.isBlank() ? List.of() : SortField.distinct(SortField.parse(fields));
        return new Query(table, where, fields, parsed, outputs, limit, scanMax, counting, indexed, after);
    }

    /**
     * Returns a copy with the given maximum number of entries or groups per page. The default is 1,000. A page has
     * fewer if their keys and sort fields exceed 4 MiB.
     *
     * @throws IllegalArgumentException unless {@code entries} is 1 to {@link #LIMIT_MAX}
     */
    public Query limit(int entries) {
        if (entries < 1 || entries > LIMIT_MAX) {
            throw new IllegalArgumentException("a page has 1 to " + LIMIT_MAX + " entries, not " + entries);
        }
        return new Query(table, where, order, sortFields, outputs, entries, scanMax, counting, indexed, after);
    }

    /**
     * Returns a copy that may examine the given number of entries before the search fails with
     * {@link SearchLimitException}. The default is {@link #SCAN_MAX}.
     */
    public Query scanMax(long entries) {
        return new Query(table, where, order, sortFields, outputs, limit, entries, counting, indexed, after);
    }

    /**
     * Returns a copy that only counts the matching records, regardless of the page size. {@link Hits#count} has the
     * result.
     */
    public Query counting() {
        return new Query(table, where, order, sortFields, outputs, limit, scanMax, true, indexed, after);
    }

    /**
     * Returns a copy that continues after an entry or group from an earlier page of the same query.
     *
     * @param position {@link Hits#next}, or the position of a hit or group; null to start at the beginning
     */
    public Query after(byte @Nullable [] position) {
        return new Query(table, where, order, sortFields, outputs, limit, scanMax, counting, indexed, position);
    }

    /**
     * Returns a copy that scans the table even if a secondary index applies, so that {@link Hits#gaps} counts all
     * entries.
     */
    public Query withoutIndex() {
        return new Query(table, where, order, sortFields, outputs, limit, scanMax, counting, false, after);
    }

    /** Returns whether the search may use a secondary index: true unless {@link #withoutIndex} was called. */
    public boolean mayUseIndex() {
        return indexed;
    }

    private Query with(Role role, String fields) {
        return new Query(
                table, where, order, sortFields, outputs.with(role, fields), limit, scanMax, counting, indexed, after);
    }

    /**
     * Returns a copy with a projection: the fields that {@link #select} extracts from a value.
     *
     * @param fields the comma-separated fields; empty for none
     * @throws IllegalArgumentException if the fields cannot be parsed, or the query would have both a projection and an
     *     aggregation
     */
    public Query fields(String fields) {
        return with(Role.SHOW, fields);
    }

    /** Returns the comma-separated fields of the projection, or an empty string if there is none. */
    public String fields() {
        return outputs.text(Role.SHOW);
    }

    /**
     * Returns a copy that groups the matching records by the given fields, like SQL's {@code GROUP BY}. The groups are
     * sorted by those fields. {@code date:day}, {@code date:month} and {@code date:year} group by part of a timestamp
     * in UTC.
     *
     * @param fields the comma-separated fields; empty for none
     * @throws IllegalArgumentException if the fields cannot be parsed, or the query would have both a projection and an
     *     aggregation
     */
    public Query groupBy(String fields) {
        return with(Role.GROUP, fields);
    }

    /** Returns the comma-separated grouping fields, or an empty string if there are none. */
    public String groupBy() {
        return outputs.text(Role.GROUP);
    }

    /**
     * Returns a copy that computes the exact decimal sums of the given fields, per group or over all matching records.
     * {@link Hits#groups} has the results.
     *
     * @param fields the comma-separated fields; empty for none
     * @throws IllegalArgumentException if the fields cannot be parsed, or the query would have both a projection and an
     *     aggregation
     */
    public Query sum(String fields) {
        return with(Role.SUM, fields);
    }

    /** Returns the comma-separated fields to sum, or an empty string if there are none. */
    public String sum() {
        return outputs.text(Role.SUM);
    }

    /**
     * Returns a copy that computes the minimum of each given field, per group or over all matching records.
     * {@link Hits#groups} has the results.
     *
     * @param fields the comma-separated fields; empty for none
     * @throws IllegalArgumentException if the fields cannot be parsed, or the query would have both a projection and an
     *     aggregation
     */
    public Query min(String fields) {
        return with(Role.MIN, fields);
    }

    /** Returns the comma-separated fields whose minimum is computed, or an empty string if there are none. */
    public String min() {
        return outputs.text(Role.MIN);
    }

    /**
     * Returns a copy that computes the maximum of each given field, per group or over all matching records.
     * {@link Hits#groups} has the results.
     *
     * @param fields the comma-separated fields; empty for none
     * @throws IllegalArgumentException if the fields cannot be parsed, or the query would have both a projection and an
     *     aggregation
     */
    public Query max(String fields) {
        return with(Role.MAX, fields);
    }

    /** Returns the comma-separated fields whose maximum is computed, or an empty string if there are none. */
    public String max() {
        return outputs.text(Role.MAX);
    }

    /**
     * Returns whether this query groups or aggregates, so that its result has {@link Hits#groups} instead of entries.
     */
    public boolean isGrouped() {
        return outputs.isGrouped();
    }

    /**
     * Returns the names of the result's columns: the projected fields, or the grouping fields and aggregates, such as
     * {@code date:month} and {@code sum(total)}.
     */
    public List<String> columns() {
        return outputs.names();
    }

    /**
     * Extracts the {@linkplain #fields(String) projected fields} from a JSON value, keyed by the names in
     * {@link #columns}. Each is a {@code BigDecimal}, {@code String}, {@code Boolean} or {@link Hits.Json}, or null if
     * the value lacks the field.
     *
     * @param value the JSON value; null if it was erased
     */
    public Map<String, @Nullable Object> select(byte @Nullable [] value) {
        return Projection.of(isGrouped() ? QueryOutputs.NONE : outputs, value, Long.MAX_VALUE);
    }

    /**
     * Extracts the projected fields like {@link #select}, but with a size limit that bounds a server's memory use.
     *
     * @throws SearchLimitException if the extracted fields together exceed 8 Mi characters. That is possible because a
     *     field may be nested in another one
     * @hidden
     */
    @Internal
    public Map<String, @Nullable Object> selectBounded(byte @Nullable [] value) {
        return Projection.of(outputs, value, SELECTED_MAX);
    }

    /**
     * Merges this query's results from several shards: the counts, groups and missing fields. The result contains no
     * hits, which the caller merges itself.
     *
     * @hidden
     */
    @Internal
    public Hits merged(List<Hits> parts) {
        Hits page = isGrouped() ? GroupAggregator.merged(outputs, limit, parts) : new Hits(List.of(), 0, true, 0, null);
        String index = parts.get(0).index();
        return new Hits(
                List.of(),
                parts.stream().mapToLong(Hits::count).sum(),
                page.complete(),
                parts.stream().mapToLong(Hits::examined).sum(),
                parts.stream().allMatch(part -> Objects.equals(part.index(), index)) ? index : null,
                FieldGapCollector.merged(parts),
                page.groups());
    }

    /** Returns the table to query. */
    public TableName table() {
        return table;
    }

    /** Returns the conditions as given to {@link #where(String)}, or an empty string if there are none. */
    public String where() {
        return where.text();
    }

    /** Returns the sort fields as given to {@link #order(String)}, or an empty string if there are none. */
    public String order() {
        return order;
    }

    /** Returns the maximum number of entries or groups per page. */
    public int limit() {
        return limit;
    }

    /** Returns the maximum number of entries that the search may examine. */
    public long scanMax() {
        return scanMax;
    }

    /** Returns whether the query only counts the matching records; see {@link #counting}. */
    public boolean isCounting() {
        return counting;
    }

    /**
     * Evaluates this query on a single entry, and returns its hit, or null if it does not match. The positions of such
     * hits are comparable with each other and, if the query has a sort order, with those from a search.
     */
    public Hits.@Nullable Hit match(Revision entry) {
        byte[] sortKey = new QueryMatcher(criteria(), done -> {}).place(entry.value());
        return sortKey == null
                ? null
                : new Hits.Hit(
                        entry.key(),
                        entry.sequence(),
                        SearchPosition.ofOrder(SearchPosition.joined(sortKey, entry.key())),
                        entry);
    }

    /**
     * Returns the parsed form of this query, which the search engine executes.
     *
     * @hidden
     */
    @Internal
    public ParsedQuery criteria() {
        boolean grouped = isGrouped();
        return new ParsedQuery(
                table,
                where,
                sortFields,
                outputs,
                limit,
                scanMax,
                counting || grouped,
                indexed,
                grouped ? null : after,
                grouped ? after : null);
    }

    /**
     * Returns the position after which the search continues, as given to {@link #after(byte[])}; null to start at the
     * beginning.
     */
    public byte @Nullable [] after() {
        return after;
    }
}
