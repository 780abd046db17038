package io.blockdb.server.feed;

import io.blockdb.base.LedgerId;
import java.util.Comparator;

/**
 * An entry of a shard on its way to watchers. Each watcher has its own event id, but all share the data.
 *
 * <p>Threading: one thread at a time.
 */
final class ShardEvent {
    /** The time of a ledger never goes back, so this keeps the order of each. */
    static final Comparator<ShardEvent> BY_TIME = Comparator.<ShardEvent>comparingLong(event -> event.entry.timestamp())
            .thenComparingInt(event -> event.shard)
            .thenComparingLong(event -> event.entry.sequence());

    final int shard;
    final FeedEntry entry;
    private final EncodedEventCache forms = new EncodedEventCache();

    ShardEvent(int shard, FeedEntry entry) {
        this.shard = shard;
        this.entry = entry;
    }

    /** The event from its data on. */
    SharedEvent data(LedgerId ledger, boolean withValue, EventFormat form) {
        SharedEvent data = forms.find(form, withValue);
        return data != null
                ? data
                : forms.add(
                        form,
                        withValue,
                        form.data(
                                entry, ledger, true, withValue && !entry.table().isWithheld()));
    }
}
