package io.blockdb.server.http.routes;

import io.blockdb.base.TableName;
import io.blockdb.db.OutcomeUnknownException;
import io.blockdb.imports.DatabaseTarget;
import io.blockdb.imports.DryRunTarget;
import io.blockdb.imports.ImportBatch;
import io.blockdb.imports.ImportBatcher;
import io.blockdb.imports.ImportedRange;
import io.blockdb.imports.Importer;
import io.blockdb.imports.rows.FileOptions;
import io.blockdb.imports.rows.ImportedFile;
import io.blockdb.imports.rows.LineSource;
import io.blockdb.imports.rows.OperationInput;
import io.blockdb.imports.rows.OperationLine;
import io.blockdb.server.config.LimitSettings;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.http.ProblemMapper;
import io.blockdb.server.http.json.HttpProblem;
import io.blockdb.service.Deadline;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Sizes;
import io.blockdb.text.UsageException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.time.temporal.ChronoUnit;

/**
 * Imports a file that was uploaded as a request body. Its limits bound both the memory used, and how much data a small
 * file can expand to.
 *
 * <p>Threading: not thread-safe.
 */
final class FileImport {
    private static final int LINES_MAX = 100_000;

    private static final int HEADER_LENGTH_MAX = 16 << 10;
    private static final int WRITTEN_BYTES_MAX = 64 << 20;
    private static final int KEY_MEMORY = 8 << 20;
    private static final int BATCH_LINES = 1000;
    private static final int BATCH_BYTES = 1 << 20;

    private final GuardedImportDatabase db;
    private final ServerConfig config;
    private final String name;
    private final byte[] content;
    private final ImportedFile file;
    private final TableName table;
    private final boolean skipUnchanged;
    private final InstantSource clock;

    /**
     * Prepares the import of a file that is in memory.
     *
     * @param name the file's name, whose extension may determine the format
     */
    FileImport(
            GuardedImportDatabase db,
            ServerConfig config,
            String name,
            byte[] content,
            FileOptions options,
            TableName table,
            boolean skipUnchanged)
            throws IOException {
        this.db = db;
        this.config = config;
        this.name = name;
        this.content = content;
        this.file = new ImportedFile(options, ImportedFile.Limits.OF_SERVER);
        this.table = table;
        this.skipUnchanged = skipUnchanged;
        this.clock = InstantSource.fixed(Instant.EPOCH.plus(db.time(), ChronoUnit.MICROS));
    }

    /**
     * Returns the 413 error for a file that exceeds the server's limits. The message advises importing the file with
     * the command line.
     */
    static HttpProblem tooLarge(String why) {
        return new HttpProblem(
                HttpProblem.Kind.TOO_LARGE,
                why + ", and nothing was written: import it with 'blockdb-cli import FILE --url URL'");
    }

    /** Validates the whole file and predicts the outcome of each line, without writing anything. */
    ImportReport dryRun(Deadline deadline) throws IOException {
        try (OperationInput input = open()) {
            if (String.join("", file.layout().columns().keySet()).length() > HEADER_LENGTH_MAX) {
                throw tooLarge("the header has more than " + CountFormat.format(HEADER_LENGTH_MAX) + " characters");
            }
            file.check(name, new ByteArrayInputStream(content));
            DryRunTarget dryRun = new DryRunTarget(db, ImportedRange.nothing(db), KEY_MEMORY);
            ImportReport report = new ImportReport(file.layout(), dryRun, skipUnchanged);
            ImportBatcher batcher = batches(input);
            long bytes = 0;
            for (ImportBatch batch = batcher.next(); batch != null; batch = batcher.next()) {
                deadline.run();
                db.checkRights(batch);
                for (OperationLine operation : batch.operations()) {
                    checkSize(operation);
                    bytes += operation.size();
                }
                if (report.importer().lines() + batch.lines() > LINES_MAX) {
                    throw tooLarge("the file has more than " + CountFormat.format(LINES_MAX) + " rows");
                }
                if (bytes > WRITTEN_BYTES_MAX) {
                    throw tooLarge("the file's records have more than " + Sizes.format(WRITTEN_BYTES_MAX));
                }
                report.importer().write(batch);
            }
            report.forecast(dryRun);
            return report;
        } catch (UsageException e) {
            HttpProblem problem = ProblemMapper.of(e, "for an import");
            throw file.sheets().isEmpty() ? problem : problem.with("sheets", file.sheets());
        }
    }

    private void checkSize(OperationLine operation) {
        if (operation.key().length > config.get(LimitSettings.KEY_SIZE)
                || operation.value().length > config.get(LimitSettings.VALUE_SIZE)
                || operation.size() > config.get(LimitSettings.BATCH_SIZE)) {
            throw new HttpProblem(
                    HttpProblem.Kind.TOO_LARGE,
                    "line %d has a key of %d bytes and a value of %d, but this server takes at most %d and %d, together %d; nothing was written"
                            .formatted(
                                    operation.line(),
                                    operation.key().length,
                                    operation.value().length,
                                    config.get(LimitSettings.KEY_SIZE),
                                    config.get(LimitSettings.VALUE_SIZE),
                                    config.get(LimitSettings.BATCH_SIZE)));
        }
    }

    /** Imports the file. Call {@link #dryRun} first, because only that checks the size limits. */
    ImportReport write() throws IOException {
        try (OperationInput input = open()) {
            ImportReport report = new ImportReport(
                    file.layout(), new DatabaseTarget(db, ImportedRange.nothing(db), db.onBehalfOf()), skipUnchanged);
            Importer importer = report.importer();
            ImportBatcher batcher = batches(input);
            try {
                for (ImportBatch batch = batcher.next(); batch != null; batch = batcher.next()) {
                    importer.write(batch);
                }
            } catch (IOException | RuntimeException e) {
                if (importer.imported() == 0) {
                    throw e;
                }
                // Some lines were written, and any other exception would tell the client that none were.
                throw new OutcomeUnknownException(
                        "the import stopped after line %d, and what it has written is kept (%s): %s"
                                .formatted(
                                        importer.linesEnded(),
                                        importer.summary(),
                                        ProblemMapper.of(e, "for an import").text()),
                        e);
            }
            return report;
        }
    }

    private OperationInput open() throws IOException {
        return file.open(
                new LineSource(name, new ByteArrayInputStream(content), true, content.length), name, table, clock);
    }

    private ImportBatcher batches(OperationInput input) {
        return new ImportBatcher(
                input,
                () -> 0,
                clock,
                Math.min(BATCH_LINES, config.get(LimitSettings.BATCH_OPERATIONS)),
                Math.min(BATCH_BYTES, config.get(LimitSettings.BATCH_SIZE)));
    }
}
