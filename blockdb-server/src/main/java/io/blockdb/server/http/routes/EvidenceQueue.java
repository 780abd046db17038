package io.blockdb.server.http.routes;

import io.blockdb.base.Author;
import io.blockdb.proof.Bundle;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.GrowthProof;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.evidence.WriteProof;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.config.ServerSettings;
import io.blockdb.server.http.HttpArguments;
import io.blockdb.server.http.json.HttpProblem;
import io.blockdb.server.http.json.Json;
import io.blockdb.server.net.SharedPortResources;
import io.blockdb.server.net.WriteResponseExecutor;
import io.blockdb.server.proofs.LedgerTarget;
import io.blockdb.server.proofs.ProofService;
import io.blockdb.server.security.AccessGuard;
import io.blockdb.service.WriteResult;
import io.javalin.http.Context;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the evidence that goes into the answer to a write. One thread serves the committed writes in turn. The
 * checkpoint that it signs for the first one covers all that wait, so they need neither a thread nor a signature of
 * their own.
 *
 * <p>The write is done, so nothing here fails its request. Without evidence the client asks {@code ledger/written},
 * which also tells it what is wrong.
 *
 * <p>Threading: any thread.
 */
final class EvidenceQueue {
    private static final Logger LOG = LoggerFactory.getLogger(EvidenceQueue.class);
    private static final Json.Fields NOTHING = json -> {};
    private static final int RECENT_SIZES = 4;
    private static final Duration BATCH_WAIT_MAX = Duration.ofMillis(10);

    private final ProofService proofs;
    private final SharedPortResources traffic;

    /** How long an answer waits for its evidence. */
    private final Duration patience;

    private final Executor signing;

    /** A queue of its own, so that other members delay only the clients that need them. */
    private final Executor cosigning;

    /** With shards, each caller's rights take a round of messages. Those must not wait for each other. */
    private final Executor parallel;

    /** For each shard, the sizes of the last checkpoints in answers. Guarded by this. */
    private final Map<Integer, NavigableSet<Long>> recentSizes = new HashMap<>();

    /**
     * The evidence that a write asks for.
     *
     * @param since the size of the client's checkpoint, or 0
     */
    @SuppressWarnings("ArrayRecordComponent") // It is never compared.
    record Request(AccessGuard guard, List<String> ledgers, byte[] id, int signatures, long since) {
        /** Null if it asks for none. Older servers ignore these parameters because of their underscore. */
        static @Nullable Request of(Context ctx) throws IOException {
            int signatures = (int) HttpArguments.number(ctx, "_signatures", 1, Checkpoint.SIGNATURES_MAX, 0);
            long since = HttpArguments.number(ctx, "_since", 0, Long.MAX_VALUE, 0);
            if (signatures == 0) {
                return null;
            }
            byte[] id = WriteResource.requestId(ctx);
            if (id == null) {
                throw HttpProblem.invalid("_signatures asks for evidence, which needs the header Idempotency-Key");
            }
            return new Request(
                    HttpArguments.guard(ctx),
                    HttpArguments.guard(ctx).store().ledgers(),
                    id,
                    signatures == Checkpoint.SIGNATURES_MAX ? ProofService.ALL_SIGNATURES : signatures,
                    since);
        }
    }

    EvidenceQueue(ProofService proofs, SharedPortResources traffic, ServerConfig config) {
        this.proofs = proofs;
        this.traffic = traffic;
        this.patience = config.get(ServerSettings.REQUEST_TIMEOUT).dividedBy(10);
        this.signing = batching(traffic.threads());
        this.parallel = new WriteResponseExecutor(traffic.threads(), config.get(ServerSettings.THREADS_MAX) / 2);
        this.cosigning = batching(traffic.threads());
    }

    private static Executor batching(Executor threads) {
        return new BatchingExecutor(new WriteResponseExecutor(threads, 1), BATCH_WAIT_MAX, System::nanoTime);
    }

    /** Completes with the further fields of the answer, which may be none. */
    CompletableFuture<Json.Fields> submit(Request request, Author onBehalfOf, WriteResult written) {
        CompletableFuture<Json.Fields> fields = new CompletableFuture<>();
        Executor thread = request.ledgers.size() > 1 ? parallel : request.signatures > 1 ? cosigning : signing;
        thread.execute(() -> {
            try {
                complete(fields, request, onBehalfOf, written);
            } catch (IOException | MalformedException | RuntimeException e) {
                LOG.debug("A write is answered without its evidence", e);
            } finally {
                fields.complete(NOTHING);
            }
        });
        return fields.completeOnTimeout(NOTHING, patience.toNanos(), TimeUnit.NANOSECONDS);
    }

    private void complete(
            CompletableFuture<Json.Fields> fields, Request request, Author onBehalfOf, WriteResult written)
            throws IOException, MalformedException {
        LedgerTarget home = new LedgerTarget(request.guard, request.ledgers.indexOf(written.ledger()), false);
        if (fields.isDone() || written.transaction() != null || !proofs.isHere(home)) {
            return;
        }
        Runnable endTurn = traffic.limits().awaitTurn();
        try {
            fields.complete(evidence(home, request, onBehalfOf));
        } finally {
            endTurn.run();
        }
    }

    private Json.Fields evidence(LedgerTarget home, Request request, Author onBehalfOf)
            throws IOException, MalformedException {
        WriteProof proof = proofs.writes().ofRequest(home, onBehalfOf, request.id, request.signatures);
        if (proof == null) {
            return NOTHING;
        }
        Bundle.Part start = proofs.writes().start(home, proof);
        long size =
                Checkpoint.parse(proof.parts().get(0).outcome().checkpoint()).treeSize();
        List<GrowthProof> consistency = new ArrayList<>();
        for (long from : olderSizes(home.shard(), request.since, size)) {
            consistency.add(new GrowthProof(proofs.growth(home, from, size).proof(), null));
        }
        return json -> {
            VerifiedCallResource.write(json, proof, start);
            json.writeArrayFieldStart("consistency");
            for (GrowthProof each : consistency) {
                json.writeRawValue(each.toJson());
            }
            json.writeEndArray();
        };
    }

    /** The sizes that the client may hold when this answer arrives: its other calls have got answers meanwhile. */
    private synchronized NavigableSet<Long> olderSizes(int shard, long since, long size) {
        NavigableSet<Long> recent = recentSizes.computeIfAbsent(shard, unused -> new TreeSet<>());
        if (recent.add(size) && recent.size() > RECENT_SIZES) {
            recent.pollFirst();
        }
        NavigableSet<Long> sizes = new TreeSet<>(recent.tailSet(since));
        sizes.add(since);
        return sizes.subSet(0L, false, size, false);
    }
}
