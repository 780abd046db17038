package io.blockdb.server.http.routes;

import io.blockdb.proof.SignedNote;
import io.blockdb.server.anchors.WitnessSetup;
import io.blockdb.server.http.ContentNegotiation;
import io.blockdb.server.http.RequestBodyReader;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.RouteAccess;
import io.blockdb.server.http.json.HttpProblem;
import io.blockdb.server.proofs.MemberProofCalls;
import io.blockdb.server.proofs.ProofService;
import io.blockdb.witness.AddCheckpointRequest;
import io.blockdb.witness.AddCheckpointResponse;
import io.javalin.http.Context;
import io.javalin.http.Handler;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.util.List;

/**
 * The routes by which this server acts as a witness for other logs (C2SP tlog-witness). That protocol has no
 * credentials: a log is authenticated by its signature. A further route lists the keys by which external witnesses
 * recognise this server's own ledgers.
 *
 * <p>Threading: thread-safe.
 */
record WitnessResource(WitnessSetup witnesses, ProofService proofs) {
    private static final String PREFIX = "/api/v1/witness";

    List<Route> routes() {
        return List.of(
                new Route(
                        HandlerType.GET,
                        "/api/v1/ledger/submission-keys",
                        RouteAccess.READ,
                        List.of(ContentNegotiation.TEXT),
                        this::submissionKeys),
                route(
                        HandlerType.POST,
                        "/add-checkpoint",
                        RequestBodyReader.ofAnyType(AddCheckpointRequest.LENGTH_MAX, this::add)),
                route(HandlerType.GET, "/key", ctx -> text(ctx, witnesses.own().key() + "\n")),
                route(HandlerType.GET, "/{origin_hash}/checkpoint", this::newest));
    }

    private static Route route(HandlerType method, String path, Handler handler) {
        return new Route(method, PREFIX + path, RouteAccess.OPEN, List.of(ContentNegotiation.TEXT), handler);
    }

    private void submissionKeys(Context ctx) throws IOException {
        StringBuilder keys = new StringBuilder();
        for (MemberProofCalls.Signed signed : proofs.checkpoints(false)) {
            String origin = signed.note().substring(0, signed.note().indexOf('\n'));
            keys.append(witnesses.submissionKey(origin)).append('\n');
        }
        text(ctx, keys.toString());
    }

    private void add(Context ctx) throws IOException {
        AddCheckpointResponse verdict = witnesses.own().add(RequestBodyReader.of(ctx));
        ctx.status(verdict.status()).contentType(verdict.type()).result(verdict.body());
    }

    private void newest(Context ctx) {
        SignedNote note = witnesses.own().newest(ctx.pathParam("origin_hash"));
        if (note == null) {
            throw new HttpProblem(
                    HttpProblem.Kind.NOT_FOUND,
                    "this witness has cosigned no log whose origin has this SHA-256 in hex");
        }
        text(ctx, note.toString());
    }

    private static void text(Context ctx, String text) {
        ctx.contentType(LedgerResource.NOTE_TYPE).result(text);
    }
}
