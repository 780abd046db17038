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
 * Sends writes so that they are safe to repeat. Puts to write-once tables are so by themselves. Any other write gets an
 * idempotency key, which adds an entry to the ledger.
 *
 * <p>Threading: any thread.
 */
public final class IdempotentWriter {
    /** The policy of a table never changes. A table that does not exist yet may still get either one. */
    private final Map<TableName, TablePolicy> policies = new ConcurrentHashMap<>();

    private volatile boolean mayList = true;

    /** A writer that knows only the table {@code default}. */
    public IdempotentWriter() {
        policies.put(TableName.DEFAULT, TablePolicy.WRITE_ONCE);
    }

    /** Remembers the policy of a table that exists. */
    public void learn(TableName table, TablePolicy policy) {
        policies.put(table, policy);
    }

    /**
     * The call that writes all or nothing.
     *
     * @param asBatch whether even a single write goes as a batch, whose refusal names the operation
     */
    public static ApiCall<WriteResult> call(List<Write> writes, Author onBehalfOf, boolean asBatch) {
        Write first = writes.get(0);
        ApiRequest request;
        // A proxy could turn this key in a path into another one. A batch has its keys in the body.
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

    /** Reads where entries were written. A batch has their sequences in its results. */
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
     * Sends the {@link #call} of some writes.
     *
     * @param key an idempotency key, or null to make one if it is needed
     */
    public <T> CompletableFuture<T> send(
            CancellableOperation operation, ApiCall<T> call, List<Write> writes, @Nullable String key) {
        return (key == null ? needKey(operation, writes) : CompletableFuture.completedFuture(false))
                .thenCompose(needed -> {
                    call.request().named(needed ? operation.transport().newIdempotencyKey() : key);
                    return operation.send(call);
                })
                .exceptionallyCompose(failure -> decided(operation, fitting(Task.cause(failure), writes), writes));
    }

    /** A refusal of an operation that was not sent is about another request, so it says nothing about this one. */
    private static Throwable fitting(Throwable failure, List<Write> writes) {
        if (failure instanceof CallException refusal && refusal.problem() != null) {
            for (int number : refusal.problem().operations()) {
                if (number < 0 || number >= writes.size()) {
                    String message = "the server refuses operation " + number + ", but only the operations 0 to "
                            + (writes.size() - 1) + " were sent";
                    return new CallException(CallException.Kind.MALFORMED, refusal.request(), message, refusal)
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
            // A condition that held may fail when the write is repeated, because of the write itself.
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
            } else if (Task.cause(failure) instanceof CallException refusal
                    && refusal.problem() != null
                    && !refusal.is(ErrorCode.UNAUTHORIZED)) {
                mayList = !refusal.is(ErrorCode.FORBIDDEN);
            } else {
                throw new CompletionException(Task.cause(failure));
            }
            return writes.stream().anyMatch(write -> policies.get(write.table()) != TablePolicy.WRITE_ONCE);
        });
    }

    /**
     * Resolves the one ambiguous refusal: a write-once key exists, but an earlier attempt may have written it. A caller
     * who may read gets the first commit if the value is the same. So if the key can be read, nothing was written.
     */
    private static <T> CompletableFuture<T> decided(
            CancellableOperation operation, Throwable failure, List<Write> writes) {
        if (!(failure instanceof CallException refusal)
                || !refusal.isInDoubt()
                || !refusal.is(ErrorCode.DUPLICATE_KEY)) {
            return CompletableFuture.failedFuture(failure);
        }
        List<Integer> numbers = Objects.requireNonNull(refusal.problem()).operations();
        Write write = writes.get(numbers.isEmpty() ? 0 : numbers.get(0));
        ApiRequest get = EntryCalls.get(write.table(), write.key(), null, EntryDetail.VALUE)
                .request();
        return operation
                .send(ApiCall.of(get, response -> true).orEmpty(ErrorCode.NOT_FOUND, ErrorCode.ERASED))
                .handle((readable, unreadable) -> refusal.inDoubt(unreadable != null))
                .thenCompose(CompletableFuture::failedFuture);
    }
}
