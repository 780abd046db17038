package io.blockdb.bench.engine;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * The operations of the long run. It knows what the table must hold, and throws if a read finds something else. Each
 * operation returns what it adds to the rate.
 *
 * <p>Threading: one thread.
 */
final class AuditTable {
    static final int BATCH = 1_000;
    private static final int SCAN_MAX = 100;

    private final int loaded;
    private final Zipfian popularity;
    private final SplittableRandom random = new SplittableRandom(Dataset.SEED);

    /** Only its order is used. It spreads the popular records over old and new ones. */
    private final Dataset order;

    /** The newest version of each loaded record, modulo 256. It lies outside the heap, which is the engine's. */
    private final ByteBuffer versions;

    private long size;
    private byte[] lastKey = {};

    /** @param loaded the records that {@link #loadBatch} must put before the first read */
    AuditTable(int loaded) {
        this.loaded = loaded;
        this.popularity = new Zipfian(loaded);
        this.order = new Dataset(loaded, AuditRecords.VALUE_BYTES_MAX, Dataset.SEED);
        this.versions = ByteBuffer.allocateDirect(loaded);
    }

    long loadBatch(Engine engine) throws Exception {
        byte[][] keys = new byte[(int) Math.min(BATCH, loaded - size)][];
        byte[][] values = new byte[keys.length][];
        for (int i = 0; i < keys.length; i++) {
            values[i] = value(size);
            keys[i] = addKey();
        }
        engine.putBatch(keys, values);
        return keys.length;
    }

    private byte[] addKey() {
        byte[] key = AuditRecords.key(size++);
        if (Arrays.compare(key, lastKey) > 0) {
            lastKey = key;
        }
        return key;
    }

    private byte[] value(long number) {
        return AuditRecords.value(number, number < loaded ? versions.get((int) number) : 0);
    }

    /** Gets a record. All are equally likely. */
    long getAny(Engine engine) throws Exception {
        get(engine, random.nextInt(loaded));
        return 1;
    }

    /** Runs one operation of a mix. */
    long next(RangeEngine engine, Mix mix) throws Exception {
        int number = (int) order.shuffled(popularity.next(random));
        boolean reads = random.nextInt(100) < mix.readPercent;
        if (mix == Mix.E && reads) {
            scan(engine, AuditRecords.key(number), 1 + random.nextInt(SCAN_MAX));
        } else if (mix == Mix.E) {
            byte[] value = value(size);
            engine.put(addKey(), value);
        } else if (reads) {
            get(engine, number);
        } else {
            versions.put(number, (byte) (versions.get(number) + 1));
            engine.put(AuditRecords.key(number), value(number));
        }
        return 1;
    }

    private void get(Engine engine, long number) throws Exception {
        expect("the value of a get", value(number), engine.get(AuditRecords.key(number)));
    }

    private void scan(RangeEngine engine, byte[] from, int count) throws Exception {
        List<Map.Entry<byte[], byte[]>> entries = engine.range(from, count);
        expect(
                "the first key of a scan",
                from,
                entries.isEmpty() ? null : entries.get(0).getKey());
        byte[] previous = {};
        for (Map.Entry<byte[], byte[]> entry : entries) {
            long number = AuditRecords.numberOf(entry.getValue());
            expect("a key of a scan", AuditRecords.key(number), entry.getKey());
            expect("a value of a scan", value(number), entry.getValue());
            if (Arrays.compare(previous, entry.getKey()) >= 0) {
                throw new IllegalStateException("a scan found " + text(entry.getKey()) + " after " + text(previous));
            }
            previous = entry.getKey();
        }
        if (entries.size() != count) {
            expect("the last key of a scan that ends early", lastKey, previous);
        }
    }

    private static void expect(String what, byte[] expected, byte @Nullable [] found) {
        if (!Arrays.equals(expected, found)) {
            throw new IllegalStateException(what + " is wrong: expected " + text(expected) + ", found " + text(found));
        }
    }

    private static String text(byte @Nullable [] bytes) {
        return bytes == null ? "nothing" : new String(bytes, ISO_8859_1);
    }
}
