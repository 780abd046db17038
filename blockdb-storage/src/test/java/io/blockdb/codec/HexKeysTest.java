package io.blockdb.codec;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import io.blockdb.db.fixtures.ByteChanges;
import io.blockdb.testing.Sample;
import io.blockdb.testing.Seed;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

final class HexKeysTest {
    private static final int ROUNDS = Sample.size(5_000, 200_000);
    private static final String DIGITS = "0123456789abcdef";

    private final Random random = Seed.random();

    /** A data page, and the length of the prefix that its keys share. */
    private record Page(byte[] bytes, int prefixLength) {
        byte @Nullable [] pack() {
            byte[] out = new byte[bytes.length + HexKeys.EXTRA_LENGTH];
            int length = HexKeys.pack(bytes, bytes.length, prefixLength, out);
            return length < 0 ? null : Arrays.copyOf(out, length);
        }
    }

    private static int shared(String one, String other) {
        int mismatch = Arrays.mismatch(one.toCharArray(), other.toCharArray());
        return mismatch < 0 ? one.length() : mismatch;
    }

    private Page page(List<String> keys, long sequence, int valueLength) {
        ByteWriter entries = new ByteWriter(64);
        ByteWriter restarts = new ByteWriter(64);
        for (int i = 0; i < keys.size(); i++) {
            int shared = i % 4 == 0 ? 0 : shared(keys.get(i - 1), keys.get(i));
            if (i % 4 == 0) {
                restarts.i32(entries.size());
            }
            byte[] rest = keys.get(i).substring(shared).getBytes(ISO_8859_1);
            byte[] value = new byte[valueLength];
            random.nextBytes(value);
            entries.varint(shared).varint(rest.length).varint(value.length).varint(sequence - i);
            entries.bytes(rest).bytes(value);
        }
        entries.bytes(restarts.toBytes()).i32(restarts.size() / Integer.BYTES);
        return new Page(entries.toBytes(), shared(keys.get(0), keys.get(keys.size() - 1)));
    }

    /** Keys of one random pattern of digits and other bytes, some of them equal. */
    private Page randomPage() {
        char[] key = new char[1 + random.nextInt(random.nextBoolean() ? 12 : 127)];
        for (int i = 0; i < key.length; i++) {
            key[i] = random.nextInt(4) == 0 ? (char) random.nextInt(256) : '0';
        }
        int fixed = random.nextInt(key.length);
        List<String> keys = new ArrayList<>();
        for (int count = 1 + random.nextInt(30); count > 0; count--) {
            for (int i = fixed + random.nextInt(key.length - fixed + 1); i < key.length; i++) {
                key[i] = DIGITS.indexOf(key[i]) < 0 ? key[i] : DIGITS.charAt(random.nextInt(16));
            }
            keys.add(new String(key));
        }
        keys.sort(null);
        return page(keys, 30 + (1L << random.nextInt(41)), random.nextInt(random.nextBoolean() ? 3 : 300));
    }

    private static byte[] unpack(byte[] packed, int pageLength) throws CorruptionException {
        byte[] in = new byte[3 + packed.length];
        System.arraycopy(packed, 0, in, 3, packed.length);
        byte[] page = new byte[pageLength];
        HexKeys.unpack(in, 3, in.length, page, pageLength);
        return page;
    }

    @Test
    void packsAsTheFormatSays() throws CorruptionException {
        HexFormat hex = HexFormat.of();
        byte[] page = hex.parseHex("000401056b2d306107" + "020200063166" + "0000000000000001");
        byte[] packed = hex.parseHex("04026b2d3061" + "000105a007" + "020006f1" + "0000000000000001");
        assertArrayEquals(packed, new Page(page, 2).pack());
        assertArrayEquals(page, unpack(packed, page.length));
    }

    @Test
    void leavesOtherPagesAlone() {
        for (char other = 0; other < 256; other++) {
            boolean digit = DIGITS.indexOf(other) >= 0;
            assertEquals(digit, page(List.of("0-0", "1-" + other), 9, 1).pack() != null);
            assertEquals(
                    other == '-', page(List.of("0-0", "1" + other + "0"), 9, 1).pack() != null);
        }
        assertNull(page(List.of("00", "011"), 9, 1).pack());
        assertNull(page(List.of("0".repeat(128)), 9, 1).pack());
        assertNull(page(List.of("00", "1".repeat(130)), 9, 1).pack());
        assertNull(page(List.of(""), 9, 1).pack());
        assertNull(page(List.of("00", "01"), 9, 1 << 14).pack());
        assertNull(page(List.of("00", "01"), 1L << 52, 1).pack());
    }

    @Test
    @Tag("gate")
    void randomPagesSurvive() throws CorruptionException {
        for (int round = 0; round < ROUNDS; round++) {
            Page page = randomPage();
            byte[] packed = page.pack();
            assertNotNull(packed);
            assertArrayEquals(page.bytes, unpack(packed, page.bytes.length));
        }
    }

    @Test
    @Tag("gate")
    void changedPagesCauseNothingButCorruptionExceptions() {
        int rejected = 0;
        for (int round = 0; round < 4 * ROUNDS; round++) {
            Page page = randomPage();
            byte[] packed = page.pack();
            assertNotNull(packed);
            int length = page.bytes.length;
            switch (round % 6) {
                case 0 -> packed = Arrays.copyOf(packed, random.nextInt(packed.length + 8));
                case 1 -> length = random.nextInt(length + 20);
                case 2 -> ByteChanges.change(packed, 0, 2, random);
                case 3 -> ByteChanges.change(packed, packed.length - Integer.BYTES, packed.length, random);
                default -> ByteChanges.change(packed, 0, packed.length, random);
            }
            try {
                unpack(packed, length);
            } catch (CorruptionException expected) {
                rejected++;
            }
        }
        assertTrue(rejected > ROUNDS && rejected < 4 * ROUNDS, rejected + " were rejected");
    }
}
