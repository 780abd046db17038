package io.blockdb.records;

import io.blockdb.client.Key;
import io.blockdb.db.JsonObjects;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The content of an outbox row, as docs/internals/formats.md defines it. A row can outlive an upgrade, so each release
 * must read the rows of the earlier ones.
 */
sealed interface OutboxContent permits SourceTransaction, RowTransaction {
    /** By the application's clock, just before the commit. */
    Instant time();

    /** The records that it may write. */
    List<Key> keys();

    /** The tables that it concerns. */
    default List<String> tables() {
        return keys().stream().map(Key::table).distinct().toList();
    }

    /**
     * Empty if the content is damaged or has an unknown format. The reason is dropped, because it can quote a value.
     */
    static Optional<OutboxContent> decode(byte[] json) {
        try {
            Map<?, ?> fields = JsonObjects.parse(json);
            Object format = fields.get("format");
            if (SourceTransaction.FORMAT.equals(format)) {
                return Optional.of(SourceTransaction.decode(new ContentFields(fields)));
            }
            return RowTransaction.FORMAT.equals(format)
                    ? Optional.of(RowTransaction.decode(new ContentFields(fields)))
                    : Optional.empty();
        } catch (IllegalArgumentException | DateTimeException e) {
            return Optional.empty();
        }
    }
}
