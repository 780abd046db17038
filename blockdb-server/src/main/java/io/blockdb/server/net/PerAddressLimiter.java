package io.blockdb.server.net;

import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;

/**
 * Counts the requests in progress for each address, so that one address cannot take all the capacity. An address
 * without requests takes no memory.
 *
 * <p>Threading: any thread.
 */
final class PerAddressLimiter {
    private final int limit;
    private final ConcurrentMap<String, Integer> counts = new ConcurrentHashMap<>();

    PerAddressLimiter(int limit) {
        this.limit = limit;
    }

    int limit() {
        return limit;
    }

    /** Counts a request of that address. Returns false, and counts nothing, if the address is at its limit. */
    boolean take(String address) {
        boolean[] taken = new boolean[1];
        counts.compute(address, (key, count) -> {
            int before = count == null ? 0 : count;
            taken[0] = before < limit;
            return taken[0] ? Integer.valueOf(before + 1) : count;
        });
        return taken[0];
    }

    /** Undoes a successful {@link #take}. */
    void release(String address) {
        counts.computeIfPresent(address, (key, count) -> count == 1 ? null : count - 1);
    }
}
