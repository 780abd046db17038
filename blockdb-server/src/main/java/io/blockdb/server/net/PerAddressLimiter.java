package io.blockdb.server.net;

import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;

/**
 * Limits the concurrent requests of each client address, so that one client cannot use the server's whole capacity. An
 * address without requests uses no memory.
 *
 * <p>Threading: thread-safe.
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

    /** Tries to acquire a permit for a client address. Returns false if the address is at its limit. */
    boolean take(String address) {
        boolean[] taken = new boolean[1];
        counts.compute(address, (key, count) -> {
            int before = count == null ? 0 : count;
            taken[0] = before < limit;
            return taken[0] ? Integer.valueOf(before + 1) : count;
        });
        return taken[0];
    }

    /** Releases a permit that {@link #take} has acquired. */
    void release(String address) {
        counts.computeIfPresent(address, (key, count) -> count == 1 ? null : count - 1);
    }
}
