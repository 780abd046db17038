package io.blockdb.cli.check;

import io.blockdb.cli.options.SentenceCommand;
import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.ErrorReport;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.ProgressBar;
import io.blockdb.cli.output.Rows;
import io.blockdb.proof.GrowthProof;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.ProofExportChecker;
import io.blockdb.proof.SavedText;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Sizes;
import java.io.BufferedInputStream;
import java.io.BufferedReader;
import java.io.EOFException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/**
 * The {@code check-export} command, which verifies the output of {@code export --proofs} offline, using only public
 * keys.
 */
@Command(
        name = "check-export",
        description = "Check a proof export offline against the public key.",
        footer = {
            "",
            "Requires no database or network access. FILE is the output of 'export --proofs', optionally compressed.",
            "Every leaf hash, every block hash and the Merkle root are recomputed from the values and compared with",
            "the checkpoint. This proves that nothing was removed, added or modified, apart from the erasures",
            "recorded in _erasures.",
            "",
            "Exit code 1: the check failed, and the location and reason are on standard error. Exit code 3: the file",
            "could not be read, or is truncated in the middle of a line.",
            "",
            "Examples:",
            "  blockdb-cli check-export ledger.proofs.gz --key \"$(cat blockdb.vkey)\"",
            "  blockdb-cli check-export ledger.proofs --key A,A_RETIRED --key B --key C --threshold 2"
        })
public final class CheckExportCommand extends SentenceCommand {
    private static final List<Column> COLUMNS = List.of(
            Column.flag("valid", ""),
            Column.text("origin", ""),
            Column.number("blocks", ""),
            Column.number("entries", ""),
            Column.number("values", ""),
            Column.number("deletes", ""),
            Column.number("values_erased", ""),
            Column.number("values_withheld", ""));

    private static final byte[] GZIP_MAGIC = {0x1f, (byte) 0x8b};
    private static final int BUFFER_SIZE = 256 << 10;

    /** The maximum line length in characters: enough for the largest value, its key and its leaf data in base64. */
    private static final int LINE_LENGTH_MAX = 32 << 20;

    @Parameters(index = "0", paramLabel = "FILE", description = "The export; - reads standard input.")
    private String file;

    @Mixin
    private TrustedKeys keys;

    public CheckExportCommand() {}

    CheckExportCommand(String file, TrustedKeys keys) {
        this.file = file;
        this.keys = keys;
    }

    @Override
    public Integer call() throws IOException {
        try (ProofInput input = new ProofInput(session(), file)) {
            return check(input, List.of());
        }
    }

    int check(ProofInput input, List<GrowthProof> proofs) throws IOException {
        OutputFormat format = format();
        RetiredKeys retired = new RetiredKeys(session(), keys, proofs);
        ProofExportChecker checker = new ProofExportChecker(retired.keyring());
        try {
            ProofExportChecker.Result result;
            try (ProgressBar bar = new ProgressBar(session(), "Checking");
                    BufferedReader in = open(input.stream())) {
                result = check(in, checker, bar);
            } catch (EOFException | ZipException e) {
                throw unreadable(new IOException("the compressed file is damaged or cut: " + ErrorReport.text(e), e));
            }
            print(result, retired, format);
            retired.noteOlderKeys(List.of(result.checkpoint()));
            return ExitCode.DONE;
        } catch (ProofException e) {
            if (e.getCause() instanceof MalformedException) {
                throw unreadable(new IOException(e.reason(), e));
            }
            return ProofFile.invalid(session(), "export", retired.explained(e), format);
        }
    }

    private IOException unreadable(IOException problem) {
        return ProofFile.unreadable(file, "a proof export", problem);
    }

    /** Returns a reader for an export's text, and decompresses the input if it is in gzip format. */
    static BufferedReader open(BufferedInputStream in) throws IOException {
        boolean compressed = Arrays.equals(ProofInput.peek(in, 2), GZIP_MAGIC);
        return ProofInput.reader(
                compressed ? new BufferedInputStream(new GZIPInputStream(in, BUFFER_SIZE), BUFFER_SIZE) : in);
    }

    private ProofExportChecker.Result check(BufferedReader in, ProofExportChecker checker, ProgressBar bar)
            throws IOException, ProofException {
        String line = line(in);
        if (line == null) {
            throw unreadable(new IOException("it is empty"));
        }
        for (; line != null; line = line(in)) {
            // Repair lines that mail programs or editors may have altered. Skip the repair for intact entry lines,
            // which such programs do not alter, and which are too numerous to scan.
            byte[] json = line.startsWith("{\"entry\"") && line.endsWith("}")
                    ? line.getBytes(StandardCharsets.UTF_8)
                    : SavedText.json(line);
            if (json.length > 0) {
                checker.line(json);
            }
            if (bar.due()) {
                bar.showWithTimeLeft(
                        checker.blocks(), checker.blocksStated(), CountFormat.format(checker.blocks(), "block"));
            }
        }
        return checker.finish();
    }

    /** Reads the next non-blank line, or returns null at the end of the file. */
    private @Nullable String line(BufferedReader in) throws IOException {
        StringBuilder line = new StringBuilder(256);
        for (int next; (next = in.read()) >= 0 && (line.isEmpty() || (next != '\n' && next != '\r')); ) {
            if (!line.isEmpty() || !Character.isWhitespace(next)) {
                line.append((char) next);
            }
            if (line.length() > LINE_LENGTH_MAX) {
                throw unreadable(new IOException("a line is longer than " + Sizes.format(LINE_LENGTH_MAX)));
            }
        }
        return line.isEmpty() ? null : line.toString();
    }

    private void print(ProofExportChecker.Result result, RetiredKeys retired, OutputFormat format) throws IOException {
        if (format == OutputFormat.JSON) {
            try (Rows rows = Rows.object(out(), COLUMNS, false)) {
                rows.add(
                        true,
                        result.checkpoint().origin().toString(),
                        result.blocks(),
                        result.entries(),
                        result.values(),
                        result.deletes(),
                        result.erased(),
                        result.withheld());
            }
            return;
        }
        out().line(retired.verdict(session().style(), "The export is valid: it is the whole ledger, unchanged"));
        out().line("  Ledger:   " + result.checkpoint().origin());
        out().line("  Blocks:   " + CountFormat.format(result.blocks()));
        out().line("  Entries:  %s: %s verified, %s, %s"
                .formatted(
                        CountFormat.format(result.entries()),
                        CountFormat.format(result.values(), "value"),
                        CountFormat.format(result.deletes(), "delete"),
                        CountFormat.format(result.erased(), "erased value")));
        if (result.withheld() > 0) {
            out().line("  Withheld: " + CountFormat.format(result.withheld(), "value")
                    + " of _credentials or _parts, which are never exported");
        }
        out().line("  Not proved: that the ledger has no later blocks, and that it continues an older checkpoint.");
    }
}
