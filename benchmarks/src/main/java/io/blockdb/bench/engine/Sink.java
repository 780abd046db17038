package io.blockdb.bench.engine;

/** Consumes data, so that reading it cannot be optimized away. */
public final class Sink {
    @SuppressWarnings("UnusedVariable") // Only written, on purpose.
    private static volatile int sum;

    private Sink() {}

    /** Consumes an entry. The assignment is never executed, but the compiler cannot know that. */
    public static void take(byte[] key, byte[] value) {
        if (key.length + value.length == Integer.MAX_VALUE) {
            sum = key[0] + value[0];
        }
    }
}
