package io.blockdb.client.wire;

import io.blockdb.base.TableName;
import io.blockdb.db.Hits;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Query;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.Receipt;
import io.blockdb.service.Cut;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryDetail;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Builds the API calls for the pages of one scan or query. A cursor identifies its own snapshot, so the point in time
 * {@code at} is sent only if there is no ordinary cursor.
 *
 * <p>Immutable.
 */
public final class PagedQuery {
    /** The maximum number of entries on a page. */
    public static final int PAGE_MAX = 1000;

    /** The query parameter for an untrusted cursor, which only says where to continue and cannot select a snapshot. */
    static final String UNTRUSTED_CURSOR = "untrusted_cursor";

    private final TableName table;
    private final String path;

    /**
     * One page of a scan, query or history.
     *
     * @param cursor the cursor for the next page; null on the last page
     * @param cut the snapshot that was read; null if the server names none
     * @param count the number of entries, for a request that only counts
     * @param examined the number of entries that a query has read
     * @param index the secondary index that a query has used, or null for none
     * @param gaps the query's fields that were missing or unreadable in some entries
     * @param groups the result rows of an aggregation. Their positions are empty, because only the cursor can continue
     *     them
     */
    public record Page(
            List<Entry> entries,
            @Nullable String cursor,
            @Nullable Cut cut,
            long count,
            long examined,
            @Nullable String index,
            List<Hits.Gap> gaps,
            List<Hits.Group> groups) {
        static Page of(ResponseFields page, List<Entry> entries) throws IOException, MalformedException {
            return of(page, entries, page.number("count", 0));
        }

        private static Page of(ResponseFields page, List<Entry> entries, long count)
                throws IOException, MalformedException {
            return new Page(
                    entries,
                    page.textOrNull("cursor"),
                    EntryCalls.cut(page),
                    count,
                    page.number("examined", 0),
                    page.textOrNull("index"),
                    page.objectsIfAny("gaps", Page::gap),
                    page.objectsIfAny("groups", Page::group));
        }

        private static Hits.Group group(ResponseFields group) throws IOException {
            Map<String, List<String>> currencies = new TreeMap<>();
            if (group.has("mixed_currencies")) {
                ResponseFields mixed = group.object("mixed_currencies");
                for (String field : mixed.asMap().keySet()) {
                    currencies.put(field, mixed.items(field, String.class));
                }
            }
            return new Hits.Group(group.count("count"), group.object("values").exact(), new byte[0], currencies);
        }

        static Hits.Gap gap(ResponseFields gap) throws IOException {
            return new Hits.Gap(
                    gap.text("field"),
                    gap.count("missing"),
                    gap.count("unreadable"),
                    gap.textOrNull("key"),
                    gap.textOrNull("value"),
                    gap.isTrue("unknown"),
                    gap.textOrNull("nearest"));
        }
    }

    private PagedQuery(TableName table, ApiRequest request) {
        this.table = table;
        this.path = request.path();
    }

    private static ApiRequest begin(String route, TableName table) {
        return ApiRequest.get(route).with("table", table).with("encoding", "base64");
    }

    /**
     * Creates a scan of a key range.
     *
     * @param expired whether to include expired entries
     */
    public static PagedQuery scan(TableName table, KeyRange range, boolean reverse, boolean expired) {
        return new PagedQuery(
                table,
                begin("/api/v1/scan", table)
                        .with("from", range.from())
                        .with("to", range.to())
                        .with("expired", expired)
                        .with("reverse", reverse));
    }

    /**
     * Creates a query on JSON values, which returns matching entries or aggregated groups.
     *
     * @param parameters the query parameters of the find route, by name. The server uses defaults for missing or empty
     *     ones
     */
    public static PagedQuery find(TableName table, Map<String, ?> parameters) {
        ApiRequest request = begin("/api/v1/find", table);
        for (String name : List.of(
                "where",
                "order",
                "fields",
                "group_by",
                "sum",
                "min",
                "max",
                "scan_limit",
                "no_index",
                "since_expired")) {
            Object value = parameters.get(name);
            request = request.with(name, "".equals(value) ? null : value);
        }
        return new PagedQuery(table, request);
    }

    /**
     * Creates a query on JSON values from a {@link Query}. The server returns whole values, from which the caller
     * extracts any projected fields.
     */
    public static PagedQuery find(Query query) {
        Map<String, Object> parameters = new HashMap<>(Map.of(
                "where",
                query.where(),
                "order",
                query.order(),
                "fields",
                query.isCounting() ? query.fields() : "",
                "group_by",
                query.groupBy(),
                "sum",
                query.sum(),
                "min",
                query.min(),
                "max",
                query.max(),
                "no_index",
                !query.mayUseIndex()));
        if (query.scanMax() != Query.SCAN_MAX) {
            parameters.put("scan_limit", query.scanMax());
        }
        return find(query.table(), parameters);
    }

    /**
     * Returns a copy that also lists the entries that have expired since its point in time, if {@code shown} is true.
     */
    public PagedQuery sinceExpired(boolean shown) {
        return new PagedQuery(table, ApiRequest.get(path).with("since_expired", shown));
    }

    /**
     * Requests one page.
     *
     * @param cursor the cursor of the previous page; null for the first page
     * @param limit the maximum number of entries; null for the server's default
     */
    public ApiCall<Page> page(
            EntryDetail detail, @Nullable Object at, @Nullable String cursor, @Nullable Integer limit) {
        return page(request(at, cursor), detail, limit);
    }

    /**
     * One page of a scan's keys, with their receipts.
     *
     * @param receipts the receipts by the index of their key on the page. A server of release 0.5.0 sends none
     */
    public record PageWithReceipts(Page keys, Map<Integer, Receipt> receipts) {}

    /** Requests one page of a scan's keys, with the receipt of each. */
    public ApiCall<PageWithReceipts> pageWithReceipts(@Nullable Object at, @Nullable String cursor, boolean cosigned) {
        ApiRequest request =
                request(at, cursor).with("keys_only", true).with("_receipts", cosigned ? "cosigned" : "true");
        return ApiCall.of(request.slow(), response -> {
            Page keys = read(response.success(), table, EntryDetail.KEY, false);
            Map<Integer, Receipt> receipts = new HashMap<>();
            for (Map.Entry<Integer, byte[]> each : JsonTree.extractFromItems(response.body(), "entries", "receipt")
                    .entrySet()) {
                receipts.put(each.getKey(), Receipt.parse(each.getValue()));
            }
            return new PageWithReceipts(keys, receipts);
        });
    }

    /**
     * Requests one page with an untrusted cursor, which only says where to continue, while {@code at} selects the
     * snapshot. A server of release 0.4.0 or older rejects such a cursor.
     */
    public ApiCall<Page> untrustedPage(@Nullable Object at, @Nullable String cursor, @Nullable Integer limit) {
        return page(request(at, null).with(UNTRUSTED_CURSOR, cursor), EntryDetail.VALUE, limit);
    }

    private ApiCall<Page> page(ApiRequest baseRequest, EntryDetail detail, @Nullable Integer limit) {
        ApiRequest request = baseRequest
                .with("keys_only", detail == EntryDetail.KEY)
                .with("authors", detail.has(EntryDetail.PLACE))
                .with("limit", limit);
        return request.reading(page -> read(page, table, detail, false));
    }

    /**
     * Requests a count of the entries. For a large range, the server returns a partial count, and a cursor with which
     * to continue.
     */
    public ApiCall<Page> count(@Nullable Object at, @Nullable String cursor) {
        return request(at, cursor).with("count", true).reading(page -> Page.of(page, List.of(), page.count("count")));
    }

    private ApiRequest request(@Nullable Object at, @Nullable String cursor) {
        return ApiRequest.get(path).at(cursor == null ? at : null).with("cursor", cursor);
    }

    /**
     * Parses a page of entries.
     *
     * @param open whether the page is read in an open transaction, whose uncommitted entries have no sequence number
     */
    static Page read(ResponseFields page, TableName table, EntryDetail detail, boolean open)
            throws IOException, MalformedException {
        String ledger = page.text("ledger_id", "");
        return Page.of(page, page.objects("entries", each -> {
            long sequence = open ? each.number("sequence_number", -1) : each.count("sequence_number");
            return EntryCalls.entry(each, table, each.bytes("key"), sequence, ledger, detail);
        }));
    }
}
