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
 * An HTTP request, and whether it may be sent twice. Keys and values are always in base64.
 *
 * <p>Threading: one thread at a time. It does not change once it was sent.
 */
public final class ApiRequest {
    /** The media type of most answers. */
    public static final String JSON = "application/json";

    /** What happens if a request arrives twice. */
    public enum Idempotency {
        /** It changes nothing. */
        READ,
        /** It writes, and repeating it has no further effect. */
        SAFE_WRITE,
        /** It may write twice, or undo what somebody has written in between. */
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
     * Appends a key to the path, and names its table. If a proxy could change the key, {@code _key} repeats it. A
     * server of 0.3.0 ignores that parameter, so the caller must still compare the key of the answer.
     */
    ApiRequest key(TableName table, byte[] key) {
        if (hasAdjacentSlashes(key)) {
            // Without escapes, both copies of the longest key fit into a request.
            path.append('/').append(base64(key));
            with("_key", Base64.getUrlEncoder().encodeToString(key));
        } else {
            segment(base64(key));
        }
        return with("encoding", "base64").with("table", table);
    }

    /** Whether a key's path has slashes that a proxy may merge, even if they are escaped. No key in UTF-8 has. */
    static boolean hasAdjacentSlashes(byte[] key) {
        return ("/" + base64(key)).contains("//");
    }

    /** Appends a text to the path. A proxy may resolve dots, even escaped ones, and so call another route. */
    ApiRequest segment(String text) {
        if (("/" + text).contains("/../")) {
            throw new IllegalArgumentException("expected a name or an id, but '" + text + "' is a relative path");
        }
        path.append('/').append(escaped(text));
        return this;
    }

    /** Adds a parameter, unless it is null or false. */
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

    /** Adds the end user and the reference to the query. */
    ApiRequest with(Author onBehalfOf) {
        fields(onBehalfOf).forEach(this::with);
        return this;
    }

    /** Adds the end user and the reference to a body. An older server refuses these fields. */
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

    /** Sets the id of the last event that was received. */
    ApiRequest lastEventId(@Nullable String eventId) {
        lastEventId = eventId;
        return this;
    }

    /** Sets the idempotency key. */
    ApiRequest named(@Nullable String key) {
        idempotencyKey = key;
        return this;
    }

    /** Marks a request that may take very long. */
    public ApiRequest slow() {
        slow = true;
        return this;
    }

    void limitTo(Duration longest) {
        timeout = longest;
    }

    /** The call that reads the fields of a success. */
    public <T> ApiCall<T> reading(ApiCall.Reader<ResponseFields, T> reader) {
        return ApiCall.of(this, response -> reader.read(response.success()));
    }

    /** The HTTP method. */
    public String method() {
        return method;
    }

    /** The path and the query, encoded for the request line. */
    public String path() {
        return path.toString();
    }

    /** JSON, or null. */
    public byte @Nullable [] body() {
        return body;
    }

    /** The media type of the answer. */
    public String accept() {
        return accept;
    }

    /** The headers, except the name of the program. */
    public Map<String, String> headers(@Nullable String token) {
        Map<String, String> headers = new HashMap<>();
        headers.put("Accept", accept);
        if (token != null) {
            // A token from a file ends with a line feed. The JDK's own check would print the token in its message.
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

    /** The key by which a server recognizes a repeated write, or null. */
    public @Nullable String idempotencyKey() {
        return idempotencyKey;
    }

    /** What happens if it arrives twice. */
    public Idempotency repeat() {
        return repeat;
    }

    boolean writes() {
        return repeat != Idempotency.READ;
    }

    /** Whether it may take very long. */
    public boolean isSlow() {
        return slow;
    }

    /** How long one attempt may take; null if the transport decides. */
    public @Nullable Duration timeout() {
        return timeout;
    }

    /** The method and the path without the query, for messages. */
    @Override
    public String toString() {
        int query = path.indexOf("?");
        return method + " " + (query < 0 ? path : path.substring(0, query));
    }

    static String base64(byte[] bytes) {
        return Base64.getEncoder().encodeToString(bytes);
    }

    /** Percent-encodes all but letters, digits, - and _. A dot could be read as a relative path. */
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

    /** The same request about a moment: a height, a cut, a time, a {@link ReadPoint}, or null for the present. */
    ApiRequest at(@Nullable Object moment) {
        return moment instanceof ReadPoint point
                ? with("at", point.text()).with("since_expired", point.sinceExpired())
                : with("at", moment);
    }
}
