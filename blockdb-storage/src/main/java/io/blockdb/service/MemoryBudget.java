package io.blockdb.service;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the total memory that a server holds for its clients, across all protocols. Each client has its own limits,
 * but many clients together could still fill the heap. A reservation that does not fit is rejected, and the client can
 * retry.
 *
 * <p>State that outlives a request may use only a quarter of the budget, so that transactions, queues and subscriptions
 * cannot starve large reads and writes.
 *
 * <p>Threading: thread-safe.
 */
public final class MemoryBudget {
    /**
     * The default budget is the maximum heap size divided by this number. Caches and memtables have a separate budget,
     * {@code HeapBudget}.
     */
    private static final int HEAP_SHARE = 3;

    private static final int STATE_SHARE = 4;

    /**
     * The minimum default budget, which lets a server with the smallest heap still hold one request of the maximum
     * size.
     */
    private static final long DEFAULT_BYTES_MIN = 72 << 20;

    private final long max;
    private final AtomicLong totalReserved = new AtomicLong();
    private final AtomicLong stateReserved = new AtomicLong();
    private final AtomicLong refusals = new AtomicLong();

    /** Creates a budget of {@code max} bytes. */
    public MemoryBudget(long max) {
        this.max = max;
    }

    /** Creates a budget of a third of this process's maximum heap size, but at least 72 MiB. */
    public static MemoryBudget ofHeap() {
        return new MemoryBudget(Math.max(DEFAULT_BYTES_MIN, Runtime.getRuntime().maxMemory() / HEAP_SHARE));
    }

    /** Returns the size of the budget, in bytes. */
    public long max() {
        return max;
    }

    /**
     * Returns the number of bytes that a request can always reserve if no other request is in progress: the budget
     * minus the share for long-lived state.
     */
    public long largest() {
        return max - max / STATE_SHARE;
    }

    /** Returns the number of bytes currently reserved by all accounts. */
    public long taken() {
        return totalReserved.get();
    }

    /**
     * Returns how many reservations have failed because the whole budget was exhausted. While this count grows, the
     * server should drop clients that hold memory but do not read their responses.
     */
    public long refusals() {
        return refusals.get();
    }

    /** Opens an empty account for short-lived memory: a request, the data read for it, or its response. */
    public Account forRequest() {
        return new Account(false);
    }

    /** Opens an empty account for state that a client keeps between requests, such as a transaction. */
    public Account forState() {
        return new Account(true);
    }

    /**
     * Returns the exception for a reservation that would not fit even if the rest of the budget were free.
     *
     * @param what the purpose of the memory, for the message
     */
    public static StoreException tooLarge(String what) {
        return new StoreException(
                ErrorCode.TOO_LARGE,
                "the server has no memory left for " + what + ", even if no other client takes any: ask for less at"
                        + " once, or give the server a larger heap");
    }

    private static boolean add(AtomicLong taken, long bytes, long limit) {
        long before = taken.getAndUpdate(now -> now + bytes <= limit ? now + bytes : now);
        return before + bytes <= limit;
    }

    /**
     * The memory reserved by one owner, such as a request or a transaction. An account is thread-safe, and can be
     * reused after it is closed.
     */
    public final class Account implements AutoCloseable {
        private final boolean longLived;
        private final AtomicLong held = new AtomicLong();

        private Account(boolean longLived) {
            this.longLived = longLived;
        }

        /** Reserves bytes if they are available, and returns whether it did. */
        public boolean tryTake(long bytes) {
            if (longLived && !add(stateReserved, bytes, max / STATE_SHARE)) {
                return false;
            }
            if (!add(totalReserved, bytes, max)) {
                stateReserved.addAndGet(longLived ? -bytes : 0);
                refusals.incrementAndGet();
                return false;
            }
            held.addAndGet(bytes);
            return true;
        }

        /**
         * Reserves bytes, or throws.
         *
         * @param what the purpose of the memory, for the message, such as {@code this transaction}
         * @throws StoreException with {@link ErrorCode#BUSY} if the bytes are not available now, or with
         *     {@link ErrorCode#TOO_LARGE} if they can never fit
         */
        public void take(long bytes, String what) {
            if (!canEverHold(held() + bytes)) {
                throw tooLarge(what);
            }
            if (!tryTake(bytes)) {
                throw new StoreException(
                        ErrorCode.BUSY,
                        "the server has no memory left for " + what + ", because its clients use all that they may"
                                + " take: repeat the request later");
            }
        }

        /** Returns whether this account could hold a total of {@code bytes} if all other accounts were empty. */
        public boolean canEverHold(long bytes) {
            return bytes <= (longLived ? max / STATE_SHARE : max);
        }

        /** Releases bytes, but never more than this account holds. */
        public void give(long bytes) {
            long released = Math.min(bytes, held.getAndUpdate(now -> Math.max(0, now - bytes)));
            if (released > 0) {
                totalReserved.addAndGet(-released);
                stateReserved.addAndGet(longLived ? -released : 0);
            }
        }

        /** Returns the number of bytes that this account has reserved. */
        public long held() {
            return held.get();
        }

        /** Releases all bytes that this account has reserved. */
        @Override
        public void close() {
            give(Long.MAX_VALUE);
        }
    }
}
