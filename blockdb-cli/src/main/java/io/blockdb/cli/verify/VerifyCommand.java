package io.blockdb.cli.verify;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.TableName;
import io.blockdb.cli.backend.ShardDirectories;
import io.blockdb.cli.backend.Verification;
import io.blockdb.cli.check.LedgerRoots;
import io.blockdb.cli.check.TrustedKeys;
import io.blockdb.cli.options.AttachedValueCheck;
import io.blockdb.cli.options.RemoteDatabaseProvider;
import io.blockdb.cli.options.SentenceCommand;
import io.blockdb.cli.options.TableOption;
import io.blockdb.cli.options.UnknownTable;
import io.blockdb.cli.output.DurationText;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.MountQuestion;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.ProgressBar;
import io.blockdb.db.RootClaim;
import io.blockdb.db.ShardReport;
import io.blockdb.db.VerifyProgress;
import io.blockdb.db.VerifyReport;
import io.blockdb.db.VerifyReport.Failure;
import io.blockdb.db.VerifyScope;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.SavedText;
import io.blockdb.proof.ShardLayout;
import io.blockdb.proof.VerifierKey;
import io.blockdb.proof.keys.KeyList;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Encoding;
import io.blockdb.text.Sizes;
import io.blockdb.text.TableNames;
import io.blockdb.text.Text;
import io.blockdb.text.UsageException;
import io.blockdb.text.VerifySelection;
import io.blockdb.text.WriteLimits;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * The {@code verify} command, which detects corruption by recomputing every hash from the bytes on disk, and optionally
 * repairs it.
 */
@Command(
        name = "verify",
        description = "Check the ledger and index for corruption.",
        footer = {
            "",
            "Recomputes every hash from disk, bypassing the page cache; a note is printed if the cache could not be",
            "bypassed. It continues after the first corruption. --quick, --from, --table and --key restrict",
            "the check, and the output states what was skipped.",
            "",
            "--repair rebuilds the files that are derived from the ledger. Lost blocks can be recovered only from a",
            "backup or another copy, and only if they link to the surrounding blocks. Without a copy, the command",
            "reports exactly what is lost.",
            "",
            "In a sharded database, --url verifies one replica of each shard, and -d DIR verifies all shards in DIR.",
            "--repair and --from apply to a single shard: DIR is shard 0, and DIR/shards/N is shard N.",
            "",
            "Exit code 1: corruption was found. The file, offset, height, table and key are printed on standard",
            "error. Exit code 2: the table or key does not exist.",
            "",
            "Examples:",
            "  blockdb-cli verify",
            "  blockdb-cli verify --checkpoint remembered.note --verifier-key \"$(cat blockdb.vkey)\"",
            "  blockdb-cli verify --evidence late.html",
            "  blockdb-cli verify --quick",
            "  blockdb-cli verify --from 1000",
            "  blockdb-cli verify --table orders --key order-17",
            "  blockdb-cli -d /mnt/copy verify --output json",
            "  blockdb-cli verify --repair --from-backup /mnt/backup"
        })
public final class VerifyCommand extends SentenceCommand {
    private static final int FAILURES_SHOWN = 20;
    /** The maximum size of a checkpoint file in bytes. No signed note is longer. */
    private static final long CHECKPOINT_LENGTH_MAX = 1 << 20;

    @Option(
            names = "--from",
            paramLabel = "HEIGHT",
            description = "Start at this block height, skipping earlier blocks.")
    private long from;

    @Option(
            names = "--quick",
            description =
                    "Check only the headers, hash chain, Merkle tree and checksums; skip the entries and the index.")
    private boolean quick;

    @Option(
            names = {"-t", "--table"},
            paramLabel = TableOption.LABEL,
            preprocessor = AttachedValueCheck.class,
            description = "Check the entries and the index of one table only.")
    private @Nullable String table;

    @Option(
            names = "--key",
            paramLabel = "KEY",
            description =
                    "Check only the record with this key, in the default table or in --table. Not the public key.")
    private @Nullable String key;

    @Option(
            names = "--key-encoding",
            paramLabel = "ENCODING",
            description = "Encoding of KEY: text (default), base64 or hex.")
    private @Nullable Encoding keyEncoding;

    @Option(
            names = "--checkpoint",
            paramLabel = "FILE",
            description = "Compare the ledger with a checkpoint that you saved earlier. Can be repeated.")
    private List<Path> checkpoints = new ArrayList<>();

    @Option(
            names = "--verifier-key",
            paramLabel = "VKEY",
            split = TrustedKeys.SEPARATOR,
            splitSynopsisLabel = ",",
            description =
                    "A trusted public key or key list for --checkpoint; default: the keys recorded in the ledger.")
    private List<String> verifierKeys = new ArrayList<>();

    @Option(
            names = "--repair",
            description = "Repair corruption where possible. The corrupt files are kept in quarantine/, with a report.")
    private boolean repair;

    @Option(
            names = "--from-backup",
            paramLabel = "DIR",
            description = "With --repair: recover lost blocks from this snapshot backup or copy of the data directory.")
    private @Nullable Path copy;

    @Option(
            names = "--temp-dir",
            paramLabel = "DIR",
            description = "Scratch directory for recomputing the state trees of proved tables; default: the system's"
                    + " temporary directory.")
    private @Nullable Path tempDirectory;

    @Option(
            names = "--evidence",
            paramLabel = "FILE",
            description = "Re-run the query of an evidence file, and compare the rows and recording gaps.")
    private @Nullable String evidence;

    private @Nullable EvidenceCheck evidenceCheck;
    private boolean announced;

    @Override
    public Integer call() throws IOException {
        OutputFormat format = format();
        announced = format != OutputFormat.TABLE;
        checkRepair();
        if (evidence != null && (repair || from > 0 || quick || table != null || key != null)) {
            throw new UsageException(
                    "--evidence needs the whole database as it is: leave out --repair, and the options that verify a part");
        }
        evidenceCheck = evidence == null ? null : EvidenceCheck.read(session(), evidence);
        VerifyScope scope = scope();
        Verification found = verifyAll(scope);
        VerifyReport report = found.total();
        requireSelection(scope, report);
        announce();
        if (repair) {
            if (!report.valid()) {
                out().flush();
                printReport(report);
            }
            VerifyScope whole = withTempDirectory(VerifyScope.ALL.withClaims(claims()));
            return new RepairRun(root(), copy, format).run(report, () -> verify(whole), this::show);
        }
        KeyList list = TrustedKeys.list("--verifier-key", verifierKeys);
        if (list != null && report.valid()) {
            report = new KeyListCheck(new LedgerRoots(root(), database())).addTo(report, list, scope.claims());
        }
        boolean intact = report.valid();
        if (evidenceCheck != null && intact) {
            report = evidenceCheck.addTo(report, root(), database());
        }
        boolean valid = report.valid();
        if (format == OutputFormat.JSON) {
            VerifyFields.write(report, found.shards(), scope, out());
        } else {
            if (report.valid()) {
                printSuccess(report, scope);
            }
            for (ShardReport shard : found.shards()) {
                out().line("  " + Text.printable(ShardReport.name(shard.shard(), shard.nodeId())) + ": "
                        + (shard.report().valid() ? counts(shard.report(), scope) : "DAMAGED"));
            }
        }
        out().flush();
        if (!intact) {
            printReport(report);
        } else if (!valid) {
            messages()
                    .line(
                            messages().style().bad("✗")
                                    + " The database is intact, but the evidence file differs from it. Keep the file, and do not rely on it");
            show(report);
        }
        if (format == OutputFormat.TABLE) {
            report.notes().stream()
                    .filter(note -> valid || !MountQuestion.isIn(note))
                    .forEach(note -> messages().note(Text.printable(note)));
        }
        return valid ? ExitCode.DONE : ExitCode.NO;
    }

    /** Rejects a successful verification of a table or key that does not exist. Older servers do not check this. */
    private void requireSelection(VerifyScope scope, VerifyReport report) throws IOException {
        if (scope.table() == null || !report.valid() || report.entries() > 0) {
            return;
        }
        Optional<String> missing =
                database().reading(db -> Optional.ofNullable(VerifySelection.missing(scope, report, db::now)));
        if (missing.isPresent()) {
            throw nothingVerified(scope, missing.get());
        }
    }

    /**
     * Returns the usage error for a table or key that does not exist, with a hint at the likely mistake. That is a
     * misspelt table, or a public key passed as {@code --key}, which is what the option means in other commands.
     */
    private UsageException nothingVerified(VerifyScope scope, String message) throws IOException {
        if (key != null) {
            return new UsageException(
                    message + ". In 'verify', --key selects a record; pass a public key with --verifier-key");
        }
        TableName name = Objects.requireNonNull(scope.table());
        return new UsageException(message + database().reading(db -> UnknownTable.suggestion(db, name)));
    }

    /** Prints the success message, the counts, and what was not checked. */
    private void printSuccess(VerifyReport report, VerifyScope scope) throws IOException {
        String good = session().style().good("✓");
        out().line(good
                + (scope.isWhole()
                        ? " Blockchain integrity verified successfully"
                        : " No damage found in the part that was checked"));
        out().line("  " + counts(report, scope));
        if (!scope.isWhole()) {
            out().line("  Not checked: " + String.join("; ", scope.notChecked()));
        }
        Path directory = database().directory();
        if (directory != null
                && (Files.exists(DataDirectory.backupMarkIn(directory))
                        || Files.exists(directory.resolve("CHECKPOINT")))) {
            messages().note("only a test with 'restore --detached' checks all files of a backup");
        }
    }

    private static String counts(VerifyReport report, VerifyScope scope) {
        return "%s, %s, %s read in %s"
                .formatted(
                        CountFormat.format(report.blocks(), "block"),
                        scope.quick() ? "no entries" : CountFormat.format(report.entries(), "entry"),
                        Sizes.format(report.bytes()),
                        DurationText.format(report.micros()));
    }

    private void checkRepair() throws IOException {
        if (copy != null && !repair) {
            throw new UsageException("--from-backup needs --repair");
        }
        if (repair) {
            root().requireDirectory("--repair", "stop the server, then repair its directory on its machine");
        }
        if (repair && (from > 0 || quick || table != null || key != null)) {
            throw new UsageException("--repair works on the whole database: leave out the options that verify a part");
        }
        Path other = copy;
        if (other != null && Files.exists(other) && Files.isSameFile(other, root().directory())) {
            throw new UsageException("--from-backup: " + other + " is the database itself; name another copy of it");
        }
        if (repair && session().shared() != null) {
            throw new UsageException("the session has the database open: leave the session to repair it");
        }
    }

    private void printReport(VerifyReport report) {
        messages().line(messages().style().bad("✗") + " Blockchain integrity verification failed");
        report.notes().stream()
                .filter(MountQuestion::isIn)
                .forEach(note -> messages().line("  " + Text.printable(note)));
        show(report);
    }

    private void show(VerifyReport report) {
        List<Failure> failures = report.failures();
        for (Failure failure : failures.subList(0, Math.min(FAILURES_SHOWN, failures.size()))) {
            messages().line("  " + Text.printable(failure.toString()));
        }
        long more = failures.size() - FAILURES_SHOWN + report.failuresOmitted();
        if (more > 0) {
            messages().line("  and %s more".formatted(CountFormat.format(more)));
        }
    }

    /**
     * Prints the "Verifying" line once, in table format only. It is deferred until verification makes progress, so that
     * it does not precede an error about a missing database, table or key.
     */
    private void announce() {
        if (announced) {
            return;
        }
        announced = true;
        try {
            out().line("Verifying blockchain integrity...");
            out().flush();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private VerifyScope scope() throws IOException {
        VerifyScope scope;
        try {
            scope = new VerifyScope(from, quick);
        } catch (IllegalArgumentException e) {
            throw new UsageException("--from: " + e.getMessage());
        }
        String of = table;
        String only = key;
        if (quick && (of != null || only != null)) {
            throw new UsageException("--quick checks no entries: it cannot be combined with --table or --key");
        }
        if (from > 0 && !checkpoints.isEmpty()) {
            throw new UsageException("--checkpoint needs all blocks: it cannot be combined with --from");
        }
        TableName name = of == null ? session().table() : TableNames.parse(of);
        if (only != null) {
            scope = scope.withKey(
                    name, WriteLimits.key((keyEncoding == null ? Encoding.TEXT : keyEncoding).decode("KEY", only)));
        } else if (of != null) {
            scope = scope.withTable(name);
        }
        return withTempDirectory(scope.withClaims(claims()));
    }

    private VerifyScope withTempDirectory(VerifyScope scope) throws IOException {
        Path directory = tempDirectory;
        if (directory == null) {
            return scope;
        }
        root().requireDirectory("--temp-dir", "leave it out, because a server uses its data directory");
        if (!Files.isDirectory(directory) || !Files.isWritable(directory)) {
            throw new UsageException("--temp-dir: " + directory + " is not a directory that this user may write to");
        }
        return scope.withTempDirectory(directory);
    }

    private List<RootClaim> claims() throws IOException {
        List<VerifierKey> keys = TrustedKeys.parse("--verifier-key", verifierKeys);
        if (checkpoints.isEmpty() && evidenceCheck == null && !keys.isEmpty()) {
            throw new UsageException("--verifier-key needs --checkpoint");
        }
        List<RootClaim> claims = new ArrayList<>(evidenceCheck == null ? List.of() : evidenceCheck.claims(keys));
        for (Path file : checkpoints) {
            if (Files.size(file) > CHECKPOINT_LENGTH_MAX) {
                throw new UsageException(
                        "--checkpoint " + file + " is not a checkpoint: it has " + Files.size(file) + " bytes");
            }
            String text = SavedText.decode(Files.readAllBytes(file));
            try {
                Checkpoint kept = SavedText.checkpoint(text);
                claims.add(new RootClaim(file.toString(), kept, keys));
            } catch (MalformedException e) {
                throw new UsageException("--checkpoint " + file + " is not a checkpoint: " + e.getMessage()
                        + (TrustedKeys.occurIn(text) ? ". Pass a public key with --verifier-key" : ""));
            }
        }
        return claims;
    }

    private Verification verifyAll(VerifyScope scope) throws IOException {
        if (database() instanceof RemoteDatabaseProvider) {
            try {
                return RemoteDatabaseProvider.required(root(), "verify").verify(scope);
            } catch (IllegalArgumentException e) {
                String message = String.valueOf(e.getMessage());
                throw message.startsWith(VerifySelection.NOTHING_VERIFIED)
                        ? nothingVerified(scope, message)
                        : new UsageException("--from: " + message);
            }
        }
        Path directory = database().directory();
        if (directory != null && Files.isDirectory(directory.resolve("shards"))) {
            if (!repair && from == 0) {
                return verifyShards(new ShardDirectories(directory, root().options()), scope);
            }
            messages().note("this covers shard 0 only; for shard N use -d " + directory.resolve("shards/N"));
        }
        return new Verification(verify(scope), List.of());
    }

    private Verification verifyShards(ShardDirectories shards, VerifyScope scope) throws IOException {
        ShardLayout layout = shards.layout();
        if (layout != null) {
            shards.check(scope.claims(), layout);
        }
        List<ShardReport> reports = new ArrayList<>();
        for (int shard : shards.held()) {
            String ledger = layout != null && shard < layout.count()
                    ? layout.ledger(shard).toString()
                    : "";
            VerifyScope own = layout == null ? scope : ShardReport.scopeOf(shard, scope, layout);
            VerifyReport report = run(
                    "Verifying shard " + shard,
                    progress -> shard == 0 ? database().verify(own, progress) : shards.verify(shard, own, progress));
            reports.add(ShardReport.of(shard, ledger, "", report));
        }
        if (layout != null && reports.size() < layout.count()) {
            messages()
                    .note("this directory holds " + reports.size() + " of " + layout.count()
                            + " shards; --url verifies all of them");
        }
        VerifyReport total = ShardReport.total(reports);
        return new Verification(
                total.valid() && scope.isWhole() ? ShardDefinitionCheck.addTo(total, shards) : total, reports);
    }

    private VerifyReport verify(VerifyScope scope) throws IOException {
        return run("Verifying", progress -> database().verify(scope, progress));
    }

    /** Verifies one ledger, and reports its progress. */
    private interface Check {
        VerifyReport with(VerifyProgress progress) throws IOException;
    }

    /**
     * Runs a verification with a progress bar, and returns its report. Corruption that prevents the verification from
     * running is also returned as a failure in a report.
     */
    private VerifyReport run(String title, Check check) throws IOException {
        try (ProgressBar bar = new ProgressBar(session(), title)) {
            long begin = System.nanoTime();
            return check.with((done, total, blocks) -> {
                announce();
                double seconds = (System.nanoTime() - begin) / 1e9;
                if (bar.due()) {
                    String rate = seconds < 0.5 ? "" : ", " + Sizes.format((long) (done / seconds)) + "/s";
                    bar.showWithTimeLeft(done, total, CountFormat.format(blocks, "block") + rate);
                }
            });
        } catch (IllegalArgumentException e) {
            throw new UsageException("--from: " + e.getMessage());
        } catch (CorruptionException e) {
            Failure failure = new Failure(e.file(), e.offset(), -1, e.reason());
            return new VerifyReport(0, 0, 0, 0, true, List.of(failure), 0, List.of());
        }
    }
}
