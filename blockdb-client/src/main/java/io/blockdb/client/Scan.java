package io.blockdb.client;

import io.blockdb.base.TableName;
import io.blockdb.client.wire.ApiCall;
import io.blockdb.client.wire.PagedQuery;
import io.blockdb.db.KeyRange;
import io.blockdb.service.EntryDetail;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * Selects a range of a table's keys for {@link BlockDbClient#scan}: {@code Scan.of("files").prefix("docs/")}. The
 * result is sorted by the keys' bytes, and all its pages come from one snapshot.
 *
 * <p>Immutable: each method returns a modified copy.
 *
 * @param table the name of the table
 * @param prefix the prefix that the keys must have; null for any. It cannot be combined with {@code from} or {@code to}
 * @param from the start of the range, inclusive; null for no lower bound
 * @param to the end of the range, exclusive; null for no upper bound
 * @param at the height of the block after which the state is read; null for the present, or if {@code cut} is set
 * @param reverse whether to list the keys in descending order
 * @param pageSize the maximum number of rows that each request returns, 1 to 1,000
 * @param cut the cross-shard snapshot or ISO 8601 timestamp to read at, as an alternative to {@code at}; otherwise null
 * @param sinceExpired whether a past state includes the entries that were live then but have expired since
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
     * Validates the scan.
     *
     * @throws IllegalArgumentException if the table's name or the page size is invalid, if both a prefix and a range
     *     are given, or if both {@code at} and {@code cut} are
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

    /** Creates a scan that omits the entries that have expired since its point in time. */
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

    /** Creates a scan of the present or of a block height, which omits the entries that have expired since. */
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

    /** Returns a scan of all keys of a table, in their current state, with pages of 1,000 rows. */
    public static Scan of(String table) {
        return new Scan(table, null, null, null, null, false, PAGE_SIZE_MAX);
    }

    /** Restricts the scan to the keys that begin with the given bytes. */
    public Scan prefix(byte[] bytes) {
        return new Scan(table, bytes, from, to, at, reverse, pageSize, cut, sinceExpired);
    }

    /** Restricts the scan to the keys that begin with a string, encoded as UTF-8. */
    public Scan prefix(String text) {
        return prefix(StrictText.utf8(text));
    }

    /** Sets the start of the key range, inclusive. */
    public Scan from(byte[] key) {
        return new Scan(table, prefix, key, to, at, reverse, pageSize, cut, sinceExpired);
    }

    /** Sets the end of the key range, exclusive. */
    public Scan to(byte[] key) {
        return new Scan(table, prefix, from, key, at, reverse, pageSize, cut, sinceExpired);
    }

    /** Makes the scan read the state after the block with the given height. */
    public Scan at(long height) {
        return new Scan(table, prefix, from, to, height, reverse, pageSize, null, sinceExpired);
    }

    /** Makes the scan read a cross-shard snapshot, given as the {@link Page#cut} of an earlier result. */
    public Scan at(String earlier) {
        return new Scan(table, prefix, from, to, null, reverse, pageSize, earlier, sinceExpired);
    }

    /** Makes the scan read the state at a past timestamp. */
    public Scan at(Instant time) {
        return at(time.toString());
    }

    /** Makes a scan of a past state include the entries that were live then but have expired since. */
    public Scan withSinceExpired() {
        return new Scan(table, prefix, from, to, at, reverse, pageSize, cut, true);
    }

    /** Makes the scan list the keys in descending order. */
    public Scan reversed() {
        return new Scan(table, prefix, from, to, at, true, pageSize, cut, sinceExpired);
    }

    /** Sets the maximum number of rows that each request returns, 1 to 1,000. */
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

    /**
     * Checks that all keys of a page are within this scan's range, and returns the page. Given another scan's cursor, a
     * server of release 0.3.0 returns keys outside the range. The check runs after the retry loop, because a retry
     * would not help.
     */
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
