package io.blockdb.client;

import io.blockdb.base.TableName;
import io.blockdb.client.wire.ApiCall;
import io.blockdb.client.wire.PagedQuery;
import io.blockdb.db.KeyRange;
import io.blockdb.service.EntryDetail;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * Selects keys of a table: {@code Scan.of("files").prefix("docs/")}. Immutable; every method returns a changed copy.
 * The result is in the order of the keys' bytes and shows the state of one moment, however many pages it has.
 *
 * @param table the table
 * @param prefix the prefix of the keys; null for all keys
 * @param from first key of the range; null for the first of the table
 * @param to first key after the range; null if there is no upper end
 * @param at height of the block whose state is read; null for the newest state
 * @param reverse whether the last key comes first
 * @param pageSize how many rows one request returns, 1 to 1,000
 * @param cut the cut of shards or the time whose state is read; it takes the place of {@code at}
 * @param sinceExpired whether a past state has the entries that have expired since
 */
public record Scan(
        String table,
        byte @Nullable [] prefix,
        byte @Nullable [] from,
        byte @Nullable [] to,
        @Nullable Long at,
        boolean reverse,
        int pageSize,
        @Nullable String cut,
        boolean sinceExpired) {
    private static final int PAGE_SIZE_MAX = 1000;

    /**
     * @throws IllegalArgumentException if the table's name or the page size exceeds a limit, or prefix and range are
     *     both given
     */
    public Scan {
        TableName.of(table);
        if (pageSize < 1 || pageSize > PAGE_SIZE_MAX) {
            throw new IllegalArgumentException("a page has 1 to " + PAGE_SIZE_MAX + " rows, not " + pageSize);
        }
        if (prefix != null && (from != null || to != null)) {
            throw new IllegalArgumentException("a scan can have a prefix or a range, not both");
        }
        if (at != null && cut != null) {
            throw new IllegalArgumentException("a scan can have a height or a cut, not both");
        }
    }

    /** A scan without the entries that have expired since. */
    public Scan(
            String table,
            byte @Nullable [] prefix,
            byte @Nullable [] from,
            byte @Nullable [] to,
            @Nullable Long at,
            boolean reverse,
            int pageSize,
            @Nullable String cut) {
        this(table, prefix, from, to, at, reverse, pageSize, cut, false);
    }

    /** A scan without a cut. */
    public Scan(
            String table,
            byte @Nullable [] prefix,
            byte @Nullable [] from,
            byte @Nullable [] to,
            @Nullable Long at,
            boolean reverse,
            int pageSize) {
        this(table, prefix, from, to, at, reverse, pageSize, null);
    }

    /** All keys of a table. */
    public static Scan of(String table) {
        return new Scan(table, null, null, null, null, false, PAGE_SIZE_MAX);
    }

    /** Selects the keys that begin with these bytes. */
    public Scan prefix(byte[] bytes) {
        return new Scan(table, bytes, from, to, at, reverse, pageSize, cut, sinceExpired);
    }

    /** Selects the keys that begin with the UTF-8 of a text. */
    public Scan prefix(String text) {
        return prefix(StrictText.utf8(text));
    }

    /** Selects the keys from this one on, inclusive. */
    public Scan from(byte[] key) {
        return new Scan(table, prefix, key, to, at, reverse, pageSize, cut, sinceExpired);
    }

    /** Selects the keys before this one. */
    public Scan to(byte[] key) {
        return new Scan(table, prefix, from, key, at, reverse, pageSize, cut, sinceExpired);
    }

    /** Reads the state after the block of this height. */
    public Scan at(long height) {
        return new Scan(table, prefix, from, to, height, reverse, pageSize, null, sinceExpired);
    }

    /** Reads the state of all shards at the {@link Page#cut} of an earlier answer. */
    public Scan at(String earlier) {
        return new Scan(table, prefix, from, to, null, reverse, pageSize, earlier, sinceExpired);
    }

    /** Reads the state of a past time. */
    public Scan at(Instant time) {
        return at(time.toString());
    }

    /** Shows a past state with the entries that have expired since. */
    public Scan withSinceExpired() {
        return new Scan(table, prefix, from, to, at, reverse, pageSize, cut, true);
    }

    /** Returns the last key first. */
    public Scan reversed() {
        return new Scan(table, prefix, from, to, at, true, pageSize, cut, sinceExpired);
    }

    /** Sets the number of rows for each request. */
    public Scan pageSize(int rows) {
        return new Scan(table, prefix, from, to, at, reverse, rows, cut, sinceExpired);
    }

    ApiCall<PagedQuery.Page> page(ReadWarnings warnings, EntryDetail detail, @Nullable String cursor) {
        return reporting(warnings, cursor, selection().page(detail, moment(), cursor, pageSize));
    }

    ApiCall<PagedQuery.Page> untrustedPage(ReadWarnings warnings, @Nullable String cursor) {
        return reporting(warnings, cursor, selection().untrustedPage(moment(), cursor, pageSize));
    }

    private PagedQuery selection() {
        return PagedQuery.scan(TableName.of(table), range(), reverse, false).sinceExpired(sinceExpired);
    }

    /** A server of 0.3.0 follows the cursor of another scan out of the range. Asking again would not help. */
    Page<Row> requireInRange(Page<Row> page) {
        KeyRange range = range();
        if (!page.items().stream().allMatch(row -> range.contains(row.key().bytes()))) {
            throw new MalformedAnswerException(
                    "the page has a key outside the range; the cursor may belong to another scan");
        }
        return page;
    }

    ApiCall<PagedQuery.Page> count(ReadWarnings warnings, @Nullable String cursor) {
        return reporting(
                warnings,
                cursor,
                PagedQuery.scan(TableName.of(table), range(), false, false)
                        .sinceExpired(sinceExpired)
                        .count(moment(), cursor));
    }

    KeyRange range() {
        return prefix == null ? KeyRange.between(from, to) : KeyRange.prefix(prefix);
    }

    @Nullable
    Object moment() {
        return cut == null ? at : cut;
    }

    private <T> ApiCall<T> reporting(ReadWarnings warnings, @Nullable String cursor, ApiCall<T> call) {
        return warnings.of(TableName.of(table), cursor == null && moment() != null, call);
    }
}
