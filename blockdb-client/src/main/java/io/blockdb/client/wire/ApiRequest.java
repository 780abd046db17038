package io.blockdb.client.wire;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.service.ReadPoint;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP request to the BlockDB API, and whether it is safe to send twice. Keys and values are always sent in base64.
 *
 * <p>Not thread-safe. A request is built by modifying it, and does not change once it has been sent.
 */
public final class ApiRequest {
    /** The media type of most responses, and the default of the {@code Accept} header. */
    public static final String JSON = "application/json";

    /** The effect of a request that reaches the server twice, which determines whether it may be retried. */
    public enum Idempotency {
        /** The request writes nothing to the ledger, so it can always be retried. */
        READ,
        /** The request is an idempotent write: repeating it has no further effect. */
        SAFE_WRITE,
        /** The request is not idempotent: a retry may write twice, or undo another caller's intervening write. */
        UNSAFE_WRITE
    }

    private final String method;
    private final StringBuilder path;
    private final byte @Nullable [] body;
    private final Idempotency repeat;
    private String accept = JSON;
    private @Nullable String idempotencyKey;
    private @Nullable String lastEventId;
    private boolean slow;
    private @Nullable Duration timeout;

    ApiRequest(String method, String path, byte @Nullable [] body, Idempotency repeat) {
        this.method = method;
        this.path = new StringBuilder(path);
        this.body = body;
        this.repeat = repeat;
    }

    public static ApiRequest get(String path) {
        return new ApiRequest("GET", path, null, Idempotency.READ);
    }

    static ApiRequest post(String path, Idempotency repeat, JsonTree.Content body) {
        return new ApiRequest("POST", path, JsonTree.write(body), repeat);
    }

    static ApiRequest delete(String path, Idempotency repeat) {
        return new ApiRequest("DELETE", path, null, repeat);
    }

    /**
     * Appends a key to the path, and adds its table to the query. If a proxy could alter the key by merging slashes,
     * the parameter {@code _key} repeats it. A server of release 0.3.0 ignores that parameter, so the caller must still
     * check the key in the response.
     */
    ApiRequest key(TableName table, byte[] key) {
        if (hasAdjacentSlashes(key)) {
            // The key is sent twice here. Leave the copy in the path unescaped, so that even the longest key fits into
            // a request.
            path.append('/').append(base64(key));
            with("_key", Base64.getUrlEncoder().encodeToString(key));
        } else {
            segment(base64(key));
        }
        return with("encoding", "base64").with("table", table);
    }

    /**
     * Returns whether a key's base64 would put adjacent slashes in the path, which a proxy may merge even if they are
     * escaped. Never true for a key that is valid UTF-8.
     */
    static boolean hasAdjacentSlashes(byte[] key) {
        return ("/" + base64(key)).contains("//");
    }

    /**
     * Appends an escaped segment to the path.
     *
     * @throws IllegalArgumentException if the text contains {@code ../} as a path element, which a proxy may resolve to
     *     another route even if it is escaped
     */
    ApiRequest segment(String text) {
        if (("/" + text).contains("/../")) {
            throw new IllegalArgumentException("expected a name or an id, but '" + text + "' is a relative path");
        }
        path.append('/').append(escaped(text));
        return this;
    }

    /** Adds a query parameter, unless its value is null or false. A byte array is sent in base64. */
    public ApiRequest with(String name, @Nullable Object value) {
        if (value != null && !value.equals(false)) {
            String text = value instanceof byte[] bytes ? base64(bytes) : value.toString();
            path.append(path.indexOf("?") < 0 ? '?' : '&')
                    .append(name)
                    .append('=')
                    .append(escaped(text));
        }
        return this;
    }

    /** Adds the end user and reference of an author, if any, as query parameters. */
    ApiRequest with(Author onBehalfOf) {
        fields(onBehalfOf).forEach(this::with);
        return this;
    }

    /**
     * Writes the end user and reference of an author, if any, into a JSON body. An older server rejects these fields.
     */
    static void write(JsonGenerator json, Author onBehalfOf) throws IOException {
        for (Map.Entry<String, String> field : fields(onBehalfOf).entrySet()) {
            json.writeStringField(field.getKey(), field.getValue());
        }
    }

    private static Map<String, String> fields(Author author) {
        if (!author.principal().isEmpty()) {
            throw new IllegalArgumentException("a server records its caller as the principal, and not '"
                    + author.principal() + "': name only the end user, with Author.onBehalfOf");
        }
        return author.reference().isEmpty()
                ? author.hasEndUser() ? Map.of("on_behalf_of", author.endUser()) : Map.of()
                : Map.of("on_behalf_of", author.endUser(), "reference", author.reference());
    }

    ApiRequest accepting(String type) {
        accept = type;
        return this;
    }

    /** Sets the {@code Last-Event-ID} header, after which an event stream resumes; null for none. */
    ApiRequest lastEventId(@Nullable String eventId) {
        lastEventId = eventId;
        return this;
    }

    /** Sets the {@code Idempotency-Key} header; null for none. */
    ApiRequest named(@Nullable String key) {
        idempotencyKey = key;
        return this;
    }

    /** Marks this request as long-running, so that the command line does not apply its default timeout. */
    public ApiRequest slow() {
        slow = true;
        return this;
    }

    void limitTo(Duration longest) {
        timeout = longest;
    }

    /**
     * Returns a call that sends this request, requires a JSON response that reports success, and passes its fields to
     * the reader.
     */
    public <T> ApiCall<T> reading(ApiCall.Reader<ResponseFields, T> reader) {
        return ApiCall.of(this, response -> reader.read(response.success()));
    }

    /** Returns the HTTP method. */
    public String method() {
        return method;
    }

    /** Returns the path and query, percent-encoded for the request line. */
    public String path() {
        return path.toString();
    }

    /** Returns the JSON body, or null if the request has none. */
    public byte @Nullable [] body() {
        return body;
    }

    /** Returns the value of the {@code Accept} header. */
    public String accept() {
        return accept;
    }

    /**
     * Returns the request's headers, except {@code User-Agent} and those that the transport derives, such as
     * {@code Host}.
     *
     * @param token the bearer token, or null to send none
     */
    public Map<String, String> headers(@Nullable String token) {
        Map<String, String> headers = new HashMap<>();
        headers.put("Accept", accept);
        if (token != null) {
            // Strip the newline of a token read from a file. Validate here, because the JDK's error would quote the
            // token.
            headers.put("Authorization", "Bearer " + HttpSocket.checked("the token", token.strip()));
        }
        if (idempotencyKey != null) {
            headers.put("Idempotency-Key", idempotencyKey);
        }
        if (lastEventId != null) {
            headers.put("Last-Event-ID", lastEventId);
        }
        if (body != null) {
            headers.put("Content-Type", JSON);
        }
        return headers;
    }

    /** Returns the idempotency key, by which a server recognises a retried write, or null if there is none. */
    public @Nullable String idempotencyKey() {
        return idempotencyKey;
    }

    /** Returns the request's idempotency, which determines whether it may be retried. */
    public Idempotency repeat() {
        return repeat;
    }

    boolean writes() {
        return repeat != Idempotency.READ;
    }

    /** Returns whether this request is marked as long-running. */
    public boolean isSlow() {
        return slow;
    }

    /** Returns the timeout of each attempt, or null to use the transport's default. */
    public @Nullable Duration timeout() {
        return timeout;
    }

    /** Returns the method and the path without the query, for error messages. */
    @Override
    public String toString() {
        int query = path.indexOf("?");
        return method + " " + (query < 0 ? path : path.substring(0, query));
    }

    static String base64(byte[] bytes) {
        return Base64.getEncoder().encodeToString(bytes);
    }

    /**
     * Percent-encodes everything but ASCII letters, digits, hyphens and underscores. Dots are encoded too, because they
     * could be read as a relative path.
     */
    private static String escaped(String text) {
        StringBuilder escaped = new StringBuilder();
        for (byte b : text.getBytes(StandardCharsets.UTF_8)) {
            if (b > 0 && (Character.isLetterOrDigit(b) || b == '-' || b == '_')) {
                escaped.append((char) b);
            } else {
                escaped.append('%').append(HexFormat.of().withUpperCase().toHexDigits(b));
            }
        }
        return escaped.toString();
    }

    /**
     * Sets the point in time to read at, and returns this request.
     *
     * @param moment a block height, a cross-shard snapshot, a timestamp, a {@link ReadPoint}, or null for the present
     */
    ApiRequest at(@Nullable Object moment) {
        return moment instanceof ReadPoint point
                ? with("at", point.text()).with("since_expired", point.sinceExpired())
                : with("at", moment);
    }
}
