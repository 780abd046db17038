package io.blockdb.cli.data;

import io.blockdb.cli.Failure;
import io.blockdb.cli.TablePolicies;
import io.blockdb.cli.data.ImportJournal.Place;
import io.blockdb.cli.database.Database;
import io.blockdb.db.Commit;
import io.blockdb.db.RefusedException;
import io.blockdb.db.RefusedException.Reason;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Writes the batches of an import.
 *
 * <p>If a batch is refused, it is written again without the operations that the refusal names, until it is accepted. So
 * all valid operations of a batch are committed together. Their request id says how far the import has come, and keeps
 * a batch from being written twice.
 *
 * <p>If a write-once table already has the key and value of a line, another import wrote them, or an earlier line of
 * this import did. The second case is a failure: the line may be another event that only looks the same, such as a
 * second purchase. {@link Written} tells the cases apart, and for recent lines
 * {@link ImportBatch#earlier}.
 *
 * <p>Threading: one thread at a time.
 */
final class Importer {
    /** Gets the progress and the failures of an import. */
    interface Listener {
        /** A line was left out. */
        void failed(long line, String reason);

        /** Everything up to the end of this batch was handled. */
        void reached(ImportBatch batch);
    }

    /** A line cannot be written, and the import is strict. */
    static final class StoppedException extends RuntimeException {
        private static final long serialVersionUID = 1L;

        StoppedException(long line, String reason) {
            super("line " + line + ": " + reason);
        }
    }

    private final Database db;
    private final TablePolicies policies;
    private final @Nullable ImportJournal journal;
    private final int run;
    private final boolean strict;
    private final @Nullable UnchangedRows unchanged;
    private final Listener listener;

    private Written written;

    private long lines;
    private long imported;
    private long existing;
    private long expired;
    private long failed;
    private long firstFailed;
    private long linesEnded;

    /**
     * @param journal makes the request ids that say how far the import has come; null: there are none
     * @param from where the import begins or continues
     * @param written the entries that this run of the import has written before {@code from}
     * @param strict whether to stop at the first line that cannot be written
     * @param skipUnchanged whether to leave out operations that change nothing in a versioned table
     */
    Importer(
            Database db,
            @Nullable ImportJournal journal,
            Place from,
            Written written,
            boolean strict,
            boolean skipUnchanged,
            Listener listener) {
        this.db = db;
        this.policies = new TablePolicies(db);
        this.journal = journal;
        this.run = from.run();
        this.failed = from.failed();
        this.firstFailed = from.firstFailed();
        this.written = written;
        this.strict = strict;
        this.unchanged = skipUnchanged ? new UnchangedRows(db, policies) : null;
        this.listener = listener;
    }

    /** Lines read, without blank ones. */
    long lines() {
        return lines;
    }

    /** Operations that were written. */
    long imported() {
        return imported;
    }

    /** Operations whose entries were already there. */
    long existing() {
        return existing;
    }

    /** Lines left out because their entries have expired. */
    long expired() {
        return expired;
    }

    /**
     * Lines left out because they cannot be written, including those of the interrupted import that this one continues.
     */
    long failed() {
        return failed;
    }

    /** Number of the last line that was handled. */
    long linesEnded() {
        return linesEnded;
    }

    /**
     * Writes a batch.
     *
     * @throws StoppedException if the import is strict and a line cannot be written; then nothing of the batch was
     *     written
     */
    void write(ImportBatch batch) throws IOException {
        for (ImportBatch.Refused refused : batch.refused()) {
            fail(refused.line(), refused.reason());
        }
        TableLine table = batch.table();
        if (table != null) {
            create(table);
        }
        if (unchanged != null) {
            List<Integer> same = unchanged.find(batch.operations());
            existing += same.size();
            batch.leaveOut(same);
        }
        while (!batch.operations().isEmpty() && !commit(batch)) {
            // commit() removed what was refused; try the rest.
        }
        lines += batch.lines();
        expired += batch.expired();
        linesEnded = batch.linesEnded();
        listener.reached(batch);
    }

    private void create(TableLine table) throws IOException {
        policies.forget();
        try {
            if (db.createTable(table.table(), table.policy(), table.erasable()).existing()) {
                existing++;
            } else {
                imported++;
            }
        } catch (RefusedException e) {
            fail(table.line(), Failure.text(e));
        }
    }

    private boolean commit(ImportBatch batch) throws IOException {
        List<OperationLine> operations = batch.operations();
        if (journal != null) {
            batch.writes()
                    .requestId(journal.requestId(new Place(
                            run, batch.offset(), batch.linesEnded(), failed, firstFailed, operations.size())));
        }
        try {
            Commit commit = db.write(batch.writes());
            if (!commit.existing()) {
                imported += operations.size();
                written = written.and(commit);
                return true;
            }
            for (int i = 0; i < operations.size(); i++) {
                countExisting(batch, operations.get(i), written.contains(commit, i));
            }
            return true;
        } catch (RefusedException e) {
            batch.leaveOut(refused(batch, e));
            return false;
        }
    }

    /** Counts the refused operations and returns their numbers. */
    private List<Integer> refused(ImportBatch batch, RefusedException e) throws IOException {
        List<OperationLine> operations = batch.operations();
        List<Integer> named = new ArrayList<>(e.operations());
        for (int i = 0; named.isEmpty() && i < operations.size(); i++) {
            named.add(i);
        }
        named.sort(null);
        if (e.reason() == Reason.PARTLY_STORED) {
            countExisting(batch, named.stream().map(operations::get).toList());
            return named;
        }
        for (int number : named) {
            OperationLine operation = operations.get(number);
            if (e.reason() == Reason.EXPIRED) {
                expired++;
            } else {
                fail(operation.line(), operation.complaint(e));
            }
        }
        return named;
    }

    /** Counts operations whose entries are already there. */
    private void countExisting(ImportBatch batch, List<OperationLine> operations) throws IOException {
        List<Boolean> own = written.contains(db, operations);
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
        if (!repeated || policies.isVersioned(operation.table())) {
            existing++;
            return;
        }
        fail(
                operation.line(),
                "%s has the same key and value, and only one of them is written; {#line} in --key-template gives each row its own key"
                        .formatted(earlier == 0 ? "an earlier line" : "line " + earlier));
    }

    private void fail(long line, String reason) {
        if (strict) {
            throw new StoppedException(line, reason);
        }
        failed++;
        firstFailed = firstFailed == 0 ? line : Math.min(firstFailed, line);
        listener.failed(line, reason);
    }
}
