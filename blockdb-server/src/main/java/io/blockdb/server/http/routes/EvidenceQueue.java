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
 * Builds the proof of a committed write (its evidence), for inclusion in the write's response. Without shards, one
 * thread processes the waiting writes in turn. The checkpoint that is signed for the first write covers all that are
 * waiting, so the others need neither a thread nor a signature of their own.
 *
 * <p>The write has already committed, so a failure here never fails its request. A client that gets no proof requests
 * one from {@code ledger/written}, which also reports the cause of a failure.
 *
 * <p>Threading: thread-safe.
 */
final class EvidenceQueue {
    private static final Logger LOG = LoggerFactory.getLogger(EvidenceQueue.class);
    private static final Json.Fields NOTHING = json -> {};
    private static final int RECENT_SIZES = 4;
    private static final Duration BATCH_WAIT_MAX = Duration.ofMillis(10);

    private final ProofService proofs;
    private final SharedPortResources traffic;

    /** How long a response waits for its proof before it is sent without one. */
    private final Duration proofTimeout;

    private final Executor signing;

    /**
     * The queue for proofs that need other members' signatures. It is separate, so that a slow member delays only the
     * clients that ask for such signatures.
     */
    private final Executor cosigning;

    /**
     * The executor for a sharded database. There, checking each caller's permissions takes a network round trip, so the
     * proofs are built in parallel.
     */
    private final Executor parallel;

    /**
     * For each shard, the tree sizes of the newest checkpoints that were sent in responses. Guarded by this object's
     * monitor.
     */
    private final Map<Integer, NavigableSet<Long>> recentSizes = new HashMap<>();

    /**
     * A client's request for the proof of its write.
     *
     * @param id the write's idempotency key
     * @param signatures the number of member signatures that the checkpoint must have
     * @param since the tree size of the checkpoint that the client has; 0 if it has none
     */
    @SuppressWarnings("ArrayRecordComponent") // Instances are never compared.
    record Request(AccessGuard guard, List<String> ledgers, byte[] id, int signatures, long since) {
        /**
         * Parses the query parameters {@code _signatures} and {@code _since}, and returns null if no proof is
         * requested. Older servers ignore these parameters, because they begin with an underscore.
         */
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
        this.proofTimeout = config.get(ServerSettings.REQUEST_TIMEOUT).dividedBy(10);
        this.signing = batching(traffic.threads());
        this.parallel = new WriteResponseExecutor(traffic.threads(), config.get(ServerSettings.THREADS_MAX) / 2);
        this.cosigning = batching(traffic.threads());
    }

    private static Executor batching(Executor threads) {
        return new BatchingExecutor(new WriteResponseExecutor(threads, 1), BATCH_WAIT_MAX, System::nanoTime);
    }

    /**
     * Queues the building of a write's proof. The future completes with the extra fields for the response, which are
     * empty if the proof is unavailable or takes too long.
     */
    CompletableFuture<Json.Fields> submit(Request request, Author onBehalfOf, WriteResult written) {
        CompletableFuture<Json.Fields> fields = new CompletableFuture<>();
        Executor executor = request.ledgers.size() > 1 ? parallel : request.signatures > 1 ? cosigning : signing;
        executor.execute(() -> {
            try {
                complete(fields, request, onBehalfOf, written);
            } catch (IOException | MalformedException | RuntimeException e) {
                LOG.debug("A write is answered without its evidence", e);
            } finally {
                fields.complete(NOTHING);
            }
        });
        return fields.completeOnTimeout(NOTHING, proofTimeout.toNanos(), TimeUnit.NANOSECONDS);
    }

    private void complete(
            CompletableFuture<Json.Fields> fields, Request request, Author onBehalfOf, WriteResult written)
            throws IOException, MalformedException {
        LedgerTarget home = new LedgerTarget(request.guard, request.ledgers.indexOf(written.ledger()), false);
        if (fields.isDone() || written.transaction() != null || !proofs.isHere(home)) {
            return;
        }
        Runnable releasePermit = traffic.limits().awaitTurn();
        try {
            fields.complete(evidence(home, request, onBehalfOf));
        } finally {
            releasePermit.run();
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

    /**
     * Returns the tree sizes from which the client may need a consistency proof to {@code size}. They are
     * {@code since}, the size of the client's own checkpoint, and the newer sizes that the client's concurrent calls
     * may have received meanwhile. Also records {@code size} for later calls.
     */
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
