package io.blockdb.server.security;

import io.blockdb.base.Hash;
import io.blockdb.proof.Sha256;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/** Digests of secrets, so that a secret can be recognized without being stored. */
final class Digests {
    private static final String HMAC = "HmacSHA256";

    private Digests() {}

    /** The digest of a secret that cannot be guessed. */
    static Hash sha256(String secret) {
        return Hash.of(Sha256.create().digest(secret.getBytes(StandardCharsets.UTF_8)));
    }

    /** The digest of a secret that might be guessed, protected by a key. */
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
