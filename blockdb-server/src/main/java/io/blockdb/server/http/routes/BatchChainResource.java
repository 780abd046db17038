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
 * The route that pipelines several batches: they commit in order, each only if its predecessor has, and they can share
 * fsyncs.
 *
 * <p>All batches are submitted at once. The server predicts the sequence number of each batch's last put, assuming that
 * no other client writes. The next batch has the precondition that the put got exactly that number. A rejected batch, a
 * concurrent writer or a reordering therefore ends the chain, so that the written batches are always a prefix of the
 * request. With shards, only the first batch is written.
 *
 * <p>Threading: thread-safe.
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

    /**
     * Builds the batches, each with the preconditions that chain it to the earlier ones.
     *
     * @param firstSequence the sequence number that the ledger's next entry will get
     */
    private static List<WriteBatch> chain(GuardedStore store, List<WriteRequest> requests, long firstSequence)
            throws IOException {
        List<WriteBatch> batches = new ArrayList<>();
        Map<Key, Condition> written = new HashMap<>();
        Condition last = null;
        long sequence = firstSequence;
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
            // The last operation must put a key that the request has not written before. Otherwise a concurrent write
            // could shift an earlier put of that key to the predicted sequence, and so satisfy the next batch's
            // condition.
            if (earlier != null || last instanceof Condition.Absent) {
                throw HttpProblem.invalid("batch " + batches.size()
                        + " must end with a put of a key that the request has not written before");
            }
            conditions.addAll(batch.conditions());
            batches.add(batch.withConditions(conditions));
        }
        return batches;
    }

    /**
     * Returns the first sequence number of each batch in the written prefix of the chain. Throws if the first batch has
     * failed, or if the prefix ends at a batch whose outcome is unknown.
     */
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
