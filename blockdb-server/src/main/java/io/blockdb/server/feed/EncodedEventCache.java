package io.blockdb.server.feed;

import io.blockdb.server.net.ChunkedBytes;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The events of one entry, each built once for all watchers that get it in the same form.
 *
 * <p>Threading: one thread at a time.
 */
final class EncodedEventCache {
    private record CachedEvent(EventFormat form, boolean withValue, boolean batchEnd, SharedEvent event) {}

    private final List<CachedEvent> all = new ArrayList<>(0);

    /** The event in a form, or null if it was not built yet. */
    @Nullable
    SharedEvent find(EventFormat form, boolean withValue, boolean batchEnd) {
        for (CachedEvent built : all) {
            if (built.form.equals(form) && built.withValue == withValue && built.batchEnd == batchEnd) {
                return built.event;
            }
        }
        return null;
    }

    SharedEvent add(EventFormat form, boolean withValue, boolean batchEnd, ChunkedBytes bytes) {
        SharedEvent event = new SharedEvent(bytes);
        all.add(new CachedEvent(form, withValue, batchEnd, event));
        return event;
    }

    void clear() {
        all.clear();
    }
}
