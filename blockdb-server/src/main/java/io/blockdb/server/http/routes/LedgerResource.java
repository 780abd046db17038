package io.blockdb.server.http.routes;

import io.blockdb.base.TableName;
import io.blockdb.db.LedgerKey;
import io.blockdb.evidence.KeyText;
import io.blockdb.proof.Bundle;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.CheckpointVerifier.KeyEnd;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.Wanted;
import io.blockdb.server.http.ContentNegotiation;
import io.blockdb.server.http.HttpArguments;
import io.blockdb.server.http.HttpReplies;
import io.blockdb.server.http.RequestMemory;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.RouteAccess;
import io.blockdb.server.http.json.EntryJson;
import io.blockdb.server.http.json.HttpProblem;
import io.blockdb.server.http.json.RecordJson;
import io.blockdb.server.proofs.EndorsementService;
import io.blockdb.server.proofs.LedgerTarget;
import io.blockdb.server.proofs.MemberProofCalls;
import io.blockdb.server.proofs.ProofService;
import io.blockdb.service.ReadPoint;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The routes that serve proofs: receipts, checkpoints, consistency proofs, public keys, and the receipt bundles of
 * transactions. LEDGER.md defines their formats. Clients can check them offline.
 *
 * <p>Threading: thread-safe.
 */
record LedgerResource(
        LedgerResolver targets, SnapshotRead reading, ProofService proofs, EndorsementService endorsements) {
    private static final String PATH = "/api/v1/ledger";
    static final String NOTE_TYPE = "text/plain;charset=utf-8";

    List<Route> routes() {
        return List.of(
                new Route(HandlerType.GET, "/api/v1/receipt/<key>", RouteAccess.READ, targets.key(this::receipt)),
                new Route(HandlerType.GET, "/api/v1/tx/{tx_id}/receipt", RouteAccess.READ, this::bundle),
                new Route(
                        HandlerType.GET, PATH + "/receipt", RouteAccess.READ, targets.ledger(this::receiptBySequence)),
                new Route(
                        HandlerType.GET,
                        PATH + "/checkpoint",
                        RouteAccess.READ,
                        List.of(ContentNegotiation.TEXT),
                        targets.ledger(this::checkpoint)),
                new Route(HandlerType.GET, PATH + "/checkpoints", RouteAccess.READ, this::checkpoints),
                new Route(HandlerType.GET, PATH + "/consistency", RouteAccess.READ, targets.ledger(this::consistency)),
                new Route(
                        HandlerType.GET,
                        PATH + "/keys",
                        RouteAccess.READ,
                        List.of(ContentNegotiation.TEXT, ContentNegotiation.JSON),
                        targets.ledger(this::keys)));
    }

    private void receipt(Context ctx, LedgerTarget target) throws IOException {
        TableName table = HttpArguments.table(ctx);
        byte[] key = HttpArguments.key(ctx, HttpArguments.encoding(ctx));
        long sequence = HttpArguments.number(ctx, "sequence", 0, Long.MAX_VALUE, -1);
        boolean cosigned = HttpArguments.flag(ctx, "cosigned");
        Wanted wanted = wanted(ctx);
        // Restricting the snapshot to a key would require permission to read the whole table. Do not do that for a
        // system table, because ProofService allows some of its receipts without that permission.
        ReadPoint now = table.isSystem()
                ? SnapshotRead.current(ctx)
                : SnapshotRead.current(ctx).only(table, key);
        reading.at(ctx, target, now, current -> {
            RequestMemory.of(ctx).awaitTurn();
            Receipt receipt = proofs.receipt(target, table, key, sequence, cosigned);
            if (receipt == null) {
                throw EntryJson.notFound(key);
            }
            HttpReplies.json(ctx, endorsements.of(receipt, wanted)::writeJson);
        });
    }

    private void receiptBySequence(Context ctx, LedgerTarget target) throws IOException {
        long sequence = needed(ctx, "sequence", "name the entry's sequence number");
        Wanted wanted = wanted(ctx);
        RequestMemory.of(ctx).awaitTurn();
        Receipt receipt = proofs.receipt(target, sequence, HttpArguments.flag(ctx, "cosigned"));
        HttpReplies.json(ctx, endorsements.of(receipt, wanted)::writeJson);
    }

    static Wanted wanted(Context ctx) {
        return new Wanted(HttpArguments.flag(ctx, "witnessed"), HttpArguments.flag(ctx, "stamped"));
    }

    static long needed(Context ctx, String name, String advice) {
        long number = HttpArguments.number(ctx, name, 0, Long.MAX_VALUE, -1);
        if (number < 0) {
            throw HttpProblem.invalid("the query parameter '" + name + "' is missing: " + advice);
        }
        return number;
    }

    private void bundle(Context ctx) throws IOException {
        String id = ctx.pathParam("tx_id");
        boolean cosigned = HttpArguments.flag(ctx, "cosigned");
        Wanted wanted = wanted(ctx);
        RequestMemory.of(ctx).awaitTurn();
        Bundle bundle = endorsements.of(proofs.writes().bundle(HttpArguments.guard(ctx), id, cosigned), wanted);
        HttpReplies.json(ctx, bundle::writeJson);
    }

    private void checkpoint(Context ctx, LedgerTarget target) throws IOException {
        long atLeast = HttpArguments.number(ctx, "at_least", 0, Long.MAX_VALUE, 0);
        boolean cosigned = HttpArguments.flag(ctx, "cosigned");
        Wanted wanted = wanted(ctx);
        Checkpoint checkpoint = wanted.any()
                ? endorsements.checkpoint(target, atLeast, wanted)
                : proofs.checkpoint(target, atLeast, cosigned);
        ctx.contentType(NOTE_TYPE).result(checkpoint.note());
    }

    private void checkpoints(Context ctx) throws IOException {
        List<MemberProofCalls.Signed> all = proofs.checkpoints(HttpArguments.flag(ctx, "cosigned"));
        HttpReplies.success(ctx, json -> RecordJson.byShard(json, "checkpoints", all));
    }

    private void consistency(Context ctx, LedgerTarget target) throws IOException {
        long from = needed(ctx, "from", "give the number of blocks of the older checkpoint");
        long to = HttpArguments.number(ctx, "to", 0, Long.MAX_VALUE, -1);
        ctx.contentType(ContentNegotiation.JSON)
                .result(proofs.growth(target, from, to).toJson());
    }

    private void keys(Context ctx, LedgerTarget target) throws IOException {
        List<LedgerKey> keys = proofs.keys(target);
        Map<String, KeyEnd> stolen = proofs.stolenKeys(target);
        if (!ContentNegotiation.prefersJson(ctx)) {
            // Omit compromised keys. The plain-text format cannot mark them as compromised, so a client would accept an
            // attacker's signatures.
            List<String> lines = KeyText.lines(keys.stream()
                    .filter(key -> !stolen.containsKey(key.key().keyId()))
                    .toList());
            ctx.contentType(NOTE_TYPE)
                    .result(lines.stream().map(line -> line + "\n").collect(Collectors.joining()));
            return;
        }
        HttpReplies.success(ctx, json -> {
            json.writeArrayFieldStart("keys");
            for (LedgerKey key : keys) {
                json.writeStartObject();
                json.writeStringField("vkey", key.key().toString());
                json.writeStringField("key_id", key.key().keyId());
                json.writeStringField("node", key.node());
                json.writeStringField("state", key.active() ? "active" : "retired");
                json.writeNumberField("sequence_number", key.sequence());
                json.writeNumberField("height", key.height());
                if (!key.active()) {
                    json.writeNumberField("retired_at_height", key.retiredAtHeight());
                }
                KeyEnd end = stolen.get(key.key().keyId());
                if (end != null) {
                    json.writeObjectFieldStart("stolen");
                    json.writeNumberField("tree_size", end.size());
                    json.writeStringField("root", end.root().toString());
                    json.writeEndObject();
                }
                json.writeEndObject();
            }
            json.writeEndArray();
        });
    }
}
