package io.blockdb.base;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.testing.Seed;
import java.util.Arrays;
import java.util.Random;
import org.junit.jupiter.api.Test;

class KeyBytesTest {

    @Test
    void agreesWithArrays() {
        Random random = Seed.random();
        for (int round = 0; round < 20_000; round++) {
            byte[] a = new byte[40];
            random.nextBytes(a);
            int offset = random.nextInt(10);
            int aLength = random.nextInt(30);
            int bLength = random.nextInt(30);
            byte[] expected = new byte[40];
            System.arraycopy(a, offset, expected, 3, bLength);
            byte[] b = new byte[40];
            KeyBytes.copy(a, offset, b, 3, bLength);
            assertArrayEquals(expected, b);

            b[random.nextInt(b.length)] = (byte) random.nextInt();
            assertEquals(
                    Integer.signum(Arrays.compareUnsigned(a, offset, offset + aLength, b, 3, 3 + bLength)),
                    Integer.signum(KeyBytes.compare(a, offset, aLength, b, 3, bLength)));
        }
    }
}
