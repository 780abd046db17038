package io.blockdb.imports;

import io.blockdb.imports.rows.OperationLine;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Text;
import org.jspecify.annotations.Nullable;

/**
 * Counts the input lines that repeat the key of an earlier line. Without spill storage, it tracks only the first
 * 786,432 keys, or fewer if the heap is smaller than 128 MB.
 *
 * <p>Not thread-safe.
 */
public final class RepeatedKeyCounter {
    private static final long MEMORY = Math.min(16 << 20, Runtime.getRuntime().maxMemory() / 8);

    private final KeyHashTable firstLines;
    private long count;
    private String example = "";

    /**
     * Creates a counter that moves its keys to {@code spill} when they exceed the heap budget. If {@code spill} is
     * null, the excess keys are not tracked.
     */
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

    /**
     * Returns the error message for a line whose key already has a different value in a write-once table. It names the
     * earlier input line with that key, if known.
     */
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

    /**
     * Returns the warning about repeated keys for an import into a versioned table, where a later row supersedes an
     * earlier one instead of failing.
     */
    public String warning() {
        return "%s%s the key of an earlier row (%s), and only the last row of a key counts in searches and sums"
                .formatted(
                        firstLines.overflowed() ? "at least " : "",
                        CountFormat.format(count, "row") + (count == 1 ? " has" : " have"),
                        example);
    }
}
