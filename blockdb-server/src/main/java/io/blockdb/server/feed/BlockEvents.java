package io.blockdb.server.feed;

import io.blockdb.base.LedgerId;
import io.blockdb.db.LedgerFeed;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.server.net.ChunkedBytes;
import java.io.IOException;
import java.io.UncheckedIOException;

/**
 * Encodes the entries of one block as change stream events. Each event is encoded only once for all watchers that
 * receive it in the same format.
 *
 * <p>Threading: not thread-safe, but the events that it returns are.
 */
final class BlockEvents {

    private final LedgerFeed feed;
    private final LedgerId ledger;
    private final LedgerBlock block;
    private final long shortHash;
    /** The encoded events of the currently selected entry. */
    private final EncodedEventCache encoded = new EncodedEventCache();

    /** The block's Merkle leaves by entry index, each parsed on first use. */
    private final EntryLeaf[] leaves;

    private int index = -1;

    BlockEvents(LedgerFeed feed, LedgerId ledger, LedgerBlock block) {
        this.feed = feed;
        this.ledger = ledger;
        this.block = block;
        this.leaves = new EntryLeaf[block.entryCount()];
        this.shortHash = EventId.shortHash(block.hash());
    }

    /** Returns the first eight bytes of the block's hash, as used in an {@link EventId}. */
    long shortHash() {
        return shortHash;
    }

    /** Returns the sequence of the entry at an index in the block. */
    long sequence(int entry) {
        return block.header().firstSequence() + entry;
    }

    /** Selects the entry at an index for {@link #event}, and returns its leaf. */
    EntryLeaf moveTo(int entry) throws IOException {

        if (entry != index) {
            encoded.clear();
        }
        index = entry;
        return leaf(entry);
    }

    private EntryLeaf leaf(int entry) throws IOException {
        if (leaves[entry] == null) {
            leaves[entry] = block.leaf(entry);
        }
        return leaves[entry];
    }

    /** Returns whether the selected entry is the last one of its batch that a watcher receives. */
    private boolean endsBatchFor(Watcher watcher) throws IOException {
        for (int i = index + 1; i < leaves.length && leaf(i - 1).joined(); i++) {
            if (watcher.selection().takes(leaf(i), block.array()) && watcher.maySee(leaf(i).table())) {
                return false;
            }
        }
        return true;
    }

    /** Returns the selected entry's event in a watcher's format, encoding it if it is not cached. */
    SharedEvent event(FeedPermissions.EntryVisibility visibility, Watcher watcher) throws IOException {
        EventFormat format = watcher.form();
        boolean batchEnd = endsBatchFor(watcher);
        boolean withValue = visibility == FeedPermissions.EntryVisibility.WITH_VALUE;
        SharedEvent event = encoded.find(format, withValue, batchEnd);
        return event != null ? event : encoded.add(format, withValue, batchEnd, encode(format, withValue, batchEnd));
    }

    /**
     * Returns the selected entry's event like {@link #event}, but wraps an I/O error in an
     * {@link UncheckedIOException}.
     */
    SharedEvent eventOrFail(FeedPermissions.EntryVisibility visibility, Watcher watcher) {
        try {
            return event(visibility, watcher);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private ChunkedBytes encode(EventFormat format, boolean withValue, boolean batchEnd) throws IOException {
        FeedEntry read = FeedEntry.read(feed, block, index, leaf(index), withValue);
        ChunkedBytes data =
                format.data(read, ledger, false, withValue && !read.table().isWithheld(), batchEnd);
        data.prepend(format.beginning(new EventId(ledger, sequence(index) + 1, shortHash).toString(), data.length()));
        return data;
    }
}
