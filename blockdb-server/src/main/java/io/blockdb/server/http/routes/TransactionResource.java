package io.blockdb.server.http.routes;

import io.blockdb.server.config.ClusterSettings;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.http.ContentNegotiation;
import io.blockdb.server.http.HttpArguments;
import io.blockdb.server.http.HttpAuthorizer;
import io.blockdb.server.http.HttpReplies;
import io.blockdb.server.http.ProblemMapper;
import io.blockdb.server.http.RequestBodyReader;
import io.blockdb.server.http.RequestIds;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.RouteAccess;
import io.blockdb.server.http.json.HttpProblem;
import io.blockdb.server.http.routes.TransactionCall.Action;
import io.blockdb.server.http.routes.TransactionCall.Answer;
import io.blockdb.server.net.InputSanitizer;
import io.blockdb.server.node.Node;
import io.blockdb.server.security.AccessGuard;
import io.blockdb.server.security.CallerAuthenticator;
import io.blockdb.server.security.RequestMetadata;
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
import java.util.concurrent.Executor;

/**
 * The routes for interactive transactions, which span several requests. In a cluster, new transactions are owned by the
 * leader, because its locks are the authoritative ones. Every member forwards a request to the member that owns its
 * transaction.
 *
 * <p>Threading: thread-safe.
 */
final class TransactionResource {
    private static final String PATH = "/api/v1/tx";

    private final Node node;
    private final CallerAuthenticator authenticator;
    private final boolean enabled;
    private final ServerConfig config;
    private final TransactionCallHandler calls;
    private final TrustedKeyCheck keys;

    /**
     * Creates the routes, and registers the handler for calls that other members forward.
     *
     * @param authenticator looks up the principals of forwarded calls
     */
    TransactionResource(
            ServerConfig config,
            Node node,
            CallerAuthenticator authenticator,
            OpenTransactions transactions,
            TrustedKeyCheck keys) {
        this.keys = keys;
        this.node = node;
        this.authenticator = authenticator;
        this.enabled = config.get(ClusterSettings.ENABLE_TRANSACTIONS);
        this.config = config;
        this.calls = new TransactionCallHandler(
                transactions, node.nodeId(), config, config.get(ClusterSettings.TRANSACTION_TIMEOUT));
        node.answerWith(this::serveForwarded);
    }

    List<Route> routes() {
        List<Route> routes = new ArrayList<>();
        routes.add(
                new Route(HandlerType.POST, PATH, RouteAccess.WRITE, RequestBodyReader.small(withBody(Action.BEGIN))));
        routes.add(new Route(HandlerType.GET, PATH + "/{tx_id}", RouteAccess.WRITE, withoutBody(Action.STATE)));
        routes.add(new Route(HandlerType.GET, "/cluster/locks", RouteAccess.ADMIN, withoutBody(Action.LOCKS)));
        for (Action action : List.of(Action.GET, Action.SCAN, Action.PUT, Action.DELETE)) {
            routes.add(new Route(
                    HandlerType.POST,
                    path("{tx_id}", action),
                    RouteAccess.WRITE,
                    RequestBodyReader.first(config, withBody(action))));
        }
        for (Action action : List.of(Action.COMMIT, Action.ROLLBACK)) {
            routes.add(new Route(
                    HandlerType.POST,
                    path("{tx_id}", action),
                    RouteAccess.WRITE,
                    RequestBodyReader.withoutFields(withoutBody(action))));
        }
        return routes;
    }

    private static String path(String id, Action action) {
        return id.isEmpty() ? PATH : PATH + "/" + id + "/" + action.name().toLowerCase(Locale.ROOT);
    }

    private Handler withBody(Action action) {
        return ctx -> answer(ctx, action, RequestBodyReader.of(ctx));
    }

    private Handler withoutBody(Action action) {
        return ctx -> answer(ctx, action, new byte[0]);
    }

    private void answer(Context ctx, Action action, byte[] body) throws IOException {
        if (!enabled) {
            throw new HttpProblem(
                    HttpProblem.Kind.FORBIDDEN,
                    "interactive transactions are disabled on this server: see cluster.enable_transactions");
        }
        if (action == Action.BEGIN) {
            keys.require(ctx, List.of());
        }
        String id = ctx.pathParamMap().getOrDefault("tx_id", "");
        TransactionCall call = new TransactionCall(action, id, body, RequestIds.of(ctx));
        HttpReplies.when(
                ctx, route(HttpArguments.guard(ctx), HttpAuthorizer.facts(ctx).source(), call), answer -> {
                    if (answer.retryAfterSeconds() > 0) {
                        ctx.header("Retry-After", Integer.toString(answer.retryAfterSeconds()));
                    }
                    HttpReplies.bytes(
                            ctx.status(answer.status()),
                            answer.status() < 400 ? ContentNegotiation.JSON : ProblemMapper.TYPE,
                            answer.body());
                });
    }

    /**
     * Executes a call on the member that owns the call's transaction, forwarding the call if necessary. That member
     * does not see the caller's credentials, so they are confirmed here first.
     */
    private CompletableFuture<Answer> route(AccessGuard guard, String source, TransactionCall call) {
        boolean runsOnLeader = call.action() == Action.BEGIN || call.action() == Action.LOCKS;
        String owner = runsOnLeader ? node.leaderId() : OpenTransactions.holder(call.id());
        if (owner == null) {
            throw OpenTransactions.unknown(InputSanitizer.text(call.id()));
        }
        if (owner.isEmpty() || owner.equals(node.nodeId())) {
            return calls.answer(guard, call);
        }
        return guard.confirm(Consistency.LINEARIZABLE, 0)
                .thenCompose(caller -> node.ask(owner, call.encode(caller, node.isUpgraded(owner) ? source : null))
                        .thenCompose(answer -> Task.now(() -> Answer.decode(answer)))
                        .exceptionallyCompose(failure ->
                                runsOnLeader ? calls.answer(guard, call) : calls.answerForLost(guard, call)));
    }

    /** Executes a call that another member has forwarded, and returns the encoded response. */
    private CompletableFuture<byte[]> serveForwarded(byte[] message) {
        return Task.start(() -> {
            TransactionCall.ForwardedCall sent = TransactionCall.decode(message);
            TransactionCall call = sent.call();
            RequestMetadata metadata =
                    new RequestMetadata(call.request(), "POST", path(call.id(), call.action()), sent.source(), null);
            Executor threads = calls.transactions().threads();
            return authenticator
                    .forwardedCaller(sent.principal(), sent.groups(), threads)
                    .thenCompose(caller -> calls.answer(authenticator.guard(metadata, caller, threads), call))
                    .exceptionally(failure -> errorResponse(metadata, sent.principal(), failure))
                    .thenApply(Answer::encode);
        });
    }

    private Answer errorResponse(RequestMetadata metadata, String principal, Throwable failure) {
        HttpProblem problem = ProblemMapper.of(failure, metadata.id());
        int status = problem.kind().status();
        if (problem.kind() == HttpProblem.Kind.FORBIDDEN || problem.kind() == HttpProblem.Kind.UNAUTHORIZED) {
            authenticator.trail().refused(metadata, status, principal, problem.text());
        }
        return new Answer(status, problem.retryAfterSeconds(), ProblemMapper.body(problem, status, metadata.path()));
    }
}
