package io.blockdb.server.http.routes;

import io.blockdb.base.TableName;
import io.blockdb.server.http.Asked;
import io.blockdb.server.http.Relay;
import io.blockdb.server.http.Replies;
import io.blockdb.server.http.json.Problem;
import io.blockdb.server.ledgers.Holders;
import io.blockdb.server.ledgers.Target;
import io.blockdb.server.net.Shown;
import io.blockdb.server.security.Guard;
import io.blockdb.server.security.GuardedStore;
import io.blockdb.service.At;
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
final class Targets {
    private final Holders holders;
    private final Relay relay;

    /** Answers a request on a member that holds its ledger. */
    @FunctionalInterface
    interface Action {
        void on(Context ctx, Target target) throws IOException;
    }

    Targets(Holders holders, Relay relay) {
        this.holders = holders;
        this.relay = relay;
    }

    /** For a request about the ledger that the query names, or the first one. */
    Handler ledger(Action action) {
        return ctx -> run(ctx, new Target(Asked.guard(ctx), named(ctx), false), action);
    }

    /** For a request about the ledger that the path names. */
    Handler ledgerOfPath(Action action) {
        return ctx -> run(ctx, new Target(Asked.guard(ctx), shardOf(ctx, ctx.pathParam("ledger_id")), false), action);
    }

    /** For a request about all ledgers, unless the query names one. Each ledger has system tables of its own. */
    Handler all(Action action) {
        return ctx -> run(
                ctx,
                new Target(
                        Asked.guard(ctx),
                        named(ctx),
                        ctx.queryParam("ledger") == null && !Asked.table(ctx).isSystem()),
                action);
    }

    /** For a request about the key in the path. */
    Handler key(Action action) {
        return ctx -> key(ctx, Asked.table(ctx), Asked.key(ctx, Asked.encoding(ctx)), action);
    }

    /** Answers a request about a key. */
    void key(Context ctx, TableName table, byte[] key, Action action) throws IOException {
        Guard guard = Asked.guard(ctx);
        int named = named(ctx);
        int shard = table.isSystem() ? named : guard.store().shardOf(table, key);
        if (shard != named && ctx.queryParam("ledger") != null) {
            throw noSuchLedger(
                    String.valueOf(ctx.queryParam("ledger")),
                    "for this key: it belongs to " + guard.store().ledgers().get(shard));
        }
        run(ctx, new Target(guard, shard, !table.isSystem()), action);
    }

    /**
     * The shard whose ledger the query names, or 0 if it names none.
     *
     * @throws Problem if it names a ledger of another server or cluster
     */
    static int named(Context ctx) throws IOException {
        String ledger = ctx.queryParam("ledger");
        return ledger == null ? 0 : shardOf(ctx, ledger);
    }

    private static int shardOf(Context ctx, String ledger) throws IOException {
        List<String> ids = Asked.guard(ctx).store().ledgers();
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
        return Asked.guard(ctx).store();
    }

    private static Problem noSuchLedger(String ledger, String where) {
        return new Problem(Problem.Kind.NOT_FOUND, "there is no ledger '" + Shown.text(ledger) + "' " + where)
                .with("reason", "NO_SUCH_LEDGER");
    }

    /** A request is passed on once at most. The other member knows the caller's rights less well than this one. */
    private void run(Context ctx, Target target, Action action) throws IOException {
        if (target.shard() == 0 || holders.isHere(target.shard()) || Relay.principal(ctx) != null) {
            action.on(ctx, target);
            return;
        }
        At at = Reading.current(ctx);
        CompletableFuture<Holders.Reply> reply = target.guard()
                .confirm(at.consistency(), at.maxLagMillis())
                .thenCompose(caller -> Task.start(() -> relay.passOn(ctx, target.shard())));
        Replies.when(ctx, reply, answer -> Relay.send(ctx, answer));
    }
}
