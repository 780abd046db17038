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
 * Writes the batches of an import to its target.
 *
 * <p>If a batch is refused, it is written again without the operations that the refusal names, until it is accepted. So
 * all valid operations of a batch are committed together. Their request id says how far the import has come, and keeps
 * a batch from being written twice. A writer who may not read is not told which operation was refused, so
 * its batch is written in parts.
 *
 * <p>If a write-once table already has the key and value of a line, another import wrote them, or an earlier line of
 * this import did. The second case is a failure: the line may be another event that only looks the same, such as a
 * second purchase. {@link ImportTarget#wrote} tells the cases apart, and for recent lines
 * {@link ImportBatch#earlier}.
 *
 * <p>Threading: one thread at a time.
 */
public final class Importer {
    /** Gets the progress and the failures of an import. */
    public interface Listener {
        /** A line was left out. */
        void failed(long line, String reason);

        /** A line was not written, and that is no failure. */
        void skipped(SkippedLine line);

        /** Everything up to the end of this batch was handled. It has lost its refused operations. */
        void reached(ImportBatch batch) throws IOException;
    }

    /** Makes the request ids that say how far the import has come. */
    public interface Journal {
        /**
         * The id of a batch.
         *
         * @param failed how many lines up to its end could not be written
         * @param firstFailed number of the first of these; 0: there is none
         */
        byte[] requestId(ImportBatch batch, long failed, long firstFailed);
    }

    /** A line cannot be written, and the import is strict. */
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

    /** The lines of the current batch that have failed. */
    private final List<Long> failedInBatch = new ArrayList<>();

    private long lines;
    private long imported;
    private long existing;
    private long expired;
    private long failed;
    private long firstFailed;
    private long linesEnded;

    /**
     * @param journal null: batches have no request ids
     * @param strict whether to stop at the first line that cannot be written
     * @param skipUnchanged whether to leave out operations that change nothing in a versioned table
     */
    public Importer(
            ImportTarget target, @Nullable Journal journal, boolean strict, boolean skipUnchanged, Listener listener) {
        this(target, journal, strict, skipUnchanged, listener, null);
    }

    /** Creates an importer that detects repeated keys in a file of any size, by spilling keys to {@code keySpill}. */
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

    /** Takes over the failures of the interrupted import that this one continues. */
    public void continueAfter(long failedBefore, long firstFailedBefore) {
        failed = failedBefore;
        firstFailed = firstFailedBefore;
    }

    /** Lines read, without blank ones. */
    public long lines() {
        return lines;
    }

    /** Operations that were written. */
    public long imported() {
        return imported;
    }

    /** Operations whose entries were already there. */
    public long existing() {
        return existing;
    }

    /** Lines left out because their entries have expired. */
    public long expired() {
        return expired;
    }

    /**
     * Lines left out because they cannot be written, including those of the interrupted import that this one continues.
     */
    public long failed() {
        return failed;
    }

    /** The lines that have the key of an earlier one. */
    public RepeatedKeyCounter repeatedKeys() {
        return repeatedKeys;
    }

    /** Returns the tables that this run has created or written to, in the order of their first lines. */
    public List<TableName> tables() {
        return List.copyOf(tables);
    }

    /** Number of the last line that was handled. */
    public long linesEnded() {
        return linesEnded;
    }

    /** The counts, for people. */
    public String summary() {
        return "imported %s, already there %s, failed %s%s"
                .formatted(
                        CountFormat.format(imported),
                        CountFormat.format(existing),
                        CountFormat.format(failed),
                        expired == 0 ? "" : ", expired " + CountFormat.format(expired));
    }

    /**
     * Writes a batch.
     *
     * @throws StoppedException if the import is strict and a line cannot be written; then no later line was written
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
            List<Integer> same = target.unchanged(batch.operations());
            same.forEach(number -> alreadyThere(batch.operations().get(number)));
            batch.leaveOut(same);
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

    /** Commits a batch without its refused operations. Returns false if a refusal does not say which these are. */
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
                List<Boolean> own = target.write(batch);
                if (own.isEmpty()) {
                    imported += operations.size();
                    operations.forEach(operation -> tables.add(operation.table()));
                }
                for (int i = 0; i < own.size(); i++) {
                    countExisting(batch, operations.get(i), own.get(i));
                }
                if (!own.isEmpty()) {
                    batch.leaveOut(numbers(0, own.size(), i -> true));
                }
                return true;
            } catch (RefusedException e) {
                if (operations.size() > 1 && isInexact(e, operations)) {
                    return false;
                }
                batch.leaveOut(refused(batch, e));
            }
        }
        return true;
    }

    /**
     * In a versioned table, a unique index may name a key's own revision because a refused row has claimed its value.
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
     * Finds the refused operations by trying parts, in their order. A part is halved after a refusal, and doubled after
     * a commit. So a run of refused lines takes one request each, and a run of good ones takes only a few.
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
                Set<OperationLine> open = new HashSet<>(part.operations());
                batch.leaveOut(numbers(from, to, i -> !open.contains(operations.get(i))));
            }
        }
        batch.leaveOut(numbers(0, from, i -> !accepted.contains(operations.get(i))));
    }

    private static List<Integer> numbers(int from, int to, IntPredicate wanted) {
        return IntStream.range(from, to).filter(wanted).boxed().toList();
    }

    /** Counts the refused operations and returns their numbers. */
    private List<Integer> refused(ImportBatch batch, RefusedException e) throws IOException {
        List<OperationLine> operations = batch.operations();
        Set<Integer> reasons = new HashSet<>(e.operations());
        List<Integer> named = numbers(0, operations.size(), i -> reasons.isEmpty() || reasons.contains(i));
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

    /** Counts operations whose entries are already there. */
    private void countExisting(ImportBatch batch, List<OperationLine> operations) throws IOException {
        List<Boolean> own = target.wrote(operations);
        for (int i = 0; i < operations.size(); i++) {
            countExisting(batch, operations.get(i), own.get(i));
        }
    }

    /**
     * Counts an operation whose entry is already there.
     *
     * @param own whether this import wrote the existing entry
     */
    private void countExisting(ImportBatch batch, OperationLine operation, boolean own) throws IOException {
        long earlier = batch.earlier(operation);
        boolean repeated = earlier != 0 || own;
        // A versioned table accepts every put. If an entry is already there, its batch was sent before.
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
