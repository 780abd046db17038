package io.blockdb.server.http;

import io.blockdb.server.http.json.HttpProblem;
import io.blockdb.server.net.InputSanitizer;
import io.javalin.http.Context;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/** Chooses the media type of a response (RFC 9110, 12.5.1). */
public final class ContentNegotiation {
    public static final String JSON = "application/json";
    public static final String OCTETS = "application/octet-stream";
    public static final String TEXT = "text/plain";
    public static final String EVENTS = "text/event-stream";

    private ContentNegotiation() {}

    /**
     * Returns whether the {@code Accept} header explicitly names JSON, and not just a wildcard. Used by routes whose
     * default media type is not JSON.
     */
    public static boolean prefersJson(Context ctx) {
        String accept = ctx.header("Accept");
        return accept != null
                && weight(accept, JSON) > 0
                && accept.toLowerCase(Locale.ROOT).contains("json");
    }

    /** Returns whether the {@code Accept} header ranks {@code application/octet-stream} above JSON. */
    public static boolean prefersOctets(Context ctx) {
        String accept = ctx.header("Accept");
        return accept != null && weight(accept, OCTETS) > weight(accept, JSON);
    }

    /**
     * Fails if the client accepts none of the available media types.
     *
     * @throws HttpProblem with status 406
     */
    public static void check(Context ctx, List<String> mediaTypes) {
        String accept = ctx.header("Accept");
        if (accept == null || accept.isBlank()) {
            return;
        }
        for (String mediaType : mediaTypes) {
            if (weight(accept, mediaType) > 0) {
                return;
            }
        }
        throw new HttpProblem(
                HttpProblem.Kind.NOT_ACCEPTABLE,
                "the response is " + String.join(" or ", mediaTypes)
                        + ", which the request's Accept header does not allow: " + InputSanitizer.text(accept));
    }

    /**
     * Returns the quality value (0 to 1) that an {@code Accept} header gives a media type, taken from the most specific
     * matching range.
     */
    private static double weight(String accept, String mediaType) {
        int best = -1;
        double weight = 0;
        String type = mediaType.substring(0, mediaType.indexOf('/') + 1);
        for (String range : accept.toLowerCase(Locale.ROOT).split(",", -1)) {
            String[] parts = range.split(";", -1);
            String media = parts[0].strip();
            int specific = media.equals(mediaType) ? 2 : media.equals(type + "*") ? 1 : media.equals("*/*") ? 0 : -1;
            if (specific > best) {
                best = specific;
                weight = quality(parts);
            }
        }
        return weight;
    }

    private static double quality(String[] parts) {
        for (int i = 1; i < parts.length; i++) {
            String parameter = parts[i].strip();
            if (parameter.startsWith("q=")) {
                @Nullable Double quality = number(parameter.substring(2));
                return quality == null ? 0 : quality;
            }
        }
        return 1;
    }

    private static @Nullable Double number(String text) {
        try {
            return Double.valueOf(text);
        } catch (NumberFormatException e) {
            return null;
        }
    }
}
