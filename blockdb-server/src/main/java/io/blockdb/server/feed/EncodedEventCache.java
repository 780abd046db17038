package io.blockdb.server.feed;

import io.blockdb.server.net.ChunkedBytes;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Caches the encodings of one entry's change stream event, so that each variant is encoded only once for all watchers
 * that receive it.
 *
 * <p>Threading: not thread-safe.
 */
final class EncodedEventCache {
    private record CachedEvent(EventFormat form, boolean withValue, boolean batchEnd, SharedEvent event) {}

    private final List<CachedEvent> all = new ArrayList<>(0);

    /** Returns the cached event for a combination of format and flags; null if it has not been encoded yet. */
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
