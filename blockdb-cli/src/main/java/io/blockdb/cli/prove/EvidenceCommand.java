package io.blockdb.cli.prove;

import io.blockdb.cli.backend.Database;
import io.blockdb.cli.backend.DatabaseProvider;
import io.blockdb.cli.backend.EmbeddedDatabase;
import io.blockdb.cli.backend.remote.RemoteDatabase;
import io.blockdb.cli.check.EvidenceRows;
import io.blockdb.cli.options.BaseCommand;
import io.blockdb.cli.options.Confirmation;
import io.blockdb.cli.options.PeriodOptions;
import io.blockdb.cli.options.TableOption;
import io.blockdb.cli.options.UnknownTable;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.client.AsOf;
import io.blockdb.client.wire.ProofCalls;
import io.blockdb.evidence.Evidence;
import io.blockdb.evidence.EvidenceChecker;
import io.blockdb.evidence.EvidencePage;
import io.blockdb.evidence.EvidenceSelection;
import io.blockdb.evidence.RevealedKey;
import io.blockdb.io.AtomicOutputFile;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.ProofException;
import io.blockdb.service.NoSuchMomentException;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Encoding;
import io.blockdb.text.Sizes;
import io.blockdb.text.Text;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code evidence}: writes one HTML file with records, their histories and their proofs. */
@Command(
        name = "evidence",
        description = "Write a report of records and their histories that checks itself.",
        footer = {
            "",
            "The HTML file has the records, every entry, the proofs, the anchors and a verifier. It opens",
            "offline. Give a KEY, a --prefix, or only a --table. Of a proved table it also proves that nothing",
            "is missing. That proof shows the keys of some other records, and the command lists them. The file",
            "holds up to 16 MiB. 'check' checks it with a key from elsewhere. The file needs a new",
            "signature, so a directory is opened for writing; while a server has it, use --url.",
            "With --from or --to, the file has the records that changed in that period, and all others with",
            "their common prefix. If there are such others, the command asks first. Exit code 1: no file.",
            "",
            "Examples:",
            "  blockdb-cli evidence invoice-17 --output invoice-17.html",
            "  blockdb-cli evidence --table payments --prefix 2026-03/ --output march.html",
            "  blockdb-cli evidence --table payments --from 2026-03-31 --output late.html"
        })
public final class EvidenceCommand extends BaseCommand {
    @Parameters(index = "0", arity = "0..1", paramLabel = "KEY", description = "The key of one record.")
    private @Nullable String key;

    @Option(names = "--prefix", paramLabel = "TEXT", description = "All records whose keys begin with this.")
    private @Nullable String prefix;

    @Option(
            names = "--key-encoding",
            paramLabel = "ENCODING",
            description = "How KEY and --prefix are written: text (default), base64 or hex.")
    private @Nullable Encoding encoding;

    @Option(
            names = "--without-completeness",
            description = "Leave out the proof that nothing is missing, which shows the keys of some other records.")
    private boolean withoutCompleteness;

    @Mixin
    private TableOption table;

    @Mixin
    private PeriodOptions period;

    @Option(names = "--yes", description = "Do not ask if the file covers records that did not change in the period.")
    private boolean yes;

    @Option(
            names = "--output",
            required = true,
            paramLabel = "FILE",
            description = "The file to write. An existing one is replaced.")
    private Path file;

    @Override
    public Integer call() throws IOException {
        EvidenceSelection asked = selection();
        ReceiptFile.check("--output", file);
        DatabaseProvider source = database();
        ChangedRecords changed = period.given() ? source.reading(db -> changed(db, asked)) : null;
        if (changed != null && changed.count() == 0) {
            messages().note("no such record has changed in this period, so no file was written");
            return ExitCode.NO;
        }
        EvidenceSelection selection = changed == null ? asked : changed.cover();
        byte[] bytes = source.signing(db -> {
            if (db instanceof RemoteDatabase server) {
                return server.execute(ProofCalls.evidence(
                        selection.table(), selection.oneKey(), selection.key(), !withoutCompleteness));
            }
            if (db instanceof EmbeddedDatabase embedded) {
                return embedded.evidence(Objects.requireNonNull(source.directory()), selection, !withoutCompleteness);
            }
            throw new UsageException("evidence does not work in a transaction: commit or roll back first");
        });
        Evidence evidence = checked(bytes, selection);
        EvidenceRows made = new EvidenceRows(evidence);
        if (changed != null && !confirmed(made, changed.count())) {
            messages().note("no file was written");
            return ExitCode.NO;
        }
        AtomicOutputFile.write(file, bytes);
        out().line("Wrote " + Text.printable(file.toString()) + " (" + Sizes.format(bytes.length) + "): "
                + made.contents());
        for (String line : made.details()) {
            out().line("  " + line);
        }
        printRevealed(evidence.revealedKeys());
        return ExitCode.DONE;
    }

    private ChangedRecords changed(Database db, EvidenceSelection within) throws IOException {
        AsOf start = period.start(messages());
        try {
            ChangedRecords changed = ChangedRecords.find(
                    within,
                    start == null ? null : start.point(),
                    db.read(period.end().point()),
                    session().cancellation());
            UnknownTable.refuse(db, within.table());
            return changed;
        } catch (NoSuchMomentException e) {
            throw new UsageException("--from or --to: " + e.getMessage());
        }
    }

    private boolean confirmed(EvidenceRows made, long changed) throws IOException {
        messages()
                .note(CountFormat.format(changed, "record")
                        + " changed in this period. The file covers whole histories up to now: " + made.contents());
        String others = CountFormat.format(made.records() - changed, "other record");
        return yes
                || made.records() == changed
                || Confirmation.ask(session(), "Save it with " + others + "?", "the file would also show " + others);
    }

    private void printRevealed(List<RevealedKey> keys) throws IOException {
        if (keys.isEmpty()) {
            out().line("  Reveals:   no key of another record");
            return;
        }
        out().line("  Reveals:   " + CountFormat.format(keys.size(), "key") + " of other records, wholly or in part:");
        for (RevealedKey each : keys) {
            out().line("               " + Text.shown(each.key()) + (each.whole() ? "" : "…"));
        }
        out().line("If the recipient must not see these keys, make the file again with --without-completeness.");
    }

    private EvidenceSelection selection() {
        if (key != null && prefix != null) {
            throw new UsageException("KEY cannot be combined with --prefix");
        }
        if (key == null && prefix == null && !table.given()) {
            throw new UsageException("evidence needs a KEY, --prefix or --table");
        }
        Encoding given = encoding == null ? Encoding.TEXT : encoding;
        byte[] bytes = key != null ? given.decode("KEY", key) : given.decode("--prefix", prefix == null ? "" : prefix);
        try {
            return new EvidenceSelection(table.toRead(), key != null, bytes);
        } catch (IllegalArgumentException e) {
            throw new UsageException(String.valueOf(e.getMessage()));
        }
    }

    /** Nobody should learn in court that the file was broken from the start. */
    private Evidence checked(byte[] bytes, EvidenceSelection selection) throws IOException {
        try {
            EvidencePage.ParsedPage opened = EvidencePage.open(bytes);
            Evidence evidence = EvidenceChecker.checkWithOwnKeys(opened.data());
            if (!evidence.selection().isSame(selection)
                    || (withoutCompleteness && evidence.parts().stream().anyMatch(Evidence.Part::complete))
                    || !opened.page().equals(evidence.parts().get(0).beginning().page())) {
                throw new IOException("the answer is not the evidence file that was asked for; nothing was written");
            }
            return evidence;
        } catch (MalformedException | ProofException e) {
            throw new IOException("the evidence is not valid, so nothing was written: " + e.getMessage(), e);
        }
    }
}
