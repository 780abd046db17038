package io.blockdb.access;

import java.nio.CharBuffer;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.text.Normalizer;
import java.util.Arrays;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;

/**
 * The stored form of a password: its PBKDF2-HMAC-SHA256 hash, with a salt and the number of rounds, so that a later
 * version can use more rounds. Checking a password takes as long as hashing it: about 0.2 seconds of one core.
 *
 * <p>Passwords are converted to Unicode's NFC form, so the same letters are the same password, however a keyboard
 * encodes them.
 *
 * <p>Threading: immutable; the calling thread computes the hashes.
 */
public final class PasswordHash {
    /** Rounds for a new hash (OWASP's recommendation for PBKDF2-HMAC-SHA256). */
    public static final int ROUNDS = 600_000;

    /** Length of the salt in bytes. */
    public static final int SALT_LENGTH = 16;

    /** Minimum number of characters of a new password. */
    public static final int PASSWORD_LENGTH_MIN = 8;

    /** Maximum number of characters of a password, which limits the work of hashing. */
    public static final int PASSWORD_LENGTH_MAX = 1024;

    /** Maximum number of rounds in a stored hash. A hash with more is rejected as invalid. */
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
     * @param rounds number of rounds: {@link #ROUNDS}, or a configured number
     * @throws IllegalArgumentException if the password is too short or too long
     */
    public static PasswordHash of(char[] password, byte[] salt, int rounds) {
        if (password.length < PASSWORD_LENGTH_MIN || password.length > PASSWORD_LENGTH_MAX) {
            throw new IllegalArgumentException("a password must have " + PASSWORD_LENGTH_MIN + " to "
                    + PASSWORD_LENGTH_MAX + " characters, but this one has " + password.length);
        }
        return kept(rounds, salt, derive(password, salt, rounds));
    }

    /**
     * Restores a stored hash.
     *
     * @throws IllegalArgumentException if {@link #of} could not have produced it
     */
    public static PasswordHash kept(int rounds, byte[] salt, byte[] hash) {
        if (rounds < 1 || rounds > ROUNDS_MAX || salt.length != SALT_LENGTH || hash.length != HASH_LENGTH) {
            throw new IllegalArgumentException("not a valid password hash: " + rounds + " rounds, " + salt.length
                    + " bytes of salt, " + hash.length + " bytes of hash");
        }
        return new PasswordHash(rounds, salt.clone(), hash.clone());
    }

    /**
     * Takes as long as checking a password with this number of rounds, and returns false. Callers use it if there is no
     * such user, so that the time does not reveal that.
     */
    public static boolean matchesNothing(char[] password, int rounds) {
        return new PasswordHash(rounds, new byte[SALT_LENGTH], new byte[HASH_LENGTH]).matches(password);
    }

    /** Whether a password is the right one. The time does not depend on how similar they are. */
    public boolean matches(char[] password) {
        return password.length > 0
                && password.length <= PASSWORD_LENGTH_MAX
                && MessageDigest.isEqual(hash, derive(password, salt, rounds));
    }

    /** Number of rounds. */
    public int rounds() {
        return rounds;
    }

    /** A copy of the salt. */
    public byte[] salt() {
        return salt.clone();
    }

    /** A copy of the hash. */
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

    /** The algorithm and the number of rounds, without the salt and the hash. */
    @Override
    public String toString() {
        return ALGORITHM + " with " + rounds + " rounds";
    }
}
