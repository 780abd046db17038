package io.blockdb.server.http;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Hits;
import io.blockdb.db.Query;
import io.blockdb.db.SearchLimitException;
import io.blockdb.db.Snapshot;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.node.Node;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Searches a table by the fields of its JSON values, in pages. All pages show the state at the time the search began.
 *
 * <p>Threading: any thread.
 */
final class FindResource {
    private static final int ENTRIES_BY_DEFAULT = 100;

    private final Node node;
    private final ServerConfig.Limits limits;

    FindResource(Node node, ServerConfig.Limits limits) {
        this.node = node;
        this.limits = limits;
    }

    List<Route> routes() {
        return List.of(new Route(HandlerType.GET, "/api/v1/find", Access.READ, CurrentReads.first(node, this::find)));
    }

    private void find(Context ctx) throws IOException {
        BlockDb db = Ledgers.asked(ctx, node);
        TableName table = Asked.table(ctx);
        Asked.caller(ctx).requireRead(table);
        ByteText encoding = Asked.encoding(ctx);
        boolean keysOnly = Asked.truth(ctx, "keys_only");
        Query query = query(ctx, table, limits);
        Snapshot snapshot = ReadResource.snapshot(ctx, db);
        String cursor = ctx.queryParam("cursor");
        if (cursor != null) {
            PageCursor at = PageCursor.parse(cursor, Ledgers.id(db));
            snapshot = at.snapshot(db);
            query = query.after(at.key());
        }
        ReadBudget.awaitTurn(ctx);
        Query asked = query;
        Hits hits = search(snapshot, asked);
        Snapshot seen = snapshot.announcing(ReadBudget.values(ctx));
        ctx.contentType("application/json").result(Json.success(ctx, json -> {
            json.writeStringField("table", table.toString());
            json.writeStringField("ledger_id", Ledgers.id(db));
            json.writeNumberField("height", seen.height());
            json.writeStringField("index", hits.index());
            json.writeNumberField("examined", hits.examined());
            if (asked.isCounting()) {
                json.writeNumberField("count", hits.count());
            }
            byte[] next = page(json, seen, table, hits, keysOnly, encoding);
            json.writeStringField(
                    "cursor", next.length == 0 ? null : new PageCursor(Ledgers.id(db), seen.height(), 0, next).text());
        }));
    }

    static Query query(Context ctx, TableName table, ServerConfig.Limits limits) {
        int limit = (int)
                Asked.number(ctx, "limit", 1, limits.pageEntries(), Math.min(ENTRIES_BY_DEFAULT, limits.pageEntries()));
        Query query = Query.of(table)
                .limit(limit)
                .scanMax(Asked.number(ctx, "scan_limit", 1, Query.SCAN_MAX, Query.SCAN_MAX));
        query = read("where", ctx.queryParam("where"), query::where);
        query = read("order", ctx.queryParam("order"), query::order);
        return Asked.truth(ctx, "count") ? query.counting() : query;
    }

    private static Query read(String name, @Nullable String text, Function<String, Query> reader) {
        try {
            return reader.apply(text == null ? "" : text);
        } catch (IllegalArgumentException e) {
            throw Problem.invalid(name + ": " + Shown.text(String.valueOf(e.getMessage())));
        }
    }

    private static Hits search(Snapshot snapshot, Query query) throws IOException {
        try {
            return snapshot.search(query);
        } catch (SearchLimitException e) {
            throw new Problem(Problem.Kind.TOO_LARGE, Shown.text(String.valueOf(e.getMessage())));
        } catch (IllegalArgumentException e) {
            throw Problem.invalid("cursor: " + e.getMessage());
        }
    }

    /** Writes the entries of a page. Returns the position where the next page begins; it is empty if there is none. */
    private byte[] page(
            JsonGenerator json, Snapshot seen, TableName table, Hits hits, boolean keysOnly, ByteText encoding)
            throws IOException {
        json.writeArrayFieldStart("entries");
        long bytes = 0;
        byte[] last = {};
        boolean whole = true;
        for (Hits.Hit hit : hits.hits()) {
            if (bytes >= limits.pageSize()) {
                whole = false;
                break;
            }
            bytes += keysOnly
                    ? ScanResource.key(json, hit.key(), hit.sequence(), encoding)
                    : ScanResource.entry(json, seen.read(table, hit), encoding);
            last = hit.position();
        }
        json.writeEndArray();
        return whole && hits.complete() ? new byte[0] : last;
    }
}
