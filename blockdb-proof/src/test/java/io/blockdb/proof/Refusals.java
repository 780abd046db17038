package io.blockdb.proof;

import static io.blockdb.proof.SmallLedger.bytes;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.function.LongFunction;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.function.ThrowingConsumer;

/** Assertions about input that must be refused. */
public final class Refusals {
    private Refusals() {}

    public static void assertRefused(String reason, Executable check) {
        ProofException refusal = assertThrows(ProofException.class, check, reason);
        assertTrue(String.valueOf(refusal.getMessage()).contains(reason), refusal::toString);
    }

    public static void assertMalformed(Executable parse) {
        assertThrows(MalformedException.class, parse);
    }

    public static void assertIllegal(Executable call) {
        assertThrows(IllegalArgumentException.class, call);
    }

    /** Both limits are accepted, and the numbers beyond them are illegal. */
    public static void assertRange(long least, long most, LongFunction<?> call) {
        assertNotNull(call.apply(least));
        assertNotNull(call.apply(most));
        assertIllegal(() -> assertNotNull(call.apply(least - 1)));
        assertIllegal(() -> assertNotNull(call.apply(most + 1)));
    }

    /** The text is accepted, but not with more after it, and not without any one of its brackets and colons. */
    public static void assertStrictJson(String json, ThrowingConsumer<byte[]> parse) {
        assertDoesNotThrow(() -> parse.accept(bytes(" " + json + " ")));
        assertMalformed(() -> parse.accept(bytes(json + "{}")));
        for (int i = 0; i < json.length(); i++) {
            if ("{}[]:".indexOf(json.charAt(i)) >= 0) {
                String broken = json.substring(0, i) + json.substring(i + 1);
                assertThrows(MalformedException.class, () -> parse.accept(bytes(broken)), broken);
            }
        }
    }
}
