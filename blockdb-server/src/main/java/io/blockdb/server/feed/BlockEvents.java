package io.blockdb.server.feed;

import io.blockdb.base.LedgerId;
import io.blockdb.db.LedgerFeed;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.proof.EntryLeaf;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The events for the entries of one block. Each event is built only once for all watchers that get it in the same form.
 *
 * <p>Threading: one thread at a time. The events can be passed to any thread.
 */
final class BlockEvents {
    private static final int WITH_VALUE = 1;
    private static final int BASE64 = 2;

    private final LedgerFeed feed;
    private final LedgerId ledger;
    private final LedgerBlock block;
    private final long shortHash;
    /** The events of the current entry, by form. */
    private final @Nullable SharedEvent[] forms = new SharedEvent[4];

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
            Arrays.fill(forms, null);
        }
        index = entry;
        leaf = next;
        return next;
    }

    /** The event of the selected entry. The extent and the encoding determine its form. */
    SharedEvent event(Rights.Extent extent, boolean base64) throws IOException {
        int form = (extent == Rights.Extent.WITH_VALUE ? WITH_VALUE : 0) | (base64 ? BASE64 : 0);
        SharedEvent event = forms[form];
        if (event == null) {
            event = new SharedEvent(encode((form & WITH_VALUE) != 0, base64));
            forms[form] = event;
        }
        return event;
    }

    /** As {@link #event}, for callers that cannot throw checked exceptions. */
    SharedEvent eventOrFail(Rights.Extent extent, boolean base64) {
        try {
            return event(extent, base64);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private byte[] encode(boolean withValue, boolean base64) throws IOException {
        EntryLeaf entry = leaf;
        if (entry == null) {
            throw new IllegalStateException("no entry is selected");
        }
        FeedEntry read = FeedEntry.read(feed, block, index, entry, withValue);
        ByteArrayOutputStream out = new ByteArrayOutputStream(read.bytes());
        EventText.begin(out, new EventId(ledger, sequence(index) + 1, shortHash));
        read.writeData(out, null, withValue, base64);
        return out.toByteArray();
    }
}
