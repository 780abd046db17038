package io.blockdb.server.feed;

import io.blockdb.base.LedgerId;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.List;
import java.util.Queue;
import org.jspecify.annotations.Nullable;

/**
 * A shard's entry that is being delivered to watchers. Each watcher gets its own event id, but the encoded body is
 * shared.
 *
 * <p>Threading: not thread-safe.
 */
final class ShardEvent {
    /**
     * Orders events by block timestamp, shard and sequence. A ledger's timestamps never decrease, so this preserves the
     * order within each shard.
     */
    static final Comparator<ShardEvent> BY_TIME = Comparator.<ShardEvent>comparingLong(event -> event.entry.timestamp())
            .thenComparingInt(event -> event.shard)
            .thenComparingLong(event -> event.entry.sequence());

    final int shard;
    final FeedEntry entry;
    private final EncodedEventCache encoded = new EncodedEventCache();

    /** Whether the replica reported batch boundaries, which a replica of an older release does not. */
    private final boolean hasBatchBoundaries;

    private final @Nullable ShardEvent nextOfBatch;

    private ShardEvent(int shard, FeedEntry entry, boolean hasBatchBoundaries, @Nullable ShardEvent nextOfBatch) {
        this.shard = shard;
        this.entry = entry;
        this.hasBatchBoundaries = hasBatchBoundaries;
        this.nextOfBatch = nextOfBatch;
    }

    /** Converts a page's entries to events in the same order, linking each to the next event of its batch. */
    static Queue<ShardEvent> of(int shard, ShardSource.BatchPage batches) {
        List<FeedEntry> entries = batches.page().entries();
        List<Boolean> joined = batches.joined();
        ArrayDeque<ShardEvent> events = new ArrayDeque<>();
        for (int i = entries.size() - 1; i >= 0; i--) {
            ShardEvent next = joined != null && joined.get(i) ? events.getFirst() : null;
            events.addFirst(new ShardEvent(shard, entries.get(i), joined != null, next));
        }
        return events;
    }

    /** Discards the cached encodings of this event. */
    void clear() {
        encoded.clear();
    }

    /** Returns the encoded body of this event for a watcher, without the prefix that contains the event id. */
    SharedEvent data(LedgerId ledger, boolean withValue, Watcher watcher) {
        EventFormat format = watcher.form();
        boolean batchEnd = endsBatchFor(watcher);
        SharedEvent data = encoded.find(format, withValue, batchEnd);
        if (data != null) {
            return data;
        }
        boolean shown = withValue && !entry.table().isWithheld();
        return encoded.add(
                format,
                withValue,
                batchEnd,
                format.data(entry, ledger, true, shown, hasBatchBoundaries ? batchEnd : null));
    }

    private boolean endsBatchFor(Watcher watcher) {
        for (ShardEvent later = nextOfBatch; later != null; later = later.nextOfBatch) {
            if (watcher.selection().takes(later.entry) && watcher.maySee(later.entry.table())) {
                return false;
            }
        }
        return true;
    }
}
