package io.blockdb.proof;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;

import java.util.Base64;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("gate")
class CanonicalBase64Test {
    @Test
    void acceptsExactlyWhatTheEncoderWrites() {
        for (String prefix : new String[] {"", "AAAA", "AA=="}) {
            checkWithEndings(prefix, 5);
        }
    }

    @Test
    void acceptsOnlyTheLastDigitsWithoutUnusedBits() {
        for (char digit = 0; digit < 0x200; digit++) {
            for (String text : new String[] {"A" + digit + "==", "AA" + digit + "="}) {
                assertArrayEquals(expected(text), CanonicalBase64.decode(text), text);
            }
        }
    }

    private static void checkWithEndings(String text, int more) {
        assertArrayEquals(expected(text), CanonicalBase64.decode(text), text);
        if (more > 0) {
            "ABEQ=\n".chars().forEach(c -> checkWithEndings(text + (char) c, more - 1));
        }
    }

    private static byte[] expected(String text) {
        try {
            byte[] bytes = Base64.getDecoder().decode(text);
            return Base64.getEncoder().encodeToString(bytes).equals(text) ? bytes : null;
        } catch (IllegalArgumentException e) {
            return null;
        }
    }
}
