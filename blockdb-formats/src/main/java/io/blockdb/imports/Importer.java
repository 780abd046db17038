package io.blockdb.imports;

import io.blockdb.base.TableName;
import io.blockdb.db.RefusedException;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.imports.rows.InputLine;
import io.blockdb.imports.rows.OperationLine;
import io.blockdb.imports.rows.SkippedLine;
import io.blockdb.imports.rows.TableLine;
import io.blockdb.text.CountFormat;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Writes the batches of an import to an {@link ImportTarget}, and counts the outcome of each input line.
 *
 * <p>A rejected batch is retried without the operations that the rejection identifies, until it is accepted. All its
 * valid operations are therefore committed together. The batch's request id records the import's progress, and makes
 * the write idempotent. If a rejection does not identify the operations, for example because the writer lacks read
 * permission, the batch is split and written in parts.
 *
 * <p>A write-once table may already have the key and value of a line. If another import wrote them, the line counts as
 * already there. If an earlier line of this import wrote them, the later line fails, because it may be a distinct event
 * that only looks the same, such as a second purchase. {@link ImportTarget#wrote} distinguishes the two cases, and so
 * does {@link ImportBatch#earlier} for recent lines.
 *
 * <p>Not thread-safe.
 */
public final class Importer {
    /** Receives the progress of an import, and the lines that it does not write. */
    public interface Listener {
        /** Reports a line that could not be written because of an error. */
        void failed(long line, String reason);

        /** Reports a line that was skipped without an error, such as a blank row or a record that is already stored. */
        void skipped(SkippedLine line);

        /**
         * Reports that all input up to the end of the batch has been processed. The operations that were rejected or
         * already stored have been removed from the batch.
         */
        void reached(ImportBatch batch) throws IOException;
    }

    /**
     * Generates the request ids of batches. Each id encodes the import's progress, so that an interrupted import can
     * resume.
     */
    public interface Journal {
        /**
         * Returns the request id for a batch.
         *
         * @param failed the number of lines that have failed from the start of the input to the end of the batch
         * @param firstFailed the number of the first failed line, or 0 if none has failed
         */
        byte[] requestId(ImportBatch batch, long failed, long firstFailed);
    }

    /** Thrown when an import in strict mode stops at a line that cannot be written. */
    public static final class StoppedException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private final long line;
        private final String reason;

        StoppedException(long line, String reason) {
            super("line " + line + ": " + reason);
            this.line = line;
            this.reason = reason;
        }

        public long line() {
            return line;
        }

        public String reason() {
            return reason;
        }
    }

    private final ImportTarget target;
    private final @Nullable Journal journal;
    private final boolean strict;
    private final boolean skipUnchanged;
    private final Listener listener;

    private final RepeatedKeyCounter repeatedKeys;
    private final Set<TableName> tables = new LinkedHashSet<>();

    /** The numbers of the input lines that have failed in the current batch. */
    private final List<Long> failedInBatch = new ArrayList<>();

    private long lines;
    private long imported;
    private long existing;
    private long expired;
    private long failed;
    private long firstFailed;
    private long linesEnded;

    /**
     * Creates an importer that tracks repeated keys only on the heap, and so may miss some in a large file.
     *
     * @param journal generates the request ids; null to write batches without them
     * @param strict whether to stop at the first line that cannot be written
     * @param skipUnchanged whether to skip operations that would change nothing in a versioned table
     */
    public Importer(
            ImportTarget target, @Nullable Journal journal, boolean strict, boolean skipUnchanged, Listener listener) {
        this(target, journal, strict, skipUnchanged, listener, null);
    }

    /**
     * Creates an importer that can detect repeated keys in a file of any size, by spilling keys to {@code keySpill}
     * unless that is null.
     */
    public Importer(
            ImportTarget target,
            @Nullable Journal journal,
            boolean strict,
            boolean skipUnchanged,
            Listener listener,
            @Nullable SpillStorage keySpill) {
        this.repeatedKeys = new RepeatedKeyCounter(keySpill);
        this.target = target;
        this.journal = journal;
        this.strict = strict;
        this.skipUnchanged = skipUnchanged;
        this.listener = listener;
    }

    /**
     * Restores the failure count, and the number of the first failed line, from the interrupted import that this one
     * resumes.
     */
    public void continueAfter(long failedBefore, long firstFailedBefore) {
        failed = failedBefore;
        firstFailed = firstFailedBefore;
    }

    /** Returns the number of input lines processed, excluding blank rows and skipped footers. */
    public long lines() {
        return lines;
    }

    /** Returns the number of operations written, plus the number of tables created by table definition lines. */
    public long imported() {
        return imported;
    }

    /** Returns the number of lines that were skipped because the database already had their record or table. */
    public long existing() {
        return existing;
    }

    /** Returns the number of lines that were skipped because their expiry time had passed. */
    public long expired() {
        return expired;
    }

    /**
     * Returns the number of lines that could not be written, including those of the interrupted import that this one
     * resumes.
     */
    public long failed() {
        return failed;
    }

    /** Returns the counter of input lines that repeat the key of an earlier line. */
    public RepeatedKeyCounter repeatedKeys() {
        return repeatedKeys;
    }

    /** Returns the tables that this run has created or written to, in the order of their first lines. */
    public List<TableName> tables() {
        return List.copyOf(tables);
    }

    /** Returns the number of the last input line that has been processed. */
    public long linesEnded() {
        return linesEnded;
    }

    /** Returns the counts as one human-readable line, such as "imported 10, already there 2, failed 0". */
    public String summary() {
        return "imported %s, already there %s, failed %s%s"
                .formatted(
                        CountFormat.format(imported),
                        CountFormat.format(existing),
                        CountFormat.format(failed),
                        expired == 0 ? "" : ", expired " + CountFormat.format(expired));
    }

    /**
     * Writes the valid operations of a batch, and reports the other lines to the listener.
     *
     * @throws StoppedException if the import is strict and a line cannot be written; no later line has been written
     */
    public void write(ImportBatch batch) throws IOException {
        long before = outcomes();
        failedInBatch.clear();
        batch.operations().forEach(repeatedKeys::add);
        for (ImportBatch.RefusedLine refused : batch.refused()) {
            fail(refused.line(), refused.reason());
        }
        batch.skipped().forEach(listener::skipped);
        TableLine table = batch.table();
        if (table != null) {
            create(table);
        }
        if (skipUnchanged && !batch.operations().isEmpty()) {
            List<Integer> unchangedIndexes = target.unchanged(batch.operations());
            unchangedIndexes.forEach(number -> alreadyThere(batch.operations().get(number)));
            batch.leaveOut(unchangedIndexes);
        }
        if (!commit(batch)) {
            commitInParts(batch);
        }
        lines += batch.lines();
        expired += batch.expired();
        linesEnded = Math.max(linesEnded, batch.linesEnded());
        if (outcomes() - before != batch.lines()) {
            throw new IllegalStateException(
                    "the counts of the import do not add up: the batch that ends at line %d has %d lines and %d outcomes"
                            .formatted(linesEnded, batch.lines(), outcomes() - before));
        }
        listener.reached(batch);
    }

    private long outcomes() {
        return imported + existing + expired + failed;
    }

    private void create(TableLine table) throws IOException {
        try {
            if (target.create(table)) {
                tables.add(table.table());
                imported++;
            } else {
                alreadyThere(table);
            }
        } catch (RefusedException e) {
            fail(table.line(), String.valueOf(e.getMessage()));
        }
    }

    /**
     * Commits a batch, and retries it without the rejected operations until it is accepted or empty. Returns false if a
     * rejection does not identify those operations exactly, so that the caller must split the batch.
     */
    private boolean commit(ImportBatch batch) throws IOException {
        List<OperationLine> operations = batch.operations();
        while (!operations.isEmpty()) {
            if (journal != null) {
                long failedSoFar = failed
                        - failedInBatch.stream()
                                .filter(line -> line > batch.lastLine())
                                .count();
                batch.writes().requestId(journal.requestId(batch, failedSoFar, failedSoFar == 0 ? 0 : firstFailed));
            }
            try {
                List<Boolean> writtenByThisImport = target.write(batch);
                if (writtenByThisImport.isEmpty()) {
                    imported += operations.size();
                    operations.forEach(operation -> tables.add(operation.table()));
                }
                for (int i = 0; i < writtenByThisImport.size(); i++) {
                    countExisting(batch, operations.get(i), writtenByThisImport.get(i));
                }
                if (!writtenByThisImport.isEmpty()) {
                    batch.leaveOut(indexesWhere(0, writtenByThisImport.size(), i -> true));
                }
                return true;
            } catch (RefusedException e) {
                if (operations.size() > 1 && isInexact(e, operations)) {
                    return false;
                }
                batch.leaveOut(countRejected(batch, e));
            }
        }
        return true;
    }

    /**
     * Returns whether a rejection fails to identify the invalid operations exactly. The rejection may list no operation
     * at all. For a unique index on a versioned table, it may also list too many: a key's new revision can conflict
     * with a row of the same batch that is itself rejected.
     */
    private boolean isInexact(RefusedException e, List<OperationLine> operations) throws IOException {
        return switch (e.reason()) {
            case DUPLICATE_KEY, INVALID -> e.operations().isEmpty();
            case DUPLICATE_VALUE ->
                e.operations().isEmpty()
                        || target.isVersioned(
                                operations.get(e.operations().get(0)).table());
            default -> false;
        };
    }

    /**
     * Commits a batch as consecutive smaller batches, to isolate invalid operations that the database does not
     * identify. Their size is halved after a rejection, doubled after a commit, and reset to 1 after a failed line.
     * Consecutive invalid lines therefore take one request each, and consecutive valid lines take only a few requests
     * in total.
     */
    private void commitInParts(ImportBatch batch) throws IOException {
        List<OperationLine> operations = batch.operations();
        Set<OperationLine> accepted = new HashSet<>();
        int from = 0;
        int size = operations.size() / 2;
        while (from < operations.size()) {
            int to = Math.min(operations.size(), from + size);
            ImportBatch part = batch.part(from, to);
            long failedBefore = failed;
            if (commit(part)) {
                accepted.addAll(part.operations());
                linesEnded = part.linesEnded();
                size = failed > failedBefore ? 1 : 2 * (to - from);
                from = to;
            } else {
                size = part.operations().size() / 2;
                Set<OperationLine> unresolved = new HashSet<>(part.operations());
                batch.leaveOut(indexesWhere(from, to, i -> !unresolved.contains(operations.get(i))));
            }
        }
        batch.leaveOut(indexesWhere(0, from, i -> !accepted.contains(operations.get(i))));
    }

    private static List<Integer> indexesWhere(int from, int to, IntPredicate wanted) {
        return IntStream.range(from, to).filter(wanted).boxed().toList();
    }

    /**
     * Counts and reports the operations that the database has rejected, and returns their indexes in the batch. A
     * rejection that lists no operation applies to all.
     */
    private List<Integer> countRejected(ImportBatch batch, RefusedException e) throws IOException {
        List<OperationLine> operations = batch.operations();
        Set<Integer> rejectedIndexes = new HashSet<>(e.operations());
        List<Integer> named =
                indexesWhere(0, operations.size(), i -> rejectedIndexes.isEmpty() || rejectedIndexes.contains(i));
        if (e.reason() == Reason.PARTLY_STORED) {
            countExisting(batch, named.stream().map(operations::get).toList());
            return named;
        }
        for (int number : named) {
            OperationLine operation = operations.get(number);
            if (e.reason() == Reason.EXPIRED) {
                expired++;
                listener.skipped(SkippedLine.skipped(operation.line(), ImportBatch.EXPIRED));
            } else if (e.reason() == Reason.DUPLICATE_KEY) {
                fail(operation.line(), repeatedKeys.duplicateKey(operation));
            } else {
                fail(operation.line(), operation.complaint(e));
            }
        }
        return named;
    }

    /**
     * Counts puts whose key and value are already stored. Each counts as already there, or as failed if it duplicates
     * an earlier line of this import.
     */
    private void countExisting(ImportBatch batch, List<OperationLine> operations) throws IOException {
        List<Boolean> writtenByThisImport = target.wrote(operations);
        for (int i = 0; i < operations.size(); i++) {
            countExisting(batch, operations.get(i), writtenByThisImport.get(i));
        }
    }

    /**
     * Counts a put whose key and value are already stored. It counts as already there, or as failed if it duplicates an
     * earlier line of this import in a write-once table.
     *
     * @param writtenByThisImport whether this import wrote the existing entry
     */
    private void countExisting(ImportBatch batch, OperationLine operation, boolean writtenByThisImport)
            throws IOException {
        long earlier = batch.earlier(operation);
        boolean repeated = earlier != 0 || writtenByThisImport;
        // A versioned table accepts every put, so an existing entry there means that the same batch was sent before.
        if (!repeated || target.isVersioned(operation.table())) {
            alreadyThere(operation);
            return;
        }
        fail(
                operation.line(),
                "%s has the same key and value, and only one of them is written; {#line} in --key-template gives each row its own key"
                        .formatted(earlier == 0 ? "an earlier line" : "line " + earlier));
    }

    private void alreadyThere(InputLine line) {
        existing++;
        listener.skipped(SkippedLine.skipped(line.line(), "it is already there"));
    }

    private void fail(long line, String reason) {
        if (strict) {
            throw new StoppedException(line, reason);
        }
        failed++;
        failedInBatch.add(line);
        firstFailed = firstFailed == 0 ? line : Math.min(firstFailed, line);
        listener.failed(line, reason);
    }
}
