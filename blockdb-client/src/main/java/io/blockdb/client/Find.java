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
 * Selects entries by the fields of their JSON values: {@code Find.in("invoices").where("total >= 1000")}. Immutable;
 * every method returns a changed copy. The result shows the state of one moment, however many pages it has.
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
     * All entries of a table.
     *
     * @throws IllegalArgumentException if the table's name is not valid
     */
    public static Find in(String table) {
        return new Find(TableName.of(table), Map.of());
    }

    /** A text in quotes, for a condition: {@code where("name = " + Find.quoted(input))}. */
    public static String quoted(String text) {
        return "'" + text.replace("'", "''") + "'";
    }

    /** Sets the conditions, such as {@code customer.id = 17 and total >= 1000}. The server parses them. */
    public Find where(String conditions) {
        return with("where", conditions);
    }

    /** Sorts by fields, such as {@code date:desc, total}. Entries without one of the fields are left out. */
    public Find order(String fields) {
        return with("order", fields);
    }

    /**
     * Makes a group for each value of these fields, or of {@code date:day}, {@code date:month} or {@code date:year}.
     */
    public Find groupBy(String fields) {
        return with("group_by", fields);
    }

    /** Adds up these fields exactly, for each of the {@link BlockDbClient#groups}. */
    public Find sum(String fields) {
        return with("sum", fields);
    }

    /** Asks for the smallest values of these fields in each group. */
    public Find min(String fields) {
        return with("min", fields);
    }

    /** Asks for the greatest values of these fields in each group. */
    public Find max(String fields) {
        return with("max", fields);
    }

    /** Reads the table even if an index would help, so that {@link Found#gaps} counts all entries. */
    public Find withoutIndex() {
        return with("no_index", true);
    }

    /** Searches the state after the block of this height. */
    public Find at(long height) {
        return with("at", height);
    }

    /** Searches the state of all shards at the {@link Page#cut} of an earlier answer. */
    public Find at(String cut) {
        return with("at", cut);
    }

    /** Searches the state of a past time. */
    public Find at(Instant time) {
        return with("at", time);
    }

    /**
     * Sets the number of rows for each request; default: 100.
     *
     * @throws IllegalArgumentException unless it is 1 to 1,000
     */
    public Find pageSize(int rows) {
        if (rows < 1 || rows > PAGE_SIZE_MAX) {
            throw new IllegalArgumentException("a page has 1 to " + PAGE_SIZE_MAX + " rows, not " + rows);
        }
        return with("limit", rows);
    }

    /** Sets how many entries the server may read for one request before it refuses; default and maximum: 1,000,000. */
    public Find scanLimit(long entries) {
        return with("scan_limit", entries);
    }

    /** Searches a past state with the entries that have expired since. */
    public Find withSinceExpired() {
        return with("since_expired", true);
    }

    private Find with(String name, Object value) {
        Map<String, Object> changed = new TreeMap<>(parameters);
        changed.put(name, value);
        return new Find(table, changed);
    }

    /**
     * This search, if it has groups exactly when the call returns groups. Otherwise the call would seem to find
     * nothing.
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
