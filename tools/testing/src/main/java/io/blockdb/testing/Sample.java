package io.blockdb.testing;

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

    static boolean isFull() {
        return Boolean.getBoolean("blockdb.full");
    }
}
