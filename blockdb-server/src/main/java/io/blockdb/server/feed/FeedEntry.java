package io.blockdb.server.feed;

import io.blockdb.base.TableName;
import io.blockdb.db.LedgerFeed;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.StoredValue;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * What an event says about an entry. Members send it to each other. The arrays must not be changed.
 *
 * @param block the {@link EventId#shortHash} of its block
 * @param value null for a deletion, and if the value is erased, withheld or not wanted
 * @param erasure as {@link LedgerFeed#erasedBy} if the value is erased, otherwise null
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

    /** Reads the entry with this index and leaf from a block. */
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

    /** About how much memory it takes. */
    int bytes() {
        return OVERHEAD + key.length + author.length() + (value == null ? 0 : value.length);
    }

    /** The position of a watcher that has received it. */
    FeedPosition after() {
        return new FeedPosition(sequence + 1, block);
    }
}
