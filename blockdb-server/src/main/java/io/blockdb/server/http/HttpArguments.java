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

    /** Whether a probe has reached a TLS port without TLS. Its answer must name no member, file or cause. */
    public static boolean isPlainProbe(Context ctx) {
        return ctx.attribute(PLAIN_PROBE) != null;
    }

    /** The way to the data for the caller of a request. */
    public static AccessGuard guard(Context ctx) {
        AccessGuard guard = ctx.attribute(GUARD);
        if (guard == null) {
            throw new IllegalStateException("nobody was admitted to " + ctx.path());
        }
        return guard;
    }

    /** As {@link JsonBody#of}, for the body that was read before the handler was called. */
    public static JsonBody body(Context ctx, String... known) {
        return JsonBody.of(RequestBodyReader.of(ctx), known);
    }

    /**
     * The key at the end of the path, in the encoding that the query specifies. Base64 may have the alphabet for URLs
     * (RFC 4648, 5), because a proxy may merge the slashes of the standard one.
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
     * Restores the slashes that a proxy has merged. The clients cannot use the alphabet for URLs in a path, because
     * 0.3.0 refuses it. They send a copy of the key in a parameter that 0.3.0 ignores.
     *
     * @param copy counts only if it differs from the path in nothing but adjacent slashes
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

    /** The encoding that the query specifies. */
    public static JsonByteEncoding encoding(Context ctx) {
        return JsonByteEncoding.named(ctx.queryParam("encoding"));
    }

    /** The table that the path or the query names, else {@code default}. */
    public static TableName table(Context ctx) {
        String inPath = ctx.pathParamMap().get("table");
        return NameValidator.table(inPath != null ? inPath : ctx.queryParam("table"));
    }

    /** A number in the query, or a default. */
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

    /** A flag in the query: {@code true} or {@code false}. */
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

    /** The end user and the reference that the query names. */
    public static Author onBehalfOf(Context ctx) {
        return NameValidator.onBehalfOf(ctx.queryParam("on_behalf_of"), ctx.queryParam("reference"));
    }
}
