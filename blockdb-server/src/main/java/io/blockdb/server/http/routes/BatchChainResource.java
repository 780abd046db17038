package io.blockdb.server.http.routes;

import io.blockdb.base.TableName;
import io.blockdb.db.Condition;
import io.blockdb.db.WriteBatch;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.http.HttpForwarder;
import io.blockdb.server.http.HttpReplies;
import io.blockdb.server.http.ProblemMapper;
import io.blockdb.server.http.RequestBodyReader;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.RouteAccess;
import io.blockdb.server.http.json.HttpProblem;
import io.blockdb.server.http.json.WriteRequest;
import io.blockdb.server.node.Node;
import io.blockdb.server.security.GuardedStore;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.ReadPoint;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.service.Task;
import io.blockdb.service.WriteResult;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;

/**
 * Writes batches in order, each only after the one before it, and lets them share their syncs.
 *
 * <p>All batches are handed in at once. Each has the condition that the last put of its predecessor has the sequence
 * that it gets if nobody else writes. So a refusal, another writer or a change of the order ends the chain, and leaves
 * no hole.
 *
 * <p>Threading: any thread.
 */
record BatchChainResource(Node node, Executor answers, ServerConfig config, Duration timeout) {

    private static final Set<ErrorCode> IN_DOUBT =
            Set.of(ErrorCode.OUTCOME_UNKNOWN, ErrorCode.DEADLINE, ErrorCode.INTERNAL);

    private record Key(TableName table, ByteBuffer bytes) {}

    List<Route> routes() {
        return List.of(new Route(
                HandlerType.POST, "/api/v1/batches", RouteAccess.WRITE, RequestBodyReader.first(config, this::write)));
    }

    private void write(Context ctx) throws IOException {
        if (WriteResource.requestId(ctx) != null) {
            throw HttpProblem.invalid("this path takes no Idempotency-Key: give the first batch a condition instead");
        }
        List<WriteRequest> requests = WriteRequest.batches(RequestBodyReader.of(ctx), config);
        GuardedStore store = LedgerResolver.store(ctx);
        List<String> ledgers = store.ledgers();
        boolean sharded = ledgers.size() > 1;
        String leader = sharded ? "" : node.otherLeader(ledgers.get(0));
        CompletableFuture<StoreSnapshot> now = store.read(ReadPoint.NOW);
        CompletableFuture<long[]> written = Task.after(now, answers, () -> {
            List<CompletableFuture<WriteResult>> writes =
                    chain(store, requests, sharded ? 0 : now.join().entries()).stream()
                            .limit(sharded ? 1 : requests.size())
                            .map(batch -> store.writeOnce(batch, Runnable::run))
                            .toList();
            return CompletableFuture.allOf(writes.toArray(CompletableFuture<?>[]::new))
                    .handleAsync((done, failure) -> sequences(writes), answers);
        });
        CompletableFuture<long[]> limited = written.orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                        failure instanceof TimeoutException ? ProblemMapper.late(timeout.toMillis()) : failure));
        HttpReplies.when(ctx, limited, sequences -> {
            if (!leader.isEmpty()) {
                ctx.header(HttpForwarder.LEADER, leader);
            }
            HttpReplies.success(ctx, json -> {
                json.writeFieldName("sequence_numbers");
                json.writeArray(sequences, 0, sequences.length);
            });
        });
    }

    /** @param first the sequence of the ledger's next entry */
    private static List<WriteBatch> chain(GuardedStore store, List<WriteRequest> requests, long first)
            throws IOException {
        List<WriteBatch> batches = new ArrayList<>();
        Map<Key, Condition> written = new HashMap<>();
        Condition last = null;
        long sequence = first;
        for (WriteRequest request : requests) {
            WriteBatch batch = new WriteBatch().onBehalfOf(request.onBehalfOf());
            List<Condition> conditions = new ArrayList<>(last == null ? List.of() : List.of(last));
            Condition earlier = null;
            for (WriteRequest.Write write : request.operations()) {
                WriteResource.add(store, batch, write);
                last = write.value() == null
                        ? new Condition.Absent(write.table(), write.key())
                        : new Condition.Unchanged(write.table(), write.key(), sequence);
                sequence++;
                earlier = written.put(new Key(write.table(), ByteBuffer.wrap(write.key())), last);
                if (earlier != null && !batches.isEmpty()) {
                    conditions.add(earlier);
                }
            }
            // Another writer can push an earlier put of the same key to the expected sequence.
            if (earlier != null || last instanceof Condition.Absent) {
                throw HttpProblem.invalid("batch " + batches.size()
                        + " must end with a put of a key that the request has not written before");
            }
            conditions.addAll(batch.conditions());
            batches.add(batch.withConditions(conditions));
        }
        return batches;
    }

    /** Where the written batches begin. Fails if there is none, or if that is not known. */
    private static long[] sequences(List<CompletableFuture<WriteResult>> writes) {
        return IntStream.range(0, writes.size())
                .takeWhile(i -> i == 0 || mayBeWritten(writes.get(i)))
                .mapToLong(i -> writes.get(i).join().commit().sequence())
                .toArray();
    }

    private static boolean mayBeWritten(CompletableFuture<WriteResult> write) {
        return write.handle((done, failure) -> failure == null || IN_DOUBT.contains(ErrorCode.of(failure)))
                .join();
    }
}
