package io.blockdb.client.wire;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.ZonedDateTime;
import java.time.format.DateTimeFormatter;
import java.time.format.DateTimeParseException;
import java.util.Locale;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP response whose body has been read completely.
 *
 * @param type the media type without parameters; empty if the response has none
 * @param retryAfter the value of {@code Retry-After}; null if there is none
 * @param node the node id of the member that responded; null if it does not say
 * @param leader for a write, the node id of the ledger's Raft leader; null unless that is another member than the one
 *     that responded
 */
public record ApiResponse(
        int status,
        String type,
        byte[] body,
        @Nullable Duration retryAfter,
        @Nullable String node,
        @Nullable String leader) {
    private static final long LONGEST_WAIT_SECONDS = 365L * 24 * 3600;

    /**
     * Creates a response from its status, headers and body.
     *
     * @param headers returns a header's value by name, or null if it is absent
     */
    public static ApiResponse of(int status, Function<String, @Nullable String> headers, byte[] body) {
        String retryAfter = headers.apply("Retry-After");
        Duration wait = retryAfter == null ? null : retryAfter(retryAfter, Instant.now());
        return new ApiResponse(
                status,
                mediaType(headers.apply("Content-Type")),
                body,
                wait,
                headers.apply("X-BlockDB-Node"),
                headers.apply("X-BlockDB-Leader"));
    }

    /**
     * Returns the media type of a {@code Content-Type} header, in lower case and without parameters. Empty if the
     * header is null.
     */
    public static String mediaType(@Nullable String header) {
        return header == null ? "" : header.split(";", -1)[0].strip().toLowerCase(Locale.ROOT);
    }

    /**
     * Parses a {@code Retry-After} header, either seconds or an HTTP date (RFC 9110, 10.2.3). Returns null if it is
     * missing or invalid.
     */
    public static @Nullable Duration retryAfter(@Nullable String header, Instant now) {
        String text = header == null ? "" : header.strip();
        if (text.matches("[0-9]{1,10}")) {
            return Duration.ofSeconds(Math.min(Long.parseLong(text), LONGEST_WAIT_SECONDS));
        }
        try {
            Duration wait = Duration.between(now, ZonedDateTime.parse(text, DateTimeFormatter.RFC_1123_DATE_TIME));
            return wait.isNegative() ? Duration.ZERO : wait;
        } catch (DateTimeParseException e) {
            return null;
        }
    }

    boolean isGood() {
        return status >= 200 && status < 300;
    }

    boolean isJson() {
        return type.equals(ApiRequest.JSON) || type.equals("application/problem+json");
    }

    ResponseFields fields() throws IOException {
        return ResponseFields.parse(body);
    }

    /** Parses the JSON body, and throws unless its field {@code success} is true. */
    ResponseFields success() throws IOException {
        ResponseFields fields = fields();
        if (!fields.isTrue("success")) {
            throw new IOException("it has the status " + status + " and does not report a success");
        }
        return fields;
    }
}
