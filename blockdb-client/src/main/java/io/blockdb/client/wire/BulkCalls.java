package io.blockdb.client.wire;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.service.Entry;
import io.blockdb.service.EntryDetail;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Calls that save round trips. A server may do only the first part of one. The result is empty if it lacks the route.
 */
public final class BulkCalls {

    private BulkCalls() {}

    /** Writes that are carried out together or not at all. */
    public record Batch(List<Write> writes, Author onBehalfOf) {}

    /** The entries of the first {@code count} keys. An absent key has none. */
    public record Found(List<Entry> entries, int count) {}

    /**
     * Writes batches in order, and returns where each written one begins. A condition must keep the first from being
     * repeated.
     */
    public static ApiCall<Optional<List<Long>>> batches(List<Batch> batches) {
        ApiRequest request = ApiRequest.post("/api/v1/batches", ApiRequest.Idempotency.SAFE_WRITE, json -> {
            json.writeArrayFieldStart("batches");
            for (Batch batch : batches) {
                json.writeStartObject();
                IdempotentWriter.batch(json, batch.writes());
                ApiRequest.write(json, batch.onBehalfOf());
                json.writeEndObject();
            }
            json.writeEndArray();
        });
        return request.reading(done -> done.items("sequence_numbers", Long.class))
                .map(sequences -> sequences.subList(0, part(sequences.size(), batches)))
                .orEmptyIf(ApiProblem::isUnknownRoute);
    }

    /** Reads distinct keys of a table, at a moment as in {@link EntryCalls}. */
    public static ApiCall<Optional<Found>> lookup(TableName table, List<byte[]> keys, @Nullable Object at) {
        byte[] body = keys.stream()
                .map(key -> '"' + ApiRequest.base64(key) + '"')
                .toList()
                .toString()
                .getBytes(UTF_8);
        return new ApiRequest("POST", "/api/v1/lookup", body, ApiRequest.Idempotency.READ)
                .with("table", table)
                .with("encoding", "base64")
                .at(at)
                .reading(page -> new Found(
                        PagedQuery.read(page, table, EntryDetail.VALUE, false).entries(),
                        part(page.count("count"), keys)))
                .orEmptyIf(ApiProblem::isUnknownRoute);
    }

    private static int part(long done, List<?> asked) throws IOException {
        if (done < 1 || done > asked.size()) {
            throw new IOException("expected 1 to " + asked.size() + " results, found " + done);
        }
        return (int) done;
    }
}
