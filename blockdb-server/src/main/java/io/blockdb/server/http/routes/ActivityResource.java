package io.blockdb.server.http.routes;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.server.admin.ActivityService;
import io.blockdb.server.http.HttpArguments;
import io.blockdb.server.http.HttpReplies;
import io.blockdb.server.http.RequestMemory;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.RouteAccess;
import io.blockdb.server.http.json.EntryJson;
import io.blockdb.server.http.json.JsonByteEncoding;
import io.blockdb.server.proofs.LedgerTarget;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.util.List;

/**
 * The routes that list a ledger's most recent writes, and the writes that were committed in the same batch as a given
 * entry.
 *
 * <p>Threading: thread-safe.
 */
record ActivityResource(LedgerResolver targets, ActivityService activity) {
    /**
     * The maximum number of writes in a response. With keys of the maximum length, that is about the size of a scan
     * page.
     */
    private static final int WRITES_MAX = 100;

    List<Route> routes() {
        return List.of(
                new Route(HandlerType.GET, "/api/v1/ledger/recent", RouteAccess.READ, targets.ledger(this::recent)),
                new Route(HandlerType.GET, "/api/v1/ledger/batch", RouteAccess.READ, targets.ledger(this::batch)));
    }

    private void recent(Context ctx, LedgerTarget target) throws IOException {
        JsonByteEncoding encoding = HttpArguments.encoding(ctx);
        int limit = limit(ctx);
        RequestMemory.of(ctx).awaitTurn();
        List<ActivityService.Write> writes = activity.recent(target, limit);
        HttpReplies.large(ctx, json -> writes(json, target, writes, encoding));
    }

    private void batch(Context ctx, LedgerTarget target) throws IOException {
        JsonByteEncoding encoding = HttpArguments.encoding(ctx);
        long sequence = LedgerResource.needed(ctx, "sequence", "name the sequence number of an entry of the batch");
        int limit = limit(ctx);
        int skip = (int) HttpArguments.number(ctx, "skip", 0, Integer.MAX_VALUE, 0);
        RequestMemory.of(ctx).awaitTurn();
        ActivityService.Batch batch = activity.batch(target, sequence, skip, limit);
        HttpReplies.large(ctx, json -> {
            json.writeStringField("tx_id", batch.transaction());
            json.writeNumberField("count", batch.count());
            json.writeBooleanField("withheld", batch.withheld());
            writes(json, target, batch.writes(), encoding);
        });
    }

    private static int limit(Context ctx) {
        return (int) HttpArguments.number(ctx, "limit", 1, WRITES_MAX, WRITES_MAX);
    }

    private static void writes(
            JsonGenerator json, LedgerTarget target, List<ActivityService.Write> writes, JsonByteEncoding encoding)
            throws IOException {
        json.writeStringField("ledger_id", target.ledger());
        json.writeArrayFieldStart("entries");
        for (ActivityService.Write write : writes) {
            EntryLeaf leaf = write.leaf();
            json.writeStartObject();
            json.writeNumberField("sequence_number", write.sequence());
            json.writeNumberField("height", write.block().height());
            json.writeNumberField("timestamp", write.block().timestamp());
            json.writeStringField("kind", leaf.kind() == EntryLeaf.KIND_PUT ? "put" : "delete");
            json.writeStringField("table", leaf.table().toString());
            EntryJson.key(json, leaf.key(), encoding);
            json.writeStringField("author", leaf.author());
            if (leaf.expiresAt() != 0) {
                json.writeNumberField("expires_at", leaf.expiresAt());
            }
            json.writeEndObject();
        }
        json.writeEndArray();
    }
}
