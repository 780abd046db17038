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
 * Builds the API calls that write several batches, or read several keys, in one round trip. A server may process only a
 * prefix of the items. Each result is empty if the server lacks the route.
 */
public final class BulkCalls {

    private BulkCalls() {}

    /** Writes that commit atomically, and the end user on whose behalf they are made. */
    public record Batch(List<Write> writes, Author onBehalfOf) {}

    /** The result of a lookup, which covers the first {@code count} requested keys. An absent key has no entry. */
    public record Found(List<Entry> entries, int count) {}

    /**
     * Writes batches in order. The result has the first sequence number of each batch that was written. The call is
     * retried without an idempotency key, so the first batch must have a condition that fails if it is repeated.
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
                .map(sequences -> sequences.subList(0, checkedCount(sequences.size(), batches)))
                .orEmptyIf(ApiProblem::isUnknownRoute);
    }

    /**
     * Reads several distinct keys of one table.
     *
     * @param at the point in time, as in {@link EntryCalls}; null for the present
     */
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
                        checkedCount(page.count("count"), keys)))
                .orEmptyIf(ApiProblem::isUnknownRoute);
    }

    private static int checkedCount(long done, List<?> requested) throws IOException {
        if (done < 1 || done > requested.size()) {
            throw new IOException("expected 1 to " + requested.size() + " results, found " + done);
        }
        return (int) done;
    }
}
