package io.blockdb.bench.load;

import io.blockdb.base.TableName;
import io.blockdb.proof.ShardLayout;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Random;

/**
 * Keys and values for servers, as ASCII text. Each key is put once, in no order. Half of a value is
 * random text, so it compresses to about half.
 *
 * <p>Threading: one thread.
 */
public final class Entries {
    public static final int KEY_BYTES = 16;
    public static final int VALUE_BYTES = 100;
    private static final int RANDOM_BYTES = VALUE_BYTES / 2;
    private static final int SET_BITS = 40;
    private static final byte[] HEX = "0123456789abcdef".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] LETTERS =
            "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_".getBytes(StandardCharsets.US_ASCII);
    private static final byte[] TEXT = text(1 << 20);

    private final Random random = new Random(1);
    private final long first;
    private final long existing;
    private long next;
    private int shards = 1;
    private int lastShard = -1;

    private Entries(int set, long existing) {
        this.first = (long) set << SET_BITS;
        this.existing = existing;
    }

    /** Entries to put. Different sets have different keys. */
    public static Entries fresh(int set) {
        return new Entries(set, 0);
    }

    /** The first keys of a set, in random order. */
    public static Entries existing(int set, long count) {
        return new Entries(set, count);
    }

    private static byte[] text(int length) {
        Random random = new Random(2);
        byte[] text = new byte[length];
        for (int i = 0; i < length; i++) {
            text[i] = LETTERS[random.nextInt(LETTERS.length)];
        }
        return text;
    }

    /** Writes the next key. */
    public void key(ByteBuffer out, int at) {
        int before = lastShard;
        do {
            anyKey(out, at);
            if (shards > 1) {
                byte[] key = new byte[KEY_BYTES];
                out.get(at, key);
                lastShard = ShardLayout.shardOf(TableName.DEFAULT, key, shards);
            }
        } while (shards > 1 && lastShard == before);
    }

    /** From now on, each key belongs to another shard than the one before. */
    public Entries alternating(int count) {
        shards = count;
        return this;
    }

    private void anyKey(ByteBuffer out, int at) {
        long number = first + (existing == 0 ? next++ : (long) (random.nextDouble() * existing));
        long mixed = mix(number);
        for (int i = 0; i < KEY_BYTES; i++) {
            out.put(at + i, HEX[(int) (mixed >>> (60 - 4 * i)) & 15]);
        }
    }

    /** Mixes the bits of a number as SplitMix64 does. Different numbers have different results. */
    private static long mix(long number) {
        long z = (number ^ (number >>> 30)) * 0xbf58476d1ce4e5b9L;
        z = (z ^ (z >>> 27)) * 0x94d049bb133111ebL;
        return z ^ (z >>> 31);
    }

    /** Writes a value. */
    public void value(ByteBuffer out, int at) {
        out.put(at, TEXT, random.nextInt(TEXT.length - RANDOM_BYTES), RANDOM_BYTES);
        for (int i = RANDOM_BYTES; i < VALUE_BYTES; i++) {
            out.put(at + i, (byte) 'x');
        }
    }
}
