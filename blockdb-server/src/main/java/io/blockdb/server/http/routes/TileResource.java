package io.blockdb.server.http.routes;

import io.blockdb.server.http.Access;
import io.blockdb.server.http.Negotiation;
import io.blockdb.server.http.Replies;
import io.blockdb.server.http.RequestMemory;
import io.blockdb.server.http.Route;
import io.blockdb.server.ledgers.Target;
import io.blockdb.server.ledgers.Tiles;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.util.List;

/**
 * Serves each ledger as a tiled log (C2SP tlog-tiles). Hashes need the same right as a consistency proof, and headers the
 * same as the list of blocks.
 *
 * <p>Threading: any thread.
 */
record TileResource(Targets targets, Tiles tiles) {
    private static final String PREFIX = "/api/v1/tiles/{ledger_id}";

    List<Route> routes() {
        return List.of(
                route("/checkpoint", Access.READ, Negotiation.TEXT, this::checkpoint),
                route("/tile/entries/<index>", Access.AUDIT, Negotiation.OCTETS, this::entries),
                route("/tile/{level}/<index>", Access.READ, Negotiation.OCTETS, this::hashes));
    }

    private Route route(String path, Access access, String form, Targets.Action action) {
        return new Route(HandlerType.GET, PREFIX + path, access, List.of(form), targets.ledgerOfPath(action));
    }

    private void checkpoint(Context ctx, Target target) throws IOException {
        ctx.contentType(LedgerResource.NOTE_TYPE)
                .result(tiles.checkpoint(target).note());
    }

    private void entries(Context ctx, Target target) throws IOException {
        RequestMemory.of(ctx).awaitTurn();
        send(ctx, tiles.entries(target, ctx.pathParam("index")));
    }

    private void hashes(Context ctx, Target target) throws IOException {
        send(ctx, tiles.hashes(target, ctx.pathParam("level"), ctx.pathParam("index")));
    }

    private static void send(Context ctx, byte[] tile) {
        Replies.bytes(ctx, Negotiation.OCTETS, tile);
        ctx.header("Cache-Control", "private, max-age=31536000, immutable");
    }
}
