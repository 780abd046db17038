package io.blockdb.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.Author;
import io.blockdb.base.Utf8;
import io.blockdb.client.Key;
import io.blockdb.db.JsonObjects;
import io.blockdb.records.LedgerException.Reason;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The content of an outbox row, as docs/internals/formats.md defines it. A row can outlive an upgrade, so each release must read the rows of
 * the earlier ones.
 *
 * @param time by the application's clock, just before the commit
 */
record SourceTransaction(Author author, Instant time, List<Write> writes) {
    /** The marker needs the last place in the batch. */
    static final int WRITES_MAX = 9_999;

    /** With this, each value, the marker, the batch and the request keep the default limits of a server. */
    static final int BYTES_MAX = 4_000_000;

    private static final Long FORMAT = 1L;

    byte[] encode() {
        requireAtMost(WRITES_MAX, writes.size(), "writes");
        // Encoding makes several copies, for which a huge transaction may leave no room.
        requireAtMost(
                BYTES_MAX, writes.stream().mapToLong(SourceTransaction::length).sum(), "bytes");
        byte[] json = JsonObjects.toBytes(Map.of(
                "format",
                FORMAT,
                "user",
                author.endUser(),
                "time",
                time.toString(),
                "writes",
                writes.stream().map(SourceTransaction::fields).toList()));
        requireAtMost(BYTES_MAX, json.length, "bytes");
        return json;
    }

    private static long length(Write write) {
        return write.key().bytes().length + (write.value() == null ? 0L : write.value().length);
    }

    private static void requireAtMost(int limit, long found, String unit) {
        if (found > limit) {
            throw new LedgerException(
                    Reason.REFUSED,
                    "a transaction can add at most " + limit + " " + unit + " to the outbox, and this one has " + found
                            + ": roll it back, and do its work in smaller transactions",
                    null);
        }
    }

    private static Map<String, Object> fields(Write write) {
        if (write.expected() != null) {
            throw new IllegalArgumentException("the write of " + write.key()
                    + " has a condition, which an outbox cannot check before the commit: use put or delete");
        }
        Map<String, Object> fields = new HashMap<>(
                Map.of("table", write.key().table(), "key", write.key().text()));
        byte[] value = write.value();
        String text = value == null ? null : Utf8.decode(value);
        if (text != null) {
            fields.put("text", text);
        } else if (value != null) {
            fields.put("base64", Base64.getEncoder().encodeToString(value));
        } else {
            fields.put("delete", true);
        }
        return fields;
    }

    /** Empty if the content is damaged or has another format. The reason is dropped, because it can quote a value. */
    static Optional<SourceTransaction> decode(byte[] json) {
        try {
            Map<?, ?> fields = JsonObjects.parse(json);
            if (!FORMAT.equals(fields.get("format"))) {
                return Optional.empty();
            }
            String user = text(fields, "user");
            List<?> writes = as(List.class, fields.get("writes"));
            return Optional.of(new SourceTransaction(
                    user.isEmpty() ? Author.NONE : Author.onBehalfOf(user, null),
                    Instant.parse(text(fields, "time")),
                    writes.stream().map(SourceTransaction::write).toList()));
        } catch (IllegalArgumentException | DateTimeException e) {
            return Optional.empty();
        }
    }

    private static Write write(Object element) {
        Map<?, ?> fields = as(Map.class, element);
        Key key = Key.of(text(fields, "table"), text(fields, "key"));
        if (Objects.equals(fields.get("delete"), true)) {
            return new Write(key, null, null);
        }
        byte[] value = fields.containsKey("text")
                ? text(fields, "text").getBytes(UTF_8)
                : Base64.getDecoder().decode(text(fields, "base64"));
        return new Write(key, value, null);
    }

    private static String text(Map<?, ?> fields, String name) {
        return as(String.class, fields.get(name));
    }

    private static <T> T as(Class<T> type, @Nullable Object value) {
        if (value == null || !type.isInstance(value)) {
            throw new IllegalArgumentException("expected a " + type.getSimpleName());
        }
        return type.cast(value);
    }
}
