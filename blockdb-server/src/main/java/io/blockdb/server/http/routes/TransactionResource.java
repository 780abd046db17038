package io.blockdb.server.http.routes;

import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.http.Access;
import io.blockdb.server.http.Asked;
import io.blockdb.server.http.Body;
import io.blockdb.server.http.Negotiation;
import io.blockdb.server.http.Problems;
import io.blockdb.server.http.Replies;
import io.blockdb.server.http.RequestIds;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.json.Problem;
import io.blockdb.server.http.routes.TransactionCall.Action;
import io.blockdb.server.http.routes.TransactionCall.Answer;
import io.blockdb.server.net.Shown;
import io.blockdb.server.node.Node;
import io.blockdb.server.security.Gate;
import io.blockdb.server.security.Guard;
import io.blockdb.server.security.RequestFacts;
import io.blockdb.server.transactions.OpenTransactions;
import io.blockdb.service.Consistency;
import io.blockdb.service.Task;
import io.javalin.http.Context;
import io.javalin.http.Handler;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;

/**
 * Transactions over several requests. In a cluster the leader has new transactions, because its locks are the ones that
 * matter. Every member passes requests on to the member that has the transaction.
 *
 * <p>Threading: any thread.
 */
final class TransactionResource {
    private static final String PATH = "/api/v1/tx";

    private final Node node;
    private final Gate gate;
    private final boolean enabled;
    private final ServerConfig.Limits limits;
    private final TransactionCalls calls;

    /** @param gate knows the principals for which other members ask */
    TransactionResource(ServerConfig config, Node node, Gate gate, OpenTransactions transactions) {
        this.node = node;
        this.gate = gate;
        this.enabled = config.cluster().enableTransactions();
        this.limits = config.limits();
        this.calls = new TransactionCalls(
                transactions, node.nodeId(), limits, config.cluster().transactionTimeout());
        node.answerWith(this::answerMember);
    }

    List<Route> routes() {
        List<Route> routes = new ArrayList<>();
        routes.add(new Route(HandlerType.POST, PATH, Access.WRITE, Body.small(withBody(Action.BEGIN))));
        routes.add(new Route(HandlerType.GET, PATH + "/{tx_id}", Access.WRITE, withoutBody(Action.STATE)));
        routes.add(new Route(HandlerType.GET, "/cluster/locks", Access.ADMIN, withoutBody(Action.LOCKS)));
        for (Action action : List.of(Action.GET, Action.SCAN, Action.PUT, Action.DELETE)) {
            routes.add(new Route(
                    HandlerType.POST, path("{tx_id}", action), Access.WRITE, Body.first(limits, withBody(action))));
        }
        for (Action action : List.of(Action.COMMIT, Action.ROLLBACK)) {
            routes.add(new Route(HandlerType.POST, path("{tx_id}", action), Access.WRITE, withoutBody(action)));
        }
        return routes;
    }

    private static String path(String id, Action action) {
        return id.isEmpty() ? PATH : PATH + "/" + id + "/" + action.name().toLowerCase(Locale.ROOT);
    }

    private Handler withBody(Action action) {
        return ctx -> answer(ctx, action, Body.of(ctx));
    }

    private Handler withoutBody(Action action) {
        return ctx -> answer(ctx, action, new byte[0]);
    }

    private void answer(Context ctx, Action action, byte[] body) throws IOException {
        if (!enabled) {
            throw new Problem(
                    Problem.Kind.FORBIDDEN,
                    "this server has no transactions over several requests: see cluster.enable_transactions");
        }
        String id = ctx.pathParamMap().getOrDefault("tx_id", "");
        TransactionCall call = new TransactionCall(action, id, body, RequestIds.of(ctx));
        Replies.when(ctx, route(Asked.guard(ctx), call), answer -> {
            if (answer.retryAfterSeconds() > 0) {
                ctx.header("Retry-After", Integer.toString(answer.retryAfterSeconds()));
            }
            Replies.bytes(
                    ctx.status(answer.status()),
                    answer.status() < 400 ? Negotiation.JSON : Problems.TYPE,
                    answer.body());
        });
    }

    /** Has the member answer that has the transaction. That member does not see the credential, so it is confirmed here. */
    private CompletableFuture<Answer> route(Guard guard, TransactionCall call) {
        boolean ofLeader = call.action() == Action.BEGIN || call.action() == Action.LOCKS;
        String holder = ofLeader ? node.leaderId() : OpenTransactions.holder(call.id());
        if (holder == null) {
            throw OpenTransactions.unknown(Shown.text(call.id()));
        }
        if (holder.isEmpty() || holder.equals(node.nodeId())) {
            return calls.answer(guard, call);
        }
        return guard.confirm(Consistency.LINEARIZABLE, 0)
                .thenCompose(caller -> node.ask(holder, call.encode(caller))
                        .thenCompose(answer -> Task.now(() -> Answer.decode(answer)))
                        .exceptionallyCompose(
                                failure -> ofLeader ? calls.answer(guard, call) : calls.answerForLost(guard, call)));
    }

    /** Answers a member that has passed on a request. */
    private CompletableFuture<byte[]> answerMember(byte[] question) {
        return Task.start(() -> {
            TransactionCall.Sent sent = TransactionCall.decode(question);
            TransactionCall call = sent.call();
            RequestFacts facts =
                    new RequestFacts(call.request(), "POST", path(call.id(), call.action()), "member", null);
            Guard guard = gate.guard(
                    facts, gate.passedOn(sent.principal()), calls.transactions().threads());
            return calls.answer(guard, call)
                    .exceptionally(failure -> refusal(facts, sent.principal(), failure))
                    .thenApply(Answer::encode);
        });
    }

    private Answer refusal(RequestFacts facts, String principal, Throwable failure) {
        Problem problem = Problems.of(failure, facts.id());
        int status = problem.kind().status();
        if (problem.kind() == Problem.Kind.FORBIDDEN || problem.kind() == Problem.Kind.UNAUTHORIZED) {
            gate.trail().refused(facts, status, principal, problem.text());
        }
        return new Answer(status, problem.retryAfterSeconds(), Problems.body(problem, status, facts.path()));
    }
}
