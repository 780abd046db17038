package io.blockdb.cli.backups;

import io.blockdb.cli.frame.BaseCommand;
import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.Counts;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.ProgressBar;
import io.blockdb.cli.output.Rows;
import io.blockdb.cli.output.Sizes;
import io.blockdb.cli.output.Text;
import io.blockdb.cli.output.UsageException;
import io.blockdb.cli.proofs.TrustedKeys;
import io.blockdb.db.Restore;
import io.blockdb.db.RestoreReport;
import io.blockdb.proof.CheckpointVerifier;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code restore}: makes a database from a backup, which is checked first. */
@Command(
        name = "restore",
        description = "Make a database from a backup, after checking it.",
        footer = {
            "",
            "The new database is created in the directory of --data-dir, which must be empty or not exist. Every",
            "block, the hash chain and the digest of every value are checked, and the root is compared with the",
            "signed checkpoint of the backup. --key says whose signatures count. Without it, the keys that the",
            "backup itself lists count: this finds damage, but not a backup that was forged as a whole. The index",
            "is rebuilt.",
            "",
            "If the backup has no private key (see --with-keys of 'backup'), the new database can be read and",
            "written, but signs nothing until you give it the key, or add a new one with 'key rotate --lost'.",
            "Exit code 1: the backup failed a check, or the directory is not empty.",
            "",
            "A backup of a cluster with shards is restored as a whole. With --key, give the keys of every shard.",
            "",
            "Examples:",
            "  blockdb-cli -d /var/lib/blockdb restore /mnt/backup/blockdb",
            "  blockdb-cli -d ./again restore /mnt/backup/blockdb --key \"$(cat blockdb.vkey)\""
        })
public final class RestoreCommand extends BaseCommand {
    private static final List<Column> COLUMNS = List.of(
            Column.text("directory", ""),
            Column.text("ledger_id", ""),
            Column.number("blocks", ""),
            Column.number("entries", ""),
            Column.number("values_erased", ""),
            Column.number("checkpoint_size", ""),
            Column.flag("trusted_key", ""),
            Column.flag("with_keys", ""));

    @Parameters(index = "0", paramLabel = "BACKUP_DIR", description = "The directory of the backup.")
    private Path backup;

    @Option(
            names = "--key",
            paramLabel = "VKEY[,VKEY...]",
            description = "Verifier key of a signer of the checkpoint, with its retired keys after commas. Give it"
                    + " once for each signer.")
    private List<String> signers = List.of();

    @Option(
            names = "--threshold",
            paramLabel = "K",
            description = "How many of the signers must have signed; default:" + " 1.")
    private @Nullable Integer threshold;

    @Override
    protected List<OutputFormat> formats() {
        return SENTENCE;
    }

    @Override
    public Integer call() throws IOException {
        OutputFormat format = format();
        root().requireDirectory("restore", "restore on the machine of the new database, then start the server on it");
        if (session().shared() != null) {
            throw new UsageException("the session has a database open: leave the session to restore another one");
        }
        if (threshold != null && signers.isEmpty()) {
            throw new UsageException("--threshold needs --key: it says how many of those signers must have signed");
        }
        if (Restore.hasShards(backup, root().options())) {
            restoreShards(root().directory(), format);
            return ExitCode.DONE;
        }
        CheckpointVerifier trusted =
                signers.isEmpty() ? null : TrustedKeys.verifier(signers, threshold == null ? 1 : threshold);
        Path directory = root().directory();
        RestoreReport report;
        try (ProgressBar bar = new ProgressBar(session(), "Restoring")) {
            report = Restore.restore(
                    backup,
                    directory,
                    root().options(),
                    trusted,
                    (done, total) -> bar.showWithTimeLeft(done, total, Sizes.format(done)));
        } catch (IOException e) {
            UnfinishedCopy.report(e, directory.resolveSibling(directory.getFileName() + ".restoring"), messages());
            throw e;
        }
        print(report, directory, format);
        signatureNotes(report).forEach(messages()::note);
        if (!report.withKeys()) {
            messages()
                    .note("the backup has no private key: nothing is signed until you put the key in keys/, configure"
                            + " its signer, or add a new one with 'key rotate --lost'");
        }
        return ExitCode.DONE;
    }

    private void restoreShards(Path directory, OutputFormat format) throws IOException {
        List<RestoreReport> reports;
        try (ProgressBar bar = new ProgressBar(session(), "Restoring")) {
            reports = Restore.restoreShards(
                    backup,
                    directory,
                    root().options(),
                    verifiers(),
                    (done, total) -> bar.showWithTimeLeft(done, total, Sizes.format(done)));
        }
        IntFunction<Path> places = shard -> shard == 0 ? directory : directory.resolve("shards/" + shard);
        if (format == OutputFormat.JSON) {
            try (Rows rows =
                    Rows.object(out(), List.of(COLUMNS.get(0), new Column("shards", "", Column.Kind.OBJECT)), false)) {
                rows.add(
                        directory.toAbsolutePath().normalize().toString(),
                        ShardObjects.of(
                                reports.size(), COLUMNS, shard -> cells(reports.get(shard), places.apply(shard))));
            }
        }
        Map<String, List<Integer>> notes = new LinkedHashMap<>();
        for (int shard = 0; shard < reports.size(); shard++) {
            if (format != OutputFormat.JSON) {
                print(reports.get(shard), places.apply(shard), format);
            }
            for (String note : signatureNotes(reports.get(shard))) {
                notes.computeIfAbsent(note, unused -> new ArrayList<>()).add(shard);
            }
        }
        notes.forEach((note, shards) ->
                messages().note(shards.size() == reports.size() ? note : "shards " + shards + ": " + note));
        messages()
                .note(
                        "the backup has no private keys: run 'key rotate --lost' on the directory of each shard, or put its key"
                                + " in keys/ there, unless a signer has the keys. Then start a server on "
                                + Text.printable(directory.toString())
                                + " with --shards " + reports.size());
    }

    /** A verifier for each ledger that the signers belong to. */
    private List<CheckpointVerifier> verifiers() {
        return signers.stream()
                .collect(Collectors.groupingBy(
                        signer -> TrustedKeys.verifier(List.of(signer), 1).origin()))
                .values()
                .stream()
                .map(ofLedger -> TrustedKeys.verifier(ofLedger, threshold == null ? 1 : threshold))
                .toList();
    }

    private static List<Object> cells(RestoreReport report, Path directory) {
        return List.of(
                directory.toAbsolutePath().normalize().toString(),
                report.ledgerId().toString(),
                report.blocks(),
                report.entries(),
                report.valuesErased(),
                report.checkpointSize(),
                report.trusted(),
                report.withKeys());
    }

    private void print(RestoreReport report, Path directory, OutputFormat format) throws IOException {
        if (format == OutputFormat.JSON) {
            try (Rows rows = Rows.object(out(), COLUMNS, false)) {
                rows.add(cells(report, directory).toArray());
            }
            return;
        }
        out().line("Restored %s with %s to %s"
                .formatted(
                        Counts.format(report.blocks(), "block"),
                        Counts.format(report.entries(), "entry"),
                        Text.printable(directory.toString())));
        if (report.checkpointSize() > 0) {
            out().line("  All values and hashes are correct; the root of %s matches the checkpoint, signed by %s"
                    .formatted(
                            Counts.format(report.checkpointSize(), "block"),
                            report.trusted() ? "a key that you gave" : "a key that the backup lists"));
        } else {
            out().line("  All values and hashes are correct");
        }
        if (report.valuesErased() > 0) {
            out().line("  %s missing, as recorded in the ledger"
                    .formatted(
                            report.valuesErased() == 1
                                    ? "1 erased value is"
                                    : Counts.format(report.valuesErased(), "erased value") + " are"));
        }
    }

    private static List<String> signatureNotes(RestoreReport report) {
        List<String> notes = new ArrayList<>();
        if (report.checkpointSize() == 0) {
            notes.add("the backup has no checkpoint, so no signature was checked");
        } else if (!report.trusted()) {
            notes.add("the signature was checked with the keys that the backup itself lists; use --key to check it"
                    + " with a key that you trust");
        }
        if (report.checkpointSize() > 0 && report.checkpointSize() < report.blocks()) {
            notes.add("the newest %s are not covered by the checkpoint"
                    .formatted(Counts.format(report.blocks() - report.checkpointSize(), "block")));
        }
        return notes;
    }
}
