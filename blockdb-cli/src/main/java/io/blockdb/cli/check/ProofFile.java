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
 * Files that are handed over as proofs: receipts, checkpoints, consistency proofs, and values that go with them. A file
 * that cannot be read proves nothing and disproves nothing, so it causes an {@link IOException}.
 */
public final class ProofFile {
    private static final List<Column> REFUSED =
            List.of(Column.flag("valid", ""), Column.text("failed_step", ""), Column.text("reason", ""));

    private ProofFile() {}

    /** Reads a file byte for byte; {@code -} is standard input. */
    static byte[] read(CliSession session, String file) throws IOException {
        try (ProofInput input = new ProofInput(session, file)) {
            return input.bytes();
        }
    }

    /** The text of a file, in whichever encoding it was saved. */
    public static String text(CliSession session, String file) throws IOException {
        return SavedText.decode(read(session, file));
    }

    /** The checkpoint in a file. */
    static Checkpoint checkpoint(CliSession session, String file) throws IOException {
        try (ProofInput input = new ProofInput(session, file)) {
            return input.checkpoint();
        }
    }

    /** @param expected what the file should be, with its article */
    static IOException unreadable(String file, String expected, Exception problem) {
        return new IOException(
                (file.equals("-") ? "standard input" : file) + " cannot be read as " + expected + ": "
                        + ErrorReport.text(problem) + ". It is neither proved nor disproved: ask for the original file",
                problem);
    }

    /** Reports a proof that is not valid, and returns the exit code. */
    static int invalid(CliSession session, String noun, ProofException e, OutputFormat format) throws IOException {
        if (format == OutputFormat.JSON) {
            try (Rows rows = Rows.object(session.out(), REFUSED, false)) {
                rows.add(false, e.step().toString(), e.reason());
            }
        }
        session.out().flush();
        session.messages().line(session.messages().style().bad("✗") + " The " + noun + " is not valid");
        session.messages().line("  " + Text.printable(e.step() + ": " + e.reason()));
        return ExitCode.NO;
    }
}
