package io.blockdb.sstable;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.memory.HeapBudget;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Divides the process's page cache memory among the open databases, and rebalances whenever one is opened or closed. No
 * cache gets more than its requested size. Sizes that a user has set are served first, and the caches with the default
 * size divide the remainder. If the requests of either kind do not fit, the largest are reduced to the same size
 * (max-min fairness).
 *
 * <p>Threading: thread-safe.
 */
public final class PageCacheBudget {
    /** The page cache budget of all databases in this JVM that were opened without a {@code Resources}. */
    public static final PageCacheBudget PROCESS = new PageCacheBudget(HeapBudget.PROCESS);

    /**
     * The caches with the default size together get at least the budget divided by this, even if explicit sizes have
     * taken all of it.
     */
    private static final int DEFAULTS_FRACTION_MIN = 16;

    private final HeapBudget budget;

    /** The size requests of the open caches, smallest first. */
    @GuardedBy("this")
    private final List<Request> requests = new ArrayList<>();

    private record Request(PageCache cache, long bytes, boolean explicit) {}

    PageCacheBudget(HeapBudget budget) {
        this.budget = budget;
    }

    /**
     * Creates the cache of a database. Closing the cache returns its share.
     *
     * @param bytes the requested size
     * @param explicit whether a user has chosen that size
     */
    public synchronized PageCache newCache(long bytes, boolean explicit) {
        PageCache cache = new PageCache(bytes, this::release);
        requests.add(new Request(cache, bytes, explicit));
        requests.sort(Comparator.comparingLong(Request::bytes));
        divide();
        return cache;
    }

    private synchronized void release(PageCache cache) {
        requests.removeIf(request -> request.cache.equals(cache));
        divide();
    }

    @GuardedBy("this")
    private void divide() {
        long left = grant(requests.stream().filter(Request::explicit).toList(), budget.pageCaches());
        List<Request> defaults =
                requests.stream().filter(request -> !request.explicit).toList();
        long largest = defaults.stream().mapToLong(Request::bytes).max().orElse(0);
        long available = Math.max(left, budget.pageCaches() / DEFAULTS_FRACTION_MIN);
        grant(defaults, Math.min(available, Math.max(largest, budget.defaultPageCaches())));
    }

    /**
     * Divides bytes among requests with max-min fairness, resizes their caches, and returns the bytes left over. The
     * requests must be sorted by ascending size.
     */
    private static long grant(List<Request> ascending, long bytes) {
        long left = bytes;
        for (int i = 0; i < ascending.size(); i++) {
            long share = Math.min(ascending.get(i).bytes, left / (ascending.size() - i));
            ascending.get(i).cache.resize(share);
            left -= share;
        }
        return left;
    }
}
