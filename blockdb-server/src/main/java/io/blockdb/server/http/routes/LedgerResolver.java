package io.blockdb.server.http.routes;

import io.blockdb.base.TableName;
import io.blockdb.server.admin.LedgerRequestForwarder;
import io.blockdb.server.http.HttpArguments;
import io.blockdb.server.http.HttpForwarder;
import io.blockdb.server.http.HttpReplies;
import io.blockdb.server.http.json.HttpProblem;
import io.blockdb.server.net.InputSanitizer;
import io.blockdb.server.proofs.LedgerTarget;
import io.blockdb.server.security.AccessGuard;
import io.blockdb.server.security.GuardedStore;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.Task;
import io.javalin.http.Context;
import io.javalin.http.Handler;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Determines which ledger (shard) a request addresses. If this member has no replica of that ledger, it forwards the
 * request to a member that has one.
 *
 * <p>Threading: thread-safe.
 */
final class LedgerResolver {
    private final LedgerRequestForwarder holders;
    private final HttpForwarder forwarder;

    /** A route handler that runs on a member with a replica of the request's ledger. */
    @FunctionalInterface
    interface Action {
        void on(Context ctx, LedgerTarget target) throws IOException;
    }

    LedgerResolver(LedgerRequestForwarder holders, HttpForwarder forwarder) {
        this.holders = holders;
        this.forwarder = forwarder;
    }

    /**
     * Returns a handler that runs {@code action} on the ledger that the query parameter {@code ledger} names, or on the
     * first ledger by default.
     */
    Handler ledger(Action action) {
        return ctx -> run(ctx, new LedgerTarget(HttpArguments.guard(ctx), named(ctx), false), action);
    }

    /** Returns a handler that runs {@code action} on the ledger that the path parameter {@code ledger_id} names. */
    Handler ledgerOfPath(Action action) {
        return ctx -> run(
                ctx,
                new LedgerTarget(HttpArguments.guard(ctx), shardOf(ctx, ctx.pathParam("ledger_id")), false),
                action);
    }

    /**
     * Returns a handler that runs {@code action} on all ledgers, unless the query names one. A request for a system
     * table always addresses a single ledger, because each ledger has its own system tables.
     */
    Handler all(Action action) {
        return ctx -> run(
                ctx,
                new LedgerTarget(
                        HttpArguments.guard(ctx),
                        named(ctx),
                        ctx.queryParam("ledger") == null
                                && !HttpArguments.table(ctx).isSystem()),
                action);
    }

    /** Returns a handler that runs {@code action} on the ledger that contains the key in the request's path. */
    Handler key(Action action) {
        return ctx -> key(ctx, HttpArguments.table(ctx), HttpArguments.key(ctx, HttpArguments.encoding(ctx)), action);
    }

    /**
     * Runs {@code action} on the ledger that contains a key. For a system table, that is the ledger named in the query,
     * or the first one.
     */
    void key(Context ctx, TableName table, byte[] key, Action action) throws IOException {
        AccessGuard guard = HttpArguments.guard(ctx);
        int named = named(ctx);
        int shard = table.isSystem() ? named : guard.store().shardOf(table, key);
        if (shard != named && ctx.queryParam("ledger") != null) {
            throw noSuchLedger(
                    String.valueOf(ctx.queryParam("ledger")),
                    "for this key: it belongs to " + guard.store().ledgers().get(shard));
        }
        run(ctx, new LedgerTarget(guard, shard, !table.isSystem()), action);
    }

    /**
     * Returns the shard of the ledger that the query parameter {@code ledger} names, or 0 if the parameter is absent.
     *
     * @throws HttpProblem if the ledger does not belong to this server or cluster
     */
    static int named(Context ctx) throws IOException {
        String ledger = ctx.queryParam("ledger");
        return ledger == null ? 0 : shardOf(ctx, ledger);
    }

    /**
     * Returns the shard number for a ledger id.
     *
     * @throws HttpProblem if the ledger does not belong to this server or cluster
     */
    static int shardOf(Context ctx, String ledger) throws IOException {
        List<String> ids = HttpArguments.guard(ctx).store().ledgers();
        if (!ids.contains(ledger)) {
            throw noSuchLedger(
                    ledger,
                    ids.size() == 1
                            ? "on this server: it keeps " + ids.get(0)
                            : "in this cluster: see /api/v1/ledger/checkpoints");
        }
        return ids.indexOf(ledger);
    }

    /**
     * Returns the store of all shards, restricted to the caller's permissions, for a write. If the query names a
     * ledger, this checks that the ledger exists here, which lets a client ensure that it writes to the right database.
     */
    static GuardedStore store(Context ctx) throws IOException {
        int unused = named(ctx);
        return HttpArguments.guard(ctx).store();
    }

    private static HttpProblem noSuchLedger(String ledger, String where) {
        return new HttpProblem(
                        HttpProblem.Kind.NOT_FOUND, "there is no ledger '" + InputSanitizer.text(ledger) + "' " + where)
                .with("reason", "NO_SUCH_LEDGER");
    }

    /**
     * Runs {@code action} locally, or forwards the request to a member that has the shard. A request is forwarded at
     * most once. The caller's permissions are confirmed before forwarding, because the other member does not see the
     * credentials.
     */
    private void run(Context ctx, LedgerTarget target, Action action) throws IOException {
        if (target.shard() == 0 || holders.isHere(target.shard()) || HttpForwarder.principal(ctx) != null) {
            action.on(ctx, target);
            return;
        }
        ReadPoint at = SnapshotRead.current(ctx);
        CompletableFuture<HttpForwarder.Answer> reply = target.guard()
                .confirm(at.consistency(), at.maxLagMillis())
                .thenCompose(caller -> Task.start(() -> forwarder.passOn(ctx, target.shard())));
        HttpReplies.when(ctx, reply, answer -> HttpForwarder.send(ctx, answer));
    }
}
