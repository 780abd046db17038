package io.blockdb.imports.rows;

import io.blockdb.base.TableName;
import io.blockdb.db.RefusedException;
import io.blockdb.db.WriteBatch;
import io.blockdb.text.Text;

/**
 * A put or delete that was parsed from an input line or row.
 *
 * @param line the 1-based line number in the input
 * @param delete true for a delete, false for a put
 * @param value the value of a put; empty for a delete
 * @param expiresAt the expiry time in microseconds since the Unix epoch, or 0 for never
 */
public record OperationLine(long line, boolean delete, TableName table, byte[] key, byte[] value, long expiresAt)
        implements InputLine {
    /** Returns the total length of key and value in bytes, which counts towards the size limit of a batch. */
    public int size() {
        return key.length + value.length;
    }

    /** Adds this operation to a write batch. */
    public void addTo(WriteBatch batch) {
        if (delete) {
            batch.delete(table, key);
        } else {
            batch.put(table, key, value, expiresAt);
        }
    }

    /** Returns the error message that explains why the database has rejected this operation. */
    public String complaint(RefusedException e) {
        return switch (e.reason()) {
            case DUPLICATE_KEY -> alreadyExists(Text.shown(key));
            case KEY_ABSENT -> "Key '" + Text.shown(key) + "' not found";
            // The exception's own message describes only the first of the rejected operations.
            case DUPLICATE_VALUE ->
                e.operations().size() == 1
                        ? String.valueOf(e.getMessage())
                        : "Key '" + Text.shown(key) + "' has the same value as another key in a unique index of table '"
                                + table + "'";
            default -> String.valueOf(e.getMessage());
        };
    }

    /** Returns the error message for a key that already has a different value in a write-once table. */
    public static String alreadyExists(String key) {
        return "Key '" + key + "' already exists. BlockDB is append-only and does not allow updates.";
    }
}
