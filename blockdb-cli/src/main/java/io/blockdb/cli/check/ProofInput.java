package io.blockdb.cli.check;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.cli.options.CliSession;
import io.blockdb.evidence.EvidencePage;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.SavedText;
import io.blockdb.text.Sizes;
import io.blockdb.text.UsageException;
import java.io.BufferedInputStream;
import java.io.BufferedReader;
import java.io.ByteArrayInputStream;
import java.io.Closeable;
import java.io.File;
import java.io.FileInputStream;
import java.io.IOException;
import java.io.InputStreamReader;
import org.jspecify.annotations.Nullable;

/**
 * An open proof file, which may be a regular file, a pipe or standard input.
 *
 * <p>Threading: not thread-safe.
 */
public final class ProofInput implements Closeable {
    /**
     * The maximum size in bytes of a proof that is read into memory: enough for a receipt of the largest value, in
     * base64 and with escapes.
     */
    private static final int LENGTH_MAX = 64 << 20;

    private final String file;
    private final BufferedInputStream in;
    private byte @Nullable [] piped;

    /**
     * Opens a proof file.
     *
     * @param file the path, or {@code -} for standard input
     */
    public ProofInput(CliSession session, String file) throws IOException {
        if (file.equals("-") && session.shared() != null) {
            throw new UsageException("in a session nothing can be read from standard input; name a file");
        }
        this.file = file;
        // Buffer the stream: on JDK 17, a plain FileInputStream queries the length of a pipe, and fails.
        this.in = new BufferedInputStream(file.equals("-") ? session.streams().in() : new FileInputStream(file));
    }

    /** Returns the file's name for messages, or "standard input". */
    String name() {
        return file.equals("-") ? "standard input" : file;
    }

    /** Returns up to {@code length} bytes from the start of a stream, without consuming them. */
    static byte[] peek(BufferedInputStream in, int length) throws IOException {
        in.mark(length);
        byte[] start = in.readNBytes(length);
        in.reset();
        return start;
    }

    /** Returns a reader for a stream, and detects whether it is UTF-8 or UTF-16. */
    static BufferedReader reader(BufferedInputStream in) throws IOException {
        return new BufferedReader(new InputStreamReader(in, SavedText.charset(peek(in, 2))));
    }

    /** Returns the underlying stream, which can be read only once. */
    BufferedInputStream stream() {
        return in;
    }

    /**
     * Returns a new stream that starts at the first byte. A pipe or standard input cannot be reopened, so its contents
     * are buffered in memory.
     */
    BufferedInputStream reopen() throws IOException {
        if (piped == null && (file.equals("-") || !new File(file).isFile())) {
            piped = bytes();
        }
        return new BufferedInputStream(piped == null ? new FileInputStream(file) : new ByteArrayInputStream(piped));
    }

    public byte[] bytes() throws IOException {
        return bytes(LENGTH_MAX);
    }

    byte[] bytes(int lengthMax) throws IOException {
        byte[] bytes = in.readNBytes(lengthMax + 1);
        if (bytes.length > lengthMax) {
            throw new IOException(name() + " is larger than " + Sizes.format(lengthMax)
                    + ". Only an export can be that large, or a state proof in a plain file");
        }
        return bytes;
    }

    /** Reads the input as JSON in UTF-8, and undoes any changes that mail programs or editors made to it. */
    public byte[] json() throws IOException {
        return SavedText.json(SavedText.decode(bytes()));
    }

    /** Reads the input as an evidence file in UTF-8 or UTF-16, and splits it into its HTML page and its data. */
    public EvidencePage.ParsedPage evidence() throws IOException, MalformedException, ProofException {
        return EvidencePage.open(
                SavedText.charset(peek(in, 2)).equals(UTF_8)
                        ? bytes(EvidencePage.FILE_BYTES_MAX)
                        : SavedText.decode(bytes(2 * EvidencePage.FILE_BYTES_MAX))
                                .getBytes(UTF_8));
    }

    Checkpoint checkpoint() throws IOException {
        try {
            return SavedText.checkpoint(SavedText.decode(bytes()));
        } catch (MalformedException e) {
            throw ProofFile.unreadable(file, "a checkpoint", e);
        }
    }

    @Override
    public void close() throws IOException {
        if (!file.equals("-")) {
            in.close();
        }
    }
}
