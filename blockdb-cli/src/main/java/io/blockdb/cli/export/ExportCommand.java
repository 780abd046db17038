package io.blockdb.cli.export;

import io.blockdb.base.TableName;
import io.blockdb.cli.backend.Database;
import io.blockdb.cli.backend.EmbeddedDatabase;
import io.blockdb.cli.definitions.Definitions;
import io.blockdb.cli.definitions.DefinitionsReader;
import io.blockdb.cli.definitions.Permissions;
import io.blockdb.cli.options.AtOption;
import io.blockdb.cli.options.AttachedValueCheck;
import io.blockdb.cli.options.BaseCommand;
import io.blockdb.cli.options.KeyRangeOptions;
import io.blockdb.cli.options.SinceExpiredOption;
import io.blockdb.cli.options.TableOption;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.PrintableLines;
import io.blockdb.cli.output.ProgressBar;
import io.blockdb.cli.prove.SigningSource;
import io.blockdb.db.BlockDb;
import io.blockdb.db.IndexBehindException;
import io.blockdb.db.KeyRange;
import io.blockdb.imports.rows.DataFormat;
import io.blockdb.postgres.records.FollowedTables;
import io.blockdb.proof.Checkpoint;
import io.blockdb.service.Cut;
import io.blockdb.service.StoreSnapshot;
import io.blockdb.text.CountFormat;
import io.blockdb.text.TableNames;
import io.blockdb.text.Text;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;

/**
 * The {@code export} command, which writes a snapshot's tables and records in a format that {@code import} reads or,
 * with {@code --proofs}, the whole ledger.
 */
@Command(
        name = "export",
        description = "Export tables and records as JSON lines, CSV or TSV.",
        footer = {
            "",
            "Exports a consistent snapshot, even during concurrent writes: each table's creation options, and the",
            "latest value of each key. 'import' reads the result. History and deleted or expired keys are omitted.",
            "Keys with an erased value are also omitted, and counted on standard error.",
            "",
            "Legal holds, constraints, retention periods, indexes and grants are not exported by default, and are",
            "reported on standard error. An admin can include them, together with the last checkpoint, by adding",
            "--definitions. Such a file requires 'import --definitions' (docs/operate/new-database.md).",
            "",
            "The format is jsonl, csv (type,table,key,value,encoding,expires_at) or tsv. Without --format, the",
            "extension .csv or .tsv (optionally followed by .gz) selects the format, and the default is jsonl. Keys",
            "and values that are not valid UTF-8 are base64-encoded, as indicated by the 'encoding' field. The file",
            "appears under its final name only when it is complete. If the index is missing, the ledger is read",
            "instead, and keys are exported in write order.",
            "",
            "Spreadsheets may execute values that begin with = + - @ as formulas, so open only files written with",
            "--for-spreadsheet in them. That option prefixes such values, except negative numbers, with an",
            "apostrophe, as it does 007 and integers of more than 15 digits. It writes CSV with a byte-order mark",
            "and CRLF line endings. 'import' does not recognise such a file as an export.",
            "",
            "--proofs exports the whole ledger instead: headers, entries, values, keys and a signed checkpoint, in",
            "one file. 'check' can verify the file with only the public key (docs/internals/proof-export.md). A new",
            "checkpoint is signed unless the latest one covers every block.",
            "",
            "Examples:",
            "  blockdb-cli export --output backup.jsonl.gz",
            "  blockdb-cli export --table customers --prefix CH/ --format csv | head",
            "  blockdb-cli export --at 1200 --output as-it-was.csv",
            "  blockdb-cli export --table customers --for-spreadsheet --output customers.csv",
            "  blockdb-cli export | blockdb-cli -d copy import -",
            "  blockdb-cli export --definitions --output move.jsonl.gz",
            "  blockdb-cli export --proofs ledger.proofs.gz"
        })
public final class ExportCommand extends BaseCommand {
    @Option(
            names = {"-t", "--table"},
            paramLabel = TableOption.LABEL,
            preprocessor = AttachedValueCheck.class,
            description = "Only this table; default: all.")
    private @Nullable String table;

    @Mixin
    private KeyRangeOptions keys;

    @Option(
            names = "--at",
            paramLabel = "HEIGHT",
            converter = AtOption.Converter.class,
            description = "Export as of this block height, time or cross-shard snapshot (cut).")
    private @Nullable AtOption at;

    @Mixin
    private SinceExpiredOption sinceExpired;

    @Option(
            names = "--format",
            paramLabel = "FORMAT",
            completionCandidates = Formats.class,
            description = "jsonl, csv or tsv; default: inferred from the file extension.")
    private @Nullable DataFormat outputFormat;

    /** The values of {@code --format}, for shell completion. */
    static final class Formats implements Iterable<String> {
        @Override
        public Iterator<String> iterator() {
            return List.of("jsonl", "csv", "tsv").iterator();
        }
    }

    @Option(
            names = "--for-spreadsheet",
            description = "Write CSV that is safe to open in a spreadsheet; not for 'import'.")
    private boolean forSpreadsheet;

    @Option(
            names = {"-o", "--output"},
            preprocessor = AttachedValueCheck.class,
            paramLabel = "FILE",
            description = "The output file, or - for standard output (default). The extension .gz enables compression.")
    private String file = "-";

    @Option(names = "--force", description = "Replace an existing file.")
    private boolean force;

    @Option(
            names = "--proofs",
            paramLabel = "FILE",
            description = "Write the ledger with all its proofs to this file; - and .gz work as for --output.")
    private @Nullable String proofs;

    @Option(
            names = "--definitions",
            description =
                    "Include legal holds, constraints, retention periods, indexes, grants and the last checkpoint.")
    private boolean definitions;

    @Option(
            names = "--no-records",
            description = "With --definitions: omit the records, for example to start a new year with empty tables.")
    private boolean noRecords;

    @Option(
            names = "--writers-at",
            paramLabel = "TIME",
            converter = AtOption.Converter.class,
            description = "With --definitions: also write the grants that writers had at this time or height.")
    private @Nullable AtOption writersAt;

    @Override
    public Integer call() throws IOException {
        if (proofs != null) {
            return exportProofs(proofs);
        }
        if (OutputFormat.named(file) != null || file.isEmpty()) {
            throw new UsageException("--output names the file; use --format %s to set the format"
                    .formatted(DataFormat.JSONL.toString().equals(file) ? "jsonl" : "csv"));
        }
        DataFormat format = DataFormat.of(outputFormat, file);
        if (format == DataFormat.XLSX) {
            throw new UsageException("export writes no workbook: --for-spreadsheet writes CSV that Excel opens");
        }
        if (forSpreadsheet && (format == DataFormat.TSV || outputFormat == DataFormat.JSONL)) {
            throw new UsageException("--for-spreadsheet writes CSV, not " + format);
        }
        TableName only = table == null ? null : TableNames.parse(table);
        if (only != null && only.isSystem()) {
            throw new UsageException("--table " + table + ": system tables are not exported; 'scan' prints them");
        }
        KeyRange range = keys.range();
        at = sinceExpired.with(at);
        ExportTarget.check("--output", file, force);
        if (definitions) {
            return exportDefinitions(format, only, range);
        }
        if (noRecords || writersAt != null) {
            throw new UsageException((noRecords ? "--no-records" : "--writers-at") + " needs --definitions");
        }
        return database().reading(db -> {
            try (ExportTarget target = ExportTarget.open("--output", file, force, out())) {
                OutputStream lines =
                        file.equals("-") ? PrintableLines.onTerminal(session(), target.out()) : target.out();
                ExportRowWriter rows =
                        forSpreadsheet ? ExportRowWriter.forSpreadsheet(lines) : ExportRowWriter.of(format, lines);
                return export(db, only, range, target, rows);
            }
        });
    }

    private int exportDefinitions(DataFormat format, @Nullable TableName only, KeyRange range) throws IOException {
        if (format != DataFormat.JSONL || forSpreadsheet) {
            throw new UsageException("--definitions writes jsonl, not " + (forSpreadsheet ? DataFormat.CSV : format));
        }
        if (at != null) {
            throw new UsageException("--definitions cannot be used with --at: the file would lack later legal holds and"
                    + " constraints, and have records that were deleted since");
        }
        if (noRecords && keys.given()) {
            throw new UsageException("--no-records cannot be used with --prefix, --from or --to");
        }
        DefinitionsExport export = new DefinitionsExport(database(), messages(), writersAt, !noRecords);
        return database().reading(db -> {
            StoreSnapshot snapshot = db.now();
            Exporter exporter;
            Definitions written;
            try (ExportTarget target = ExportTarget.open("--output", file, force, out(), /* ownerOnly= */ true);
                    ProgressBar bar = new ProgressBar(session(), "Exporting", showsProgress())) {
                ExportRowWriter rows = ExportRowWriter.forDefinitions(target.out());
                exporter = new Exporter(snapshot, only, range, rows, showsProgress() ? bar : null);
                written = export.write(db, snapshot, only, exporter, target.out());
                if (only != null && written.tables().isEmpty()) {
                    return noSuchTable(only);
                }
                target.complete();
            }
            export.warnOfWriters(new DefinitionsReader(db, snapshot, only));
            report(snapshot, exporter, written.tables().size(), written.summary());
            return ExitCode.DONE;
        });
    }

    private boolean showsProgress() {
        return !file.equals("-") || !session().streams().outIsTerminal();
    }

    private int noSuchTable(TableName name) {
        messages().error("there is no table '" + name + "'");
        return ExitCode.NO;
    }

    private int exportProofs(String to) throws IOException {
        for (OptionSpec given : spec().commandLine().getParseResult().matchedOptions()) {
            if (!given.inherited()
                    && !given.longestName().equals("--proofs")
                    && !given.longestName().equals("--force")) {
                throw new UsageException(
                        "--proofs writes the whole ledger, so it cannot be used with " + given.longestName());
            }
        }
        root().requireDirectory(
                        "--proofs",
                        "export from a backup, or where the directory is; with shards, from each shard-N in a backup");
        ExportTarget.check("--proofs", to, force);
        Checkpoint checkpoint = new SigningSource(database(), messages()).checkpoint();
        return database().reading(database -> {
            BlockDb db = EmbeddedDatabase.engine(database);
            boolean shown = !to.equals("-") || !session().streams().outIsTerminal();
            long entries;
            try (ExportTarget target = ExportTarget.open("--proofs", to, force, out());
                    ProgressBar bar = new ProgressBar(session(), "Exporting", shown)) {
                entries = db.exportProofs(checkpoint, target.out(), (done, total) -> {
                    if (shown && bar.due()) {
                        bar.showWithTimeLeft(done, total, CountFormat.format(done, "block"));
                    }
                });
                target.complete();
            }
            long behind = database.now().cut().height(0) + 1 - checkpoint.treeSize();
            if (behind > 0) {
                messages()
                        .note(CountFormat.format(behind, "block") + " left out because the checkpoint does not cover "
                                + (behind == 1 ? "it" : "them"));
            }
            if (!to.equals("-")) {
                out().line("Exported %s of %s with their proofs to %s"
                        .formatted(
                                CountFormat.format(entries, "entry"),
                                CountFormat.format(checkpoint.treeSize(), "block"),
                                Text.printable(to)));
            }
            return ExitCode.DONE;
        });
    }

    private int export(Database db, @Nullable TableName only, KeyRange range, ExportTarget target, ExportRowWriter rows)
            throws IOException {
        StoreSnapshot snapshot = AtOption.of(db, at);
        messages().notes(db.notes().ofExport(only, sinceExpired.point(at), range));
        boolean shown = showsProgress();
        Exporter exporter;
        try (ProgressBar bar = new ProgressBar(session(), "Exporting", shown)) {
            exporter = new Exporter(snapshot, only, range, rows, shown ? bar : null);
            if (indexed(snapshot)) {
                exporter.fromIndex();
            } else {
                exporter.fromLedger(EmbeddedDatabase.engine(db));
            }
        }
        if (only != null && exporter.tables() == 0) {
            return noSuchTable(only);
        }
        target.complete();
        if (!forSpreadsheet) {
            noteLeftBehind(db, snapshot, only, exporter.erased() > 0);
        }
        report(snapshot, exporter, exporter.tables(), "");
        return ExitCode.DONE;
    }

    /**
     * Prints a note that lists the definitions, such as legal holds and indexes, that a plain export omits. If the user
     * may not see holds and grants, the note does not reveal whether any exist.
     */
    private void noteLeftBehind(Database db, StoreSnapshot snapshot, @Nullable TableName only, boolean lacksErased) {
        String lacking;
        try {
            Permissions permissions = Permissions.of(db);
            lacking = new DefinitionsReader(db, snapshot, only)
                    .read(permissions, null)
                    .summary();
            if (!permissions.audits()) {
                lacking += (lacking.isEmpty() ? "" : ", and ") + "any holds and grants";
            }
            if (lacksErased && only == null && !FollowedTables.all(snapshot).isEmpty()) {
                lacking += (lacking.isEmpty() ? "" : ", and ")
                        + "the state that keeps 'follow' from recording erased rows again";
            }
        } catch (IOException | IllegalArgumentException e) {
            // Fall back to a generic note. The export has already succeeded, and must also work without an index or
            // with an older server.
            lacking = "any holds, rules, retention, indexes and grants";
        }
        if (!lacking.isEmpty()) {
            messages().note("the export omits " + lacking + "; an admin can include them with --definitions");
        }
    }

    /**
     * Prints the summary of a finished export.
     *
     * @param carried a description of the definitions in the file; empty if there are none
     */
    private void report(StoreSnapshot snapshot, Exporter exporter, long tables, String carried) throws IOException {
        if (exporter.erased() > 0) {
            messages()
                    .note("%s left out: the %s erased"
                            .formatted(
                                    CountFormat.format(exporter.erased(), "key"),
                                    exporter.erased() == 1 ? "value was" : "values were"));
        }
        Cut cut = snapshot.cut();
        if (!file.equals("-")) {
            out().line("Exported %s of %s as of %s to %s%s"
                    .formatted(
                            CountFormat.format(exporter.rows(), "key"),
                            CountFormat.format(tables, "table"),
                            cut.hasShards() ? "cut " + cut : "block " + CountFormat.format(cut.height(0)),
                            Text.printable(file),
                            carried.isEmpty() ? "" : ", with " + carried));
        } else if (cut.hasShards()) {
            messages().note("exported all shards as of cut " + cut);
        }
    }

    private boolean indexed(StoreSnapshot snapshot) throws IOException {
        try {
            snapshot.tables(false);
            return true;
        } catch (IndexBehindException e) {
            if (at != null && at.sinceExpired()) {
                throw e; // A ledger scan cannot honour --since-expired.
            }
            messages().note("the index is missing or far behind, so the ledger is read instead");
            return false;
        }
    }
}
