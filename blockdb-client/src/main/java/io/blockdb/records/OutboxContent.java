package io.blockdb.records;

import io.blockdb.client.Key;
import io.blockdb.db.JsonObjects;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The decoded content of an outbox row, in one of the formats that docs/internals/formats.md defines. A row can outlive
 * an upgrade, so each release must read the rows of all earlier ones.
 */
sealed interface OutboxContent permits SourceTransaction, RowTransaction {
    /** Returns when the row was added, just before its transaction committed, by the application's clock. */
    Instant time();

    /** Returns the keys of the records that this outbox row may write. */
    List<Key> keys();

    /** Returns the distinct names of the ledger tables that this outbox row affects. */
    default List<String> tables() {
        return keys().stream().map(Key::table).distinct().toList();
    }

    /**
     * Decodes a row's JSON, or returns empty if it is corrupt or has an unknown format. The parse error is discarded,
     * because its message can quote a value.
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
