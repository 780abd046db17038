package io.blockdb.access;

import io.blockdb.base.RecordText;
import io.blockdb.base.TimeText;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * The metadata of an API token, without its secret. Immutable.
 *
 * @param principal the id of the principal that the token authenticates
 * @param id the token's id: 16 lower-case hex digits
 * @param label a description given by the token's creator; at most 128 bytes of UTF-8, without control characters
 * @param expiresAt the expiry time, in microseconds since the Unix epoch; 0 if the token never expires
 * @param active false once the token has been revoked
 */
public record ApiToken(String principal, String id, String label, long expiresAt, boolean active) {
    /** The maximum length of a label, in bytes of UTF-8. */
    public static final int LABEL_LENGTH_MAX = 128;

    private static final Pattern LONE_SURROGATE = Pattern.compile("\\p{Cs}");

    /**
     * Validates the components.
     *
     * @throws IllegalArgumentException if an id or the label is invalid, or the expiry time is negative
     */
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

    /** Returns whether this token has expired at the given time, in microseconds since the Unix epoch. */
    public boolean isExpired(long timeMicros) {
        return expiresAt != 0 && expiresAt <= timeMicros;
    }

    /** Returns a copy of this token that is marked as revoked. This does not change the database. */
    public ApiToken revoked() {
        return new ApiToken(principal, id, label, expiresAt, false);
    }

    /** Returns the expiry time, or empty if the token never expires. */
    public Optional<Instant> expiry() {
        return TimeText.expiry(expiresAt);
    }

    @Override
    public String toString() {
        return RecordText.of(this);
    }
}
