package io.blockdb.cli.proofs;

import io.blockdb.cli.frame.CliSession;
import io.blockdb.cli.output.ErrorReport;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.SavedText;
import io.blockdb.text.Sizes;
import io.blockdb.text.UsageException;
import java.io.BufferedInputStream;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStream;

/**
 * Files that are handed over as proofs: receipts, checkpoints, consistency proofs, and values that go with them. A file
 * that cannot be read proves nothing and disproves nothing, so it causes an {@link IOException}.
 */
final class ProofFile {
    /** Enough for a receipt of the largest value, in base64 and with escapes. */
    private static final int LENGTH_MAX = 64 << 20;

    private ProofFile() {}

    /** Reads a file byte for byte; {@code -} is standard input. */
    static byte[] read(CliSession session, String file) throws IOException {
        return read(session, file, LENGTH_MAX);
    }

    /** As {@link #read(CliSession, String)}, for a kind of proof that has at most this many bytes. */
    static byte[] read(CliSession session, String file, int lengthMax) throws IOException {
        if (file.equals("-")) {
            if (session.shared() != null) {
                throw new UsageException("in a session nothing can be read from standard input; name a file");
            }
            return limited(session.streams().in(), "standard input", lengthMax);
        }
        // Buffered: on JDK 17 a FileInputStream asks a pipe for its length and fails.
        try (InputStream in = new BufferedInputStream(new FileInputStream(file))) {
            return limited(in, file, lengthMax);
        }
    }

    private static byte[] limited(InputStream in, String what, int lengthMax) throws IOException {
        byte[] bytes = in.readNBytes(lengthMax + 1);
        if (bytes.length > lengthMax) {
            throw new IOException(what + " is not a proof: it is larger than " + Sizes.format(lengthMax));
        }
        return bytes;
    }

    /** The text of a file, in whichever encoding it was saved. */
    static String text(CliSession session, String file) throws IOException {
        return SavedText.decode(read(session, file));
    }

    /** The JSON in a file, as it was before it was saved. */
    static byte[] json(CliSession session, String file) throws IOException {
        return SavedText.json(text(session, file));
    }

    /** The checkpoint in a file. */
    static Checkpoint checkpoint(CliSession session, String file) throws IOException {
        try {
            return SavedText.checkpoint(text(session, file));
        } catch (MalformedException e) {
            throw unreadable(file, "a checkpoint", e);
        }
    }

    /** @param expected what the file should be, with its article */
    static IOException unreadable(String file, String expected, Exception problem) {
        return new IOException(
                (file.equals("-") ? "standard input" : file) + " cannot be read as " + expected + ": "
                        + ErrorReport.text(problem) + ". It is neither proved nor disproved: ask for the original file",
                problem);
    }
}
