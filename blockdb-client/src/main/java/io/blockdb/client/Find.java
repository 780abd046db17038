package io.blockdb.client;

import io.blockdb.base.TableName;
import io.blockdb.client.wire.ApiCall;
import io.blockdb.client.wire.PagedQuery;
import io.blockdb.service.EntryDetail;
import java.time.Instant;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A query that selects a table's records by the fields of their JSON values:
 * {@code Find.in("invoices").where("total >= 1000")}. Run it with {@link BlockDbClient#find} or
 * {@link BlockDbClient#groups}. All pages of the result come from one snapshot.
 *
 * <p>Immutable: each method returns a modified copy.
 */
public final class Find {
    private static final int PAGE_SIZE_MAX = 1000;

    private final TableName table;
    private final Map<String, Object> parameters;

    private Find(TableName table, Map<String, Object> parameters) {
        this.table = table;
        this.parameters = parameters;
    }

    /**
     * Returns a query that matches all records of a table.
     *
     * @throws IllegalArgumentException if the table's name is invalid
     */
    public static Find in(String table) {
        return new Find(TableName.of(table), Map.of());
    }

    /**
     * Quotes and escapes a string for use in a condition, which prevents injection:
     * {@code where("name = " + Find.quoted(input))}.
     */
    public static String quoted(String text) {
        return "'" + text.replace("'", "''") + "'";
    }

    /**
     * Sets the conditions that a record must meet, such as {@code customer.id = 17 and total >= 1000}, replacing any
     * earlier ones. The server parses them when the query runs.
     */
    public Find where(String conditions) {
        return with("where", conditions);
    }

    /**
     * Sorts the results by fields, such as {@code date:desc, total}. Records that lack one of these fields are omitted.
     */
    public Find order(String fields) {
        return with("order", fields);
    }

    /**
     * Groups the matching records by the values of comma-separated fields, like SQL's {@code GROUP BY}. A date field
     * can be truncated, as in {@code date:day}, {@code date:month} or {@code date:year}.
     */
    public Find groupBy(String fields) {
        return with("group_by", fields);
    }

    /** Requests the exact decimal sums of comma-separated fields, for each of the {@link BlockDbClient#groups}. */
    public Find sum(String fields) {
        return with("sum", fields);
    }

    /** Requests the minimums of comma-separated fields, for each of the {@link BlockDbClient#groups}. */
    public Find min(String fields) {
        return with("min", fields);
    }

    /** Requests the maximums of comma-separated fields, for each of the {@link BlockDbClient#groups}. */
    public Find max(String fields) {
        return with("max", fields);
    }

    /**
     * Forces a table scan even if a secondary index applies. An index skips records that lack its fields, so only a
     * scan gives complete counts in {@link Found#gaps}.
     */
    public Find withoutIndex() {
        return with("no_index", true);
    }

    /** Queries the state after the block with the given height. */
    public Find at(long height) {
        return with("at", height);
    }

    /** Queries a cross-shard snapshot, given as the {@link Page#cut} of an earlier result. */
    public Find at(String cut) {
        return with("at", cut);
    }

    /** Queries the state at a past timestamp. */
    public Find at(Instant time) {
        return with("at", time);
    }

    /**
     * Sets the maximum number of rows that each request returns. Default: 100.
     *
     * @throws IllegalArgumentException unless the number is 1 to 1,000
     */
    public Find pageSize(int rows) {
        if (rows < 1 || rows > PAGE_SIZE_MAX) {
            throw new IllegalArgumentException("a page has 1 to " + PAGE_SIZE_MAX + " rows, not " + rows);
        }
        return with("limit", rows);
    }

    /**
     * Sets how many entries the server may read for one request before it rejects the query. Default and maximum:
     * 1,000,000.
     */
    public Find scanLimit(long entries) {
        return with("scan_limit", entries);
    }

    /** Makes a query of a past state include the records that were live then but have expired since. */
    public Find withSinceExpired() {
        return with("since_expired", true);
    }

    private Find with(String name, Object value) {
        Map<String, Object> changed = new TreeMap<>(parameters);
        changed.put(name, value);
        return new Find(table, changed);
    }

    /**
     * Checks that this query is an aggregation if and only if the caller returns groups, and returns it. A mismatch
     * would otherwise look like an empty result.
     */
    Find giving(boolean groups) {
        if (groups != Stream.of("group_by", "sum", "min", "max").anyMatch(parameters::containsKey)) {
            throw new IllegalArgumentException(
                    groups
                            ? "groups needs groupBy, sum, min or max"
                            : "a search with groupBy, sum, min or max gives no rows: call groups");
        }
        return this;
    }

    ApiCall<PagedQuery.Page> page(ReadWarnings warnings, EntryDetail detail, @Nullable String cursor) {
        return reporting(warnings, cursor, selection().page(detail, parameters.get("at"), cursor, (Integer)
                parameters.get("limit")));
    }

    ApiCall<PagedQuery.Page> untrustedPage(ReadWarnings warnings, @Nullable String cursor) {
        return reporting(warnings, cursor, selection().untrustedPage(parameters.get("at"), cursor, (Integer)
                parameters.get("limit")));
    }

    ApiCall<PagedQuery.Page> count(ReadWarnings warnings) {
        return reporting(warnings, null, selection().count(parameters.get("at"), null));
    }

    private PagedQuery selection() {
        return PagedQuery.find(table, parameters);
    }

    private <T> ApiCall<T> reporting(ReadWarnings warnings, @Nullable String cursor, ApiCall<T> call) {
        return warnings.of(table, cursor == null && parameters.get("at") != null, call);
    }
}
