package io.blockdb.bench.engine;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.SplittableRandom;
import java.util.UUID;

/** The data of the long run: JSON under random UUIDs, together about 257 bytes. A record follows from its number. */
final class AuditRecords {
    static final int KEY_BYTES = 36;
    static final int VALUE_BYTES_MAX = 256;

    private static final String TIME = ",\"time\":";
    private static final long FIRST_MILLIS = 1_790_000_000_000L;
    private static final int STEP_MILLIS = 7;

    private AuditRecords() {}

    static byte[] key(long number) {
        SplittableRandom bits = new SplittableRandom(number);
        return new UUID(bits.nextLong(), bits.nextLong()).toString().getBytes(ISO_8859_1);
    }

    /** Values of different versions differ. */
    static byte[] value(long number, byte version) {
        SplittableRandom fields = new SplittableRandom(~(number << Byte.SIZE | Byte.toUnsignedLong(version)));
        String json = "{\"action\":\"invoice.updated\""
                + ",\"user\":\"u-" + fields.nextInt(100_000)
                + "\",\"invoice\":" + fields.nextInt(10_000_000)
                + ",\"amount\":" + fields.nextInt(100_000)
                + ",\"currency\":\"EUR\",\"status\":\"approved\""
                + TIME + (FIRST_MILLIS + number * STEP_MILLIS)
                + ",\"request\":\"" + Long.toHexString(fields.nextLong())
                + "\",\"agent\":\"Mozilla/5.0 (X11; Linux x86_64) Firefox/140.0\"}";
        return json.getBytes(ISO_8859_1);
    }

    /** The number of a record, which its time reveals. */
    static long numberOf(byte[] value) {
        String json = new String(value, ISO_8859_1);
        int at = json.indexOf(TIME) + TIME.length();
        return (Long.parseLong(json, at, json.indexOf(',', at), 10) - FIRST_MILLIS) / STEP_MILLIS;
    }
}
