package io.blockdb.client.wire;

import io.blockdb.base.TableName;
import io.blockdb.db.KeyRange;
import io.blockdb.proof.MalformedException;
import io.blockdb.service.Cut;
import io.blockdb.service.Detail;
import io.blockdb.service.Entry;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A scan or a search, which is read page by page. A cursor contains its moment, so {@code at} counts only without one.
 *
 * <p>Threading: immutable.
 */
public final class Selection {
    /** The most entries that a page can have. */
    static final int PAGE_MAX = 1000;

    private final TableName table;
    private final String path;

    /**
     * A part of a listing.
     *
     * @param cursor asks for the next part; null if this is the last one
     * @param cut the moment that was read, or null
     * @param count the number of entries, if they were only counted
     * @param examined how many entries a search has read
     * @param index the index that a search has used, or null
     */
    public record Page(
            List<Entry> entries,
            @Nullable String cursor,
            @Nullable Cut cut,
            long count,
            long examined,
            @Nullable String index) {
        static Page of(Fields page, List<Entry> entries) throws IOException {
            return new Page(
                    entries,
                    page.textOrNull("cursor"),
                    EntryCalls.cut(page),
                    0,
                    page.number("examined", 0),
                    page.textOrNull("index"));
        }
    }

    private Selection(TableName table, Request request) {
        this.table = table;
        this.path = request.path();
    }

    private static Request begin(String route, TableName table) {
        return Request.get(route).with("table", table).with("encoding", "base64");
    }

    /** The keys of a range. */
    public static Selection scan(TableName table, KeyRange range, boolean reverse, boolean expired) {
        return new Selection(
                table,
                begin("/api/v1/scan", table)
                        .with("from", range.from())
                        .with("to", range.to())
                        .with("expired", expired)
                        .with("reverse", reverse));
    }

    /** The entries whose values fit. The server has defaults for what is empty or null. */
    public static Selection find(TableName table, String where, String order, @Nullable Long scanLimit) {
        return new Selection(
                table,
                begin("/api/v1/find", table)
                        .with("where", where.isEmpty() ? null : where)
                        .with("order", order.isEmpty() ? null : order)
                        .with("scan_limit", scanLimit));
    }

    /** Asks for a page of a length, or with null for one of the server's usual length. */
    public Call<Page> page(Detail detail, @Nullable Object at, @Nullable String cursor, @Nullable Integer limit) {
        Request request = request(at, cursor)
                .with("keys_only", detail == Detail.KEY)
                .with("authors", detail.has(Detail.PLACE))
                .with("limit", limit);
        return request.reading(page -> read(page, table, detail, false));
    }

    /** Counts entries. The server counts a range for a while, and then returns a cursor to go on with. */
    public Call<Page> count(@Nullable Object at, @Nullable String cursor) {
        return request(at, cursor)
                .with("count", true)
                .reading(page -> new Page(
                        List.of(),
                        page.textOrNull("cursor"),
                        EntryCalls.cut(page),
                        page.count("count"),
                        page.number("examined", 0),
                        page.textOrNull("index")));
    }

    private Request request(@Nullable Object at, @Nullable String cursor) {
        return Request.get(path).with("at", cursor == null ? at : null).with("cursor", cursor);
    }

    /** @param open whether it may have entries that are not committed yet */
    static Page read(Fields page, TableName table, Detail detail, boolean open) throws IOException, MalformedException {
        String ledger = page.text("ledger_id", "");
        return Page.of(page, page.objects("entries", each -> {
            long sequence = open ? each.number("sequence_number", -1) : each.count("sequence_number");
            return EntryCalls.entry(each, table, each.bytes("key"), sequence, ledger, detail);
        }));
    }
}
