package io.blockdb.hashing;

import io.blockdb.base.Hash;
import java.util.Arrays;
import java.util.Deque;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether this process uses vectorised (SIMD) hashing, and pools the buffers for it.
 *
 * <p>The JDK's SHA-256 is faster on processors with SHA instructions, and wherever the JIT compiler has not vectorised
 * the loops. Java reports neither, so both implementations are timed on sample data in a <i>trial</i>. The trial is
 * repeated at growing intervals, because JIT compilation changes its outcome. A process that hashes little never runs
 * one. The choice affects only speed.
 *
 * <p>Threading: thread-safe.
 */
public final class VectorHashing {
    private static final Logger LOG = LoggerFactory.getLogger(VectorHashing.class);

    /**
     * The number of messages that are hashed before the two implementations are first timed. For fewer, JIT-compiling
     * the vectorised loops would not pay off.
     */
    private static final long FIRST_TRIAL = 1 << 17;

    /**
     * The minimum number of messages that are hashed between two timing trials. The interval grows up to
     * {@link #INTERVAL_MAX}.
     */
    private static final long INTERVAL_MIN = 1 << 16;

    private static final long INTERVAL_MAX = 1 << 24;

    private static final int TRIAL_MESSAGES = 256;
    private static final int TRIAL_MESSAGE_LENGTH = 100;
    private static final int TRIAL_ROUNDS = 6;

    /**
     * Vectorised hashing is chosen only if it takes less than this fraction of the JDK's time. The margin allows for
     * batches smaller than the timed one.
     */
    private static final double TIME_RATIO_MAX = 0.8;

    /**
     * The length of the warm-up, in hashed messages. During the warm-up, vectorised hashing is used even if it loses
     * the timing trials, provided that the JDK's SHA-256 is slow. Otherwise only the trials would run the vectorised
     * loops, and a busy JIT compiler would never optimise them.
     */
    private static final long WARM_UP_MESSAGES = 1 << 21;

    /**
     * The time per trial message above which the JDK's SHA-256 counts as slow. With SHA instructions, it needs far
     * less.
     */
    private static final long SLOW_JDK_NANOS = 350;

    /** Whether HotSpot runs with only its C1 compiler, which vectorises nothing. It then reports "emulated-client". */
    private static final boolean QUICK_COMPILER_ONLY =
            System.getProperty("java.vm.info", "").contains("emulated-client");

    /** Limits the number of vectorised batches in use, and so their memory. Threads that get no permit use the JDK. */
    private static final Semaphore PERMITS =
            new Semaphore(Math.min(16, 2 * Runtime.getRuntime().availableProcessors()));

    private static final Deque<VectorHashBatch> IDLE = new ConcurrentLinkedDeque<>();
    private static final AtomicLong MESSAGES = new AtomicLong();
    private static final AtomicLong NEXT_TRIAL = new AtomicLong(FIRST_TRIAL);

    private static volatile boolean faster;
    private static volatile @Nullable Boolean forced;

    private VectorHashing() {}

    /**
     * Overrides the timing trials, so that tests cover both implementations on any machine.
     *
     * @param vectorised true to use vectorised hashing, false to use the JDK, or null to end the override
     */
    public static void force(@Nullable Boolean vectorised) {
        forced = vectorised;
    }

    static @Nullable HashBatch acquire(int messages) {
        if (messages < VectorHashBatch.LANES_MIN) {
            return null;
        }
        Boolean override = forced;
        return (override != null ? override : isFaster(messages)) ? borrow() : null;
    }

    private static boolean isFaster(int messages) {
        long total = MESSAGES.addAndGet(messages);
        long due = NEXT_TRIAL.get();
        long interval = Math.max(INTERVAL_MIN, Math.min(INTERVAL_MAX, total / 4));
        if (total >= due && NEXT_TRIAL.compareAndSet(due, total + interval)) {
            try (HashBatch batch = borrow()) {
                if (batch != null) {
                    faster = winsTrial(batch, total < WARM_UP_MESSAGES && !QUICK_COMPILER_ONLY);
                }
            }
        }
        return faster;
    }

    private static @Nullable HashBatch borrow() {
        if (!PERMITS.tryAcquire()) {
            return null;
        }
        VectorHashBatch idle = IDLE.pollFirst();
        return idle != null ? idle : new VectorHashBatch(VectorHashing::release);
    }

    private static void release(VectorHashBatch batch) {
        IDLE.addFirst(batch);
        PERMITS.release();
    }

    /**
     * Times both implementations, and returns whether to use vectorised hashing, which must also produce the same
     * hashes. Compares the fastest round of each, because other threads and the garbage collector may slow any round.
     */
    private static boolean winsTrial(HashBatch vectorised, boolean warmingUp) {
        HashBatch jdk = HashBatch.jdk();
        byte[] expected = new byte[TRIAL_MESSAGES * Hash.LENGTH];
        byte[] found = new byte[expected.length];
        long jdkNanos = Long.MAX_VALUE;
        long vectorNanos = Long.MAX_VALUE;
        for (int round = 0; round < TRIAL_ROUNDS; round++) {
            jdkNanos = Math.min(jdkNanos, time(jdk, expected));
            vectorNanos = Math.min(vectorNanos, time(vectorised, found));
        }
        LOG.debug("SHA-256 trial: {} ns vectorised, {} ns with the JDK", vectorNanos, jdkNanos);
        boolean promising = warmingUp && jdkNanos > SLOW_JDK_NANOS * TRIAL_MESSAGES;
        return Arrays.equals(expected, found) && (promising || (double) vectorNanos / jdkNanos < TIME_RATIO_MAX);
    }

    private static long time(HashBatch batch, byte[] hashes) {
        byte[] message = new byte[TRIAL_MESSAGE_LENGTH];
        long begin = System.nanoTime();
        for (int i = 0; i < TRIAL_MESSAGES; i++) {
            message[i % message.length]++;
            batch.update(message).digestTo(hashes, i * Hash.LENGTH);
        }
        batch.flush();
        return System.nanoTime() - begin;
    }
}
