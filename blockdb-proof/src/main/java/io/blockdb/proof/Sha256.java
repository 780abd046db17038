package io.blockdb.proof;

import io.blockdb.base.Hash;
import io.blockdb.base.Internal;
import java.security.DigestException;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/**
 * Computes SHA-256 without allocating a digest for each hash. It uses the JDK's implementation, and thereby the
 * processor's SHA instructions if there are any.
 *
 * <p>Threading: thread-safe. Every thread has its own digest, which is reset after each use.
 *
 * @hidden
 */
@Internal
public final class Sha256 {
    private static final ThreadLocal<MessageDigest> DIGEST = ThreadLocal.withInitial(Sha256::create);

    private Sha256() {}

    /**
     * Returns the calling thread's shared digest, which is in its initial state. The caller must finish the hash before
     * any other code on this thread uses the digest.
     */
    static MessageDigest digest() {
        return DIGEST.get();
    }

    /** Finishes a digest: writes the 32 bytes to {@code target} at {@code offset}, and resets the digest. */
    static void finish(MessageDigest digest, byte[] target, int offset) {
        try {
            digest.digest(target, offset, Hash.LENGTH);
        } catch (DigestException e) {
            throw new AssertionError("no room for a hash at " + offset + " of " + target.length, e);
        }
    }

    /** Finishes a digest, resets it, and returns the hash. */
    static Hash finish(MessageDigest digest) {
        return Hash.of(digest.digest());
    }

    /** Creates a new SHA-256 digest that is not shared with other callers. */
    public static MessageDigest create() {
        try {
            return MessageDigest.getInstance("SHA-256");
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError("every Java platform has SHA-256", e);
        }
    }
}
