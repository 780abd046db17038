package io.blockdb.imports;

import io.blockdb.imports.rows.OperationLine;
import io.blockdb.text.CountFormat;

/**
 * Counts the lines that have the key of an earlier line. It remembers the first 786,432 keys.
 *
 * <p>Threading: one thread at a time.
 */
public final class RepeatedKeyCounter {
    private static final int MEMORY = 16 << 20;

    private final KeyHashTable firstLines = new KeyHashTable(MEMORY);
    private long count;
    private String example = "";

    RepeatedKeyCounter() {}

    void add(OperationLine operation) {
        long key = DuplicateLineDetector.hashOfKey(operation);
        long first = firstLines.get(key);
        if (first == 0) {
            firstLines.put(key, operation.line());
        } else if (count++ == 0) {
            example = "line " + operation.line() + " has that of line " + first;
        }
    }

    public long count() {
        return count;
    }

    /** The warning for a versioned table. */
    public String warning() {
        return "%s%s the key of an earlier row (%s), and only the last row of a key counts in searches and sums"
                .formatted(
                        firstLines.overflowed() ? "at least " : "",
                        CountFormat.format(count, "row") + (count == 1 ? " has" : " have"),
                        example);
    }
}
