package io.blockdb.server.feed;

import io.blockdb.base.LedgerId;
import io.blockdb.db.LedgerFeed;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.server.net.ChunkedBytes;
import java.io.IOException;
import java.io.UncheckedIOException;

/**
 * The events for the entries of one block. Each event is built only once for all watchers that get it in the same form.
 *
 * <p>Threading: one thread at a time. The events can be passed to any thread.
 */
final class BlockEvents {

    private final LedgerFeed feed;
    private final LedgerId ledger;
    private final LedgerBlock block;
    private final long shortHash;
    /** The events of the current entry, by form. */
    private final EncodedEventCache forms = new EncodedEventCache();

    /** The leaves that were parsed, by index. */
    private final EntryLeaf[] leaves;

    private int index = -1;

    BlockEvents(LedgerFeed feed, LedgerId ledger, LedgerBlock block) {
        this.feed = feed;
        this.ledger = ledger;
        this.block = block;
        this.leaves = new EntryLeaf[block.entryCount()];
        this.shortHash = EventId.shortHash(block.hash());
    }

    /** The block's part of an {@link EventId}. */
    long shortHash() {
        return shortHash;
    }

    /** The sequence number of an entry. */
    long sequence(int entry) {
        return block.header().firstSequence() + entry;
    }

    /** Selects the entry for {@link #event}. */
    EntryLeaf moveTo(int entry) throws IOException {

        if (entry != index) {
            forms.clear();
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

    /** Whether a watcher gets no entry of the batch after the selected one. */
    private boolean endsBatchFor(Watcher watcher) throws IOException {
        for (int i = index + 1; i < leaves.length && leaf(i - 1).joined(); i++) {
            if (watcher.selection().takes(leaf(i), block.array()) && watcher.maySee(leaf(i).table())) {
                return false;
            }
        }
        return true;
    }

    /** The event of the selected entry. */
    SharedEvent event(FeedPermissions.EntryVisibility extent, Watcher watcher) throws IOException {
        EventFormat form = watcher.form();
        boolean batchEnd = endsBatchFor(watcher);
        boolean withValue = extent == FeedPermissions.EntryVisibility.WITH_VALUE;
        SharedEvent event = forms.find(form, withValue, batchEnd);
        return event != null ? event : forms.add(form, withValue, batchEnd, encode(form, withValue, batchEnd));
    }

    /** As {@link #event}, for callers that cannot throw checked exceptions. */
    SharedEvent eventOrFail(FeedPermissions.EntryVisibility extent, Watcher watcher) {
        try {
            return event(extent, watcher);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private ChunkedBytes encode(EventFormat form, boolean withValue, boolean batchEnd) throws IOException {
        FeedEntry read = FeedEntry.read(feed, block, index, leaf(index), withValue);
        ChunkedBytes data =
                form.data(read, ledger, false, withValue && !read.table().isWithheld(), batchEnd);
        data.prepend(form.beginning(new EventId(ledger, sequence(index) + 1, shortHash).toString(), data.length()));
        return data;
    }
}
