package io.blockdb.access;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Base64;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The text of an API token, as a client sends it: {@code bdb_<id of the principal>_<id of the token>_<secret>}, where
 * the secret is 256 random bits in base64url. The database stores only its SHA-256. The ids are not secret; they
 * identify the stored token.
 *
 * <p>The prefix makes tokens recognisable to programs that search for leaked secrets. {@link #toString} does not show
 * the secret.
 */
public final class TokenText {
    /** Bytes of randomness in a token. */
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
     * Creates a new token.
     *
     * @param secret {@link #SECRET_LENGTH} random bytes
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

    /** Parses a token; null if the text does not have the form of one. */
    public static @Nullable TokenText parse(String shown) {
        Matcher matcher = FORM.matcher(shown);
        return matcher.matches() ? new TokenText(matcher.group(1), matcher.group(2), matcher.group(3)) : null;
    }

    /** Id of the principal that it claims to belong to. */
    public String principal() {
        return principal;
    }

    /** Id of the token that it claims to be. */
    public String id() {
        return id;
    }

    /** The complete token. Show it only once, and only to its owner. */
    public String reveal() {
        return "bdb_" + principal + "_" + id + "_" + secret;
    }

    /** The SHA-256 of the secret, which is the stored form. */
    public byte[] digest() {
        try {
            return MessageDigest.getInstance(ALGORITHM).digest(secret.getBytes(StandardCharsets.US_ASCII));
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException("this JVM has no " + ALGORITHM, e);
        }
    }

    /** Whether the secret has this digest. The time does not depend on how similar they are. */
    public boolean matches(byte[] digest) {
        return MessageDigest.isEqual(digest(), digest);
    }

    /** Names the token, without the secret. */
    @Override
    public String toString() {
        return "token " + id + " of " + principal;
    }
}
