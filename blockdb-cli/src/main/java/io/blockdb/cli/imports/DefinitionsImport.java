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
 * {@code import --definitions}: checks the whole file, plans, and then writes definitions and records in the plan's
 * order. It stops at the first record that cannot be written, so the grants come only after all records. A record whose
 * key the database has ever had is left out.
 *
 * <p>Threading: one thread at a time.
 */
final class DefinitionsImport {
    private static final int CONFLICTS_SHOWN = 20;
    private static final int ID_BYTES = 16;

    /** A batch has each key twice: in its put and in its condition. */
    private static final long BATCH_BYTES = WriteLimits.BATCH_BYTES / 2;

    /**
     * What a run has done.
     *
     * @param refused whether there were conflicts. Then they are printed, and nothing was written
     * @param records the counts of the records; null in a dry run, and after a refusal
     * @param resumedBehindLine up to which line an earlier run has written the records
     */
    record Result(boolean refused, @Nullable Importer records, long resumedBehindLine) {
        static final Result REFUSED = new Result(true, null, 0);
    }

    /** Takes the batches of a section, and returns whether it wants the next one. */
    private interface BatchVisitor {
        boolean visit(ImportBatch batch) throws IOException;
    }

    private final CliSession session;
    private final ErrorOutput messages;
    private final String name;
    private final int batchSize;
    private final ImportJournal journal;
    private final DefinitionsFile file;

    /** Reads and checks the file. */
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
        // A refused import must not leave an empty database behind.
        if (!exists(source)) {
            ImportPlan plan = new ImportPlan(file, new TargetState(now(session)), id(""), 0);
            if (!plan.conflicts().isEmpty()) {
                return refuse(plan.conflicts());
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

    /** The journal of the records belongs to a file and an author, and so does the marker of the plan. */
    private String id(String author) {
        byte[] hash = Sha256.create().digest((journal.name() + author).getBytes(UTF_8));
        return HexFormat.of().formatHex(hash, 0, ID_BYTES);
    }

    private Result run(Database db, boolean dryRun) throws IOException {
        db.writable(); // refuses the directory of one shard
        TargetState state = new TargetState(db);
        ResumePoint last = journal.last(db);
        ResumePoint from = last == null ? ResumePoint.start(0, "") : last;
        NewKeysTarget target =
                new NewKeysTarget(db, last == null ? ImportedRange.nothing(db) : journal.written(db, last.run()));
        ImportPlan plan = new ImportPlan(file, state, id(db.author()), from.offset());
        if (plan.isBegun()) {
            plan = new ImportPlan(file, state, id(db.author()), done(target, from));
        }
        if (plan.isComplete()) {
            messages.note("this file was already imported, and nothing is written again");
            plan.conflicts().stream().limit(CONFLICTS_SHOWN).forEach(messages::note);
        } else if (!plan.conflicts().isEmpty()) {
            return refuse(plan.conflicts());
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
     * The offset up to which no record is left to write. It may be after the journal's, because a batch whose records
     * are all left out writes no request id.
     */
    private long done(NewKeysTarget target, ResumePoint from) throws IOException {
        long[] done = {from.offset()};
        BatchVisitor passWritten = batch -> {
            boolean written = target.unchanged(batch.operations()).size()
                    == batch.operations().size();
            if (written) {
                done[0] = batch.offset();
            }
            return written;
        };
        if (read(file.earlier(), from, passWritten)) {
            read(file.later(), from, passWritten);
        }
        return done[0];
    }

    private Result refuse(List<String> conflicts) {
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
        db.buildIndexes((done, total) -> bar.showWithTimeLeft(done, total, CountFormat.format(done, "entry")));
    }

    private void write(DefinitionsFile.Section section, Importer importer, ResumePoint from) throws IOException {
        read(section, from, batch -> {
            importer.write(batch);
            return true;
        });
    }

    /** Reads the batches of a section after a place. Returns whether the visitor has wanted all of them. */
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
