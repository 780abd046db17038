package io.blockdb.access;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * An API token as a client sends it, including its secret:
 * {@code bdb_<id of the principal>_<id of the token>_<secret>}. The secret consists of 256 random bits in base64url,
 * and the database stores only its SHA-256. The two ids are not secret, and identify the stored token.
 *
 * <p>The fixed prefix lets secret scanners recognise leaked tokens. {@link #toString} omits the secret.
 */
public final class TokenText {
    /** The length of a token's secret in bytes, before base64url encoding. */
    public static final int SECRET_LENGTH = 32;

    private static final String ALGORITHM = "SHA-256";

    private static final Pattern FORM = Pattern.compile("bdb_([0-9a-f]{16})_([0-9a-f]{16})_([A-Za-z0-9_-]{43})");

    private final String principal;
    private final String id;
    private final String secret;

    private TokenText(String principal, String id, String secret) {
        this.principal = principal;
        this.id = id;
        this.secret = secret;
    }

    /**
     * Creates a token from its principal's id, its own id and a secret.
     *
     * @param secret {@link #SECRET_LENGTH} random bytes
     * @throws IllegalArgumentException if an id is invalid, or the secret has another length
     */
    public static TokenText of(String principal, String id, byte[] secret) {
        Principal.checkId(principal);
        Principal.checkId(id);
        if (secret.length != SECRET_LENGTH) {
            throw new IllegalArgumentException("a token's secret has " + SECRET_LENGTH + " bytes");
        }
        return new TokenText(
                principal, id, Base64.getUrlEncoder().withoutPadding().encodeToString(secret));
    }

    /**
     * Parses a token that a client has presented, or returns null if the string is malformed. This does not
     * authenticate the token.
     */
    public static @Nullable TokenText parse(String shown) {
        Matcher matcher = FORM.matcher(shown);
        return matcher.matches() ? new TokenText(matcher.group(1), matcher.group(2), matcher.group(3)) : null;
    }

    /** Returns the id of the principal that this token claims to belong to. */
    public String principal() {
        return principal;
    }

    /** Returns the token id that is embedded in this token. */
    public String id() {
        return id;
    }

    /** Returns the complete token, including the secret. Show it only once, and only to its owner. */
    public String reveal() {
        return "bdb_" + principal + "_" + id + "_" + secret;
    }

    /** Returns the SHA-256 of the encoded secret, which is what the database stores. */
    public byte[] digest() {
        try {
            return MessageDigest.getInstance(ALGORITHM).digest(secret.getBytes(StandardCharsets.US_ASCII));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this JVM has no " + ALGORITHM, e);
        }
    }

    /** Returns whether this token's secret has the given digest. The digests are compared in constant time. */
    public boolean matches(byte[] digest) {
        return MessageDigest.isEqual(digest(), digest);
    }

    /** Returns the ids of the token and its principal, without the secret. */
    @Override
    public String toString() {
        return "token " + id + " of " + principal;
    }
}
