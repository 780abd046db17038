package io.blockdb.access;

import java.nio.CharBuffer;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.text.Normalizer;
import java.util.Arrays;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;

/**
 * The stored form of a password: a salted PBKDF2-HMAC-SHA256 hash. The iteration count (rounds) is stored with it, so
 * that a later release can raise the default. Checking a password takes as long as hashing it: about 0.2 seconds of one
 * core.
 *
 * <p>Passwords are normalised to Unicode NFC, so it does not matter how a keyboard encodes accented letters.
 *
 * <p>Threading: immutable and thread-safe. Hashes are computed in the calling thread.
 */
public final class PasswordHash {
    /** The default iteration count for a new hash, which is OWASP's recommendation for PBKDF2-HMAC-SHA256. */
    public static final int ROUNDS = 600_000;

    /** Length of the salt in bytes. */
    public static final int SALT_LENGTH = 16;

    /** Minimum number of characters of a new password. */
    public static final int PASSWORD_LENGTH_MIN = 8;

    /** Maximum number of characters of a password, which limits the work of hashing. */
    public static final int PASSWORD_LENGTH_MAX = 1024;

    /** The maximum iteration count of a stored hash. A hash with a higher count is rejected as invalid. */
    private static final int ROUNDS_MAX = 100_000_000;

    private static final int HASH_LENGTH = 32;
    private static final String ALGORITHM = "PBKDF2WithHmacSHA256";

    private final int rounds;
    private final byte[] salt;
    private final byte[] hash;

    private PasswordHash(int rounds, byte[] salt, byte[] hash) {
        this.rounds = rounds;
        this.salt = salt;
        this.hash = hash;
    }

    /**
     * Hashes a new password.
     *
     * @param salt {@link #SALT_LENGTH} random bytes
     * @param rounds the iteration count: {@link #ROUNDS}, or a configured number
     * @throws IllegalArgumentException unless the password has 8 to 1,024 characters
     */
    public static PasswordHash of(char[] password, byte[] salt, int rounds) {
        if (password.length < PASSWORD_LENGTH_MIN || password.length > PASSWORD_LENGTH_MAX) {
            throw new IllegalArgumentException("a password must have " + PASSWORD_LENGTH_MIN + " to "
                    + PASSWORD_LENGTH_MAX + " characters, but this one has " + password.length);
        }
        return kept(rounds, salt, derive(password, salt, rounds));
    }

    /**
     * Recreates a password hash from its stored components. The arrays are copied.
     *
     * @throws IllegalArgumentException if the iteration count is out of range, or an array has the wrong length
     */
    public static PasswordHash kept(int rounds, byte[] salt, byte[] hash) {
        if (rounds < 1 || rounds > ROUNDS_MAX || salt.length != SALT_LENGTH || hash.length != HASH_LENGTH) {
            throw new IllegalArgumentException("not a valid password hash: " + rounds + " rounds, " + salt.length
                    + " bytes of salt, " + hash.length + " bytes of hash");
        }
        return new PasswordHash(rounds, salt.clone(), hash.clone());
    }

    /**
     * Performs a dummy password check with the given iteration count, and returns false. Call this for an unknown user,
     * so that the response time does not reveal whether the user exists.
     */
    public static boolean matchesNothing(char[] password, int rounds) {
        return new PasswordHash(rounds, new byte[SALT_LENGTH], new byte[HASH_LENGTH]).matches(password);
    }

    /** Returns whether a password matches this hash. The hashes are compared in constant time. */
    public boolean matches(char[] password) {
        return password.length > 0
                && password.length <= PASSWORD_LENGTH_MAX
                && MessageDigest.isEqual(hash, derive(password, salt, rounds));
    }

    /** Returns the PBKDF2 iteration count. */
    public int rounds() {
        return rounds;
    }

    /** Returns a copy of the salt. */
    public byte[] salt() {
        return salt.clone();
    }

    /** Returns a copy of the 32-byte hash. */
    public byte[] hash() {
        return hash.clone();
    }

    private static byte[] derive(char[] password, byte[] salt, int rounds) {
        char[] normal = Normalizer.normalize(CharBuffer.wrap(password), Normalizer.Form.NFC)
                .toCharArray();
        PBEKeySpec spec = new PBEKeySpec(normal, salt, rounds, HASH_LENGTH * Byte.SIZE);
        try {
            return SecretKeyFactory.getInstance(ALGORITHM).generateSecret(spec).getEncoded();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("this JVM has no " + ALGORITHM, e);
        } finally {
            spec.clearPassword();
            Arrays.fill(normal, '\0');
        }
    }

    /** Returns the algorithm and the iteration count, without the salt and the hash. */
    @Override
    public String toString() {
        return ALGORITHM + " with " + rounds + " rounds";
    }
}
