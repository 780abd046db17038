package io.blockdb.server.http.routes;

import io.blockdb.base.TableName;
import io.blockdb.db.KeyRotation;
import io.blockdb.db.LedgerKey;
import io.blockdb.proof.Bundle;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.Wanted;
import io.blockdb.server.http.Access;
import io.blockdb.server.http.Asked;
import io.blockdb.server.http.Body;
import io.blockdb.server.http.Negotiation;
import io.blockdb.server.http.Replies;
import io.blockdb.server.http.RequestMemory;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.json.EntryJson;
import io.blockdb.server.http.json.Problem;
import io.blockdb.server.http.json.Records;
import io.blockdb.server.ledgers.Endorsements;
import io.blockdb.server.ledgers.Proofs;
import io.blockdb.server.ledgers.Prover;
import io.blockdb.server.ledgers.Target;
import io.blockdb.service.At;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.stream.Collectors;

/**
 * Serves proofs: receipts, checkpoints, consistency proofs, keys, and the bundles of transactions. LEDGER.md defines their
 * formats. They can be checked without the server.
 *
 * <p>Threading: any thread.
 */
record LedgerResource(Targets targets, Reading reading, Proofs proofs, Endorsements endorsements) {
    private static final String PATH = "/api/v1/ledger";
    static final String NOTE_TYPE = "text/plain; charset=utf-8";

    List<Route> routes() {
        return List.of(
                new Route(HandlerType.GET, "/api/v1/receipt/<key>", Access.READ, targets.key(this::receipt)),
                new Route(HandlerType.GET, "/api/v1/tx/{tx_id}/receipt", Access.READ, this::bundle),
                new Route(HandlerType.GET, PATH + "/receipt", Access.READ, targets.ledger(this::receiptBySequence)),
                new Route(
                        HandlerType.GET,
                        PATH + "/checkpoint",
                        Access.READ,
                        List.of(Negotiation.TEXT),
                        targets.ledger(this::checkpoint)),
                new Route(HandlerType.GET, PATH + "/checkpoints", Access.READ, this::checkpoints),
                new Route(HandlerType.GET, PATH + "/consistency", Access.READ, targets.ledger(this::consistency)),
                new Route(
                        HandlerType.GET,
                        PATH + "/keys",
                        Access.READ,
                        List.of(Negotiation.TEXT, Negotiation.JSON),
                        targets.ledger(this::keys)),
                new Route(
                        HandlerType.POST,
                        PATH + "/keys/rotate",
                        Access.ADMIN,
                        Body.small(targets.ledger(this::rotate))));
    }

    private void receipt(Context ctx, Target target) throws IOException {
        TableName table = Asked.table(ctx);
        byte[] key = Asked.key(ctx, Asked.encoding(ctx));
        long sequence = Asked.number(ctx, "sequence", 0, Long.MAX_VALUE, -1);
        boolean cosigned = Asked.truth(ctx, "cosigned");
        Wanted wanted = wanted(ctx);
        // Who may have the receipt of a system table depends on the table.
        At now = table.isSystem() ? Reading.current(ctx) : Reading.current(ctx).only(table, key);
        reading.at(ctx, target, now, current -> {
            RequestMemory.of(ctx).awaitTurn();
            Receipt receipt = proofs.receipt(target, table, key, sequence, cosigned);
            if (receipt == null) {
                throw EntryJson.notFound(key);
            }
            Replies.bytes(
                    ctx, Negotiation.JSON, endorsements.of(receipt, wanted).toJsonBytes());
        });
    }

    private void receiptBySequence(Context ctx, Target target) throws IOException {
        long sequence = needed(ctx, "sequence", "name the entry's sequence number");
        Wanted wanted = wanted(ctx);
        RequestMemory.of(ctx).awaitTurn();
        Receipt receipt = proofs.receipt(target, sequence, Asked.truth(ctx, "cosigned"));
        Replies.bytes(ctx, Negotiation.JSON, endorsements.of(receipt, wanted).toJsonBytes());
    }

    private static Wanted wanted(Context ctx) {
        return new Wanted(Asked.truth(ctx, "witnessed"), Asked.truth(ctx, "stamped"));
    }

    static long needed(Context ctx, String name, String advice) {
        long number = Asked.number(ctx, name, 0, Long.MAX_VALUE, -1);
        if (number < 0) {
            throw Problem.invalid("the query parameter '" + name + "' is missing: " + advice);
        }
        return number;
    }

    private void bundle(Context ctx) throws IOException {
        String id = ctx.pathParam("tx_id");
        boolean cosigned = Asked.truth(ctx, "cosigned");
        Wanted wanted = wanted(ctx);
        RequestMemory.of(ctx).awaitTurn();
        Bundle bundle = endorsements.of(proofs.bundle(Asked.guard(ctx), id, cosigned), wanted);
        Replies.bytes(ctx, Negotiation.JSON, bundle.toJson().getBytes(StandardCharsets.UTF_8));
    }

    private void checkpoint(Context ctx, Target target) throws IOException {
        long atLeast = Asked.number(ctx, "at_least", 0, Long.MAX_VALUE, 0);
        boolean cosigned = Asked.truth(ctx, "cosigned");
        Wanted wanted = wanted(ctx);
        Checkpoint checkpoint = wanted.any()
                ? endorsements.checkpoint(target, atLeast, wanted)
                : proofs.checkpoint(target, atLeast, cosigned);
        ctx.contentType(NOTE_TYPE).result(checkpoint.note());
    }

    private void checkpoints(Context ctx) throws IOException {
        List<Prover.Signed> all = proofs.checkpoints(Asked.truth(ctx, "cosigned"));
        Replies.success(ctx, json -> Records.byShard(json, "checkpoints", all));
    }

    private void consistency(Context ctx, Target target) throws IOException {
        long from = needed(ctx, "from", "give the number of blocks of the older checkpoint");
        long to = Asked.number(ctx, "to", 0, Long.MAX_VALUE, -1);
        ctx.contentType(Negotiation.JSON).result(proofs.growth(target, from, to).toJson());
    }

    private void keys(Context ctx, Target target) throws IOException {
        List<LedgerKey> keys = proofs.keys(target);
        if (!Negotiation.prefersJson(ctx)) {
            ctx.contentType(NOTE_TYPE)
                    .result(keys.stream().map(key -> key.key() + "\n").collect(Collectors.joining()));
            return;
        }
        Replies.success(ctx, json -> {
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
                json.writeEndObject();
            }
            json.writeEndArray();
        });
    }

    private void rotate(Context ctx, Target target) throws IOException {
        KeyRotation rotation = proofs.rotateKey(target, Asked.body(ctx, "lost").truth("lost", false));
        Replies.success(ctx, json -> {
            json.writeStringField("vkey", rotation.key().toString());
            Records.field(json, "retired", rotation.retired());
            Receipt handover = rotation.handover();
            if (handover != null) {
                json.writeFieldName("handover");
                json.writeRawValue(handover.toJson());
            }
        });
    }
}
