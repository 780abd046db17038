package io.blockdb.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.base.LedgerId;
import io.blockdb.proof.Bundle;
import io.blockdb.proof.CommitRecord;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.MalformedException;
import io.blockdb.raft.ShardService;
import io.blockdb.server.node.Node;
import io.blockdb.server.node.NodeShards;
import io.blockdb.server.security.Caller;
import io.blockdb.shards.Ending;
import io.blockdb.shards.Shards;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Serves the proofs that may span several ledgers: the checkpoints of all shards, and the bundle of a transaction.
 *
 * <p>Threading: any thread.
 */
final class ProofResource {
    /** A replica may have to read blocks back before it signs them. */
    private static final Duration PATIENCE = Duration.ofSeconds(40);

    private static final Pattern TRANSACTION = Pattern.compile("[!-~]{1,128}");

    private final Node node;
    private final NodeShards.@Nullable Offered<Prover> provers;

    /** What a member offers for each ledger that it holds. */
    interface Prover {
        /** A checkpoint that covers every write that the ledger has acknowledged. */
        Signed checkpoint(boolean cosigned) throws IOException;

        /** What a transaction has written in the ledger; null unless it is committed or done there. */
        Bundle.@Nullable Part part(String transaction, boolean cosigned) throws IOException;
    }

    /** A checkpoint, and the verifier keys of its ledger. */
    record Signed(LedgerId ledger, long treeSize, String note, List<String> keys) {}

    ProofResource(Node node) {
        NodeShards shards = node.shards();
        this.node = node;
        this.provers = shards == null
                ? null
                : shards.offer(Prover.class, PATIENCE, shard -> new LedgerProver(shards.node(shard)));
    }

    List<Route> routes() {
        return List.of(
                new Route(HandlerType.GET, "/api/v1/ledger/checkpoints", Access.READ, this::checkpoints),
                new Route(HandlerType.GET, "/api/v1/tx/{tx_id}/receipt", Access.READ, this::bundle));
    }

    private <R> R ask(int shard, ShardService.Call<Prover, R> call) throws IOException {
        return provers == null
                ? call.on(new LedgerProver(node))
                : provers.service().call(shard, call);
    }

    private void checkpoints(Context ctx) throws IOException {
        boolean cosigned = Asked.truth(ctx, "cosigned");
        ShardService.Call<Integer, Signed> sign = shard -> ask(shard, prover -> prover.checkpoint(cosigned));
        NodeShards shards = node.shards();
        List<Signed> all = shards == null ? List.of(sign.on(0)) : shards.all().each(sign);
        ctx.contentType("application/json").result(Json.success(json -> {
            json.writeArrayFieldStart("checkpoints");
            for (int shard = 0; shard < all.size(); shard++) {
                write(json, shard, all.get(shard));
            }
            json.writeEndArray();
        }));
    }

    private static void write(JsonGenerator json, int shard, Signed signed) throws IOException {
        json.writeStartObject();
        json.writeNumberField("shard", shard);
        json.writeStringField("ledger_id", signed.ledger().toString());
        json.writeNumberField("tree_size", signed.treeSize());
        json.writeStringField("checkpoint", signed.note());
        json.writeArrayFieldStart("vkeys");
        for (String key : signed.keys()) {
            json.writeString(key);
        }
        json.writeEndArray();
        json.writeEndObject();
    }

    private void bundle(Context ctx) throws IOException {
        String id = ctx.pathParam("tx_id");
        boolean cosigned = Asked.truth(ctx, "cosigned");
        if (!TRANSACTION.matcher(id).matches()) {
            throw notCommitted(id);
        }
        List<Integer> shards = completed(id);
        ReadBudget.awaitTurn(ctx);
        List<Bundle.Part> parts = new ArrayList<>();
        for (int shard : shards) {
            parts.add(ask(shard, prover -> Optional.ofNullable(prover.part(id, cosigned)))
                    .orElseThrow(() -> notCommitted(id)));
        }
        Bundle bundle = new Bundle(parts);
        checkRights(Asked.caller(ctx), bundle);
        byte[] json = bundle.toJson().getBytes(UTF_8);
        AnswerBudget.count(ctx, json.length);
        ctx.contentType("application/json").result(Pieces.of(json).stream());
    }

    /** Finishes the parts of a committed transaction, and returns their shards after the home. Decides nothing. */
    private List<Integer> completed(String id) throws IOException {
        NodeShards shards = node.shards();
        if (shards == null) {
            return List.of(0);
        }
        Shards all = shards.all();
        Ending ending = all.decision(id);
        if (ending == null) {
            throw notCommitted(id);
        }
        all.complete(id, ending);
        List<Integer> used = new ArrayList<>(List.of(ending.shard()));
        for (CommitRecord.Part part : Objects.requireNonNull(ending.decision()).parts()) {
            used.add(all.layout().shardOf(part.ledger()));
        }
        return used;
    }

    private static Problem notCommitted(String id) {
        return new Problem(
                Problem.Kind.NOT_FOUND,
                "no ledger has a commit of transaction '" + Shown.text(id)
                        + "': it is unknown, open or aborted, or it has written nothing");
    }

    /** The caller must be allowed to see every entry. The outcomes come with the entries. */
    private static void checkRights(Caller caller, Bundle bundle) {
        Bundle.Part home = bundle.parts().get(0);
        List<byte[]> entries =
                bundle.parts().stream().flatMap(part -> part.entries().stream()).toList();
        for (byte[] entry : entries.isEmpty() ? List.of(home.outcome().entry()) : entries) {
            if (!sees(caller, entry)) {
                caller.requireAudit();
            }
        }
        byte[] previous = home.previous();
        if (previous != null && !sees(caller, previous)) {
            throw new Problem(
                    Problem.Kind.FORBIDDEN,
                    "the bundle includes the entry before the transaction, which you may not read:"
                            + " ask an auditor for it");
        }
    }

    private static boolean sees(Caller caller, byte[] entry) {
        try {
            EntryLeaf leaf = EntryLeaf.parse(entry, 0, entry.length);
            return caller.mayAudit()
                    || caller.mayRead(leaf.table())
                    || (!caller.id().isEmpty() && caller.id().equals(leaf.author()));
        } catch (MalformedException e) {
            throw new IllegalStateException("a replica has sent an invalid entry", e);
        }
    }
}
