package io.blockdb.server.http.routes;

import io.blockdb.base.TableName;
import io.blockdb.db.KeyRange;
import io.blockdb.db.ProvedTables;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.StateProof;
import io.blockdb.proof.StateQuestion;
import io.blockdb.server.http.Access;
import io.blockdb.server.http.Asked;
import io.blockdb.server.http.Negotiation;
import io.blockdb.server.http.Replies;
import io.blockdb.server.http.RequestMemory;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.json.ByteText;
import io.blockdb.server.http.json.Names;
import io.blockdb.server.ledgers.Proofs;
import io.blockdb.server.ledgers.StateRequest;
import io.blockdb.server.ledgers.Target;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;

/**
 * Serves proofs of state, one page for each request. LEDGER.md defines their format.
 *
 * <p>Threading: any thread.
 */
record StateResource(Targets targets, Reading reading, Proofs proofs) {
    private static final String PATH = "/api/v1/state";

    List<Route> routes() {
        return List.of(
                new Route(HandlerType.GET, PATH + "/key/<key>", Access.READ, targets.key(this::key)),
                new Route(HandlerType.GET, PATH + "/history/<key>", Access.READ, targets.key(this::history)),
                new Route(HandlerType.GET, PATH + "/scan", Access.READ, targets.ledger(this::scan)));
    }

    private void key(Context ctx, Target target) throws IOException {
        answer(ctx, target, StateQuestion.key(Asked.table(ctx), Asked.key(ctx, Asked.encoding(ctx))));
    }

    private void history(Context ctx, Target target) throws IOException {
        answer(ctx, target, StateQuestion.history(Asked.table(ctx), Asked.key(ctx, Asked.encoding(ctx))));
    }

    private void scan(Context ctx, Target target) throws IOException {
        TableName table = Asked.table(ctx);
        ByteText encoding = Asked.encoding(ctx);
        KeyRange unused = Names.range(ctx::queryParam, encoding);
        String prefix = ctx.queryParam("prefix");
        String from = ctx.queryParam("from");
        String to = ctx.queryParam("to");
        answer(
                ctx,
                target,
                prefix != null
                        ? StateQuestion.prefix(table, encoding.decode("prefix", prefix))
                        : StateQuestion.range(
                                table,
                                from == null ? new byte[0] : encoding.decode("from", from),
                                to == null ? null : encoding.decode("to", to)));
    }

    private void answer(Context ctx, Target target, StateQuestion first) throws IOException {
        long at = Asked.number(ctx, "at", 0, EntryLeaf.NUMBER_MAX, -1);
        String cursor = ctx.queryParam("cursor");
        StateQuestion question = at < 0 ? first : first.at(at);
        question = cursor == null ? question : question.from(ByteText.BASE64.decode("cursor", cursor));
        StateRequest request = StateRequest.of(
                question.atLeast(Asked.number(ctx, "at_least", 0, EntryLeaf.NUMBER_MAX, 0)),
                (int) Asked.number(ctx, "limit", 1, ProvedTables.LIMIT_MAX, StateRequest.USUAL_LIMIT),
                Asked.truth(ctx, "cosigned"));
        // Only this ledger must be current. Proofs checks the right to the table.
        reading.at(ctx, new Target(target.guard(), target.shard(), false), Reading.current(ctx), current -> {
            StateProof proof = proofs.state(target, request, RequestMemory.of(ctx)::awaitTurn);
            Replies.bytes(ctx, Negotiation.JSON, proof.toJson().getBytes(StandardCharsets.UTF_8));
        });
    }
}
