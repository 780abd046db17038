package io.blockdb.server.security;

import io.blockdb.base.Hash;
import io.blockdb.proof.Sha256;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/** Hashes secrets, so that they can be recognised without being stored. */
final class Digests {
    private static final String HMAC = "HmacSHA256";

    private Digests() {}

    /** Returns the SHA-256 of a secret. Use this only for high-entropy secrets, such as tokens. */
    static Hash sha256(String secret) {
        return Hash.of(Sha256.create().digest(secret.getBytes(StandardCharsets.UTF_8)));
    }

    /**
     * Returns the HMAC-SHA-256 of a guessable secret, such as a password. Without the key, guesses cannot be tested
     * against the result.
     */
    static Hash keyed(byte[] key, String secret) {
        try {
            Mac mac = Mac.getInstance(HMAC);
            mac.init(new SecretKeySpec(key, HMAC));
            return Hash.of(mac.doFinal(secret.getBytes(StandardCharsets.UTF_8)));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JVM has no " + HMAC, e);
        }
    }
}
