package io.blockdb.cli.backup;

import io.blockdb.base.TimeText;
import io.blockdb.bucket.Bucket;
import io.blockdb.cli.options.SentenceCommand;
import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.ProgressBar;
import io.blockdb.cli.output.Rows;
import io.blockdb.db.BucketReport;
import io.blockdb.db.ContinuousBackup;
import io.blockdb.db.RestoreReport;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Sizes;
import io.blockdb.text.Text;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** The {@code backup verify} command, which checks a continuous backup without restoring it. */
@Command(
        name = "verify",
        description = "Check a continuous backup without restoring it.",
        footer = {
            "",
            "Reads the same data as a restore, and verifies the hash chain, every value, the restore points, the time",
            "stamps and the latest checkpoint. Requires only read and list permissions, and writes nothing. --key",
            "specifies the trusted public keys; the file from 'key' covers all shards. S3 credentials are taken from",
            "AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, ~/.aws/credentials or an IAM role.",
            "",
            "Exit code 1: the backup failed verification.",
            "",
            "Examples:",
            "  blockdb-cli backup verify s3://books/blockdb",
            "  blockdb-cli backup verify /mnt/backup/continuous --key blockdb.vkey"
        })
final class BackupVerifyCommand extends SentenceCommand {
    private static final List<Column> COLUMNS = List.of(
            Column.text("url", ""),
            Column.time("newest_block", ""),
            Column.number("bytes_read", ""),
            Column.flag("unfinished", ""),
            Column.number("erased_kept", ""),
            Column.number("old_objects", ""),
            new Column("shards", "", Column.Kind.OBJECT));
    private static final List<Column> LEDGER_COLUMNS = List.of(
            Column.text("ledger_id", ""),
            Column.number("blocks", ""),
            Column.number("entries", ""),
            Column.number("values_erased", ""),
            Column.number("checkpoint_size", ""),
            Column.flag("trusted_key", ""),
            new Column("unproved", "", Column.Kind.OBJECT));

    @Parameters(index = "0", paramLabel = "BACKUP", description = "s3://BUCKET/PREFIX, or a directory.")
    private Path backup;

    @Mixin
    private BackupKeys keys;

    @Override
    public Integer call() throws IOException {
        OutputFormat format = format();
        BackupLocation location = BackupLocation.of(spec(), backup);
        if (location.isCopy()) {
            throw new UsageException(Text.printable(location.text())
                    + " is a snapshot backup, not a continuous backup; check it with a test restore:"
                    + " 'blockdb-cli -d NEW restore DIR --detached'");
        }
        Bucket bucket = location.bucket(session());
        BucketReport report;
        try (ProgressBar bar = new ProgressBar(session(), "Verifying")) {
            report = ContinuousBackup.verify(
                    bucket, keys.encryption(), keys.verifiers(), BackupLocation.progress(bar), messages()::note);
        }
        if (format == OutputFormat.JSON) {
            printJson(bucket, report);
        } else {
            print(bucket, report);
        }
        keys.notes(report.ledgers()).forEach(messages()::note);
        if (report.erasedKept() > 0 || report.oldObjects() > 0) {
            messages()
                    .note("an erasure has not reached the backup yet. Erased values in it: " + report.erasedKept()
                            + "; replaced objects that are not deleted: " + report.oldObjects());
        }
        return ExitCode.DONE;
    }

    private void print(Bucket bucket, BucketReport report) throws IOException {
        out().line("All values and hashes in %s are correct (%s)"
                .formatted(Text.printable(bucket.url()), Sizes.format(report.bytes())));
        out().line("  It can be restored up to its block of " + TimeText.of(report.time()));
        out().line("  Compare that time with your last write: a backup whose newest uploads were deleted"
                + " still passes this check");
        for (RestoreReport ledger : report.ledgers()) {
            out().line("  Ledger %s: %s with %s, %s signed"
                    .formatted(
                            ledger.ledgerId(),
                            CountFormat.format(ledger.blocks(), "block"),
                            CountFormat.format(ledger.entries(), "entry"),
                            CountFormat.format(ledger.checkpointSize())));
        }
    }

    private void printJson(Bucket bucket, BucketReport report) throws IOException {
        try (Rows rows = Rows.object(out(), COLUMNS, false)) {
            rows.add(
                    bucket.url(),
                    report.time(),
                    report.bytes(),
                    report.unfinished(),
                    report.erasedKept(),
                    report.oldObjects(),
                    ShardObjects.of(
                            report.ledgers().size(),
                            LEDGER_COLUMNS,
                            shard -> cells(report.ledgers().get(shard))));
        }
    }

    private List<Object> cells(RestoreReport ledger) {
        return List.of(
                ledger.ledgerId().toString(),
                ledger.blocks(),
                ledger.entries(),
                ledger.valuesErased(),
                ledger.checkpointSize(),
                ledger.trusted(),
                keys.unproved(ledger));
    }
}
