package io.blockdb.service;

import java.util.concurrent.atomic.AtomicLong;

/**
 * Limits the memory that a server holds for its clients, on all faces together. Each client is within its own limits,
 * but many of them could fill the heap. What does not fit is refused, and the client can try again.
 *
 * <p>Memory that outlives a request may take only a part of the budget. So transactions, queues and subscriptions
 * cannot shut out large reads and writes.
 *
 * <p>Threading: any thread.
 */
public final class MemoryBudget {
    /** Caches and memtables have a budget of their own, in {@code HeapBudget}. */
    private static final int HEAP_SHARE = 3;

    private static final int KEPT_SHARE = 4;

    /** Lets a server with the smallest heap still hold one request of the largest size. */
    private static final long LEAST = 72 << 20;

    private final long max;
    private final AtomicLong all = new AtomicLong();
    private final AtomicLong kept = new AtomicLong();
    private final AtomicLong refusals = new AtomicLong();

    /** A budget of this many bytes. */
    public MemoryBudget(long max) {
        this.max = max;
    }

    /** The budget that fits the heap of this process. */
    public static MemoryBudget ofHeap() {
        return new MemoryBudget(Math.max(LEAST, Runtime.getRuntime().maxMemory() / HEAP_SHARE));
    }

    /** The size of the budget in bytes. */
    public long max() {
        return max;
    }

    /** The most bytes that a request can count on while no other one takes any. */
    public long largest() {
        return max - max / KEPT_SHARE;
    }

    /** The bytes that are taken now. */
    public long taken() {
        return all.get();
    }

    /**
     * How often bytes were not available. While this grows, clients that hold memory and do not read should give way.
     */
    public long refusals() {
        return refusals.get();
    }

    /** An empty account for what is in transit: a request, what is read for it, or its answer. */
    public Account forRequest() {
        return new Account(false);
    }

    /** An empty account for what a client keeps between its requests. */
    public Account forState() {
        return new Account(true);
    }

    /** The refusal of what does not fit even if nobody else takes memory. */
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

    /** The bytes of one holder. It can be used again after it was closed. Any thread may use it. */
    public final class Account implements AutoCloseable {
        private final boolean state;
        private final AtomicLong held = new AtomicLong();

        private Account(boolean state) {
            this.state = state;
        }

        /** Takes bytes if they are available. */
        public boolean tryTake(long bytes) {
            if (state && !add(kept, bytes, max / KEPT_SHARE)) {
                return false;
            }
            if (!add(all, bytes, max)) {
                kept.addAndGet(state ? -bytes : 0);
                refusals.incrementAndGet();
                return false;
            }
            held.addAndGet(bytes);
            return true;
        }

        /**
         * Takes bytes.
         *
         * @param what what they are for, such as {@code this transaction}
         * @throws StoreException with {@link ErrorCode#BUSY} if they are not available now, and with {@link
         *     ErrorCode#TOO_LARGE} if they never are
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

        /** Whether these bytes would fit into this account if all others were empty. */
        public boolean canEverHold(long bytes) {
            return bytes <= (state ? max / KEPT_SHARE : max);
        }

        /** Gives bytes back, but no more than it holds. */
        public void give(long bytes) {
            long given = Math.min(bytes, held.getAndUpdate(now -> Math.max(0, now - bytes)));
            if (given > 0) {
                all.addAndGet(-given);
                kept.addAndGet(state ? -given : 0);
            }
        }

        /** The bytes that it holds. */
        public long held() {
            return held.get();
        }

        /** Gives everything back. */
        @Override
        public void close() {
            give(Long.MAX_VALUE);
        }
    }
}
