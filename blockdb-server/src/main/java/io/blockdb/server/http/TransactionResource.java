package io.blockdb.server.http;

import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.http.TransactionCall.Action;
import io.blockdb.server.http.TransactionCall.Answer;
import io.blockdb.server.node.Node;
import io.blockdb.server.security.Caller;
import io.blockdb.server.security.Gate;
import io.javalin.http.Context;
import io.javalin.http.Handler;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Transactions over several requests. In a cluster the leader has new transactions, because its locks are the ones that
 * matter. Every member passes requests on to the member that has the transaction.
 *
 * <p>Threading: any thread.
 */
public final class TransactionResource implements AutoCloseable {
    private static final String PATH = "/api/v1/tx";
    private static final int THREADS_MIN = 4;

    /** With shards, a read waits for other members. */
    private static final int THREADS_FOR_SHARDS = 128;

    private static final int IDLE_SECONDS = 10;

    private final Node node;
    private final Gate gate;
    private final boolean enabled;
    private final ServerConfig.Limits limits;
    private final ThreadPoolExecutor threads;
    private final TransactionCalls calls;
    private final ProofResource proofs;

    /** @param gate knows the principals for which other members ask */
    public TransactionResource(ServerConfig config, Node node, Gate gate) {
        this.node = node;
        this.gate = gate;
        this.enabled = config.cluster().enableTransactions();
        this.limits = config.limits();
        int most = Math.max(
                node.shards() == null ? THREADS_MIN : THREADS_FOR_SHARDS,
                2 * Runtime.getRuntime().availableProcessors());
        this.threads = new ThreadPoolExecutor(
                most, most, IDLE_SECONDS, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), TransactionResource::daemon);
        threads.allowCoreThreadTimeOut(true);
        this.calls = new TransactionCalls(node, limits, config.cluster().transactionTimeout(), threads);
        this.proofs = new ProofResource(node);
        node.answerWith(this::answerMember);
    }

    private static Thread daemon(Runnable task) {
        Thread thread = new Thread(task, "blockdb-transactions");
        thread.setDaemon(true);
        return thread;
    }

    /** Its routes. */
    public List<Route> routes() {
        List<Route> routes = new ArrayList<>(proofs.routes());
        routes.add(new Route(HandlerType.POST, PATH, Access.WRITE, Body.small(ctx -> answer(ctx, Action.BEGIN))));
        routes.add(new Route(
                HandlerType.GET, PATH + "/{tx_id}", Access.WRITE, ctx -> answer(ctx, Action.STATE, new byte[0])));
        for (Action action : List.of(Action.GET, Action.SCAN, Action.PUT, Action.DELETE)) {
            routes.add(route(action, Body.first(limits.bodySize(), limits.bodyTimeout(), ctx -> answer(ctx, action))));
        }
        for (Action action : List.of(Action.COMMIT, Action.ROLLBACK)) {
            routes.add(route(action, ctx -> answer(ctx, action, new byte[0])));
        }
        routes.add(new Route(
                HandlerType.GET, "/cluster/locks", Access.ADMIN, ctx -> answer(ctx, Action.LOCKS, new byte[0])));
        return routes;
    }

    private static Route route(Action action, Handler handler) {
        return new Route(HandlerType.POST, PATH + "/{tx_id}/" + name(action), Access.WRITE, handler);
    }

    private static String name(Action action) {
        return action.name().toLowerCase(Locale.ROOT);
    }

    private void answer(Context ctx, Action action) {
        answer(ctx, action, Body.of(ctx));
    }

    private void answer(Context ctx, Action action, byte[] body) {
        if (!enabled) {
            throw new Problem(
                    Problem.Kind.FORBIDDEN,
                    "this server has no transactions over several requests: see cluster.enable_transactions");
        }
        Caller caller = Asked.caller(ctx);
        String id = ctx.pathParamMap().getOrDefault("tx_id", "");
        TransactionCall call = new TransactionCall(action, id, body, RequestIds.of(ctx));
        ctx.future(() -> route(caller, call).handle((answer, failure) -> {
            if (failure != null) {
                Problems.answer(ctx, failure);
                return null;
            }
            if (answer.retryAfterSeconds() > 0) {
                ctx.header("Retry-After", Integer.toString(answer.retryAfterSeconds()));
            }
            ctx.status(answer.status());
            ctx.contentType(answer.status() < 400 ? "application/json" : Problems.TYPE);
            ctx.result(answer.body());
            return null;
        }));
    }

    /** Has the member answer that has the transaction. */
    private CompletableFuture<Answer> route(Caller caller, TransactionCall call) {
        try {
            boolean ofLeader = call.action() == Action.BEGIN || call.action() == Action.LOCKS;
            String holder = ofLeader ? node.leaderId() : TransactionCalls.holder(call.id());
            if (holder.isEmpty() || holder.equals(node.nodeId())) {
                return calls.answer(caller, call);
            }
            return node.ask(holder, call.encode(caller))
                    .thenApply(TransactionResource::decoded)
                    .exceptionallyCompose(failure -> ofLeader ? calls.answer(caller, call) : calls.answerForLost(call));
        } catch (RuntimeException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private static Answer decoded(byte[] answer) {
        try {
            return Answer.decode(answer);
        } catch (IOException e) {
            throw new CompletionException(e);
        }
    }

    /** Answers a member that has passed on a request. */
    private CompletableFuture<byte[]> answerMember(byte[] question) {
        TransactionCall.Sent sent;
        Caller caller;
        try {
            sent = TransactionCall.decode(question);
            caller = gate.passedOn(sent.principal());
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
        TransactionCall call = sent.call();
        CompletableFuture<Answer> answer;
        try {
            answer = calls.answer(caller, call);
        } catch (RuntimeException e) {
            answer = CompletableFuture.failedFuture(e);
        }
        return answer.exceptionally(failure -> refusal(call, failure)).thenApply(Answer::encode);
    }

    private static Answer refusal(TransactionCall call, Throwable failure) {
        Problem problem = Problems.of(failure, call.request());
        String path = call.id().isEmpty() ? PATH : PATH + "/" + call.id() + "/" + name(call.action());
        int status = problem.kind().status();
        return new Answer(status, problem.retryAfterSeconds(), Problems.body(problem, status, path));
    }

    /** Aborts all open transactions. */
    @Override
    public void close() {
        calls.close();
        threads.shutdown();
    }
}
