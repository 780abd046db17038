package io.blockdb.hashing;

import static java.lang.Integer.rotateRight;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.stream.IntStream;

/**
 * Runs the SHA-256 compression function (FIPS 180-4, section 6.2.2) on many messages in parallel (multi-buffer
 * hashing). Each variable of the standard is an array with one element, or <i>lane</i>, per message. The JIT compiler
 * turns the loops over the lanes into SIMD instructions, so this needs neither native code nor the incubating Vector
 * API.
 *
 * <p>Threading: not thread-safe.
 */
final class Sha256Lanes {
    static final int LANES = 512;
    static final int BLOCK = 64;

    private static final int ROUNDS = 64;

    /**
     * The length of each lane array. With its object header, an array then takes a multiple of 64 bytes, so consecutive
     * arrays have the same alignment.
     */
    private static final int CAPACITY = LANES + 12;

    private static final VarHandle INT = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.BIG_ENDIAN);

    // FIPS 180-4, sections 4.2.2 and 5.3.3, derives these constants from the cube and square roots of the first primes.
    private static final int[] ROUND_CONSTANTS =
            primes(ROUNDS).map(prime -> fraction(StrictMath.cbrt(prime))).toArray();
    private static final int[] INITIAL_HASH =
            primes(8).map(prime -> fraction(StrictMath.sqrt(prime))).toArray();

    private static final Step[] STEPS = Step.values();

    private final int[][] hash = new int[8][CAPACITY];

    /**
     * SHA-256's working variables a to h. Instead of moving their values, each round rotates which array stands for
     * which variable.
     */
    private final int[][] variables = new int[8][CAPACITY];

    /** The last 16 words of the message schedule, as a ring buffer indexed by the round number. */
    private final int[][] schedule = new int[16][CAPACITY];

    /**
     * The four loops of one SHA-256 round. JDK 17 vectorises only loops with a short body, and not reliably once they
     * are inlined. Calling them from one megamorphic call site prevents the inlining.
     */
    private enum Step {
        /**
         * Computes the round's word of the message schedule. It is skipped in the first 16 rounds, whose words come
         * from the message.
         */
        SCHEDULE {
            @Override
            void run(int[][] variables, int[][] schedule, int round, int lanes) {
                int[] word = schedule[round & 15];
                int[] back15 = schedule[(round - 15) & 15];
                int[] back7 = schedule[(round - 7) & 15];
                int[] back2 = schedule[(round - 2) & 15];
                for (int i = 0; i < lanes; i++) {
                    int x = back15[i];
                    int y = back2[i];
                    word[i] += (rotateRight(x, 7) ^ rotateRight(x, 18) ^ (x >>> 3))
                            + back7[i]
                            + (rotateRight(y, 17) ^ rotateRight(y, 19) ^ (y >>> 10));
                }
            }
        },
        /** Computes the standard's temporary word T1, and stores it in the working variable h. */
        T1 {
            @Override
            void run(int[][] variables, int[][] schedule, int round, int lanes) {
                int[] e = variables[(4 - round) & 7];
                int[] f = variables[(5 - round) & 7];
                int[] g = variables[(6 - round) & 7];
                int[] h = variables[(7 - round) & 7];
                int[] word = schedule[round & 15];
                int constant = ROUND_CONSTANTS[round];
                for (int i = 0; i < lanes; i++) {
                    int x = e[i];
                    int z = g[i];
                    h[i] += (rotateRight(x, 6) ^ rotateRight(x, 11) ^ rotateRight(x, 25))
                            + (z ^ (x & (f[i] ^ z)))
                            + word[i]
                            + constant;
                }
            }
        },
        /** Adds T1 to the working variable d, which becomes the next round's e. */
        NEXT_E {
            @Override
            void run(int[][] variables, int[][] schedule, int round, int lanes) {
                add(variables[(3 - round) & 7], variables[(7 - round) & 7], lanes);
            }
        },
        /** Adds the standard's T2 to T1, which is stored in h and becomes the next round's a. */
        NEXT_A {
            @Override
            void run(int[][] variables, int[][] schedule, int round, int lanes) {
                int[] a = variables[-round & 7];
                int[] b = variables[(1 - round) & 7];
                int[] c = variables[(2 - round) & 7];
                int[] h = variables[(7 - round) & 7];
                for (int i = 0; i < lanes; i++) {
                    int x = a[i];
                    int y = b[i];
                    h[i] += (rotateRight(x, 2) ^ rotateRight(x, 13) ^ rotateRight(x, 22))
                            + ((x & y) ^ (c[i] & (x ^ y)));
                }
            }
        };

        abstract void run(int[][] variables, int[][] schedule, int round, int lanes);
    }

    private static IntStream primes(int count) {
        return IntStream.iterate(2, n -> n + 1)
                .filter(n -> IntStream.range(2, n).allMatch(divisor -> n % divisor != 0))
                .limit(count);
    }

    /** Returns the first 32 bits of a number's fractional part. */
    private static int fraction(double number) {
        return (int) (long) (number * 0x1p32);
    }

    /** Sets the first {@code lanes} lanes to SHA-256's initial hash value, to start a new message in each. */
    void reset(int lanes) {
        for (int j = 0; j < hash.length; j++) {
            Arrays.fill(hash[j], 0, lanes, INITIAL_HASH[j]);
        }
    }

    /**
     * Processes one 64-byte block in each of the first {@code lanes} lanes. Lane i reads its block from
     * {@code messages} at {@code starts[i] + offset}.
     */
    void compress(byte[] messages, int[] starts, int offset, int lanes) {
        for (int j = 0; j < schedule.length; j += 4) {
            loadFourWords(j, messages, starts, offset + Integer.BYTES * j, lanes);
        }
        for (int j = 0; j < hash.length; j++) {
            System.arraycopy(hash[j], 0, variables[j], 0, lanes);
        }
        for (int round = 0; round < ROUNDS; round++) {
            for (int step = round < schedule.length ? 1 : 0; step < STEPS.length; step++) {
                STEPS[step].run(variables, schedule, round, lanes);
            }
        }
        for (int j = 0; j < hash.length; j++) {
            add(hash[j], variables[j], lanes);
        }
    }

    private void loadFourWords(int first, byte[] messages, int[] starts, int offset, int lanes) {
        int[] w0 = schedule[first];
        int[] w1 = schedule[first + 1];
        int[] w2 = schedule[first + 2];
        int[] w3 = schedule[first + 3];
        for (int i = 0; i < lanes; i++) {
            int at = starts[i] + offset;
            w0[i] = (int) INT.get(messages, at);
            w1[i] = (int) INT.get(messages, at + 4);
            w2[i] = (int) INT.get(messages, at + 8);
            w3[i] = (int) INT.get(messages, at + 12);
        }
    }

    private static void add(int[] sum, int[] addend, int lanes) {
        for (int i = 0; i < lanes; i++) {
            sum[i] += addend[i];
        }
    }

    /** Writes the 32-byte hash of a lane that has processed its last block to {@code target}. */
    void copyHash(int lane, byte[] target, int offset) {
        for (int j = 0; j < hash.length; j++) {
            INT.set(target, offset + Integer.BYTES * j, hash[j][lane]);
        }
    }

    /** Zeroes the message schedule, from which the last block of each message could be recovered. */
    void wipe() {
        for (int[] words : schedule) {
            Arrays.fill(words, 0);
        }
    }
}
