package io.blockdb.server.http;

import io.blockdb.base.TableName;
import io.blockdb.db.Condition;
import io.blockdb.server.http.json.HttpProblem;
import io.blockdb.server.net.InputSanitizer;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Implements conditional requests (RFC 9110, 13.1). Single-key writes support {@code If-Match} and
 * {@code If-None-Match: *}. Any other conditional header on a write is rejected, because ignoring it would report
 * success for a write whose condition was never checked.
 *
 * <p>Threading: thread-safe.
 */
public final class Preconditions {
    /** The path template of a single-key put. Only this route and {@link #KEYS} accept conditional writes. */
    public static final String PUT = "/api/v1/put";

    public static final String KEYS = "/api/v1/keys/<key>";

    private static final String MATCH = "If-Match";
    private static final String NONE_MATCH = "If-None-Match";

    /** Headers that make a write conditional. */
    private static final List<String> WRITE_CONDITIONS =
            List.of(MATCH, NONE_MATCH, "If-Unmodified-Since", "If-Modified-Since");

    /** The conditional headers that single-key writes support. */
    private static final Set<String> SINGLE_KEY_CONDITIONS = Set.of(MATCH, NONE_MATCH);

    private static final List<String> UNSUPPORTED_READ_CONDITIONS = List.of(MATCH);

    /**
     * Matches the ETag of a get: the block hash, the entry's sequence number (group 1), and suffixes for the
     * representation.
     */
    private static final Pattern TAG = Pattern.compile("(?:W/)?\"[0-9a-f]{64}:([0-9]{1,16})(?::[a-z0-9]+)*\"");

    private Preconditions() {}

    /**
     * Rejects a request with an unsupported conditional header, and a DELETE with a body.
     *
     * @param route the path template of the matched route; empty if there is none
     * @throws HttpProblem with status 400 if the request is rejected
     */
    static void check(Context ctx, String route) {
        String method = ctx.method().name();
        boolean reads = method.equals("GET") || method.equals("HEAD");
        boolean writesKey = route.equals(PUT) || route.equals(KEYS);
        for (String name : reads ? UNSUPPORTED_READ_CONDITIONS : WRITE_CONDITIONS) {
            if (ctx.header(name) != null && !(writesKey && SINGLE_KEY_CONDITIONS.contains(name))) {
                throw HttpProblem.invalid(
                        reads
                                ? "the header " + name + " is not supported: compare the ETag of the response"
                                : "nothing was done: the header " + name + " is not supported here. A put or delete of"
                                        + " one key takes If-Match and If-None-Match: *, and the operations of a batch"
                                        + " take if_sequence and if_absent");
            }
        }
        if (method.equals("DELETE") && RequestBodyReader.isSent(ctx)) {
            throw HttpProblem.invalid("nothing was done: a DELETE has no body; put its parameters in the query");
        }
    }

    /**
     * Returns the write condition that {@code If-Match} or {@code If-None-Match} sets for a key; null if neither header
     * is present.
     */
    public static @Nullable Condition of(Context ctx, TableName table, byte[] key) {
        String match = ctx.header(MATCH);
        String noneMatch = ctx.header(NONE_MATCH);
        if (match != null && noneMatch != null) {
            throw HttpProblem.invalid("If-Match cannot be combined with If-None-Match");
        }
        if (noneMatch != null && HandlerType.DELETE.equals(ctx.method())) {
            throw HttpProblem.invalid("If-None-Match is not supported for a delete: an absent key cannot be deleted");
        }
        if (match != null) {
            Matcher tag = TAG.matcher(match.strip());
            if (!tag.matches()) {
                throw HttpProblem.invalid(
                        "If-Match must be the ETag of a get, is '" + InputSanitizer.text(match) + "'");
            }
            return new Condition.Unchanged(table, key, Long.parseLong(tag.group(1)));
        }
        if (noneMatch != null && !noneMatch.strip().equals("*")) {
            throw HttpProblem.invalid(
                    "If-None-Match must be * for a write, is '" + InputSanitizer.text(noneMatch) + "'");
        }
        return noneMatch == null ? null : new Condition.Absent(table, key);
    }

    /**
     * Returns whether a write has a conditional header. A failed condition then gets status 412 (RFC 9110, 15.5.13).
     */
    public static boolean areSent(Context ctx) {
        return SINGLE_KEY_CONDITIONS.stream().anyMatch(name -> ctx.header(name) != null);
    }
}
