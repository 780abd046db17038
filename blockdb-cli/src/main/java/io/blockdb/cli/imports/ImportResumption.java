package io.blockdb.cli.imports;

import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.cli.backend.Database;
import io.blockdb.cli.backend.NotAllowedException;
import io.blockdb.cli.imports.ImportJournal.ResumePoint;
import io.blockdb.cli.options.CliSession;
import io.blockdb.cli.output.ProgressBar;
import io.blockdb.imports.ImportedRange;
import io.blockdb.imports.rows.ImportedFile;
import io.blockdb.imports.rows.LineSource;
import io.blockdb.imports.rows.OperationInput;
import io.blockdb.imports.rows.OperationLine;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Sizes;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Finds where an earlier import of the same file stopped, resumes from there, and tells the user.
 *
 * <p>Not thread-safe.
 */
final class ImportResumption {
    /**
     * The point from which an import starts or resumes.
     *
     * @param written the entries that the import wrote before it was interrupted; an empty range if it starts from the
     *     beginning
     */
    record Start(ResumePoint from, ImportedRange written) {
        static final Start NEW_DATABASE = new Start(ResumePoint.start(0, ""), new ImportedRange.InLedger(0, -1));
    }

    private final CliSession session;
    private final String file;
    private final ImportedFile input;
    private final TableName table;
    /**
     * Whether {@code --into} was given. Such an import never resumes an earlier one that used {@code --table} instead.
     */
    private final boolean redirected;

    private final boolean restart;

    private @Nullable ResumePoint resumedAt;

    /** Whether the user lacks permission to read the progress of earlier imports. */
    private boolean journalHidden;

    ImportResumption(
            CliSession session, String file, ImportedFile input, TableName table, boolean redirected, boolean restart) {
        this.redirected = redirected;
        this.session = session;
        this.file = file;
        this.input = input;
        this.table = table;
        this.restart = restart;
    }

    /**
     * Hashes and validates the whole file, and returns the journal that records this import's progress. Returns null
     * for a pipe, which cannot be read twice or resumed.
     */
    @Nullable
    ImportJournal journal(Author onBehalfOf) throws IOException {
        if (file.equals("-") || !Files.isRegularFile(Path.of(file))) {
            if (restart) {
                throw new UsageException(
                        "--restart works only with a file: an import from a pipe always starts at the beginning");
            }
            return null;
        }
        Path path = Path.of(file);
        long size = Files.size(path);
        List<String> meaning = new ArrayList<>(input.meaning(table));
        if (redirected) {
            meaning.add("into");
        }
        try (ProgressBar bar = new ProgressBar(session, "Reading", true)) {
            return ImportJournal.of(
                    path,
                    onBehalfOf,
                    meaning,
                    content -> input.check(file, content),
                    bytes -> bar.show(bytes, size, Sizes.format(bytes)));
        }
    }

    /** Determines where the import starts or resumes, and skips the input to that position. */
    Start start(Database db, OperationInput operations, @Nullable ImportJournal journal) throws IOException {
        String types = ImportJournal.hashOfTypes(input.typeMeaning());
        ImportedRange nothing = ImportedRange.nothing(db);
        ResumePoint last = journal == null ? null : last(db, journal);
        boolean otherTypes = last != null && !last.types().equals(types);
        if (last != null && otherTypes && !restart && hasRecordsAfter(last)) {
            throw new UsageException(("this file was imported up to line %s with another --type, --decimal-comma or"
                            + " --date-format: continue with the options of that import, or read the whole file again"
                            + " with --restart")
                    .formatted(CountFormat.format(last.lines())));
        }
        if (journal == null || last == null || restart || otherTypes) {
            return new Start(ResumePoint.start(ImportJournal.runAfter(last), types), nothing);
        }
        ImportedRange written = journal.written(db, last.run());
        operations.skipTo(last.offset(), last.lines());
        resumedAt = last;
        return new Start(last, written);
    }

    /**
     * Returns whether the file has a valid operation after the resume point. If so, the import that stopped at that
     * point is unfinished.
     */
    private boolean hasRecordsAfter(ResumePoint resumePoint) throws IOException {
        try (LineSource source = FileArgument.open(file, session);
                OperationInput rest = input.open(source, file, table, session.clock())) {
            rest.skipTo(resumePoint.offset(), resumePoint.lines());
            while (rest.next()) {
                try {
                    if (rest.read() instanceof OperationLine) {
                        return true;
                    }
                } catch (UsageException e) {
                    // An invalid row would not be written, so it does not count as remaining work.
                }
            }
            return false;
        }
    }

    /**
     * Returns the progress of an earlier import of the file. Returns null if there was none, or if the user lacks
     * permission to read it. With {@code --restart}, a missing permission is an error.
     */
    private @Nullable ResumePoint last(Database db, ImportJournal journal) throws IOException {
        try {
            return journal.last(db);
        } catch (NotAllowedException e) {
            if (restart) {
                throw e;
            }
            journalHidden = true;
            return null;
        }
    }

    /**
     * Tells the user whether an earlier import is being resumed, and how many lines failed in it.
     *
     * @param complete whether no line is left to import
     */
    void report(boolean complete) {
        if (journalHidden) {
            session.messages()
                    .note(
                            "only auditors may see the progress of earlier imports. The file is read from the beginning, and"
                                    + " batches that were written within the last day are not written again");
        }
        ResumePoint resumePoint = resumedAt;
        if (resumePoint == null) {
            return;
        }
        session.messages()
                .note(
                        complete
                                ? "this file was already imported completely; --restart imports it again"
                                : "this file was already imported up to line %s: continuing after it; --restart imports it from the beginning"
                                        .formatted(CountFormat.format(resumePoint.lines())));
        if (resumePoint.failed() > 0) {
            session.messages()
                    .error(
                            "%s of this file %s never written%s %d; run with --restart --unchanged skip to see the errors"
                                    .formatted(
                                            CountFormat.format(resumePoint.failed(), "line"),
                                            resumePoint.failed() == 1 ? "was" : "were",
                                            resumePoint.failed() == 1 ? ": line" : ", the first is line",
                                            resumePoint.firstFailed()));
        }
    }

    /**
     * Returns the number of lines that are skipped because the interrupted import that this run resumes has already
     * processed them.
     */
    long skippedLines() {
        return resumedAt == null ? 0 : resumedAt.lines();
    }
}
