package io.blockdb.server.http.routes;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.anchors.AnchorAcceptance;
import io.blockdb.anchors.AnchorFiles;
import io.blockdb.anchors.AnchoredCheckpoint;
import io.blockdb.server.anchors.AnchorScheduler;
import io.blockdb.server.anchors.AnchorStatus;
import io.blockdb.server.http.HttpArguments;
import io.blockdb.server.http.HttpReplies;
import io.blockdb.server.http.RequestMemory;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.RouteAccess;
import io.blockdb.server.proofs.LedgerTarget;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.util.List;

/**
 * The route that lists the checkpoints that external anchors have accepted, with the evidence of each acceptance.
 *
 * <p>Threading: thread-safe.
 */
record AnchorResource(LedgerResolver targets, AnchorScheduler anchors) {
    List<Route> routes() {
        return List.of(
                new Route(HandlerType.GET, "/api/v1/ledger/anchors", RouteAccess.READ, targets.ledger(this::list)));
    }

    private void list(Context ctx, LedgerTarget target) throws IOException {
        long after = HttpArguments.number(ctx, "after", 0, Long.MAX_VALUE, 0);
        RequestMemory.of(ctx).awaitTurn();
        AnchorFiles files = anchors.files(target.shard());
        List<AnchoredCheckpoint> newest = files.newest();
        List<AnchoredCheckpoint> stamps = files.stamps(after, AnchorScheduler.STAMPS_OF_PAGE);
        HttpReplies.large(ctx, json -> {
            records(json, "newest", newest);
            records(json, "stamps", stamps);
        });
    }

    private static void records(JsonGenerator json, String name, List<AnchoredCheckpoint> records) throws IOException {
        json.writeArrayFieldStart(name);
        for (AnchoredCheckpoint record : records) {
            json.writeStartObject();
            json.writeNumberField("tree_size", record.size());
            json.writeStringField("checkpoint", record.checkpoint().note());
            json.writeArrayFieldStart("accepted_by");
            for (AnchorAcceptance each : record.acceptances()) {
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

    /** Writes the field {@code anchors} of the {@code /health} response, unless the list is empty. */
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
