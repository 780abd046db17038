package io.blockdb.server.http.routes;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.base.Hash;
import io.blockdb.base.TableName;
import io.blockdb.proof.Bundle;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.evidence.MomentProof;
import io.blockdb.proof.evidence.WriteProof;
import io.blockdb.server.http.HttpArguments;
import io.blockdb.server.http.HttpReplies;
import io.blockdb.server.http.RequestBodyReader;
import io.blockdb.server.http.RequestMemory;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.RouteAccess;
import io.blockdb.server.http.json.EntryJson;
import io.blockdb.server.http.json.HttpProblem;
import io.blockdb.server.http.json.Json;
import io.blockdb.server.http.json.JsonBody;
import io.blockdb.server.http.json.JsonByteEncoding;
import io.blockdb.server.proofs.LedgerTarget;
import io.blockdb.server.proofs.ProofService;
import io.blockdb.server.security.AccessGuard;
import io.blockdb.service.ReadPoint;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The routes for the proofs that a verifying client needs besides receipts: the proof of a point in time (moment), and
 * the proof of the caller's own write. LEDGER.md defines both.
 *
 * <p>Threading: thread-safe.
 */
record VerifiedCallResource(LedgerResolver targets, SnapshotRead reading, ProofService proofs) {
    List<Route> routes() {
        return List.of(
                new Route(HandlerType.GET, "/api/v1/ledger/moment", RouteAccess.READ, targets.all(this::moment)),
                new Route(
                        HandlerType.POST,
                        "/api/v1/ledger/written",
                        RouteAccess.WRITE,
                        RequestBodyReader.small(this::written)));
    }

    private void moment(Context ctx, LedgerTarget target) throws IOException {
        TableName table = HttpArguments.table(ctx);
        boolean cosigned = HttpArguments.flag(ctx, "cosigned");
        ReadPoint at = SnapshotRead.asked(ctx, target, false);
        reading.at(ctx, target, at, moment -> {
            RequestMemory.of(ctx).awaitTurn();
            MomentProof proof = proofs.moment(target, table, moment, at, cosigned);
            HttpReplies.large(ctx, json -> write(json, proof));
        });
    }

    private static void write(JsonGenerator json, MomentProof proof) throws IOException {
        json.writeArrayFieldStart("ledgers");
        for (MomentProof.Ledger ledger : proof.ledgers()) {
            json.writeStartObject();
            json.writeNumberField("height", ledger.height());
            json.writeStringField("checkpoint", ledger.checkpoint());
            receipt(json, "block", ledger.block());
            receipt(json, "next", ledger.next());
            json.writeEndObject();
        }
        json.writeEndArray();
        json.writeArrayFieldStart("headers");
        for (MomentProof.Header header : proof.headers()) {
            json.writeStartObject();
            json.writeFieldName("header");
            EntryJson.bytes(json, header.header().encode(), JsonByteEncoding.BASE64);
            hashes(json, "block_path", header.path());
            json.writeEndObject();
        }
        json.writeEndArray();
        json.writeArrayFieldStart("late");
        for (String id : proof.late()) {
            json.writeString(id);
        }
        json.writeEndArray();
    }

    private void written(Context ctx) throws IOException {
        JsonBody body = HttpArguments.body(ctx, "request_id", "ledger", "tx_id", "on_behalf_of", "reference");
        String request = body.text("request_id");
        String ledger = body.text("ledger");
        String transaction = body.text("tx_id");
        if (request != null && transaction != null) {
            throw HttpProblem.invalid("give request_id for a batch or tx_id for a transaction, not both");
        }
        AccessGuard guard = HttpArguments.guard(ctx);
        int signatures = HttpArguments.flag(ctx, "cosigned") ? ProofService.ALL_SIGNATURES : 1;
        LedgerTarget home = new LedgerTarget(guard, ledger == null ? 0 : LedgerResolver.shardOf(ctx, ledger), false);
        RequestMemory.of(ctx).awaitTurn();
        WriteProof found = request != null
                ? proofs.writes()
                        .ofRequest(home, body.onBehalfOf(), WriteResource.requestId("request_id", request), signatures)
                : transaction == null ? null : proofs.writes().ofTransaction(guard, transaction, signatures);
        WriteProof proof = found == null ? null : proofs.endorsements().of(found, LedgerResource.wanted(ctx));
        Bundle.Part start = proof == null ? null : proofs.writes().start(home, proof);
        HttpReplies.large(ctx, json -> {
            if (proof == null) {
                json.writeNullField("written");
            } else {
                write(json, proof, start);
            }
        });
    }

    static void write(JsonGenerator json, WriteProof proof, Bundle.@Nullable Part start) throws IOException {
        json.writeObjectFieldStart("written");
        json.writeArrayFieldStart("parts");
        for (Bundle.Part part : proof.parts()) {
            Json.embed(json, part::writeJson);
        }
        json.writeEndArray();
        receipt(json, "request", proof.request());
        json.writeArrayFieldStart("salts");
        for (byte[] salt : proof.salts()) {
            EntryJson.bytes(json, salt, JsonByteEncoding.BASE64);
        }
        json.writeEndArray();
        if (start != null) {
            json.writeObjectFieldStart("start");
            json.writeFieldName("previous");
            EntryJson.bytes(json, start.previous(), JsonByteEncoding.BASE64);
            hashes(json, "path", start.path());
            json.writeEndObject();
        }
        json.writeEndObject();
    }

    private static void hashes(JsonGenerator json, String name, List<Hash> path) throws IOException {
        json.writeArrayFieldStart(name);
        for (Hash hash : path) {
            EntryJson.bytes(json, hash.toBytes(), JsonByteEncoding.BASE64);
        }
        json.writeEndArray();
    }

    private static void receipt(JsonGenerator json, String name, @Nullable Receipt receipt) throws IOException {
        json.writeFieldName(name);
        if (receipt == null) {
            json.writeNull();
        } else {
            Json.embed(json, receipt::writeJson);
        }
    }
}
