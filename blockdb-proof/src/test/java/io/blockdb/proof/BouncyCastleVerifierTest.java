package io.blockdb.proof;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.proof.Ed25519.BouncyCastleVerifier;
import io.blockdb.testing.Seed;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Bouncy Castle changes the speed of a check, and never its result. */
class BouncyCastleVerifierTest {
    private static final BouncyCastleVerifier FAST =
            Objects.requireNonNull(BouncyCastleVerifier.load(Ed25519.class.getClassLoader()));

    @Test
    void theVectorsHaveTheSameResultWithAndWithoutIt() throws Exception {
        int wronglyAccepted = 0;
        for (Vectors vector : Vectors.load().objects("notes")) {
            if (!vector.why().startsWith("Ed25519: ")) {
                continue;
            }
            SignedNote note = SignedNote.parse(vector.string("note"));
            byte[] key =
                    VerifierKey.parse(vector.nestedStrings("signers").get(0)).publicKey();
            byte[] text = note.text().getBytes(UTF_8);
            byte[] signature = note.signatures().get(0).signature();
            boolean valid = vector.flag("accepted");
            assertEquals(valid, Ed25519.verifies(key, text, signature, null), vector.why());
            assertEquals(valid, Ed25519.verifies(key, text, signature, FAST), vector.why());
            if (!valid && org.bouncycastle.math.ec.rfc8032.Ed25519.verify(signature, 0, key, 0, text, 0, text.length)) {
                wronglyAccepted++;
            }
        }
        assertTrue(wronglyAccepted > 0, "no vector shows where the library alone differs");
    }

    @Test
    void itAcceptsHonestSignaturesAndNoneWithAFlippedBit() {
        Random random = Seed.random();
        for (int i = 0; i < 60; i++) {
            byte[] seed = new byte[Ed25519.KEY_LENGTH];
            byte[] message = new byte[1 + random.nextInt(200)];
            random.nextBytes(seed);
            random.nextBytes(message);
            byte[] key = Ed25519.publicKey(seed);
            byte[] signature = Ed25519.sign(seed, message);
            assertTrue(FAST.accepts(key, message, signature));

            byte[] damaged = List.of(key, message, signature).get(i % 3);
            damaged[random.nextInt(damaged.length)] ^= (byte) (1 << random.nextInt(8));
            assertFalse(FAST.accepts(key, message, signature));
        }
    }

    @Test
    void aMissingOrOldLibraryIsNotUsed() {
        assertNull(BouncyCastleVerifier.load(ClassLoader.getPlatformClassLoader()));
        assertFalse(BouncyCastleVerifier.isSafe("1.77"));
        assertTrue(BouncyCastleVerifier.isSafe("1.7801"));
        assertTrue(BouncyCastleVerifier.isSafe("1.8"));
    }
}
