package io.blockdb.server.proofs;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.blockdb.proof.KeyHolder;
import io.blockdb.proof.SigningKey;
import java.nio.charset.StandardCharsets;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Signature;
import java.security.interfaces.EdECPrivateKey;
import java.util.List;
import java.util.ServiceLoader;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("gate")
class BouncyCastleSignerTest {
    @Test
    void theServerOffersIt() {
        assertEquals(
                List.of(BouncyCastleSigner.class),
                ServiceLoader.load(SigningKey.Accelerator.class).stream()
                        .map(ServiceLoader.Provider::type)
                        .toList());
    }

    /** Ed25519 has one signature for a key and a text. */
    @Test
    void itSignsAsTheJdkDoes() throws Exception {
        KeyPair pair = KeyPairGenerator.getInstance("Ed25519").generateKeyPair();
        byte[] seed = ((EdECPrivateKey) pair.getPrivate()).getBytes().orElseThrow();
        byte[] text = "a checkpoint".getBytes(StandardCharsets.UTF_8);
        Signature jdk = Signature.getInstance("Ed25519");
        jdk.initSign(pair.getPrivate());
        jdk.update(text);
        byte[] expected = jdk.sign();
        SigningKey key = SigningKey.of(seed);
        byte[] publicKey = key.publicKeys().get(0);
        for (int i = 0; i < 201; i++) {
            assertArrayEquals(expected, key.sign(publicKey, text));
        }
        assertArrayEquals(expected, KeyHolder.signChecked(key, publicKey, text));

        BouncyCastleSigner signer = new BouncyCastleSigner();
        assertArrayEquals(expected, signer.sign(seed, publicKey, text));
        expected[5] ^= 1;
        assertFalse(signer.verifies(publicKey, text, expected));
    }
}
