package io.blockdb.client.wire;

import io.blockdb.base.LedgerId;
import io.blockdb.base.TableName;
import io.blockdb.db.Erasure;
import io.blockdb.service.ErrorCode;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Builds the API calls that list the erasures of one ledger.
 *
 * @param ledger the ledger; null for a database without shards
 * @param pendingOnly whether to list only the erasures whose bytes have not been removed yet
 */
public record ErasureList(@Nullable LedgerId ledger, boolean pendingOnly) {
    private static final int LIMIT = 1_000;

    /**
     * One page of erasures.
     *
     * @param cursor the cursor for the next page; null on the last page
     */
    public record Page(List<Erasure> erasures, @Nullable String cursor) {}

    /**
     * Requests the first page of erasures. The result is empty if the server cannot paginate, as up to release 0.3.0,
     * in which case use {@link #whole}.
     */
    public ApiCall<Optional<Page>> first() {
        return call(LIMIT, null).orEmpty(ErrorCode.INVALID);
    }

    /** Requests the page of erasures that follows a cursor. */
    public ApiCall<Page> next(String cursor) {
        return call(LIMIT, cursor);
    }

    /** Requests all erasures in one response, for a server that cannot paginate. */
    public ApiCall<Page> whole() {
        return call(null, null);
    }

    private ApiCall<Page> call(@Nullable Integer limit, @Nullable String cursor) {
        return ApiRequest.get("/api/v1/erasures")
                .with("pending", pendingOnly)
                .with("limit", limit)
                .with("cursor", cursor)
                .reading(page -> {
                    String next = page.textOrNull("cursor");
                    if (next != null && next.equals(cursor)) {
                        throw new IOException("the listing makes no progress: the server returned the same cursor");
                    }
                    return new Page(page.objects("erasures", ErasureList::erasure), next);
                })
                .in(ledger);
    }

    private static Erasure erasure(ResponseFields each) throws IOException {
        return new Erasure(
                each.count("sequence_number"),
                each.count("erased_sequence"),
                TableName.of(each.text("table")),
                each.bytes("key"),
                each.text("reason"),
                each.text("author", ""),
                each.count("timestamp"),
                each.isTrue("pending"));
    }
}
