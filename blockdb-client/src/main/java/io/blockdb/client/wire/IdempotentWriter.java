package io.blockdb.client.wire;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.db.Commit;
import io.blockdb.db.TablePolicy;
import io.blockdb.proof.MalformedException;
import io.blockdb.service.BlockRef;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.Task;
import io.blockdb.service.WriteResult;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Sends writes so that they are safe to retry. Plain puts to write-once tables are idempotent by themselves. Every
 * other write gets an idempotency key, which costs an additional ledger entry.
 *
 * <p>Thread-safe.
 */
public final class IdempotentWriter {
    /**
     * A cache of the policies of existing tables, which never change. A table that does not exist yet is not cached,
     * because it could still get either policy.
     */
    private final Map<TableName, TablePolicy> policies = new ConcurrentHashMap<>();

    private volatile boolean mayList = true;

    /** Creates a writer that initially has only the policy of the table {@code default}. */
    public IdempotentWriter() {
        policies.put(TableName.DEFAULT, TablePolicy.WRITE_ONCE);
    }

    /** Caches the policy of an existing table. */
    public void learn(TableName table, TablePolicy policy) {
        policies.put(table, policy);
    }

    /**
     * Builds the call that commits writes atomically, using the put, delete or batch route.
     *
     * @param asBatch whether to use the batch route even for a single write, so that a rejection names the operation
     */
    public static ApiCall<WriteResult> call(List<Write> writes, Author onBehalfOf, boolean asBatch) {
        Write first = writes.get(0);
        ApiRequest request;
        // A proxy could alter this key in a delete's URL path by merging slashes. A batch has its keys in the body.
        boolean unsafeInPath = first.value() == null && ApiRequest.hasAdjacentSlashes(first.key());
        if (asBatch || unsafeInPath || writes.size() > 1 || first.expected() != null) {
            request = ApiRequest.post("/api/v1/batch", ApiRequest.Idempotency.SAFE_WRITE, json -> {
                batch(json, writes);
                ApiRequest.write(json, onBehalfOf);
            });
        } else if (first.value() == null) {
            request = ApiRequest.delete("/api/v1/keys", ApiRequest.Idempotency.SAFE_WRITE)
                    .key(first.table(), first.key())
                    .with(onBehalfOf);
        } else {
            request = ApiRequest.post("/api/v1/put", ApiRequest.Idempotency.SAFE_WRITE, json -> {
                json.writeStringField("encoding", "base64");
                first.to(json);
                ApiRequest.write(json, onBehalfOf);
            });
        }
        return request.reading(done -> written(done, writes.size()));
    }

    static void batch(JsonGenerator json, List<Write> writes) throws IOException {
        json.writeStringField("encoding", "base64");
        json.writeArrayFieldStart("operations");
        for (Write write : writes) {
            json.writeStartObject();
            if (write.value() == null) {
                json.writeStringField("type", "delete");
            }
            write.to(json);
            json.writeEndObject();
        }
        json.writeEndArray();
    }

    /**
     * Parses the position of a write from its response. For a batch, the first sequence number is taken from the array
     * of results.
     */
    static WriteResult written(ResponseFields done, int entries) throws IOException, MalformedException {
        List<ResponseFields> results = done.objectsIfAny("results", result -> result);
        long sequence = (results.isEmpty() ? done : results.get(0)).count("sequence_number");
        BlockRef place = EntryCalls.place(done);
        return new WriteResult(
                new Commit(
                        sequence,
                        entries,
                        place.height(),
                        place.blockHash(),
                        place.timestamp(),
                        done.isTrue("existing")),
                done.text("ledger_id", ""),
                done.textOrNull("tx_id"));
    }

    /**
     * Sends a write, with an idempotency key if it needs one.
     *
     * @param call the result of {@link #call} for {@code writes}
     * @param key the idempotency key, or null to generate one if needed
     */
    public <T> CompletableFuture<T> send(
            CancellableOperation operation, ApiCall<T> call, List<Write> writes, @Nullable String key) {
        return (key == null ? needKey(operation, writes) : CompletableFuture.completedFuture(false))
                .thenCompose(needed -> {
                    call.request().named(needed ? operation.transport().newIdempotencyKey() : key);
                    return operation.send(call);
                })
                .exceptionallyCompose(failure ->
                        resolveDuplicateKey(operation, checkRejectedOperations(Task.cause(failure), writes), writes));
    }

    /**
     * Checks that a rejection names only operations that were sent, and returns the failure to report. A rejection that
     * names others must be for another request, so the outcome of this write is then unknown.
     */
    private static Throwable checkRejectedOperations(Throwable failure, List<Write> writes) {
        if (failure instanceof CallException rejection && rejection.problem() != null) {
            for (int number : rejection.problem().operations()) {
                if (number < 0 || number >= writes.size()) {
                    String message = "the server refuses operation " + number + ", but only the operations 0 to "
                            + (writes.size() - 1) + " were sent";
                    return new CallException(CallException.Kind.MALFORMED, rejection.request(), message, rejection)
                            .inDoubt(true);
                }
            }
        }
        return failure;
    }

    private CompletableFuture<Boolean> needKey(CancellableOperation operation, List<Write> writes) {
        boolean unknown = false;
        for (Write write : writes) {
            TablePolicy policy = policies.get(write.table());
            // A conditional write needs a key: its retry would fail the condition if the first attempt has committed.
            if (!write.isPlain() || policy == TablePolicy.VERSIONED) {
                return CompletableFuture.completedFuture(true);
            }
            unknown |= policy == null;
        }
        if (!unknown || !mayList) {
            return CompletableFuture.completedFuture(unknown);
        }
        return operation.send(EntryCalls.tables(null, false)).handle((listed, failure) -> {
            if (failure == null) {
                listed.tables()
                        .forEach(
                                table -> learn(table.info().name(), table.info().policy()));
            } else if (Task.cause(failure) instanceof CallException rejection
                    && rejection.problem() != null
                    && !rejection.is(ErrorCode.UNAUTHORIZED)) {
                mayList = !rejection.is(ErrorCode.FORBIDDEN);
            } else {
                throw new CompletionException(Task.cause(failure));
            }
            return writes.stream().anyMatch(write -> policies.get(write.table()) != TablePolicy.WRITE_ONCE);
        });
    }

    /**
     * Determines whether a write is still in doubt after its retry was rejected as a duplicate key. An earlier attempt
     * may itself have written that key. The returned future always fails.
     *
     * <p>A caller with read permission would have got the original commit for an identical value. So if a get of the
     * key is permitted, the stored value differs and nothing was written.
     */
    private static <T> CompletableFuture<T> resolveDuplicateKey(
            CancellableOperation operation, Throwable failure, List<Write> writes) {
        if (!(failure instanceof CallException rejection)
                || !rejection.isInDoubt()
                || !rejection.is(ErrorCode.DUPLICATE_KEY)) {
            return CompletableFuture.failedFuture(failure);
        }
        List<Integer> indexes = Objects.requireNonNull(rejection.problem()).operations();
        Write write = writes.get(indexes.isEmpty() ? 0 : indexes.get(0));
        ApiRequest get = EntryCalls.get(write.table(), write.key(), null, EntryDetail.VALUE)
                .request();
        return operation
                .send(ApiCall.of(get, response -> true).orEmpty(ErrorCode.NOT_FOUND, ErrorCode.ERASED))
                .handle((readable, unreadable) -> rejection.inDoubt(unreadable != null))
                .thenCompose(CompletableFuture::failedFuture);
    }
}
