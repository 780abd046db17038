package io.blockdb.server.http;

import io.blockdb.base.TableName;
import io.blockdb.server.node.Node;
import io.blockdb.server.node.NodeShards;
import io.blockdb.server.node.UnavailableException;
import io.blockdb.shards.Reads;
import io.blockdb.shards.Shards;
import io.javalin.http.Context;
import io.javalin.http.Handler;
import io.javalin.http.HandlerType;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Decides which shard answers a request. A request for one key or one ledger goes to the usual handler, on a member that holds
 * the shard. Listings and reports have handlers of their own for all shards. Routes that are not named here need no change.
 *
 * <p>Threading: any thread.
 */
final class ShardRoutes {
    private static final String ERASE = "POST /api/v1/erase";
    private static final Set<String> BY_KEY = Set.of(
            "GET /api/v1/get/<key>", "GET /api/v1/history/<key>", "GET /api/v1/receipt/<key>", "GET " + TablePaths.KEY);

    private final NodeShards shards;
    private final Relay relay;

    /** For each route that reads one ledger, its handler for each shard. */
    private final Map<String, List<Handler>> ofOneShard = new HashMap<>();

    /** The handlers for requests that name no ledger. Without one, shard 0 answers. */
    private final Map<String, Handler> ofAllShards;

    /**
     * @param ofLedger makes the routes that use one ledger
     * @param ofAllShards by method and template, such as {@code GET /api/v1/scan}
     */
    ShardRoutes(
            NodeShards shards, Relay relay, Function<Node, List<Route>> ofLedger, Map<String, Handler> ofAllShards) {
        this.shards = shards;
        this.relay = relay;
        this.ofAllShards = ofAllShards;
        for (int shard = 0; shard < shards.count(); shard++) {
            for (Route route : ofLedger.apply(shards.node(shard))) {
                ofOneShard
                        .computeIfAbsent(name(route), unused -> new ArrayList<>())
                        .add(route.handler());
            }
        }
    }

    private static String name(Route route) {
        return route.method().name() + " " + route.template();
    }

    /** The route as a cluster with shards serves it. */
    Route adapt(Route route) {
        String name = name(route);
        List<Handler> handlers = ofOneShard.get(name);
        Handler merged = ofAllShards.get(name);
        Handler handler;
        if (BY_KEY.contains(name)) {
            handler = ctx -> byKey(ctx, Objects.requireNonNull(handlers));
        } else if (name.equals(ERASE)) {
            handler =
                    Body.first(MaintenanceResource.BODY_BYTES_MAX, ctx -> erase(ctx, Objects.requireNonNull(handlers)));
        } else if (handlers != null) {
            handler = ctx -> byLedger(ctx, handlers, merged);
        } else {
            handler = merged == null ? route.handler() : merged;
        }
        return new Route(route.method(), route.template(), route.access(), route.forms(), handler);
    }

    /** The table that the path or the query names. */
    static TableName table(Context ctx) {
        return ctx.pathParamMap().containsKey("table") ? TableRoutes.table(ctx) : Asked.table(ctx);
    }

    /** Each ledger has system tables of its own, so they are never merged. */
    private void byLedger(Context ctx, List<Handler> handlers, @Nullable Handler merged) throws Exception {
        if (merged != null && ctx.queryParam("ledger") == null && !table(ctx).isSystem()) {
            merged.handle(ctx);
        } else {
            on(Ledgers.shard(ctx, shards), ctx, handlers);
        }
    }

    private void byKey(Context ctx, List<Handler> handlers) throws Exception {
        TableName table = table(ctx);
        if (table.isSystem()) {
            on(Ledgers.shard(ctx, shards), ctx, handlers);
            return;
        }
        Shards all = shards.all();
        byte[] key = Asked.key(ctx, Asked.encoding(ctx));
        int shard = all.layout().shardOf(table, key);
        String at = ctx.queryParam("at");
        if (at != null && !at.matches("[0-9]+") && isHere(shard, ctx)) {
            Asked.caller(ctx).requireRead(table);
            Reads.Found found = ShardListings.atCut(
                            () -> Optional.ofNullable(all.reads().find(table, key, ShardListings.cut(ctx, all))))
                    .orElseThrow(() -> ReadResource.notFound(key));
            ctx.attribute(ReadResource.HEIGHT, found.block().height());
        }
        CurrentReads.alsoAwait(ctx, () -> all.awaitWritten(shard, table, key));
        on(shard, ctx, handlers);
    }

    private void erase(Context ctx, List<Handler> handlers) throws Exception {
        JsonBody body = MaintenanceResource.erasure(ctx);
        TableName table = Asked.table(body.text("table"));
        byte[] key = MaintenanceResource.erasedKey(body);
        if (!table.isSystem()) {
            // Brings the replica up to date, also with a transaction that has just written the key.
            shards.all().reads().find(table, key, null);
        }
        on(shards.all().layout().shardOf(table, key), ctx, handlers);
    }

    /** A request is passed on once at most. */
    private boolean isHere(int shard, Context ctx) throws UnavailableException {
        return shard == 0 || shards.all().replicas().serving(shard) != null || Relay.principal(ctx) != null;
    }

    private void on(int shard, Context ctx, List<Handler> handlers) throws Exception {
        if (isHere(shard, ctx)) {
            handlers.get(shard).handle(ctx);
        } else if (ctx.method().equals(HandlerType.POST)) {
            Body.first(
                            MaintenanceResource.BODY_BYTES_MAX,
                            read -> relay.ask(read, shard, Relay.target(read), Body.of(read))
                                    .sendTo(read))
                    .handle(ctx);
        } else {
            relay.passOn(ctx, shard);
        }
    }
}
