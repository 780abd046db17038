package io.blockdb.testing;

import java.util.Random;
import java.util.stream.LongStream;

/** Says how many cases a randomized test tries. The profiles {@code full} and {@code soak} ask for more. */
public final class Sample {
    private Sample() {}

    /** The number of cases in this run. */
    public static int size(int usual, int full) {
        return isFull() ? full : usual;
    }

    /** The number of cases in this run, unless a system property sets it. */
    public static int size(String property, int usual, int full) {
        return Integer.getInteger(property, size(usual, full));
    }

    /**
     * The places to try, such as the operations at which to crash. The default run tries one of every {@code oneIn} neighbours, which the {@link Seed} of the test chooses. A full run tries at least three times as many, and a soak all.
     */
    public static long[] places(long first, long last, int oneIn) {
        int step = isSoak() ? 1 : size(oneIn, Math.max(1, oneIn / 3));
        Random random = Seed.random();
        return LongStream.iterate(first, from -> from <= last, from -> from + step)
                .map(from -> from + random.nextLong(Math.min(step, last - from + 1)))
                .toArray();
    }

    static boolean isSoak() {
        return Boolean.getBoolean("blockdb.soak");
    }

    static boolean isFull() {
        return Boolean.getBoolean("blockdb.full");
    }
}
