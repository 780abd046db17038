package io.blockdb.cli.check;

import io.blockdb.cli.options.CliSession;
import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.ErrorReport;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.Rows;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.SavedText;
import io.blockdb.text.Text;
import java.io.IOException;
import java.util.List;

/**
 * Reads the files that the check commands take (receipts, checkpoints, consistency proofs and values), and reports
 * failures. An unreadable file neither proves nor disproves anything, so it causes an {@link IOException} instead of
 * the verdict "not valid".
 */
public final class ProofFile {
    private static final List<Column> INVALID_COLUMNS =
            List.of(Column.flag("valid", ""), Column.text("failed_step", ""), Column.text("reason", ""));

    private ProofFile() {}

    /** Reads a file byte for byte; {@code -} is standard input. */
    static byte[] read(CliSession session, String file) throws IOException {
        try (ProofInput input = new ProofInput(session, file)) {
            return input.bytes();
        }
    }

    /** Reads a file as text, and detects whether it is UTF-8 or UTF-16. */
    public static String text(CliSession session, String file) throws IOException {
        return SavedText.decode(read(session, file));
    }

    /** Reads and parses a checkpoint file, without verifying its signatures. */
    static Checkpoint checkpoint(CliSession session, String file) throws IOException {
        try (ProofInput input = new ProofInput(session, file)) {
            return input.checkpoint();
        }
    }

    /**
     * Returns the exception for a file that cannot be parsed.
     *
     * @param expected the expected kind of file, with its article, such as "a receipt"
     */
    static IOException unreadable(String file, String expected, Exception problem) {
        return new IOException(
                (file.equals("-") ? "standard input" : file) + " cannot be read as " + expected + ": "
                        + ErrorReport.text(problem) + ". It is neither proved nor disproved: ask for the original file",
                problem);
    }

    /** Reports a proof that is not valid, and returns the exit code. */
    static int invalid(CliSession session, String noun, ProofException e, OutputFormat format) throws IOException {
        if (format == OutputFormat.JSON) {
            try (Rows rows = Rows.object(session.out(), INVALID_COLUMNS, false)) {
                rows.add(false, e.step().toString(), e.reason());
            }
        }
        session.out().flush();
        session.messages().line(session.messages().style().bad("✗") + " The " + noun + " is not valid");
        session.messages().line("  " + Text.printable(e.step() + ": " + e.reason()));
        return ExitCode.NO;
    }
}
