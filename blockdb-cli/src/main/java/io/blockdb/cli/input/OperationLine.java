package io.blockdb.cli.input;

import io.blockdb.base.TableName;
import io.blockdb.cli.output.Failure;
import io.blockdb.cli.output.Text;
import io.blockdb.db.RefusedException;
import io.blockdb.db.WriteBatch;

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
            case DUPLICATE_KEY -> Failure.alreadyExists(Text.shown(key));
            case KEY_ABSENT -> "Key '" + Text.shown(key) + "' not found";
            // The message describes only the first of the refused operations.
            case DUPLICATE_VALUE ->
                e.operations().size() == 1
                        ? Failure.text(e)
                        : "Key '" + Text.shown(key) + "' has the same value as another key in a unique index of table '"
                                + table + "'";
            default -> Failure.text(e);
        };
    }
}
