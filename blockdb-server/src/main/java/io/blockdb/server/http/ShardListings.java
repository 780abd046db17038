package io.blockdb.server.http;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.base.TableName;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Query;
import io.blockdb.db.Revision;
import io.blockdb.db.SearchLimitException;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.node.NodeShards;
import io.blockdb.service.Cut;
import io.blockdb.shards.Listing;
import io.blockdb.shards.MergedRows;
import io.blockdb.shards.Reads;
import io.blockdb.shards.Row;
import io.blockdb.shards.Searches;
import io.blockdb.shards.Shards;
import io.javalin.http.Context;
import io.javalin.http.Handler;
import java.io.IOException;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Scans, searches and lists of tables over all shards. They read a closed cut. A cursor holds that cut and a position, so any
 * member can continue it.
 *
 * <p>Threading: any thread.
 */
final class ShardListings {
    private static final int ENTRIES_OF_A_WALK = 4_000;
    private static final long COUNTING_NANOS = 500_000_000;

    private final NodeShards shards;
    private final ServerConfig.Limits limits;

    ShardListings(NodeShards shards, ServerConfig.Limits limits) {
        this.shards = shards;
        this.limits = limits;
    }

    /** By method and template. */
    Map<String, Handler> handlers() {
        return Map.of(
                "GET /api/v1/scan",
                this::scan,
                "GET /api/v1/find",
                this::find,
                "GET /api/v1/tables",
                this::tables,
                "GET " + TablePaths.STORE,
                this::store,
                "GET " + TablePaths.KEYS,
                this::keys,
                "POST " + TablePaths.KEYS,
                Body.first(limits.bodySize(), limits.bodyTimeout(), this::values));
    }

    /** The cut that the query asks for with {@code at}, or the current one. */
    static Cut cut(Context ctx, Shards all) throws IOException {
        String at = ctx.queryParam("at");
        if (at == null) {
            return all.reads().cut();
        }
        Cut cut = at.indexOf('-', 1) > 0
                ? atCut(() -> all.reads().cutAt(Asked.time("at", at)))
                : Cut.parse(at, all.layout().count());
        if (cut == null) {
            throw Problem.invalid("at must be a time, or the cut of an earlier answer, which has "
                    + all.layout().count() + " heights; is '" + Shown.text(at) + "'. One height needs ledger=");
        }
        return cut;
    }

    /** A read at a cut that the client has chosen. */
    interface Read<R> {
        R run() throws IOException;
    }

    static <R> R atCut(Read<R> read) throws IOException {
        try {
            return read.run();
        } catch (IllegalArgumentException e) {
            throw new Problem(Problem.Kind.NOT_FOUND, String.valueOf(e.getMessage()));
        }
    }

    /** Where a listing begins or continues. */
    private record Place(Shards all, Cut cut, byte @Nullable [] position) {
        static Place of(Context ctx, Shards all) throws IOException {
            String cursor = ctx.queryParam("cursor");
            if (cursor == null) {
                return new Place(all, ShardListings.cut(ctx, all), null);
            }
            int end = cursor.indexOf('~');
            Cut cut = end < 0
                    ? null
                    : Cut.parse(cursor.substring(0, end), all.layout().count());
            if (cut == null) {
                throw Problem.invalid("this cursor was not issued for this listing: start again without a cursor");
            }
            return new Place(
                    all,
                    cut,
                    PageCursor.parse(
                                    cursor.substring(end + 1),
                                    all.layout().ledger(0).toString())
                            .key());
        }

        void writeHead(JsonGenerator json) throws IOException {
            json.writeStringField("ledger_id", all.layout().ledger(0).toString());
            json.writeNumberField("height", cut.height(0));
            json.writeStringField("cut", cut.toString());
        }

        void writeCursor(JsonGenerator json, byte @Nullable [] next) throws IOException {
            json.writeStringField(
                    "cursor",
                    next == null
                            ? null
                            : cut + "~" + new PageCursor(all.layout().ledger(0).toString(), 0, 0, next).text());
        }
    }

    private static TableName readable(Context ctx) {
        TableName table = ShardRoutes.table(ctx);
        Asked.caller(ctx).requireRead(table);
        return table;
    }

    private Revision revision(Context ctx, TableName table, Row row) throws IOException {
        ReadBudget.values(ctx).accept(row.leftOut());
        return shards.all().reads().revision(table, row);
    }

    /** Writes an entry of a page, and returns its length. */
    private long entry(Context ctx, JsonGenerator json, TableName table, Row row) throws IOException {
        return Asked.truth(ctx, "keys_only")
                ? ScanResource.key(json, row.key(), row.sequence(), Asked.encoding(ctx))
                : ScanResource.entry(json, revision(ctx, table, row), Asked.encoding(ctx));
    }

    private void scan(Context ctx) throws IOException {
        TableName table = readable(ctx);
        KeyRange range = ScanResource.range(ctx, Asked.encoding(ctx));
        boolean counting = Asked.truth(ctx, "count");
        int limit = ScanResource.limit(ctx, limits);
        boolean reverse = Asked.truth(ctx, "reverse") && !counting;
        Place place = Place.of(ctx, shards.all());
        Listing listing = new Listing(
                table,
                place.position == null ? range : ScanResource.rest(range, place.position, reverse),
                reverse,
                Asked.truth(ctx, "keys_only") || counting,
                Asked.truth(ctx, "expired"));
        MergedRows rows = atCut(() -> place.all.reads().list(listing, counting ? ENTRIES_OF_A_WALK : limit, place.cut));
        ctx.contentType("application/json").result(Json.success(ctx, json -> {
            json.writeStringField("table", table.toString());
            place.writeHead(json);
            json.writeArrayFieldStart("entries");
            Row row;
            for (long entries = 0, bytes = 0;
                    !counting && entries < limit && bytes < limits.pageSize() && (row = rows.next()) != null;
                    entries++) {
                bytes += entry(ctx, json, table, row);
            }
            json.writeEndArray();
            if (counting) {
                json.writeNumberField("count", count(rows));
            }
            Row next = rows.peek();
            place.writeCursor(json, next == null ? null : next.key());
        }));
    }

    private static long count(MergedRows rows) throws IOException {
        long begin = System.nanoTime();
        long count = 0;
        while ((count == 0 || System.nanoTime() - begin < COUNTING_NANOS) && rows.next() != null) {
            count++;
        }
        return count;
    }

    private void find(Context ctx) throws IOException {
        TableName table = readable(ctx);
        Query query = FindResource.query(ctx, table, limits);
        Place place = Place.of(ctx, shards.all());
        ReadBudget.awaitTurn(ctx);
        Searches.Result found;
        try {
            found = place.all.reads().search(query.after(place.position), place.cut, () -> {});
        } catch (SearchLimitException e) {
            throw new Problem(Problem.Kind.TOO_LARGE, Shown.text(String.valueOf(e.getMessage())));
        } catch (IllegalArgumentException e) {
            throw Problem.invalid("cursor or at: " + e.getMessage());
        }
        ctx.contentType("application/json").result(Json.success(ctx, json -> {
            json.writeStringField("table", table.toString());
            place.writeHead(json);
            json.writeStringField("index", found.index());
            json.writeNumberField("examined", found.examined());
            if (query.isCounting()) {
                json.writeNumberField("count", found.count());
            }
            json.writeArrayFieldStart("entries");
            int shown = 0;
            for (long bytes = 0; shown < found.hits().size() && bytes < limits.pageSize(); shown++) {
                bytes += entry(ctx, json, table, found.hits().get(shown).row());
            }
            json.writeEndArray();
            place.writeCursor(
                    json,
                    shown == found.hits().size()
                            ? found.next()
                            : found.hits().get(shown - 1).position());
        }));
    }

    private void tables(Context ctx) throws IOException {
        Place place = Place.of(ctx, shards.all());
        boolean sizes = Asked.truth(ctx, "sizes");
        List<Reads.Table> tables = atCut(() -> place.all.reads().tables(sizes, place.cut));
        long entries = place.all.reads().entries(place.cut);
        ctx.contentType("application/json").result(Json.success(json -> {
            place.writeHead(json);
            json.writeNumberField("entries", entries);
            json.writeArrayFieldStart("tables");
            for (Reads.Table table : tables) {
                TableResource.listed(json, Asked.caller(ctx), table.info(), sizes ? table.size() : null);
            }
            json.writeEndArray();
        }));
    }

    private MergedRows walk(TableName table, boolean keysOnly) throws IOException {
        Reads reads = shards.all().reads();
        return reads.list(new Listing(table, KeyRange.all(), false, keysOnly, false), ENTRIES_OF_A_WALK, reads.cut());
    }

    private void store(Context ctx) throws IOException {
        TableName table = readable(ctx);
        ByteText encoding = Asked.encoding(ctx);
        MergedRows rows = walk(table, false);
        LongJson.object(ctx, (json, full) -> {
            for (Row row; !full.getAsBoolean() && (row = rows.next()) != null; ) {
                TableRoutes.write(json, encoding, revision(ctx, table, row));
            }
            return rows.peek() != null;
        });
    }

    private void keys(Context ctx) throws IOException {
        ByteText encoding = Asked.encoding(ctx);
        MergedRows rows = walk(readable(ctx), true);
        LongJson.array(ctx, (json, full) -> {
            for (Row row; !full.getAsBoolean() && (row = rows.next()) != null; ) {
                TableRoutes.check(encoding, row.key(), null);
                encoding.write(json, row.key());
            }
            return rows.peek() != null;
        });
    }

    private void values(Context ctx) throws IOException {
        TableName table = readable(ctx);
        ByteText encoding = Asked.encoding(ctx);
        List<byte[]> asked = JsonBody.listOf(ctx, limits.batchOperations()).stream()
                .map(key -> Asked.checkedKey(encoding.decode("a key", key), "a key"))
                .toList();
        Reads reads = shards.all().reads();
        Cut cut = reads.cutOf(table, asked);
        Iterator<byte[]> keys = asked.iterator();
        LongJson.object(ctx, (json, full) -> {
            while (keys.hasNext() && !full.getAsBoolean()) {
                Reads.Found found = reads.find(table, keys.next(), cut);
                if (found != null) {
                    TableRoutes.write(json, encoding, revision(ctx, table, found.row()));
                }
            }
            return keys.hasNext();
        });
    }
}
