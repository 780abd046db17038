package io.blockdb.server.http;

import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.server.http.json.HttpProblem;
import io.blockdb.server.http.json.JsonBody;
import io.blockdb.server.http.json.JsonByteEncoding;
import io.blockdb.server.http.json.NameValidator;
import io.blockdb.server.net.InputSanitizer;
import io.blockdb.server.security.AccessGuard;
import io.javalin.http.Context;
import org.jspecify.annotations.Nullable;

/** Reads and checks the parameters that are in a request's path and query. */
public final class HttpArguments {

    private static final String KEY_IN_PATH = "the key in the path";

    /** The context attribute that holds the {@link AccessGuard}. */
    static final String GUARD = "io.blockdb.guard";

    /** The request attribute for {@link #isPlainProbe}. */
    static final String PLAIN_PROBE = "io.blockdb.plain-probe";

    private HttpArguments() {}

    /**
     * Returns whether the request is a health probe that reached a TLS port without TLS. The response to such a probe
     * must not reveal any member, file or cause of failure.
     */
    public static boolean isPlainProbe(Context ctx) {
        return ctx.attribute(PLAIN_PROBE) != null;
    }

    /**
     * Returns the guard that enforces the permissions of the request's caller. The route must not be
     * {@link RouteAccess#OPEN}.
     */
    public static AccessGuard guard(Context ctx) {
        AccessGuard guard = ctx.attribute(GUARD);
        if (guard == null) {
            throw new IllegalStateException("nobody was admitted to " + ctx.path());
        }
        return guard;
    }

    /**
     * Parses the request body, which {@link RequestBodyReader} has already read, as a flat JSON object.
     *
     * @param known the field names that are allowed
     */
    public static JsonBody body(Context ctx, String... known) {
        return JsonBody.of(RequestBodyReader.of(ctx), known);
    }

    /**
     * Decodes and validates the key at the end of the path. A base64 key may use the URL-safe alphabet (RFC 4648, 5),
     * because a proxy may merge adjacent slashes in the standard alphabet.
     */
    public static byte[] key(Context ctx, JsonByteEncoding encoding) {
        byte[] bytes = PercentDecoder.decoded(KEY_IN_PATH, KeyPath.raw(ctx.path()));
        String text = PercentDecoder.utf8(KEY_IN_PATH, bytes);
        if (encoding == JsonByteEncoding.BASE64) {
            bytes = encoding.decode(KEY_IN_PATH, withAllSlashes(standardAlphabet(text), ctx.queryParam("_key")));
        }
        return NameValidator.checkedKey(bytes, "the key");
    }

    /**
     * Restores adjacent slashes that a proxy has merged in a base64 key. Clients cannot avoid slashes by using the
     * URL-safe alphabet, because a server of release 0.3.0 rejects it in a path. They instead repeat the key in the
     * query parameter {@code _key}, which 0.3.0 ignores.
     *
     * @param copy the value of {@code _key}, or null. It is used only if merging its slashes gives the key in the path
     */
    private static String withAllSlashes(String inPath, @Nullable String copy) {
        if (copy == null) {
            return inPath;
        }
        String sent = standardAlphabet(copy);
        return ("/" + sent).replaceAll("/+", "/").equals("/" + inPath) ? sent : inPath;
    }

    private static String standardAlphabet(String base64) {
        return base64.replace('_', '/').replace('-', '+');
    }

    /** Returns the encoding of keys and values that the query parameter {@code encoding} selects; text by default. */
    public static JsonByteEncoding encoding(Context ctx) {
        return JsonByteEncoding.named(ctx.queryParam("encoding"));
    }

    /**
     * Returns the table named in the path or, failing that, in the query. Without either, returns the table
     * {@code default}.
     */
    public static TableName table(Context ctx) {
        String inPath = ctx.pathParamMap().get("table");
        return NameValidator.table(inPath != null ? inPath : ctx.queryParam("table"));
    }

    /**
     * Returns an integer query parameter, or {@code byDefault} if it is absent. Rejects a value outside {@code min} to
     * {@code max}, inclusive.
     */
    public static long number(Context ctx, String name, long min, long max, long byDefault) {
        String text = ctx.queryParam(name);
        if (text == null) {
            return byDefault;
        }
        long number;
        try {
            number = Long.parseLong(text);
        } catch (NumberFormatException e) {
            throw HttpProblem.invalid(name + " must be a whole number, is '" + InputSanitizer.text(text) + "'");
        }
        if (number < min || number > max) {
            throw HttpProblem.invalid(name + " must be " + min + " to " + max + ", is " + number);
        }
        return number;
    }

    /** Returns a boolean query parameter. An absent parameter means false, and one without a value means true. */
    public static boolean flag(Context ctx, String name) {
        String text = ctx.queryParam(name);
        if (text == null || text.equals("false")) {
            return false;
        }
        if (text.equals("true") || text.isEmpty()) {
            return true;
        }
        throw HttpProblem.invalid(name + " must be true or false, is '" + InputSanitizer.text(text) + "'");
    }

    /**
     * Returns the end user and the reference to record with a write, from the query parameters {@code on_behalf_of} and
     * {@code reference}.
     */
    public static Author onBehalfOf(Context ctx) {
        return NameValidator.onBehalfOf(ctx.queryParam("on_behalf_of"), ctx.queryParam("reference"));
    }
}
