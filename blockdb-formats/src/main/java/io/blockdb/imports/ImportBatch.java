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
 * A part of the input of an import: operations that are committed together, and the lines between them that were
 * refused.
 *
 * <p>Threading: filled by one thread, then handed to another.
 */
public final class ImportBatch {
    static final String EXPIRED = "its entry has expired";

    /** A line that cannot be written, and the reason. */
    record RefusedLine(long line, String reason) {}

    private final List<OperationLine> operations = new ArrayList<>();
    /** For each operation, the bytes and the lines of the input that end with it. */
    private final List<long[]> ends = new ArrayList<>();

    private final List<RefusedLine> refused = new ArrayList<>();
    private final List<SkippedLine> skipped = new ArrayList<>(0);
    private final KeySet keys = new KeySet();
    private final Map<OperationLine, Long> repeated = new HashMap<>(0);
    private WriteBatch writes = new WriteBatch();
    private @Nullable TableLine table;
    private long expired;
    private long bytes;
    private long lines;
    private long lastLine;
    private long offset;
    private long linesEnded;
    private long bytesRead;

    /** Creates a batch without lines. */
    public ImportBatch() {}

    /** Whether the operation fits into this batch: there is room, and its key is not in the batch yet. */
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

    /** Remembers that an earlier line had the same key and value as an operation of this batch. */
    void repeats(OperationLine operation, long earlierLine) {
        repeated.put(operation, earlierLine);
    }

    /** Number of an earlier line with the same key and value; 0 if no recent line has them. */
    long earlier(OperationLine operation) {
        return repeated.getOrDefault(operation, 0L);
    }

    void refuse(long line, String reason) {
        lines++;
        refused.add(new RefusedLine(line, reason));
        lastLine = line;
    }

    /** Counts a line that is left out because its entry has expired. */
    void expire(long line) {
        lines++;
        expired++;
        skip(SkippedLine.skipped(line, EXPIRED));
    }

    /** Remembers a line that is no record. It does not count as a line of the batch. */
    void skip(SkippedLine line) {
        skipped.add(line);
    }

    public List<SkippedLine> skipped() {
        return skipped;
    }

    /** Sets the table that is created before the operations are written. */
    void table(TableLine line) {
        lines++;
        table = line;
    }

    /** Sets how far the input was read at the end of this batch. */
    void end(long inputOffset, long inputLinesEnded, long fileBytesRead) {
        offset = inputOffset;
        linesEnded = inputLinesEnded;
        bytesRead = fileBytesRead;
        if (ends.size() < operations.size()) {
            ends.add(new long[] {offset, linesEnded});
        }
    }

    /** A batch of the operations {@code [from, to)}, which ends in the input where the last of them ends. */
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

    /** The operations in the form that the database takes. */
    WriteBatch writes() {
        return writes;
    }

    /** Removes operations. The numbers are in ascending order. */
    void leaveOut(List<Integer> numbers) {
        for (int i = numbers.size() - 1; i >= 0; i--) {
            operations.remove((int) numbers.get(i));
            ends.remove((int) numbers.get(i));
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

    /** Number of lines or rows, without empty ones. */
    public long lines() {
        return lines;
    }

    /** Number of the last line that has an operation or was refused. */
    long lastLine() {
        return lastLine;
    }

    /** Bytes of the input up to the end of the batch. */
    public long offset() {
        return offset;
    }

    /** Lines of the input that end before {@link #offset}. */
    public long linesEnded() {
        return linesEnded;
    }

    /**
     * Bytes of the file that were read up to the end of the batch. If the file is compressed, these are compressed
     * bytes.
     */
    public long bytesRead() {
        return bytesRead;
    }
}
