package io.blockdb.imports;

import io.blockdb.db.WriteBatch;
import io.blockdb.imports.rows.OperationLine;
import io.blockdb.imports.rows.SkippedLine;
import io.blockdb.imports.rows.TableLine;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * A consecutive range of an import's input lines. It holds the operations that are committed together, and the invalid
 * or skipped lines between them.
 *
 * <p>Not thread-safe. One thread fills a batch, and may then hand it to another.
 */
public final class ImportBatch {
    static final String EXPIRED = "its entry has expired";

    /** An input line that was rejected during parsing, and the error message. */
    record RefusedLine(long line, String reason) {}

    private final List<OperationLine> operations = new ArrayList<>();
    /**
     * For each operation, the input position just after its line, as a pair: the byte offset, and the number of lines
     * that end at or before that offset.
     */
    private final List<long[]> ends = new ArrayList<>();

    private final List<RefusedLine> refused = new ArrayList<>();
    private final List<SkippedLine> skipped = new ArrayList<>(0);
    private final KeySet keys = new KeySet();
    private final Map<OperationLine, Long> earlierLines = new HashMap<>(0);
    private WriteBatch writes = new WriteBatch();
    private @Nullable TableLine table;
    private long expired;
    private long bytes;
    private long lines;
    private long lastLine;
    private long offset;
    private long linesEnded;
    private long bytesRead;

    /** Creates an empty batch. */
    public ImportBatch() {}

    /**
     * Returns whether the operation can be added: the batch's keys and values would stay within {@code bytesMax}, and
     * the batch does not write the same key already.
     */
    boolean takes(OperationLine operation, long bytesMax) {
        return bytes + operation.size() <= bytesMax && !keys.contains(operation);
    }

    void add(OperationLine operation) {
        lines++;
        bytes += operation.size();
        operations.add(operation);
        lastLine = operation.line();
        keys.add(operation);
        operation.addTo(writes);
    }

    /** Records that an operation of this batch has the same key and value as an earlier input line. */
    void repeats(OperationLine operation, long earlierLine) {
        earlierLines.put(operation, earlierLine);
    }

    /**
     * Returns the number of an earlier line with the same key and value as the operation, or 0 if no recent line has
     * them.
     */
    long earlier(OperationLine operation) {
        return earlierLines.getOrDefault(operation, 0L);
    }

    void refuse(long line, String reason) {
        lines++;
        refused.add(new RefusedLine(line, reason));
        lastLine = line;
    }

    /** Records a line that is skipped because its expiry time has already passed. */
    void expire(long line) {
        lines++;
        expired++;
        skip(SkippedLine.skipped(line, EXPIRED));
    }

    /** Records a line that is skipped, such as a blank row or a footer. This does not increase {@link #lines()}. */
    void skip(SkippedLine line) {
        skipped.add(line);
    }

    public List<SkippedLine> skipped() {
        return skipped;
    }

    /** Sets the table that the importer creates before it writes the batch's operations. */
    void table(TableLine line) {
        lines++;
        table = line;
    }

    /**
     * Records the current input position as the end of this batch. If the batch's last operation has no end position
     * yet, the same position is recorded for that operation.
     */
    void end(long inputOffset, long inputLinesEnded, long fileBytesRead) {
        offset = inputOffset;
        linesEnded = inputLinesEnded;
        bytesRead = fileBytesRead;
        if (ends.size() < operations.size()) {
            ends.add(new long[] {offset, linesEnded});
        }
    }

    /**
     * Returns a new batch with the operations at indexes {@code [from, to)}. Its input position is the end of the last
     * of those operations.
     */
    ImportBatch part(int from, int to) {
        ImportBatch part = new ImportBatch();
        for (int i = from; i < to; i++) {
            part.add(operations.get(i));
            part.repeats(operations.get(i), earlier(operations.get(i)));
            part.end(ends.get(i)[0], ends.get(i)[1], bytesRead);
        }
        return part;
    }

    public List<OperationLine> operations() {
        return operations;
    }

    /** Returns the operations as a {@link WriteBatch} that can be committed. */
    WriteBatch writes() {
        return writes;
    }

    /** Removes the operations at the given indexes, which must be in ascending order. */
    void leaveOut(List<Integer> indexes) {
        for (int i = indexes.size() - 1; i >= 0; i--) {
            operations.remove((int) indexes.get(i));
            ends.remove((int) indexes.get(i));
        }
        writes = new WriteBatch();
        for (OperationLine operation : operations) {
            operation.addTo(writes);
        }
    }

    List<RefusedLine> refused() {
        return refused;
    }

    @Nullable
    public TableLine table() {
        return table;
    }

    public long expired() {
        return expired;
    }

    /**
     * Returns the number of input lines (or rows) with an operation, a table definition, an error or an expired record.
     * Blank rows and skipped footers are not counted.
     */
    public long lines() {
        return lines;
    }

    /**
     * Returns the number of the batch's last input line that has an operation or was rejected during parsing; 0 if
     * there is none.
     */
    long lastLine() {
        return lastLine;
    }

    /** Returns the byte offset in the (decompressed) input at which the batch ends. */
    public long offset() {
        return offset;
    }

    /** Returns the number of input lines that end at or before {@link #offset()}. */
    public long linesEnded() {
        return linesEnded;
    }

    /**
     * Returns how many bytes of the file had been read when the batch ended, for progress reports. For a compressed
     * file, these are compressed bytes.
     */
    public long bytesRead() {
        return bytesRead;
    }
}
