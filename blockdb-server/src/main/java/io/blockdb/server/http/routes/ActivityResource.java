package io.blockdb.server.http.routes;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.server.http.Access;
import io.blockdb.server.http.Asked;
import io.blockdb.server.http.Replies;
import io.blockdb.server.http.RequestMemory;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.json.ByteText;
import io.blockdb.server.http.json.EntryJson;
import io.blockdb.server.ledgers.Activity;
import io.blockdb.server.ledgers.Target;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.util.List;

/**
 * Lists the newest writes of a ledger, and those that were committed together.
 *
 * <p>Threading: any thread.
 */
record ActivityResource(Targets targets, Activity activity) {
    /** With the longest keys, that is about as much as a page of a scan. */
    private static final int WRITES_MAX = 100;

    List<Route> routes() {
        return List.of(
                new Route(HandlerType.GET, "/api/v1/ledger/recent", Access.READ, targets.ledger(this::recent)),
                new Route(HandlerType.GET, "/api/v1/ledger/batch", Access.READ, targets.ledger(this::batch)));
    }

    private void recent(Context ctx, Target target) throws IOException {
        ByteText encoding = Asked.encoding(ctx);
        int limit = limit(ctx);
        RequestMemory.of(ctx).awaitTurn();
        List<Activity.Write> writes = activity.recent(target, limit);
        Replies.large(ctx, json -> writes(json, target, writes, encoding));
    }

    private void batch(Context ctx, Target target) throws IOException {
        ByteText encoding = Asked.encoding(ctx);
        long sequence = LedgerResource.needed(ctx, "sequence", "name the sequence number of an entry of the batch");
        int limit = limit(ctx);
        int skip = (int) Asked.number(ctx, "skip", 0, Integer.MAX_VALUE, 0);
        RequestMemory.of(ctx).awaitTurn();
        Activity.Batch batch = activity.batch(target, sequence, skip, limit);
        Replies.large(ctx, json -> {
            json.writeStringField("tx_id", batch.transaction());
            json.writeNumberField("count", batch.count());
            json.writeBooleanField("withheld", batch.withheld());
            writes(json, target, batch.writes(), encoding);
        });
    }

    private static int limit(Context ctx) {
        return (int) Asked.number(ctx, "limit", 1, WRITES_MAX, WRITES_MAX);
    }

    private static void writes(JsonGenerator json, Target target, List<Activity.Write> writes, ByteText encoding)
            throws IOException {
        json.writeStringField("ledger_id", target.ledger());
        json.writeArrayFieldStart("entries");
        for (Activity.Write write : writes) {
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
