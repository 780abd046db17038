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
 * A question for the entries of a table whose values are JSON, such as {@code Query.of(invoices).where("customer.id =
 * 17 and total >= 1000").order("date:desc").limit(20)}. {@code docs/data/find.md} describes conditions and fields.
 *
 * <p>Immutable: every method returns a changed copy.
 */
public final class Query {
    /** How many entries one page has at most. */
    public static final int LIMIT_MAX = 10_000;

    /** How many entries a search reads at most, unless {@link #scanMax} says otherwise. */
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

    /** All entries of a table. */
    public static Query of(TableName table) {
        return new Query(table, WhereClause.NONE, "", List.of(), QueryOutputs.NONE, 1000, SCAN_MAX, false, true, null);
    }

    /**
     * Only entries that fulfil conditions.
     *
     * @param conditions comparisons that are joined by {@code and}, {@code or} and {@code not}; empty for none
     * @throws IllegalArgumentException if they cannot be read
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
     * Sorts by fields, such as {@code date:desc, total}. Entries without one of the fields are left out.
     *
     * @param fields separated by commas; empty for any order
     * @throws IllegalArgumentException if they cannot be read
     */
    public Query order(String fields) {
        List<SortField> read = fields.isBlank() ? List.of() : SortField.distinct(SortField.parse(fields));
        return new Query(table, where, fields, read, outputs, limit, scanMax, counting, indexed, after);
    }

    /**
     * The most entries or groups of one page; default: 1,000. A page has fewer if their keys and sorted fields exceed 4
     * MiB.
     *
     * @throws IllegalArgumentException unless it is 1 to {@link #LIMIT_MAX}
     */
    public Query limit(int entries) {
        if (entries < 1 || entries > LIMIT_MAX) {
            throw new IllegalArgumentException("a page has 1 to " + LIMIT_MAX + " entries, not " + entries);
        }
        return new Query(table, where, order, sortFields, outputs, entries, scanMax, counting, indexed, after);
    }

    /** How many entries may be read before the search gives up; default: {@link #SCAN_MAX}. */
    public Query scanMax(long entries) {
        return new Query(table, where, order, sortFields, outputs, limit, entries, counting, indexed, after);
    }

    /** Only counts the entries, all of them. */
    public Query counting() {
        return new Query(table, where, order, sortFields, outputs, limit, scanMax, true, indexed, after);
    }

    /**
     * Continues behind an entry of the same query.
     *
     * @param position {@link Hits.Hit#position} of the entry, or that of a group; null to start at the beginning
     */
    public Query after(byte @Nullable [] position) {
        return new Query(table, where, order, sortFields, outputs, limit, scanMax, counting, indexed, position);
    }

    /** Reads the table even if an index would help, so that {@link Hits#gaps} counts all entries. */
    public Query withoutIndex() {
        return new Query(table, where, order, sortFields, outputs, limit, scanMax, counting, false, after);
    }

    /** False after {@link #withoutIndex}. */
    public boolean mayUseIndex() {
        return indexed;
    }

    private Query with(Role role, String fields) {
        return new Query(
                table, where, order, sortFields, outputs.with(role, fields), limit, scanMax, counting, indexed, after);
    }

    /**
     * Chooses the fields that {@link #select} takes from a value.
     *
     * @param fields separated by commas; empty for none
     * @throws IllegalArgumentException if they cannot be read, or if the query would both show fields and have groups
     */
    public Query fields(String fields) {
        return with(Role.SHOW, fields);
    }

    /** The fields that are chosen. */
    public String fields() {
        return outputs.text(Role.SHOW);
    }

    /**
     * Answers with a group for each combination of the values of these fields, in their order. {@code date:day},
     * {@code date:month} and {@code date:year} group by a part of a time in UTC.
     *
     * @param fields separated by commas; empty for none
     * @throws IllegalArgumentException if they cannot be read, or if the query would both show fields and have groups
     */
    public Query groupBy(String fields) {
        return with(Role.GROUP, fields);
    }

    /** The fields that make the groups. */
    public String groupBy() {
        return outputs.text(Role.GROUP);
    }

    /**
     * Answers with the exact sums of these fields, for each group or for all entries found.
     *
     * @param fields separated by commas; empty for none
     * @throws IllegalArgumentException if they cannot be read, or if the query would both show fields and have groups
     */
    public Query sum(String fields) {
        return with(Role.SUM, fields);
    }

    /** The fields that are added up. */
    public String sum() {
        return outputs.text(Role.SUM);
    }

    /**
     * Answers with the smallest values of these fields, for each group or for all entries found.
     *
     * @param fields separated by commas; empty for none
     * @throws IllegalArgumentException if they cannot be read, or if the query would both show fields and have groups
     */
    public Query min(String fields) {
        return with(Role.MIN, fields);
    }

    /** The fields whose smallest values are asked for. */
    public String min() {
        return outputs.text(Role.MIN);
    }

    /**
     * Answers with the greatest values of these fields, for each group or for all entries found.
     *
     * @param fields separated by commas; empty for none
     * @throws IllegalArgumentException if they cannot be read, or if the query would both show fields and have groups
     */
    public Query max(String fields) {
        return with(Role.MAX, fields);
    }

    /** The fields whose greatest values are asked for. */
    public String max() {
        return outputs.text(Role.MAX);
    }

    /** Whether the answer has {@link Hits#groups} in place of entries. */
    public boolean isGrouped() {
        return outputs.isGrouped();
    }

    /**
     * The names of the chosen fields, or of the values of a group, such as {@code date:month} and {@code sum(total)}.
     */
    public List<String> columns() {
        return outputs.names();
    }

    /**
     * The chosen fields of a value, by the names of {@link #columns}. Each is a {@code BigDecimal}, {@code String},
     * {@code Boolean} or {@link Hits.Json}, or null if the value lacks it.
     *
     * @param value null if it was erased
     */
    public Map<String, @Nullable Object> select(byte @Nullable [] value) {
        return Projection.of(isGrouped() ? QueryOutputs.NONE : outputs, value, Long.MAX_VALUE);
    }

    /**
     * As {@link #select}, in the memory that a server has for it.
     *
     * @throws SearchLimitException if the fields are together twice as long as the longest value
     * @hidden
     */
    @Internal
    public Map<String, @Nullable Object> selectBounded(byte @Nullable [] value) {
        return Projection.of(outputs, value, SELECTED_MAX);
    }

    /**
     * The answers of several ledgers as one, without their entries.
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

    /** The table. */
    public TableName table() {
        return table;
    }

    /** The conditions as they were written. */
    public String where() {
        return where.text();
    }

    /** The order as it was written. */
    public String order() {
        return order;
    }

    /** The most entries of one page. */
    public int limit() {
        return limit;
    }

    /** How many entries may be read. */
    public long scanMax() {
        return scanMax;
    }

    /** Whether the entries are only counted. */
    public boolean isCounting() {
        return counting;
    }

    /**
     * The hit for an entry that was read without a search, or null if this query does not find it. Positions of such
     * hits compare with each other, and with those of a search if the query has an order.
     */
    public Hits.@Nullable Hit match(Revision entry) {
        byte[] place = new QueryMatcher(criteria(), done -> {}).place(entry.value());
        return place == null
                ? null
                : new Hits.Hit(
                        entry.key(),
                        entry.sequence(),
                        SearchPosition.ofOrder(SearchPosition.joined(place, entry.key())),
                        entry);
    }

    /**
     * The parsed form.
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

    /** Where to continue, as given to {@link #after(byte[])}. */
    public byte @Nullable [] after() {
        return after;
    }
}
