package io.blockdb.server.http.routes;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.anchors.Acceptance;
import io.blockdb.anchors.AnchorFiles;
import io.blockdb.anchors.Anchored;
import io.blockdb.server.anchors.AnchorStatus;
import io.blockdb.server.anchors.Anchors;
import io.blockdb.server.http.Access;
import io.blockdb.server.http.Asked;
import io.blockdb.server.http.Replies;
import io.blockdb.server.http.RequestMemory;
import io.blockdb.server.http.Route;
import io.blockdb.server.ledgers.Target;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.util.List;

/**
 * Serves what the anchors have accepted, with their evidence.
 *
 * <p>Threading: any thread.
 */
record AnchorResource(Targets targets, Anchors anchors) {
    List<Route> routes() {
        return List.of(new Route(HandlerType.GET, "/api/v1/ledger/anchors", Access.READ, targets.ledger(this::list)));
    }

    private void list(Context ctx, Target target) throws IOException {
        long after = Asked.number(ctx, "after", 0, Long.MAX_VALUE, 0);
        RequestMemory.of(ctx).awaitTurn();
        AnchorFiles files = anchors.files(target.shard());
        List<Anchored> newest = files.newest();
        List<Anchored> stamps = files.stamps(after, Anchors.STAMPS_OF_PAGE);
        Replies.large(ctx, json -> {
            records(json, "newest", newest);
            records(json, "stamps", stamps);
        });
    }

    private static void records(JsonGenerator json, String name, List<Anchored> records) throws IOException {
        json.writeArrayFieldStart(name);
        for (Anchored record : records) {
            json.writeStartObject();
            json.writeNumberField("tree_size", record.size());
            json.writeStringField("checkpoint", record.checkpoint().note());
            json.writeArrayFieldStart("accepted_by");
            for (Acceptance each : record.acceptances()) {
                json.writeStartObject();
                json.writeStringField("anchor", each.anchor());
                json.writeStringField("kind", each.kind().toString());
                json.writeStringField("address_hash", each.address());
                json.writeNumberField("time", each.time());
                json.writeStringField("evidence", each.encoded());
                json.writeEndObject();
            }
            json.writeEndArray();
            json.writeEndObject();
        }
        json.writeEndArray();
    }

    /** Writes the field of {@code /health}, unless there is no anchor. */
    static void health(JsonGenerator json, List<AnchorStatus> all) throws IOException {
        if (all.isEmpty()) {
            return;
        }
        json.writeArrayFieldStart("anchors");
        for (AnchorStatus each : all) {
            json.writeStartObject();
            json.writeStringField("anchor", each.name());
            json.writeNumberField("shard", each.shard());
            json.writeStringField("state", each.state());
            json.writeNumberField("blocks", each.blocks());
            json.writeNumberField("accepted_at", each.acceptedAt());
            json.writeNumberField("age_seconds", each.ageSeconds());
            json.writeStringField("problem", each.problem());
            json.writeEndObject();
        }
        json.writeEndArray();
    }
}
