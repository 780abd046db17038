package io.blockdb.cli.backup;

import io.blockdb.base.TimeText;
import io.blockdb.cli.backend.ShardDirectories;
import io.blockdb.cli.options.AtOption;
import io.blockdb.cli.options.SentenceCommand;
import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.ProgressBar;
import io.blockdb.cli.output.Rows;
import io.blockdb.db.BlockDb;
import io.blockdb.db.BucketReport;
import io.blockdb.db.ContinuousBackup;
import io.blockdb.db.CopyProgress;
import io.blockdb.db.MemberFiles;
import io.blockdb.db.NoDatabaseException;
import io.blockdb.db.Restore;
import io.blockdb.db.RestoreReport;
import io.blockdb.db.RestoreRequest;
import io.blockdb.db.RestoreResult;
import io.blockdb.db.copies.BackupEnd;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.proof.CheckpointVerifier;
import io.blockdb.proof.keys.KeyList;
import io.blockdb.service.SavedCompromisedKeys;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Sizes;
import io.blockdb.text.Text;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/**
 * The {@code restore} command, which verifies a snapshot backup or a continuous backup, and creates a database from it.
 */
@Command(
        name = "restore",
        description = "Restore a backup, optionally to a point in time.",
        footer = {
            "",
            "Creates the database in --data-dir, which must be empty or not exist. Verifies every block, the hash",
            "chain and every value digest, compares the Merkle root with the backup's signed checkpoint, and rebuilds",
            "the index. To resume an interrupted restore, run the command again.",
            "",
            "With --key, every block must be covered by that key's signature. Without --key, the keys listed in the",
            "backup are trusted, which detects corruption but not a completely forged backup. The backup of a sharded",
            "cluster is restored as a whole; the file from 'key' contains the keys of all shards.",
            "",
            "If the backup contains no private key (see 'backup --with-keys'), the restored database accepts reads",
            "and writes, but cannot sign until you load the key with 'key load' or replace it with 'key rotate",
            "--lost'.",
            "",
            "For a continuous backup, BACKUP is the server's [backup] url. After point-in-time recovery (--at), the",
            "database is read-only, because a write would fork the ledger. Values that were erased after that point",
            "remain erased. Later legal holds, retention extensions, permission revocations and key retirements are",
            "carried over and listed.",
            "",
            "--salvage and --drop-unsigned list the omitted data in LOST.jsonl in the new data directory. If the",
            "--backup-key file lacks a newer key, --salvage and --at restore the part that can be decrypted.",
            "",
            "Exit code 1: the backup failed verification, or the directory is not empty.",
            "",
            "Examples:",
            "  blockdb-cli -d ./noon restore s3://books/blockdb --at 2026-06-30T12:00:00Z",
            "  blockdb-cli -d /var/lib/blockdb restore /mnt/backup/blockdb",
            "  blockdb-cli -d ./again restore /mnt/backup/blockdb --key blockdb.vkey"
        })
public final class RestoreCommand extends SentenceCommand {
    private static final List<Column> COLUMNS = List.of(
            Column.text("directory", ""),
            Column.text("ledger_id", ""),
            Column.number("blocks", ""),
            Column.number("entries", ""),
            Column.number("values_erased", ""),
            Column.number("checkpoint_size", ""),
            Column.flag("trusted_key", ""),
            Column.flag("with_keys", ""),
            new Column("unproved", "", Column.Kind.OBJECT));

    /** The JSON fields that follow {@link #COLUMNS} for a continuous backup, or with {@code --drop-unsigned}. */
    private static final List<Column> RESULT_COLUMNS = List.of(
            Column.time("newest_block", ""),
            Column.flag("read_only", ""),
            Column.number("later_erasures", ""),
            Column.number("lost_entries", ""),
            Column.number("lost_values", ""),
            Column.number("damaged_objects", ""),
            new Column("missing_backup_keys", "", Column.Kind.OBJECT),
            new Column("protections_carried", "", Column.Kind.OBJECT),
            new Column("protections_left_out", "", Column.Kind.OBJECT),
            Column.flag("no_admin", ""));

    @Parameters(index = "0", paramLabel = "BACKUP", description = "The backup directory, or s3://BUCKET/PREFIX.")
    private Path backup;

    @Option(
            names = "--at",
            paramLabel = "HEIGHT|TIME",
            converter = AtOption.Converter.class,
            description = "Point-in-time recovery: restore a continuous backup up to this block height or time. A"
                    + " sharded database requires a time.")
    private @Nullable AtOption at;

    @Option(
            names = "--detached",
            description = "Create an isolated test copy. A server started on the copy contacts no cluster member,"
                    + " bucket, anchor or signer.")
    private boolean detached;

    @Option(
            names = "--salvage",
            description = "Restore the provable part of a continuous backup that is corrupt or requires a lost backup"
                    + " key.")
    private boolean salvage;

    @Option(names = "--drop-unsigned", description = "Omit the trailing blocks that are not signed by --key.")
    private boolean dropUnsigned;

    @Option(
            names = ProtectionAdvice.SKIP,
            description = "With --at or --salvage: list later legal holds, retention extensions, revocations and key"
                    + " rotations without applying them.")
    private boolean skipProtections;

    @Mixin
    private BackupKeys keys;

    @Override
    public Integer call() throws IOException {
        OutputFormat format = format();
        root().requireDirectory("restore", "restore on the machine of the new database, then start the server on it");
        if (session().shared() != null) {
            throw new UsageException("the session has a database open: leave the session to restore another one");
        }
        if (skipProtections && at == null && !salvage) {
            throw new UsageException(
                    ProtectionAdvice.SKIP + " needs --at or --salvage: other restores do not carry over later changes");
        }
        BackupLocation location = BackupLocation.of(spec(), backup);
        Path directory = root().directory();
        if (location.isContinuous(session())) {
            restoreContinuous(location, directory, format);
        } else if (!Files.exists(location.directory())) {
            throw new NoDatabaseException(
                    "there is no backup at " + location.text() + ": the directory does not exist");
        } else if (keys.hasKeyFile()) {
            throw new UsageException(
                    "--backup-key needs a continuous backup, and " + Text.printable(location.text()) + " is not one");
        } else if (salvage) {
            throw new UsageException(
                    "--salvage needs a continuous backup. For a corrupt snapshot backup, use 'verify --repair'");
        } else if (at != null) {
            throw new UsageException(
                    "--at needs a continuous backup. To read an earlier state of a snapshot backup, use --at"
                            + " with 'get', 'scan' or 'export'");
        } else if (Restore.hasShards(location.directory(), root().options())) {
            if (dropUnsigned) {
                throw new UsageException(
                        "--drop-unsigned cannot truncate a sharded snapshot backup, because that could split a"
                                + " transaction");
            }
            List<RestoreReport> reports;
            try (ProgressBar bar = new ProgressBar(session(), "Restoring")) {
                reports = Restore.restoreShards(
                        location.directory(),
                        directory,
                        root().options(),
                        keys.verifiers(),
                        progress(bar),
                        messages()::warning);
            }
            print(reports, directory, format, null);
        } else {
            restoreOne(location.directory(), directory, format);
        }
        if (detached) {
            MemberFiles.detach(directory);
        }
        recordCompromisedKeys(directory);
        return ExitCode.DONE;
    }

    /**
     * Records the key list's compromised keys in the restored shards, because the list may be newer than the backup.
     */
    private void recordCompromisedKeys(Path directory) throws IOException {
        KeyList list = keys.list();
        if (list == null) {
            return;
        }
        ShardDirectories shards = new ShardDirectories(directory, root().options());
        for (int shard : shards.held()) {
            for (String id : SavedCompromisedKeys.of(list).loadInto(shards.directory(shard))) {
                messages().note("the compromise of key " + id + " is recorded again, from the key list");
            }
        }
    }

    private static CopyProgress progress(ProgressBar bar) {
        return (done, total) -> bar.showWithTimeLeft(done, total, Sizes.format(done));
    }

    private interface Work<T> {
        T run(ProgressBar bar) throws IOException;
    }

    /**
     * Runs a restore with a progress bar. After a failure, prints a note if a partial copy remains that can be resumed.
     */
    private <T> T restore(Path directory, Work<T> work) throws IOException {
        try (ProgressBar bar = new ProgressBar(session(), "Restoring")) {
            return work.run(bar);
        } catch (IOException e) {
            UnfinishedCopy.report(e, directory.resolve("RESTORING"), messages());
            throw e;
        }
    }

    private void restoreOne(Path from, Path directory, OutputFormat format) throws IOException {
        CheckpointVerifier trusted = keys.verifier();
        if (mode() == RestoreRequest.Mode.DROP_UNSIGNED && trusted != null) {
            RestoreResult result = restore(
                    directory, bar -> Restore.restoreSigned(from, directory, root().options(), trusted, progress(bar)));
            print(result.report().ledgers(), directory, format, result);
        } else {
            RestoreReport report = restore(
                    directory,
                    bar -> Restore.restore(
                            from, directory, root().options(), trusted, progress(bar), messages()::warning));
            print(List.of(report), directory, format, null);
        }
    }

    private void restoreContinuous(BackupLocation location, Path directory, OutputFormat format) throws IOException {
        AtOption until = at;
        if (until != null && until.cut() != null) {
            throw new UsageException("--at: restore does not accept a cross-shard snapshot (cut); specify a time");
        }
        if (location.overlaps(directory)) {
            throw new UsageException("the restored database needs its own directory, outside the backup");
        }
        RestoreRequest request = new RestoreRequest(
                keys.verifiers(),
                until == null || until.isTime() ? null : until.moment(),
                until != null && until.isTime() ? until.moment() : null,
                mode(),
                !skipProtections);
        RestoreResult result = restore(
                directory,
                bar -> ContinuousBackup.restore(
                        location.bucket(session()),
                        keys.encryption(),
                        directory,
                        root().options(),
                        request,
                        BackupLocation.progress(bar),
                        messages()::note));
        print(result.report().ledgers(), directory, format, result);
        if (result.isReadOnly() || result.report().unfinished()) {
            messages()
                    .note("a server on this directory cannot continue the backup: give it another backup.url. "
                            + BackupEnd.WHEN_LEFT_BEHIND);
        }
    }

    private RestoreRequest.Mode mode() {
        if (dropUnsigned && !keys.hasSigners()) {
            throw new UsageException("--drop-unsigned needs --key to specify the trusted signers");
        }
        return salvage
                ? RestoreRequest.Mode.SALVAGE
                : dropUnsigned ? RestoreRequest.Mode.DROP_UNSIGNED : RestoreRequest.Mode.STRICT;
    }

    private void printNotes(RestoreResult result, Path directory) {
        BucketReport report = result.report();
        if (result.lostValues() > 0) {
            messages()
                    .note("reading a lost value returns 'erased', with the reason 'lost'. If passwords or tokens"
                            + " are among them, set new ones with 'auth'");
        }
        if (report.laterErasures() > 0) {
            messages()
                    .note("values that were erased later stay erased: new blocks at the end repeat "
                            + CountFormat.format(report.laterErasures(), "erasure"));
        }
        if (!result.missingKeys().isEmpty()) {
            messages()
                    .note("the key file lacks the backup key " + String.join(", ", result.missingKeys())
                            + ", so everything encrypted with that key is missing. That includes later erasures, legal"
                            + " holds and permission revocations. Repeat them, because erased values may be readable"
                            + " again. If you find the newer key file, restore again");
        }
        String newest = "the newest restored block is dated " + TimeText.of(report.time());
        if (result.isReadOnly()) {
            messages()
                    .note(newest
                            + (report.blocksLeftOut() > 0
                                    ? ", and the backup has "
                                            + CountFormat.format(report.blocksLeftOut(), "later block")
                                    : result.missingKeys().isEmpty()
                                            ? ", and new blocks record the lost values"
                                            : ", and the backup may have later ones")
                            + ". So the database is read-only. To write to it, which forks the ledger, delete "
                            + Text.printable(DataDirectory.pastMarkIn(directory).toString()));
        } else {
            warnOfFork(newest);
        }
        ProtectionAdvice.of(result, directory, keys.hasSigners(), skipProtections)
                .forEach(messages()::note);
        if (report.unfinished()) {
            messages()
                    .note("the backup has blocks after its newest restore point. If no server is writing them now,"
                            + " --salvage restores or lists them");
        }
    }

    /**
     * Warns that writing to the restored database may fork the ledger, and that later erasures and revocations must be
     * repeated.
     *
     * @param newest a clause that states where the restored blocks end
     */
    private void warnOfFork(String newest) {
        messages()
                .note(newest + ". If the original wrote later ones, a write here forks the ledger: their"
                        + " receipts, anchors and witnesses will contradict it. "
                        + (detached ? "Use this copy only for testing" : "Make sure that the original has stopped"));
        if (!detached) {
            messages()
                    .note("repeat the erasures, legal holds, permission revocations and key rotations that came"
                            + " after the backup. Until then, erased values are readable, and revoked tokens and"
                            + " retired keys work again");
        }
    }

    /**
     * Prints the outcome of a restore, followed by notes on what the operator must do next.
     *
     * @param result null for a snapshot backup without {@code --drop-unsigned}
     */
    private void print(List<RestoreReport> reports, Path directory, OutputFormat format, @Nullable RestoreResult result)
            throws IOException {
        IntFunction<Path> shardDirectories = shard -> shard == 0 ? directory : directory.resolve("shards/" + shard);
        if (format == OutputFormat.JSON) {
            printJson(reports, shardDirectories, result);
        } else {
            for (int shard = 0; shard < reports.size(); shard++) {
                print(reports.get(shard), shardDirectories.apply(shard));
            }
            printLosses(directory.resolve(RestoreResult.LOST), result);
            if (result != null) {
                printList(
                        "Carried over from later blocks:", result.protections().carried());
                printList(
                        "In later blocks, but NOT carried over:",
                        result.protections().leftOut());
            }
        }
        if (result != null && result.protections().keysChanged()) {
            for (int shard = 0; shard < reports.size(); shard++) {
                try (BlockDb db = BlockDb.open(
                        shardDirectories.apply(shard), root().options().withReadOnly(true))) {
                    keys.compareWith(db.keys());
                }
            }
        }
        keys.notes(reports).forEach(messages()::note);
        if (result != null) {
            printNotes(result, directory);
        } else {
            warnOfFork("a snapshot backup contains only the blocks that were written before it was taken");
        }
        if (!detached) {
            messages().note(ProtectionAdvice.ERASURE_WAITS);
        }
        if (reports.size() > 1) {
            messages().note("a server on this directory needs --shards " + reports.size());
        }
        if (!reports.get(0).withKeys()) {
            SigningAdvice.of(directory, reports.size(), result != null && result.isReadOnly(), detached)
                    .forEach(messages()::note);
        } else if (detached) {
            messages().warning(SigningAdvice.ofTrialWithKeys(directory));
        }
    }

    /**
     * Prints a summary of the data that could not be restored, if there is any.
     *
     * @param list the file in which the restore has listed that data
     */
    private void printLosses(Path list, @Nullable RestoreResult result) throws IOException {
        String listed = Text.printable(list.toString()) + " lists them";
        if (result != null && !result.missingKeys().isEmpty()) {
            out().line("Could not read %s, and lost %s. %s"
                    .formatted(
                            CountFormat.format(result.damagedObjects(), "object"),
                            CountFormat.format(result.lostValues(), "value"),
                            listed));
        } else if (result != null && result.lostEntries() + result.lostValues() + result.damagedObjects() > 0) {
            out().line("Left out %s, lost %s, and found %s. %s"
                    .formatted(
                            CountFormat.format(result.lostEntries(), "entry"),
                            CountFormat.format(result.lostValues(), "value"),
                            CountFormat.format(result.damagedObjects(), "missing or damaged object"),
                            listed));
        } else if (Files.exists(list)) {
            out().line("Left out missing or damaged time stamps. " + listed);
        }
    }

    private void printList(String heading, List<String> sentences) throws IOException {
        if (!sentences.isEmpty()) {
            out().line(heading);
        }
        for (String sentence : sentences) {
            out().line("  " + Text.printable(sentence));
        }
    }

    private void printJson(
            List<RestoreReport> reports, IntFunction<Path> shardDirectories, @Nullable RestoreResult result)
            throws IOException {
        List<Column> columns = new ArrayList<>(COLUMNS);
        List<Object> cells = new ArrayList<>(cells(reports.get(0), shardDirectories.apply(0)));
        if (reports.size() > 1) {
            columns.subList(1, columns.size()).clear();
            cells.subList(1, cells.size()).clear();
            columns.add(new Column("shards", "", Column.Kind.OBJECT));
            cells.add(ShardObjects.of(
                    reports.size(), COLUMNS, shard -> cells(reports.get(shard), shardDirectories.apply(shard))));
        }
        if (result != null) {
            columns.addAll(RESULT_COLUMNS);
            cells.addAll(List.of(
                    result.report().time(),
                    result.isReadOnly(),
                    result.report().laterErasures(),
                    result.lostEntries(),
                    result.lostValues(),
                    result.damagedObjects(),
                    result.missingKeys(),
                    result.protections().carried(),
                    result.protections().leftOut(),
                    result.protections().noAdmin()));
        }
        try (Rows rows = Rows.object(out(), columns, false)) {
            rows.add(cells.toArray());
        }
    }

    private List<Object> cells(RestoreReport report, Path directory) {
        return List.of(
                directory.toAbsolutePath().normalize().toString(),
                report.ledgerId().toString(),
                report.blocks(),
                report.entries(),
                report.valuesErased(),
                report.checkpointSize(),
                report.trusted(),
                report.withKeys(),
                keys.unproved(report));
    }

    private void print(RestoreReport report, Path directory) throws IOException {
        out().line("Restored %s with %s to %s"
                .formatted(
                        CountFormat.format(report.blocks(), "block"),
                        CountFormat.format(report.entries(), "entry"),
                        Text.printable(directory.toString())));
        if (report.checkpointSize() > 0) {
            out().line("  All values and hashes are correct; the root of %s matches the checkpoint, signed by %s"
                    .formatted(
                            CountFormat.format(report.checkpointSize(), "block"),
                            !report.trusted()
                                    ? "a key that the backup lists"
                                    : keys.unproved(report).isEmpty()
                                            ? "a key that you gave"
                                            : "a retired key, which leaves it open"));
        } else {
            out().line("  All values and hashes are correct");
        }
        if (report.valuesErased() > 0) {
            out().line("  %s missing, as recorded in the ledger"
                    .formatted(
                            report.valuesErased() == 1
                                    ? "1 erased value is"
                                    : CountFormat.format(report.valuesErased(), "erased value") + " are"));
        }
    }
}
