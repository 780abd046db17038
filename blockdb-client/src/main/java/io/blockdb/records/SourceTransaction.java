package io.blockdb.records;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.Author;
import io.blockdb.base.Utf8;
import io.blockdb.client.Key;
import io.blockdb.db.JsonObjects;
import io.blockdb.records.LedgerException.Reason;
import java.time.Instant;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The content of an outbox row of format 1: a transaction's puts and deletes, ready to be written as a batch. The relay
 * also converts rows of format 2 to this type.
 */
record SourceTransaction(Author author, Instant time, List<Write> writes) implements OutboxContent {
    /**
     * The maximum number of writes in one outbox row. A batch holds 10,000 operations, one of which is the
     * deduplication marker.
     */
    static final int WRITES_MAX = 9_999;

    /**
     * The maximum size of an outbox row's JSON, in bytes. It keeps each value, the marker, the batch and the request
     * within a server's default limits.
     */
    static final int BYTES_MAX = 4_000_000;

    static final Long FORMAT = 1L;

    @Override
    public List<Key> keys() {
        return writes.stream().map(Write::key).toList();
    }

    byte[] encode() {
        requireAtMost(WRITES_MAX, writes.size(), "writes");
        // Check the size before encoding too, because encoding copies the data, and a huge transaction could exhaust
        // the heap.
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

    static void requireAtMost(int limit, long found, String unit) {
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

    static SourceTransaction decode(ContentFields content) {
        return new SourceTransaction(
                content.author(),
                content.time("time"),
                content.objects("writes").stream().map(SourceTransaction::write).toList());
    }

    private static Write write(ContentFields fields) {
        if (fields.isTrue("delete")) {
            return new Write(fields.key(), null, null);
        }
        byte[] value = fields.has("text")
                ? fields.text("text").getBytes(UTF_8)
                : Base64.getDecoder().decode(fields.text("base64"));
        return new Write(fields.key(), value, null);
    }
}
