package io.blockdb.server.feed;

import io.blockdb.base.LedgerId;
import java.io.ByteArrayOutputStream;
import java.util.Comparator;
import org.jspecify.annotations.Nullable;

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
    private final @Nullable SharedEvent[] forms = new SharedEvent[4];

    ShardEvent(int shard, FeedEntry entry) {
        this.shard = shard;
        this.entry = entry;
    }

    /** The event from its data on. */
    SharedEvent data(LedgerId ledger, boolean withValue, boolean base64) {
        int form = (withValue ? 1 : 0) + (base64 ? 2 : 0);
        SharedEvent data = forms[form];
        if (data == null) {
            ByteArrayOutputStream out = new ByteArrayOutputStream(withValue ? entry.bytes() : 0);
            entry.writeData(out, ledger, withValue, base64);
            data = new SharedEvent(out.toByteArray());
            forms[form] = data;
        }
        return data;
    }
}
