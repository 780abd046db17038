package io.blockdb.imports.rows;

import io.blockdb.base.TableName;
import io.blockdb.db.RefusedException;
import io.blockdb.db.WriteBatch;
import io.blockdb.text.Text;

/**
 * An operation that a line or a row describes.
 *
 * @param line number of the line, from 1
 * @param delete whether it is a delete; else it is a put
 * @param value the value of a put; empty for a delete
 * @param expiresAt in microseconds since the Unix epoch, 0 = never
 */
public record OperationLine(long line, boolean delete, TableName table, byte[] key, byte[] value, long expiresAt)
        implements InputLine {
    /** The bytes that count towards the limit of a batch. */
    public int size() {
        return key.length + value.length;
    }

    /** Adds it to a batch. */
    public void addTo(WriteBatch batch) {
        if (delete) {
            batch.delete(table, key);
        } else {
            batch.put(table, key, value, expiresAt);
        }
    }

    /** The message for the refusal of this operation. */
    public String complaint(RefusedException e) {
        return switch (e.reason()) {
            case DUPLICATE_KEY -> alreadyExists(Text.shown(key));
            case KEY_ABSENT -> "Key '" + Text.shown(key) + "' not found";
            // The message describes only the first of the refused operations.
            case DUPLICATE_VALUE ->
                e.operations().size() == 1
                        ? String.valueOf(e.getMessage())
                        : "Key '" + Text.shown(key) + "' has the same value as another key in a unique index of table '"
                                + table + "'";
            default -> String.valueOf(e.getMessage());
        };
    }

    /** The message for a key that holds another value. */
    public static String alreadyExists(String key) {
        return "Key '" + key + "' already exists. BlockDB is append-only and does not allow updates.";
    }
}
