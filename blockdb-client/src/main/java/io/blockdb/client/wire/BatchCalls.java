package io.blockdb.client.wire;

import io.blockdb.base.TableName;
import io.blockdb.proof.Bundle;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.ShardLayout;
import io.blockdb.service.ErrorCode;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Builds the API calls that list the keys which were written together with an entry. No result is verified. */
public final class BatchCalls {
    private BatchCalls() {}

    /** A key that a batch has put or deleted. */
    public record Written(TableName table, byte[] key) {}

    /**
     * Up to 100 of a batch's writes in one ledger.
     *
     * @param transaction the id of the batch's transaction; null for a plain batch
     * @param lastSequence the sequence number of the last of {@code keys}
     * @param count the number of writes that the caller may see
     * @param withheld whether the batch also has writes that the caller may not see
     */
    public record Listing(
            @Nullable String transaction, List<Written> keys, long lastSequence, long count, boolean withheld) {}

    /** Lists the batch that has the entry with a sequence number, without its first {@code skip} writes. */
    public static ApiCall<Listing> listing(long sequence, long skip) {
        return ApiRequest.get("/api/v1/ledger/batch")
                .with("encoding", "base64")
                .with("sequence", sequence)
                .with("skip", skip)
                .reading(batch -> new Listing(
                        batch.textOrNull("tx_id"),
                        batch.objects(
                                "entries", each -> new Written(TableName.of(each.text("table")), each.bytes("key"))),
                        batch.objects("entries", each -> each.count("sequence_number")).stream()
                                .reduce(sequence, Math::max),
                        batch.count("count"),
                        batch.isTrue("withheld")));
    }

    /** Lists the keys that a transaction wrote in all shards; empty unless the caller may see them all. */
    public static ApiCall<Optional<List<Written>>> ofAllShards(String transaction) {
        return ProofCalls.USUAL
                .bundle(transaction)
                .<List<Written>>map(bundle -> {
                    List<Written> keys = new ArrayList<>();
                    for (Bundle.Part part : bundle.parts()) {
                        for (byte[] entry : part.entries()) {
                            EntryLeaf leaf = EntryLeaf.parse(entry, 0, entry.length);
                            keys.add(new Written(leaf.table(), leaf.key()));
                        }
                    }
                    return keys;
                })
                .orEmpty(ErrorCode.FORBIDDEN, ErrorCode.NOT_FOUND);
    }

    /** Requests the shard layout, which has the id of each shard's ledger. The result is empty without shards. */
    public static ApiCall<Optional<ShardLayout>> layout() {
        return ProofCalls.USUAL
                .layout()
                .map(receipt -> receipt.isEmpty() ? Optional.empty() : Optional.of(ShardLayout.of(receipt.get())));
    }
}
