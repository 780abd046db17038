package io.blockdb.db;

import io.blockdb.base.TableName;
import io.blockdb.db.find.Criteria;
import io.blockdb.db.find.FieldRange;
import io.blockdb.db.find.Matcher;
import io.blockdb.db.find.SearchPosition;
import io.blockdb.db.find.SortField;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A question for the entries of a table whose values are JSON, such as {@code Query.of(invoices).where("customer.id =
 * 17 and total >= 1000").order("date:desc").limit(20)}. {@code docs/find.md} describes conditions and fields.
 *
 * <p>Immutable: every method returns a changed copy.
 */
public final class Query {
    /** How many entries one page has at most. */
    public static final int LIMIT_MAX = 10_000;

    /** How many entries a search reads at most, unless {@link #scanMax} says otherwise. */
    public static final long SCAN_MAX = 1_000_000;

    private final TableName table;
    private final String where;
    private final List<FieldRange> ranges;
    private final String order;
    private final List<SortField> sortFields;
    private final int limit;
    private final long scanMax;
    private final boolean counting;
    private final byte @Nullable [] after;

    private Query(
            TableName table,
            String where,
            List<FieldRange> ranges,
            String order,
            List<SortField> sortFields,
            int limit,
            long scanMax,
            boolean counting,
            byte @Nullable [] after) {
        this.table = table;
        this.where = where;
        this.ranges = ranges;
        this.order = order;
        this.sortFields = sortFields;
        this.limit = limit;
        this.scanMax = scanMax;
        this.counting = counting;
        this.after = after;
    }

    /** All entries of a table. */
    public static Query of(TableName table) {
        return new Query(table, "", List.of(), "", List.of(), 1000, SCAN_MAX, false, null);
    }

    /**
     * Only entries that fulfil conditions.
     *
     * @param conditions comparisons that are joined by {@code and}; empty for none
     * @throws IllegalArgumentException if they cannot be read
     */
    public Query where(String conditions) {
        List<FieldRange> read = conditions.isBlank() ? List.of() : FieldRange.parse(conditions);
        return new Query(table, conditions, read, order, sortFields, limit, scanMax, counting, after);
    }

    /**
     * Sorts by fields, such as {@code date:desc, total}. Entries without one of the fields are left out.
     *
     * @param fields separated by commas; empty for any order
     * @throws IllegalArgumentException if they cannot be read
     */
    public Query order(String fields) {
        List<SortField> read = fields.isBlank() ? List.of() : SortField.distinct(SortField.parse(fields));
        return new Query(table, where, ranges, fields, read, limit, scanMax, counting, after);
    }

    /**
     * The most entries of one page; default: 1,000. A page has fewer if their keys and sorted fields exceed 4 MiB.
     *
     * @throws IllegalArgumentException unless it is 1 to {@link #LIMIT_MAX}
     */
    public Query limit(int entries) {
        if (entries < 1 || entries > LIMIT_MAX) {
            throw new IllegalArgumentException("a page has 1 to " + LIMIT_MAX + " entries, not " + entries);
        }
        return new Query(table, where, ranges, order, sortFields, entries, scanMax, counting, after);
    }

    /** How many entries may be read before the search gives up; default: {@link #SCAN_MAX}. */
    public Query scanMax(long entries) {
        return new Query(table, where, ranges, order, sortFields, limit, entries, counting, after);
    }

    /** Only counts the entries, all of them. */
    public Query counting() {
        return new Query(table, where, ranges, order, sortFields, limit, scanMax, true, after);
    }

    /**
     * Continues behind an entry of the same query.
     *
     * @param position {@link Hits.Hit#position} of the entry; null to start at the beginning
     */
    public Query after(byte @Nullable [] position) {
        return new Query(table, where, ranges, order, sortFields, limit, scanMax, counting, position);
    }

    /** The table. */
    public TableName table() {
        return table;
    }

    /** The conditions as they were written. */
    public String where() {
        return where;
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
     * The hit for an entry that was read without a search, or null if this query does not find it. Positions of such hits
     * compare with each other, and with those of a search if the query has an order.
     */
    public Hits.@Nullable Hit match(Revision entry) {
        byte[] value = entry.value();
        byte[] place = value == null ? null : new Matcher(ranges, sortFields, done -> {}).place(value);
        return place == null
                ? null
                : new Hits.Hit(
                        entry.key(),
                        entry.sequence(),
                        SearchPosition.ofOrder(SearchPosition.joined(place, entry.key())),
                        entry);
    }

    Criteria criteria() {
        return new Criteria(table, ranges, sortFields, limit, scanMax, counting, after);
    }

    /** Where to continue, as given to {@link #after(byte[])}. */
    public byte @Nullable [] after() {
        return after;
    }
}
