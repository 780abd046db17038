package io.blockdb.server.feed;

import io.blockdb.base.TableName;
import io.blockdb.db.LedgerFeed;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.StoredValue;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A ledger entry with the fields that a change stream event needs. Cluster members send this record to each other. Its
 * arrays must not be modified.
 *
 * @param block the {@link EventId#shortHash} of the entry's block
 * @param value null for a delete, and if the value is erased, withheld or not requested
 * @param erasure the sequence of the erasure if the value was requested but is erased (see
 *     {@link LedgerFeed#erasedBy}); otherwise null
 */
public record FeedEntry(
        long sequence,
        long height,
        long block,
        long timestamp,
        TableName table,
        byte[] key,
        boolean put,
        byte @Nullable [] value,
        @Nullable Long erasure,
        long expiresAt,
        String author) {
    private static final int OVERHEAD = 256;

    /** Reads the entry at an index in a block, given its already parsed leaf. */
    static FeedEntry read(LedgerFeed feed, LedgerBlock block, int index, EntryLeaf leaf, boolean withValue)
            throws IOException {
        long sequence = block.header().firstSequence() + index;
        TableName table = leaf.table();
        boolean put = leaf.kind() == EntryLeaf.KIND_PUT;
        StoredValue stored = withValue && put && !table.isWithheld() ? block.value(index) : null;
        return new FeedEntry(
                sequence,
                block.header().height(),
                EventId.shortHash(block.hash()),
                block.header().timestamp(),
                table,
                leaf.key(),
                put,
                stored == null || stored.isErased() ? null : stored.value(),
                stored != null && stored.isErased() ? feed.erasedBy(sequence) : null,
                leaf.expiresAt(),
                leaf.author());
    }

    /** Returns the approximate heap size of this entry, in bytes. */
    int bytes() {
        return OVERHEAD + key.length + author.length() + (value == null ? 0 : value.length);
    }

    /** Returns the stream position directly after this entry. */
    FeedPosition after() {
        return new FeedPosition(sequence + 1, block);
    }
}
