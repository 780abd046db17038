package io.blockdb.server.feed;

import io.blockdb.base.LedgerId;
import io.blockdb.db.LedgerFeed;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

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

    private int index = -1;
    private @Nullable EntryLeaf leaf;

    BlockEvents(LedgerFeed feed, LedgerId ledger, LedgerBlock block) {
        this.feed = feed;
        this.ledger = ledger;
        this.block = block;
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
        EntryLeaf next = block.leaf(entry);
        if (entry != index) {
            forms.clear();
        }
        index = entry;
        leaf = next;
        return next;
    }

    /** The event of the selected entry. */
    SharedEvent event(FeedRights.EntryVisibility extent, EventFormat form) throws IOException {
        boolean withValue = extent == FeedRights.EntryVisibility.WITH_VALUE;
        SharedEvent event = forms.find(form, withValue);
        return event != null ? event : forms.add(form, withValue, encode(form, withValue));
    }

    /** As {@link #event}, for callers that cannot throw checked exceptions. */
    SharedEvent eventOrFail(FeedRights.EntryVisibility extent, EventFormat form) {
        try {
            return event(extent, form);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private byte[] encode(EventFormat form, boolean withValue) throws IOException {
        EntryLeaf entry = leaf;
        if (entry == null) {
            throw new IllegalStateException("no entry is selected");
        }
        FeedEntry read = FeedEntry.read(feed, block, index, entry, withValue);
        byte[] data = form.data(read, ledger, false, withValue && !read.table().isWithheld());
        byte[] beginning = form.beginning(new EventId(ledger, sequence(index) + 1, shortHash).toString(), data.length);
        return ByteBuffer.allocate(beginning.length + data.length)
                .put(beginning)
                .put(data)
                .array();
    }
}
