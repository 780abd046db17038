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
     * The places to try, such as the operations at which to crash. A full run tries all from the first to the last. Other
     * runs try one of every {@code oneIn} neighbours, which the {@link Seed} of the test chooses.
     */
    public static long[] places(long first, long last, int oneIn) {
        int step = size(oneIn, 1);
        Random random = Seed.random();
        return LongStream.iterate(first, from -> from <= last, from -> from + step)
                .map(from -> from + random.nextLong(Math.min(step, last - from + 1)))
                .toArray();
    }

    static boolean isFull() {
        return Boolean.getBoolean("blockdb.full");
    }
}
