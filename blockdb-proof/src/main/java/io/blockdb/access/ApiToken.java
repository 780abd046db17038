package io.blockdb.access;

import io.blockdb.base.RecordText;
import io.blockdb.base.TimeText;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * An API token without its secret. Immutable.
 *
 * @param principal id of the principal that the token authenticates
 * @param id 16 hexadecimal digits
 * @param label description given by its creator; at most 128 bytes of UTF-8
 * @param expiresAt when it expires, in microseconds since the Unix epoch; 0 = never
 * @param active false once it was revoked
 */
public record ApiToken(String principal, String id, String label, long expiresAt, boolean active) {
    /** Maximum length of a label in bytes of UTF-8. */
    public static final int LABEL_LENGTH_MAX = 128;

    private static final Pattern LONE_SURROGATE = Pattern.compile("\\p{Cs}");

    /** @throws IllegalArgumentException if an argument violates its description */
    public ApiToken {
        Principal.checkId(principal);
        Principal.checkId(id);
        if (label.getBytes(StandardCharsets.UTF_8).length > LABEL_LENGTH_MAX) {
            throw new IllegalArgumentException("a token's label must have at most " + LABEL_LENGTH_MAX + " bytes");
        }
        if (label.chars().anyMatch(Character::isISOControl)
                || LONE_SURROGATE.matcher(label).find()) {
            throw new IllegalArgumentException("a token's label must be text without control characters");
        }
        if (expiresAt < 0) {
            throw new IllegalArgumentException("a token cannot expire at " + expiresAt + ": that is before 1970");
        }
    }

    /** Whether it has expired at a time, in microseconds since the Unix epoch. */
    public boolean isExpired(long timeMicros) {
        return expiresAt != 0 && expiresAt <= timeMicros;
    }

    /** The same token, revoked. */
    public ApiToken revoked() {
        return new ApiToken(principal, id, label, expiresAt, false);
    }

    /** When it expires; empty if it never does. */
    public Optional<Instant> expiry() {
        return TimeText.expiry(expiresAt);
    }

    @Override
    public String toString() {
        return RecordText.of(this);
    }
}
