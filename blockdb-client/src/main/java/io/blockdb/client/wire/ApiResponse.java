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
 * A complete answer.
 *
 * @param type its media type without parameters; empty if it has none
 * @param retryAfter how long the server asks to wait; null if it does not say
 * @param node the member that has answered; null if it does not say
 * @param leader the member that leads the ledger of a write; null unless that is another one
 */
public record ApiResponse(
        int status,
        String type,
        byte[] body,
        @Nullable Duration retryAfter,
        @Nullable String node,
        @Nullable String leader) {
    private static final long LONGEST_WAIT_SECONDS = 365L * 24 * 3600;

    /** An answer with its headers, which are looked up by name. */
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

    /** A {@code Content-Type} without its parameters. */
    public static String mediaType(@Nullable String header) {
        return header == null ? "" : header.split(";", -1)[0].strip().toLowerCase(Locale.ROOT);
    }

    /** Parses both forms of {@code Retry-After} (RFC 9110, 10.2.3). Returns null if it is missing or invalid. */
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

    /** The fields, which must report a success. */
    ResponseFields success() throws IOException {
        ResponseFields fields = fields();
        if (!fields.isTrue("success")) {
            throw new IOException("it has the status " + status + " and does not report a success");
        }
        return fields;
    }
}
