package io.blockdb.client.wire;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.db.KeyRange;
import io.blockdb.proof.MalformedException;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryDetail;
import io.blockdb.service.Task;
import io.blockdb.service.WriteResult;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Builds the API calls of one interactive transaction, which the server aborts if it does not end in time.
 *
 * @param id the transaction's id, assigned by the server
 */
public record TxCalls(String id) {
    private static final String PATH = "/api/v1/tx";

    /**
     * Begins a transaction. This is safe to retry: if the response is lost, the orphaned transaction has written
     * nothing, and times out.
     *
     * @param nonce a suffix for the transaction's id, or null for none
     */
    public static ApiCall<TxCalls> begin(boolean readOnly, @Nullable String nonce, Author onBehalfOf) {
        return ApiRequest.post(PATH, ApiRequest.Idempotency.READ, json -> {
                    if (readOnly) {
                        json.writeBooleanField("read_only", true);
                    }
                    if (nonce != null) {
                        json.writeStringField("nonce", nonce);
                    }
                    ApiRequest.write(json, onBehalfOf);
                })
                .reading(begun -> new TxCalls(begun.text("tx_id")));
    }

    private ApiRequest request(String action, ApiRequest.Idempotency repeat, JsonTree.Content body) {
        return ApiRequest.post(PATH, repeat, body).segment(id).segment(action);
    }

    /**
     * Reads a key within the transaction, and locks it for update if {@code lock} is set. The server responds with an
     * error if the key is absent, or if its value was erased.
     */
    public ApiCall<Entry> get(TableName table, byte[] key, EntryDetail detail, boolean lock) {
        return request("get", ApiRequest.Idempotency.READ, json -> {
                    begin(json, table, detail.has(EntryDetail.AUTHOR));
                    json.writeStringField("key", ApiRequest.base64(key));
                    if (lock) {
                        json.writeBooleanField("for_update", true);
                    }
                })
                .reading(found -> EntryCalls.found(found, table, key, found.number("sequence_number", -1), detail));
    }

    /** Reads one page of a key range within the transaction. */
    public ApiCall<PagedQuery.Page> scan(TableName table, KeyRange range, EntryDetail detail, @Nullable String cursor) {
        return request("scan", ApiRequest.Idempotency.READ, json -> {
                    begin(json, table, detail.has(EntryDetail.PLACE));
                    bound(json, "from", range.from());
                    bound(json, "to", range.to());
                    if (cursor != null) {
                        json.writeStringField("cursor", cursor);
                    }
                })
                .reading(page -> PagedQuery.read(page, table, detail, true));
    }

    private static void begin(JsonGenerator json, TableName table, boolean authors) throws IOException {
        json.writeStringField("table", table.toString());
        json.writeStringField("encoding", "base64");
        if (authors) {
            json.writeBooleanField("authors", true);
        }
    }

    private static void bound(JsonGenerator json, String name, byte @Nullable [] key) throws IOException {
        if (key != null) {
            json.writeStringField(name, ApiRequest.base64(key));
        }
    }

    /**
     * Adds a put or a delete to the transaction. It is not retried once it may have been sent, because a delayed first
     * attempt could then overwrite a later write of the same key.
     */
    public ApiCall<ResponseFields> write(Write write) {
        return request(write.value() == null ? "delete" : "put", ApiRequest.Idempotency.UNSAFE_WRITE, json -> {
                    json.writeStringField("encoding", "base64");
                    write.to(json);
                })
                .reading(done -> done);
    }

    /** Rolls the transaction back. */
    public ApiCall<ResponseFields> rollback() {
        return request("rollback", ApiRequest.Idempotency.READ, json -> {}).reading(done -> done);
    }

    /**
     * Commits the transaction. This is safe to retry, because the server repeats its first response. If the outcome is
     * still unknown after the retries, the transaction's state is queried.
     *
     * @param convert converts the result while the response is parsed, so that a malformed result leaves the commit in
     *     doubt
     * @return the position of the entry that records the commit; empty if the transaction wrote nothing
     */
    public <T> CompletableFuture<Optional<T>> commit(CancellableOperation operation, Function<WriteResult, T> convert) {
        ApiCall<Optional<T>> commit = request("commit", ApiRequest.Idempotency.SAFE_WRITE, json -> {})
                .reading(done -> committed(done).map(convert));
        return operation
                .send(commit)
                .exceptionallyCompose(
                        failure -> Task.cause(failure) instanceof CallException inDoubt && inDoubt.isInDoubt()
                                ? resolveOutcome(operation, inDoubt, convert)
                                : CompletableFuture.failedFuture(failure));
    }

    private static Optional<WriteResult> committed(ResponseFields done) throws IOException, MalformedException {
        if (!done.text("state").equals("committed")) {
            throw new IOException("the transaction is " + done.text("state") + ", not committed");
        }
        return recorded(done);
    }

    private static Optional<WriteResult> recorded(ResponseFields done) throws IOException, MalformedException {
        return done.has("sequence_number") ? Optional.of(IdempotentWriter.written(done, 1)) : Optional.empty();
    }

    /**
     * Resolves an in-doubt commit by querying the transaction's state. If the transaction is still open, or the query
     * fails, the outcome stays unknown, because the commit request may still be in transit.
     */
    private <T> CompletableFuture<Optional<T>> resolveOutcome(
            CancellableOperation operation, CallException inDoubt, Function<WriteResult, T> convert) {
        record State<W>(String name, String reason, Optional<W> written) {}
        ApiCall<State<T>> state = ApiRequest.get(PATH)
                .segment(id)
                .reading(found -> new State<>(
                        found.text("state"),
                        found.text("reason", ""),
                        recorded(found).map(convert)));
        return operation.send(state).handle((found, unanswered) -> switch (unanswered == null ? found.name() : "open") {
            case "committed" -> found.written();
            case "aborted" ->
                throw new CompletionException(
                        new CallException(inDoubt.request(), operation.server(), ApiProblem.aborted(found.reason())));
            default -> throw new CompletionException(inDoubt);
        });
    }
}
