package io.blockdb.server.http.routes;

import io.blockdb.base.TableName;
import io.blockdb.db.KeyRange;
import io.blockdb.db.ProvedTables;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.StateQuestion;
import io.blockdb.proof.evidence.TailedProof;
import io.blockdb.server.http.HttpArguments;
import io.blockdb.server.http.HttpReplies;
import io.blockdb.server.http.RequestMemory;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.RouteAccess;
import io.blockdb.server.http.json.HttpProblem;
import io.blockdb.server.http.json.JsonByteEncoding;
import io.blockdb.server.http.json.NameValidator;
import io.blockdb.server.net.InputSanitizer;
import io.blockdb.server.proofs.LedgerTarget;
import io.blockdb.server.proofs.ProofService;
import io.blockdb.server.proofs.StateRequest;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The routes that serve state proofs (completeness and non-inclusion proofs), one page per request. LEDGER.md defines
 * their format.
 *
 * <p>Threading: thread-safe.
 */
record StateResource(LedgerResolver targets, SnapshotRead reading, ProofService proofs) {
    private static final String PATH = "/api/v1/state";

    List<Route> routes() {
        return List.of(
                new Route(HandlerType.GET, PATH + "/key/<key>", RouteAccess.READ, targets.key(this::key)),
                new Route(HandlerType.GET, PATH + "/history/<key>", RouteAccess.READ, targets.key(this::history)),
                new Route(HandlerType.GET, PATH + "/scan", RouteAccess.READ, targets.ledger(this::scan)));
    }

    private void key(Context ctx, LedgerTarget target) throws IOException {
        answer(
                ctx,
                target,
                StateQuestion.key(HttpArguments.table(ctx), HttpArguments.key(ctx, HttpArguments.encoding(ctx))));
    }

    private void history(Context ctx, LedgerTarget target) throws IOException {
        answer(
                ctx,
                target,
                StateQuestion.history(HttpArguments.table(ctx), HttpArguments.key(ctx, HttpArguments.encoding(ctx))));
    }

    private void scan(Context ctx, LedgerTarget target) throws IOException {
        TableName table = HttpArguments.table(ctx);
        JsonByteEncoding encoding = HttpArguments.encoding(ctx);
        KeyRange unused = NameValidator.range(ctx::queryParam, encoding);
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

    private void answer(Context ctx, LedgerTarget target, StateQuestion first) throws IOException {
        long at = HttpArguments.number(ctx, "at", 0, EntryLeaf.NUMBER_MAX, -1);
        String cursor = ctx.queryParam("cursor");
        StateQuestion question = at < 0 ? first : first.at(at);
        question = cursor == null ? question : question.from(JsonByteEncoding.BASE64.decode("cursor", cursor));
        StateRequest request = StateRequest.of(
                question.atLeast(HttpArguments.number(ctx, "at_least", 0, EntryLeaf.NUMBER_MAX, 0)),
                (int) HttpArguments.number(ctx, "limit", 1, ProvedTables.LIMIT_MAX, StateRequest.USUAL_LIMIT),
                HttpArguments.flag(ctx, "cosigned"));
        TailedProof.Known known = first.kind() == StateQuestion.Kind.KEY ? knownTail(ctx) : null;
        // Only this ledger must be up to date. ProofService checks the permission to read the table.
        reading.at(ctx, new LedgerTarget(target.guard(), target.shard(), false), SnapshotRead.current(ctx), current -> {
            TailedProof proof = proofs.state(target, request, known, RequestMemory.of(ctx)::awaitTurn);
            HttpReplies.json(ctx, proof::writeJson);
        });
    }

    /**
     * Parses the query parameter {@code _tail}. With it, a client accepts a proof with a <i>tail</i>: the receipts of
     * the entries since the table's latest root. The value is the range of blocks whose receipts the client has already
     * cached. Returns null if the parameter is absent. Older servers ignore it, because its name begins with an
     * underscore.
     */
    private static TailedProof.@Nullable Known knownTail(Context ctx) {
        String text = ctx.queryParam("_tail");
        TailedProof.Known known = text == null ? null : TailedProof.Known.parse(text);
        if (text != null && known == null) {
            throw HttpProblem.invalid("_tail must be two numbers of blocks with a dot between them, such as 0.0, is '"
                    + InputSanitizer.text(text) + "'");
        }
        return known;
    }
}
