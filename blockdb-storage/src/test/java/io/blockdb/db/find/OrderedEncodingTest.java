package io.blockdb.db.find;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.blockdb.testing.Seed;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The order of encoded values is the order of the values. */
class OrderedEncodingTest {
    private final Random random = Seed.random();

    private BigDecimal number() {
        BigInteger digits = new BigInteger(1 + random.nextInt(random.nextBoolean() ? 8 : 120), random);
        int scale = random.nextInt(10) == 0 ? random.nextInt() : random.nextInt(12) - 6;
        return new BigDecimal(random.nextBoolean() ? digits : digits.negate(), scale);
    }

    @Test
    void aLongIsEncodedLikeItsDecimal() {
        Random numbers = Seed.random();
        for (int i = 0; i < 10_000; i++) {
            long value = numbers.nextLong() >> numbers.nextInt(Long.SIZE);
            assertArrayEquals(
                    OrderedEncoding.number(BigDecimal.valueOf(value)), OrderedEncoding.number(value), "of " + value);
        }
    }

    @Test
    @Tag("gate")
    void numbers() {
        List<BigDecimal> numbers = new ArrayList<>(List.of(BigDecimal.ZERO, BigDecimal.ONE, BigDecimal.TEN));
        for (long each : new long[] {Long.MIN_VALUE, Long.MIN_VALUE + 1, -100, -99, -10, 99, 100, Long.MAX_VALUE}) {
            numbers.add(BigDecimal.valueOf(each));
            assertEquals(
                    Arrays.toString(OrderedEncoding.number(BigDecimal.valueOf(each))),
                    Arrays.toString(OrderedEncoding.number(each)));
        }
        for (int i = 0; i < 300; i++) {
            numbers.add(number());
        }
        for (BigDecimal a : numbers) {
            for (BigDecimal b : numbers) {
                int order =
                        Integer.signum(Arrays.compareUnsigned(OrderedEncoding.number(a), OrderedEncoding.number(b)));
                assertEquals(a.compareTo(b), order, () -> a + " and " + b);
            }
        }
    }

    private String text() {
        StringBuilder text = new StringBuilder();
        for (int i = random.nextInt(4); i > 0; i--) {
            text.appendCodePoint(new int[] {0, 1, 'a', 0xff, 0xffff, 0x10ffff}[random.nextInt(6)]);
        }
        return text.toString();
    }

    /** Two texts in a row are in order too, because no encoding is the beginning of another one. */
    @Test
    void texts() {
        for (int i = 0; i < 20_000; i++) {
            String[] a = {text(), text()};
            String[] b = {text(), text()};
            int first = Arrays.compareUnsigned(utf8(a[0]), utf8(b[0]));
            int expected = first != 0 ? first : Arrays.compareUnsigned(utf8(a[1]), utf8(b[1]));
            assertEquals(
                    Integer.signum(expected),
                    Integer.signum(Arrays.compareUnsigned(row(a, false), row(b, false))),
                    () -> Arrays.toString(a) + " and " + Arrays.toString(b));
            assertEquals(-Integer.signum(expected), Integer.signum(Arrays.compareUnsigned(row(a, true), row(b, true))));
        }
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static byte[] row(String[] texts, boolean inverted) {
        byte[] first = OrderedEncoding.text(texts[0]);
        byte[] second = OrderedEncoding.text(texts[1]);
        byte[] row = Arrays.copyOf(first, first.length + second.length);
        System.arraycopy(second, 0, row, first.length, second.length);
        return inverted ? OrderedEncoding.inverted(row) : row;
    }

    @Test
    void prefixSuccessorIsTheFirstKeyAfterAllKeysWithThePrefix() {
        assertEquals("[1, 3]", Arrays.toString(OrderedEncoding.prefixSuccessor(new byte[] {1, 2})));
        assertEquals("[2]", Arrays.toString(OrderedEncoding.prefixSuccessor(new byte[] {1, -1})));
        assertNull(OrderedEncoding.prefixSuccessor(new byte[] {-1}));
        assertNull(OrderedEncoding.prefixSuccessor(new byte[0]));
    }
}
