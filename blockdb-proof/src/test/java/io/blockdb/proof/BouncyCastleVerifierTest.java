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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Bouncy Castle changes the speed of a check, and never its result. */
class BouncyCastleVerifierTest {
    private static final BouncyCastleVerifier FAST =
            Objects.requireNonNull(BouncyCastleVerifier.load(Ed25519.class.getClassLoader()));

    @Test
    @Tag("gate")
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
    @Tag("gate")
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
    void aKeyOfMixedOrderIsLeftToTheJdk() {
        byte[] seed = new byte[Ed25519.KEY_LENGTH];
        byte[] key = Ed25519.publicKey(seed);
        // Adding the point of order 2 negates x and y. With this key, p - y needs no borrow.
        for (int i = 0; i < key.length; i++) {
            key[i] = (byte) ((i == 0 ? 0xed : 0xff) - key[i]);
        }
        byte[] text = {1};
        byte[] signature = new byte[64];
        org.bouncycastle.math.ec.rfc8032.Ed25519.sign(seed, 0, key, 0, text, 0, 1, signature, 0);
        assertTrue(org.bouncycastle.math.ec.rfc8032.Ed25519.verify(signature, 0, key, 0, text, 0, 1));
        BouncyCastleVerifier fresh = Objects.requireNonNull(BouncyCastleVerifier.load(Ed25519.class.getClassLoader()));
        assertFalse(fresh.accepts(key, text, signature));
        assertFalse(fresh.accepts(key, text, signature), "the key is not remembered as a good one");
    }

    @Test
    void anExceptionOfTheLibraryAcceptsNothing() {
        assertFalse(FAST.accepts(new byte[1], new byte[1], new byte[64]));
    }

    @Test
    void signaturesAreStillCheckedIfItIsSwitchedOff() {
        byte[] seed = new byte[Ed25519.KEY_LENGTH];
        byte[] signature = Ed25519.sign(seed, new byte[1]);
        System.setProperty("blockdb.bouncycastle", "false");
        try {
            assertTrue(Ed25519.verifies(Ed25519.publicKey(seed), new byte[1], signature));
            assertFalse(Ed25519.verifies(Ed25519.publicKey(seed), new byte[2], signature));
        } finally {
            System.clearProperty("blockdb.bouncycastle");
        }
    }

    @Test
    void aMissingOrOldLibraryIsNotUsed() {
        assertNull(BouncyCastleVerifier.load(ClassLoader.getPlatformClassLoader()));
        assertFalse(BouncyCastleVerifier.isSafe("1.77"));
        assertTrue(BouncyCastleVerifier.isSafe("1.78"));
        assertTrue(BouncyCastleVerifier.isSafe("1.7801"));
        assertTrue(BouncyCastleVerifier.isSafe("1.8"));
    }
}
