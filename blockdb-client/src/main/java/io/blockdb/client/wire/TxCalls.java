package io.blockdb.client.wire;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.base.TableName;
import io.blockdb.db.KeyRange;
import io.blockdb.proof.MalformedException;
import io.blockdb.service.Detail;
import io.blockdb.service.Entry;
import io.blockdb.service.Task;
import io.blockdb.service.Written;
import java.io.IOException;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;

/**
 * The calls of one transaction. The server aborts it if it is not ended in time.
 *
 * @param id what the server calls it
 */
public record TxCalls(String id) {
    private static final String PATH = "/api/v1/tx";

    /** Begins a transaction. One whose answer is lost has written nothing, and the server aborts it. */
    public static Call<TxCalls> begin(boolean readOnly) {
        return Request.post(PATH, Request.Repeat.READ, json -> {
                    if (readOnly) {
                        json.writeBooleanField("read_only", true);
                    }
                })
                .reading(begun -> new TxCalls(begun.text("tx_id")));
    }

    private Request request(String action, Request.Repeat repeat, JsonTree.Content body) {
        return Request.post(PATH, repeat, body).segment(id).segment(action);
    }

    /** As {@link EntryCalls#get}. With {@code lock}, it also locks the key. */
    public Call<Entry> get(TableName table, byte[] key, Detail detail, boolean lock) {
        return request("get", Request.Repeat.READ, json -> {
                    begin(json, table, detail.has(Detail.AUTHOR));
                    json.writeStringField("key", Request.base64(key));
                    if (lock) {
                        json.writeBooleanField("for_update", true);
                    }
                })
                .reading(found -> EntryCalls.found(found, table, key, found.number("sequence_number", -1), detail));
    }

    /** A page of a range. */
    public Call<Selection.Page> scan(TableName table, KeyRange range, Detail detail, @Nullable String cursor) {
        return request("scan", Request.Repeat.READ, json -> {
                    begin(json, table, detail.has(Detail.PLACE));
                    bound(json, "from", range.from());
                    bound(json, "to", range.to());
                    if (cursor != null) {
                        json.writeStringField("cursor", cursor);
                    }
                })
                .reading(page -> Selection.read(page, table, detail, true));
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
            json.writeStringField(name, Request.base64(key));
        }
    }

    /** A put or a delete. It is not repeated, because its first attempt could arrive after a later write of the key. */
    public Call<Fields> write(Write write) {
        return request(write.value() == null ? "delete" : "put", Request.Repeat.UNSAFE_WRITE, json -> {
                    json.writeStringField("encoding", "base64");
                    write.to(json);
                })
                .reading(done -> done);
    }

    /** Ends the transaction without writing. */
    public Call<Fields> rollback() {
        return request("rollback", Request.Repeat.READ, json -> {}).reading(done -> done);
    }

    /**
     * Commits. A repeated commit gets the first answer. If none arrives, the state of the transaction decides.
     *
     * @return the entry that records the outcome; empty if nothing was written
     */
    public CompletableFuture<Optional<Written>> commit(Errand errand) {
        Call<Optional<Written>> commit =
                request("commit", Request.Repeat.SAFE_WRITE, json -> {}).reading(TxCalls::committed);
        return errand.send(commit)
                .exceptionallyCompose(failure -> Task.cause(failure) instanceof CallException lost && lost.isInDoubt()
                        ? settle(errand, lost)
                        : CompletableFuture.failedFuture(failure));
    }

    private static Optional<Written> committed(Fields done) throws IOException, MalformedException {
        if (!done.text("state").equals("committed")) {
            throw new IOException("the transaction is " + done.text("state") + ", not committed");
        }
        return recorded(done);
    }

    private static Optional<Written> recorded(Fields done) throws IOException, MalformedException {
        return done.has("sequence_number") ? Optional.of(Writer.written(done, 1)) : Optional.empty();
    }

    /** An open transaction stays in doubt, because the commit may still be on its way. */
    private CompletableFuture<Optional<Written>> settle(Errand errand, CallException lost) {
        record State(String name, String reason, Optional<Written> written) {}
        Call<State> state = Request.get(PATH)
                .segment(id)
                .reading(found -> new State(found.text("state"), found.text("reason", ""), recorded(found)));
        return errand.send(state).handle((found, unanswered) -> switch (unanswered == null ? found.name() : "open") {
            case "committed" -> found.written();
            case "aborted" ->
                throw new CompletionException(
                        new CallException(lost.request(), errand.server(), Problem.aborted(found.reason())));
            default -> throw new CompletionException(lost);
        });
    }
}
