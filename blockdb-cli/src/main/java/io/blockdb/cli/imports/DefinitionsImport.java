package io.blockdb.cli.imports;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.Author;
import io.blockdb.cli.backend.Database;
import io.blockdb.cli.backend.DatabaseProvider;
import io.blockdb.cli.definitions.DefinitionsFile;
import io.blockdb.cli.definitions.ImportPlan;
import io.blockdb.cli.definitions.ImportPlan.Phase;
import io.blockdb.cli.definitions.TargetState;
import io.blockdb.cli.imports.ImportJournal.ResumePoint;
import io.blockdb.cli.options.CliSession;
import io.blockdb.cli.output.ErrorOutput;
import io.blockdb.cli.output.ProgressBar;
import io.blockdb.db.NoDatabaseException;
import io.blockdb.imports.ImportBatch;
import io.blockdb.imports.ImportBatcher;
import io.blockdb.imports.ImportedRange;
import io.blockdb.imports.Importer;
import io.blockdb.imports.NewKeysTarget;
import io.blockdb.imports.rows.DefinitionsInput;
import io.blockdb.imports.rows.LineSource;
import io.blockdb.proof.Sha256;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Sizes;
import io.blockdb.text.UsageException;
import io.blockdb.text.WriteLimits;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Implements {@code import --definitions}. It validates the whole file, builds an {@link ImportPlan}, and then writes
 * definitions and records in the planned order. It stops at the first record that cannot be written, so permissions are
 * granted only once all records are imported. A record is skipped if its key has ever existed in the database.
 *
 * <p>Not thread-safe.
 */
final class DefinitionsImport {
    private static final int CONFLICTS_SHOWN = 20;
    private static final int ID_BYTES = 16;

    /**
     * The maximum size of a batch's keys and values. It is half the usual limit, because each key is sent twice: in the
     * put, and in the condition that the key is absent.
     */
    private static final long BATCH_BYTES = WriteLimits.BATCH_BYTES / 2;

    /**
     * The outcome of one run of the import.
     *
     * @param refused whether the file conflicts with the database. If so, the conflicts have been printed, and nothing
     *     was written
     * @param records the importer, which has the record counts; null after a dry run or a conflict
     * @param resumedBehindLine the last line that an earlier run had imported; 0 if this run started at the beginning
     */
    record Result(boolean refused, @Nullable Importer records, long resumedBehindLine) {
        static final Result REFUSED = new Result(true, null, 0);
    }

    /** Receives the batches of one section of the file. Its method returns true to continue with the next batch. */
    private interface BatchVisitor {
        boolean visit(ImportBatch batch) throws IOException;
    }

    private final CliSession session;
    private final ErrorOutput messages;
    private final String name;
    private final int batchSize;
    private final ImportJournal journal;
    private final DefinitionsFile file;

    /** Reads and validates the whole file, without accessing the database. */
    DefinitionsImport(CliSession session, String name, int batchSize) throws IOException {
        this.session = session;
        this.messages = session.messages();
        this.name = name;
        this.batchSize = batchSize;
        Path path = Path.of(name);
        if (name.equals("-") || (Files.exists(path) && !Files.isRegularFile(path))) {
            throw new UsageException(
                    "--definitions needs a regular file, because it checks all lines before it writes");
        }
        long size = Files.size(path);
        List<DefinitionsFile> read = new ArrayList<>();
        try (ProgressBar bar = new ProgressBar(session, "Reading", true)) {
            this.journal = ImportJournal.of(
                    path,
                    Author.NONE,
                    List.of("definitions"),
                    content -> read.add(DefinitionsFile.read(
                            name,
                            new DefinitionsInput(new LineSource(name, content, true, size), session.clock()),
                            now(session))),
                    bytes -> bar.show(bytes, size, Sizes.format(bytes)));
        }
        this.file = read.get(0);
    }

    private static long now(CliSession session) {
        return ChronoUnit.MICROS.between(Instant.EPOCH, session.clock().instant());
    }

    DefinitionsFile file() {
        return file;
    }

    Result run(DatabaseProvider source, boolean dryRun) throws IOException {
        if (file.records() != file.exportedRecords()) {
            messages.warning("%s has %s, but the export wrote %s. Export again, unless you have edited the records"
                    .formatted(
                            name,
                            CountFormat.format(file.records(), "record"),
                            CountFormat.format(file.exportedRecords())));
        }
        // Check for conflicts before creating a database, so that a rejected import leaves no empty one behind.
        if (!exists(source)) {
            ImportPlan plan = new ImportPlan(file, new TargetState(now(session)), id(""), 0);
            if (!plan.conflicts().isEmpty()) {
                return reportConflicts(plan.conflicts());
            }
            if (dryRun) {
                noteViolations();
                return new Result(false, null, 0);
            }
        }
        return dryRun ? source.reading(db -> run(db, true)) : source.loading(db -> run(db, false));
    }

    private static boolean exists(DatabaseProvider source) throws IOException {
        try {
            return source.reading(db -> true);
        } catch (NoDatabaseException e) {
            return false;
        }
    }

    /**
     * Returns the id with which the {@link ImportPlan} records this import in the database. Like the import's journal,
     * the id is specific to the file and the author.
     */
    private String id(String author) {
        byte[] hash = Sha256.create().digest((journal.name() + author).getBytes(UTF_8));
        return HexFormat.of().formatHex(hash, 0, ID_BYTES);
    }

    private Result run(Database db, boolean dryRun) throws IOException {
        db.writable(); // fails if the directory is a single shard of a larger database
        TargetState state = new TargetState(db);
        ResumePoint last = journal.last(db);
        ResumePoint from = last == null ? ResumePoint.start(0, "") : last;
        NewKeysTarget target =
                new NewKeysTarget(db, last == null ? ImportedRange.nothing(db) : journal.written(db, last.run()));
        ImportPlan plan = new ImportPlan(file, state, id(db.author()), from.offset());
        if (plan.isBegun()) {
            plan = new ImportPlan(file, state, id(db.author()), completedOffset(target, from));
        }
        if (plan.isComplete()) {
            messages.note("this file was already imported, and nothing is written again");
            plan.conflicts().stream().limit(CONFLICTS_SHOWN).forEach(messages::note);
        } else if (!plan.conflicts().isEmpty()) {
            return reportConflicts(plan.conflicts());
        } else {
            if (plan.isBegun()) {
                messages.note("an import of this file was interrupted: continuing it");
            }
            noteViolations();
        }
        plan.keptChanges().stream().limit(CONFLICTS_SHOWN).forEach(messages::note);
        if (dryRun) {
            return new Result(false, null, from.lines());
        }
        try (ProgressBar bar = new ProgressBar(session, "Importing", true)) {
            ImportProgress progress = new ImportProgress(messages, bar, Files.size(Path.of(name)));
            Importer importer = new Importer(target, journal.after(from), true, true, progress);
            try {
                write(db, plan, importer, from, bar);
            } catch (IOException | RuntimeException e) {
                bar.clear();
                messages.note("the import is not complete, so do not use this database yet. Remove the cause, and run"
                        + " the same command again to resume");
                throw e;
            }
            if (importer.existing() > 0) {
                bar.clear();
                messages.note("left %s unchanged because of a put, delete or erasure after the import began"
                        .formatted(CountFormat.format(importer.existing(), "key")));
            }
            return new Result(false, importer, from.lines());
        }
    }

    /**
     * Returns the byte offset in the file before which all records have already been written. This offset may be beyond
     * the journal's resume point, because the journal stores no progress for a batch whose records are all skipped.
     */
    private long completedOffset(NewKeysTarget target, ResumePoint from) throws IOException {
        long[] completed = {from.offset()};
        BatchVisitor skipIfWritten = batch -> {
            boolean written = target.unchanged(batch.operations()).size()
                    == batch.operations().size();
            if (written) {
                completed[0] = batch.offset();
            }
            return written;
        };
        if (read(file.earlier(), from, skipIfWritten)) {
            read(file.later(), from, skipIfWritten);
        }
        return completed[0];
    }

    private Result reportConflicts(List<String> conflicts) {
        conflicts.stream().limit(CONFLICTS_SHOWN).forEach(messages::error);
        messages.note("nothing was written, because of " + CountFormat.format(conflicts.size(), "conflict"));
        return Result.REFUSED;
    }

    private void noteViolations() {
        file.violations()
                .forEach((table, count) ->
                        messages.note("table '%s' has %s that its constraint would reject. The import keeps"
                                        .formatted(table, CountFormat.format(count, "older record"))
                                + " all records, and adds the constraint afterwards"));
    }

    private void write(Database db, ImportPlan plan, Importer importer, ResumePoint from, ProgressBar bar)
            throws IOException {
        for (Phase phase : Phase.values()) {
            if (phase == Phase.ALTERS) {
                write(file.earlier(), importer, from);
            } else if (phase == Phase.END) {
                write(file.later(), importer, from);
            }
            List<ImportPlan.Step> steps = plan.steps(phase);
            for (int i = 0; i < steps.size(); i++) {
                session.cancellation().check();
                steps.get(i).take(db);
                if (bar.due()) {
                    bar.show(i, steps.size(), CountFormat.format(i, "definition"));
                }
            }
        }
        db.buildIndexes(
                (completed, total) -> bar.showWithTimeLeft(completed, total, CountFormat.format(completed, "entry")));
    }

    private void write(DefinitionsFile.Section section, Importer importer, ResumePoint from) throws IOException {
        read(section, from, batch -> {
            importer.write(batch);
            return true;
        });
    }

    /**
     * Passes the batches of a section to the visitor, starting after the resume point. Returns false if the visitor has
     * stopped the iteration.
     */
    private boolean read(DefinitionsFile.Section section, ResumePoint from, BatchVisitor visitor) throws IOException {
        if (!section.hasRecordsAfter(from.offset())) {
            return true;
        }
        try (LineSource source = FileArgument.open(name, session);
                DefinitionsInput input = new DefinitionsInput(source, session.clock())) {
            input.skipTo(Math.max(section.offset(), from.offset()), Math.max(section.lines(), from.lines()));
            try (ImportReader reader = new ImportReader(
                    new ImportBatcher(input, source::bytesRead, session.clock(), batchSize, BATCH_BYTES))) {
                for (ImportBatch batch = reader.take(); batch != null; batch = reader.take()) {
                    session.cancellation().check();
                    if (!visitor.visit(batch)) {
                        return false;
                    }
                }
            }
        }
        return true;
    }
}
