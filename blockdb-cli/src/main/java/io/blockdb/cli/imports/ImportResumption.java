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
 * Finds where an earlier import of the same file stopped, and reports it to the user.
 *
 * <p>Threading: one thread.
 */
final class ImportResumption {
    /**
     * Where this run begins.
     *
     * @param written the entries that it wrote before it was interrupted
     */
    record Start(ResumePoint from, ImportedRange written) {
        static final Start NEW_DATABASE = new Start(ResumePoint.start(0, ""), new ImportedRange.InLedger(0, -1));
    }

    private final CliSession session;
    private final String file;
    private final ImportedFile input;
    private final TableName table;
    /** Whether {@code --into} was given. Such an import does not resume one with {@code --table}. */
    private final boolean redirected;

    private final boolean restart;

    private @Nullable ResumePoint resumedAt;

    /** Whether the user may not read how far an earlier import has come. */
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

    /** The journal of this import; null if the input cannot be read twice. */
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

    /** Finds where this run begins, and moves the input there. */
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

    /** Whether an import that came up to this place is unfinished. */
    private boolean hasRecordsAfter(ResumePoint place) throws IOException {
        try (LineSource source = FileArgument.open(file, session);
                OperationInput rest = input.open(source, file, table, session.clock())) {
            rest.skipTo(place.offset(), place.lines());
            while (rest.next()) {
                try {
                    if (rest.read() instanceof OperationLine) {
                        return true;
                    }
                } catch (UsageException e) {
                    // This row would not be written.
                }
            }
            return false;
        }
    }

    /** How far the import has come; null if it never began, or if the user may not read that. */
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

    /** @param complete whether no line is left to import */
    void report(boolean complete) {
        if (journalHidden) {
            session.messages()
                    .note(
                            "only auditors may see the progress of earlier imports. The file is read from the beginning, and"
                                    + " batches that were written within the last day are not written again");
        }
        ResumePoint place = resumedAt;
        if (place == null) {
            return;
        }
        session.messages()
                .note(
                        complete
                                ? "this file was already imported completely; --restart imports it again"
                                : "this file was already imported up to line %s: continuing after it; --restart imports it from the beginning"
                                        .formatted(CountFormat.format(place.lines())));
        if (place.failed() > 0) {
            session.messages()
                    .error(
                            "%s of this file %s never written%s %d; run with --restart --unchanged skip to see the errors"
                                    .formatted(
                                            CountFormat.format(place.failed(), "line"),
                                            place.failed() == 1 ? "was" : "were",
                                            place.failed() == 1 ? ": line" : ", the first is line",
                                            place.firstFailed()));
        }
    }

    /** The lines that this run skips because an earlier one has read them. */
    long skippedLines() {
        return resumedAt == null ? 0 : resumedAt.lines();
    }
}
