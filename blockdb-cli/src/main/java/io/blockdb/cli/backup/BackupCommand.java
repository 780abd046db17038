package io.blockdb.cli.backup;

import io.blockdb.cli.backend.Database;
import io.blockdb.cli.options.SentenceCommand;
import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.ProgressBar;
import io.blockdb.cli.output.Rows;
import io.blockdb.cli.prove.SigningSource;
import io.blockdb.db.BackupOptions;
import io.blockdb.db.BackupReport;
import io.blockdb.db.DatabaseInUseException;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Sizes;
import io.blockdb.text.Text;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code backup} command, which creates or updates a snapshot backup in a directory, and verifies the copy. */
@Command(
        name = "backup",
        subcommands = {BackupVerifyCommand.class, BackupNewKeyCommand.class},
        description = "Create or update a snapshot backup in a directory.",
        footer = {
            "",
            "After copying, the command reads the backup and verifies every block, the hash chain and every value",
            "digest. A signed checkpoint is stored with the backup. Private keys are included only with --with-keys.",
            "",
            "If DIR contains an earlier backup of this database, that backup is re-read in full, and only data that",
            "is new, corrupt or newly compressed is copied. To resume an interrupted backup, run the command again.",
            "",
            "Another process can write to the database during the backup. The backup then contains every write that",
            "was acknowledged before it started, and the latest checkpoint signed by that process.",
            "",
            "If DIR is on the same disk as the database, index files are hard-linked. Ledger segments are copied",
            "unless free space is too low; in that case, segments without erasable values are hard-linked and a",
            "warning is printed. --copy disables hard links. Only a backup on a different disk protects against disk",
            "failure. Erasure does not modify snapshot backups; 'erase' lists the backups that may still contain the",
            "value.",
            "",
            "You can run get, verify and export directly on a backup with -d DIR, or create a new database from it",
            "with 'restore'. With --url, the server writes the backup, and DIR is a name inside the server's",
            "backup_dir. A sharded cluster writes a single backup with one subdirectory per shard.",
            "",
            "For continuous backup to S3 or a directory, set [backup] url in the server's configuration file. 'backup",
            "verify' checks a continuous backup.",
            "",
            "Examples:",
            "  blockdb-cli backup /mnt/backup/blockdb",
            "  blockdb-cli backup --copy --with-keys /mnt/safe/blockdb",
            "  blockdb-cli -d ./trial restore /mnt/backup/blockdb --detached"
        })
public final class BackupCommand extends SentenceCommand {
    private static final List<Column> COLUMNS = List.of(
            Column.text("directory", ""),
            Column.text("ledger_id", ""),
            Column.number("blocks", ""),
            Column.number("entries", ""),
            Column.number("checkpoint_size", ""),
            Column.number("files_kept", ""),
            Column.number("files_linked", ""),
            Column.number("files_copied", ""),
            Column.number("bytes_copied", ""),
            Column.number("erased_kept", ""),
            Column.flag("with_keys", ""),
            Column.flag("recorded", ""),
            Column.number("segments_shared", ""));

    /** The JSON fields that follow {@link #COLUMNS} for a sharded database. */
    private static final List<Column> SHARD_COLUMNS =
            List.of(Column.text("cut", ""), new Column("shards", "", Column.Kind.OBJECT));

    @Parameters(
            index = "0",
            arity = "0..1",
            paramLabel = "DIR",
            description = "A new or empty directory, or an earlier backup.")
    private @Nullable Path named;

    private Path directory = Path.of("");

    @Option(
            names = "--with-keys",
            description = "Include the private keys. Anyone with access to the backup can then sign for the ledger.")
    private boolean withKeys;

    @Option(names = "--copy", description = "Copy every file instead of creating hard links.")
    private boolean copy;

    @Override
    public Integer call() throws IOException {
        OutputFormat format = format();
        if (named == null) {
            throw new UsageException("DIR is missing");
        }
        if (BackupLocation.of(spec(), named).isUrl()) {
            throw new UsageException("'backup' writes to a directory. For a bucket, set [backup] url of the server");
        }
        directory = named;
        if (withKeys || copy) {
            root().requireDirectory(
                            withKeys ? "--with-keys" : "--copy", "use it on the machine that has the" + " directory");
        }
        BackupReport report;
        try {
            report = backup();
        } catch (IOException e) {
            if (!root().remote()) {
                UnfinishedCopy.report(e, directory, messages());
            }
            throw e;
        }
        print(report, format);
        report.warning().ifPresent(messages()::warning);
        if (!report.recorded()) {
            messages()
                    .note("the database is in use or cannot be written to, so it does not record this backup: 'erase'"
                            + " will not list it");
        }
        if (report.erasedKept() > 0) {
            messages()
                    .note("erased after they were copied, but still in the files of the backup: "
                            + CountFormat.format(report.erasedKept(), "value")
                            + ". They cannot be read from the backup, and 'restore' leaves them out. A backup to an"
                            + " empty directory does not contain them");
        }
        if (!report.notSigned().isEmpty()) {
            messages()
                    .note("no new checkpoint was signed for this backup: " + report.notSigned()
                            + (report.checkpointSize() == 0
                                    ? "; the backup has no checkpoint"
                                    : report.checkpointSize() < report.blocks()
                                            ? "; 'restore --key' will need --drop-unsigned"
                                            : ""));
        }
        return ExitCode.DONE;
    }

    private BackupReport backup() throws IOException {
        try {
            return database().signing(this::backup);
        } catch (DatabaseInUseException e) {
            return database().reading(this::backup);
        } catch (FileSystemException e) {
            if (!SigningSource.unwritable(e)) {
                throw e;
            }
            return database().reading(this::backup);
        }
    }

    private BackupReport backup(Database db) throws IOException {
        try (ProgressBar bar = new ProgressBar(session(), "Backing up")) {
            return db.maintenance()
                    .backup(
                            directory,
                            new BackupOptions(withKeys, !copy),
                            (done, total) -> bar.showWithTimeLeft(done, total, Sizes.format(done)));
        }
    }

    private void print(BackupReport report, OutputFormat format) throws IOException {
        if (format == OutputFormat.JSON) {
            printJson(report);
            return;
        }
        out().line("Backed up %s with %s to %s"
                .formatted(
                        CountFormat.format(report.blocks(), "block"),
                        CountFormat.format(report.entries(), "entry"),
                        Text.printable(directory.toString())));
        out().line("  %s copied (%s), %s linked, %s kept"
                .formatted(
                        CountFormat.format(report.filesCopied(), "file"),
                        Sizes.format(report.bytesCopied()),
                        CountFormat.format(report.filesLinked()),
                        CountFormat.format(report.filesKept())));
        if (!report.shards().isEmpty()) {
            printShards(report);
        } else if (report.checkpointSize() > 0) {
            out().line("  Its checkpoint covers %s of %s; %s"
                    .formatted(
                            CountFormat.format(report.checkpointSize()),
                            CountFormat.format(report.blocks(), "block"),
                            report.withKeys() ? "the private keys are included" : "private keys are not included"));
        }
    }

    private void printShards(BackupReport report) throws IOException {
        out().line("  All shards end at cut " + report.cut() + "; private keys are not included");
        for (int shard = 0; shard < report.shards().size(); shard++) {
            BackupReport one = report.shards().get(shard);
            out().line("  Shard %s, ledger %s: %s, %s signed"
                    .formatted(
                            shard,
                            one.ledgerId(),
                            CountFormat.format(one.blocks(), "block"),
                            CountFormat.format(one.checkpointSize())));
        }
    }

    private void printJson(BackupReport report) throws IOException {
        List<Column> columns = new ArrayList<>(COLUMNS);
        List<Object> cells = new ArrayList<>(
                cells(root().remote() ? directory : directory.toAbsolutePath().normalize(), report));
        if (!report.shards().isEmpty()) {
            columns.addAll(SHARD_COLUMNS);
            cells.add(report.cut());
            cells.add(ShardObjects.of(
                    report.shards().size(),
                    COLUMNS,
                    shard -> cells(
                            directory.resolve("shard-" + shard), report.shards().get(shard))));
        }
        try (Rows rows = Rows.object(out(), columns, false)) {
            rows.add(cells.toArray());
        }
    }

    private static List<Object> cells(Path directory, BackupReport report) {
        return List.of(
                directory.toString(),
                report.ledgerId().toString(),
                report.blocks(),
                report.entries(),
                report.checkpointSize(),
                (long) report.filesKept(),
                (long) report.filesLinked(),
                (long) report.filesCopied(),
                report.bytesCopied(),
                report.erasedKept(),
                report.withKeys(),
                report.recorded(),
                (long) report.segmentsShared());
    }
}
