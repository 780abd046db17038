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
 * Finds the ledger that a request is about. If another member holds it, the request is passed on to that member.
 *
 * <p>Threading: any thread.
 */
final class LedgerResolver {
    private final LedgerRequestForwarder holders;
    private final HttpForwarder forwarder;

    /** Answers a request on a member that holds its ledger. */
    @FunctionalInterface
    interface Action {
        void on(Context ctx, LedgerTarget target) throws IOException;
    }

    LedgerResolver(LedgerRequestForwarder holders, HttpForwarder forwarder) {
        this.holders = holders;
        this.forwarder = forwarder;
    }

    /** For a request about the ledger that the query names, or the first one. */
    Handler ledger(Action action) {
        return ctx -> run(ctx, new LedgerTarget(HttpArguments.guard(ctx), named(ctx), false), action);
    }

    /** For a request about the ledger that the path names. */
    Handler ledgerOfPath(Action action) {
        return ctx -> run(
                ctx,
                new LedgerTarget(HttpArguments.guard(ctx), shardOf(ctx, ctx.pathParam("ledger_id")), false),
                action);
    }

    /** For a request about all ledgers, unless the query names one. Each ledger has system tables of its own. */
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

    /** For a request about the key in the path. */
    Handler key(Action action) {
        return ctx -> key(ctx, HttpArguments.table(ctx), HttpArguments.key(ctx, HttpArguments.encoding(ctx)), action);
    }

    /** Answers a request about a key. */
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
     * The shard whose ledger the query names, or 0 if it names none.
     *
     * @throws HttpProblem if it names a ledger of another server or cluster
     */
    static int named(Context ctx) throws IOException {
        String ledger = ctx.queryParam("ledger");
        return ledger == null ? 0 : shardOf(ctx, ledger);
    }

    /** The shard of a ledger, as {@link #named}. */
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

    /** All keys, for a write. The query may name a ledger, to make sure that it reaches the right database. */
    static GuardedStore store(Context ctx) throws IOException {
        int unused = named(ctx);
        return HttpArguments.guard(ctx).store();
    }

    private static HttpProblem noSuchLedger(String ledger, String where) {
        return new HttpProblem(
                        HttpProblem.Kind.NOT_FOUND, "there is no ledger '" + InputSanitizer.text(ledger) + "' " + where)
                .with("reason", "NO_SUCH_LEDGER");
    }

    /** A request is passed on once at most. The other member knows the caller's rights less well than this one. */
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
