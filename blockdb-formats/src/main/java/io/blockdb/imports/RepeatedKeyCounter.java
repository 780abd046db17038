package io.blockdb.imports;

import io.blockdb.imports.rows.OperationLine;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Text;
import org.jspecify.annotations.Nullable;

/**
 * Counts the lines that have the key of an earlier line. It remembers the first 786,432 keys, or fewer in a heap below
 * 128 MB.
 *
 * <p>Threading: one thread at a time.
 */
public final class RepeatedKeyCounter {
    private static final long MEMORY = Math.min(16 << 20, Runtime.getRuntime().maxMemory() / 8);

    private final KeyHashTable firstLines;
    private long count;
    private String example = "";

    /** Creates a counter that spills further keys to temporary storage, or forgets them if {@code spill} is null. */
    RepeatedKeyCounter(@Nullable SpillStorage spill) {
        this.firstLines = new KeyHashTable(MEMORY, spill);
    }

    void add(OperationLine operation) {
        long key = DuplicateLineDetector.hashOfKey(operation);
        long first = firstLines.get(key);
        if (first == 0) {
            firstLines.put(key, operation.line());
        } else if (count++ == 0) {
            example = "line " + operation.line() + " repeats line " + first;
        }
    }

    /** The message for a line whose key already has another value in a write-once table. */
    String duplicateKey(OperationLine operation) {
        long first = firstLines.get(DuplicateLineDetector.hashOfKey(operation));
        String key = Text.shown(operation.key());
        if (first == operation.line()) {
            return OperationLine.alreadyExists(key);
        }
        return "Key '%s' already exists %s, and table '%s' is write-once: each row needs a unique key"
                .formatted(
                        key,
                        first == 0 ? "in the table or earlier in the input" : "in line " + first + " of the input",
                        operation.table());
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
