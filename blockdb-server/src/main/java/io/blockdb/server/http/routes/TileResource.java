package io.blockdb.server.http.routes;

import io.blockdb.server.http.ContentNegotiation;
import io.blockdb.server.http.HttpReplies;
import io.blockdb.server.http.RequestMemory;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.RouteAccess;
import io.blockdb.server.proofs.LedgerTarget;
import io.blockdb.server.proofs.TileService;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.util.List;

/**
 * Serves each ledger's Merkle tree as a tiled transparency log (C2SP tlog-tiles). Hash tiles need the same permission
 * as consistency proofs. Entry tiles contain block headers, and need the same permission as the list of blocks.
 *
 * <p>Threading: thread-safe.
 */
record TileResource(LedgerResolver targets, TileService tiles) {
    private static final String PREFIX = "/api/v1/tiles/{ledger_id}";

    List<Route> routes() {
        return List.of(
                route("/checkpoint", RouteAccess.READ, ContentNegotiation.TEXT, this::checkpoint),
                route("/tile/entries/<index>", RouteAccess.AUDIT, ContentNegotiation.OCTETS, this::entries),
                route("/tile/{level}/<index>", RouteAccess.READ, ContentNegotiation.OCTETS, this::hashes));
    }

    private Route route(String path, RouteAccess access, String mediaType, LedgerResolver.Action action) {
        return new Route(HandlerType.GET, PREFIX + path, access, List.of(mediaType), targets.ledgerOfPath(action));
    }

    private void checkpoint(Context ctx, LedgerTarget target) throws IOException {
        ctx.contentType(LedgerResource.NOTE_TYPE)
                .result(tiles.checkpoint(target).note());
    }

    private void entries(Context ctx, LedgerTarget target) throws IOException {
        RequestMemory.of(ctx).awaitTurn();
        send(ctx, tiles.entries(target, ctx.pathParam("index")));
    }

    private void hashes(Context ctx, LedgerTarget target) throws IOException {
        send(ctx, tiles.hashes(target, ctx.pathParam("level"), ctx.pathParam("index")));
    }

    private static void send(Context ctx, byte[] tile) {
        HttpReplies.bytes(ctx, ContentNegotiation.OCTETS, tile);
        ctx.header("Cache-Control", "private, max-age=31536000, immutable");
    }
}
