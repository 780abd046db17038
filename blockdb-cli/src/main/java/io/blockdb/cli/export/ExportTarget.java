package io.blockdb.cli.export;

import io.blockdb.cli.output.Output;
import io.blockdb.io.AtomicOutputFile;
import io.blockdb.text.UsageException;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * The destination of an export: standard output or a file. A file appears under its name only when it is complete and
 * on disk, and is compressed with gzip if the name ends in {@code .gz}.
 *
 * <p>Threading: not thread-safe.
 */
final class ExportTarget implements AutoCloseable {
    private static final int BUFFER_SIZE = 256 << 10;

    private final OutputStream out;
    /** The output file, or null for standard output. */
    private final @Nullable NamedFile file;

    private final String option;
    private final boolean force;

    private ExportTarget(OutputStream out, @Nullable NamedFile file, String option, boolean force) {
        this.out = out;
        this.file = file;
        this.option = option;
        this.force = force;
    }

    /**
     * Opens the destination.
     *
     * @param option the option that named the file, for error messages
     * @param file the path, or {@code -} for standard output
     * @param force whether to replace an existing file
     */
    static ExportTarget open(String option, String file, boolean force, Output standard) throws IOException {
        return open(option, file, force, standard, false);
    }

    /**
     * Opens the destination, optionally with restricted file permissions.
     *
     * @param ownerOnly whether only the file's owner may read it
     */
    static ExportTarget open(String option, String file, boolean force, Output standard, boolean ownerOnly)
            throws IOException {
        if (file.equals("-")) {
            return new ExportTarget(standard, null, option, force);
        }
        check(option, file, force);
        NamedFile named = new NamedFile(new AtomicOutputFile(Path.of(file), ownerOnly).removedOnExit(), file);
        return new ExportTarget(wrap(named, file.endsWith(".gz")), named, option, force);
    }

    /**
     * Checks that the file may be written.
     *
     * @throws UsageException if the file exists and must not be replaced, or is a directory
     */
    static void check(String option, String file, boolean force) {
        if (file.equals("-")) {
            return;
        }
        Path path = Path.of(file);
        if (Files.isDirectory(path)) {
            throw new UsageException(option + ": " + file + " is a directory");
        }
        if (!force && Files.isRegularFile(path)) {
            throw new UsageException(option + ": " + file + " already exists; --force replaces it");
        }
    }

    private static OutputStream wrap(OutputStream file, boolean compressed) throws IOException {
        OutputStream buffered = new BufferedOutputStream(file, BUFFER_SIZE);
        return compressed ? new GZIPOutputStream(buffered, BUFFER_SIZE) : buffered;
    }

    OutputStream out() {
        return out;
    }

    /** Closes the stream and, for a file, renames it to its final name. */
    void complete() throws IOException {
        out.close();
        if (file != null) {
            check(option, file.name, force);
            file.complete();
        }
    }

    /** Deletes the temporary file, unless {@link #complete} has succeeded. */
    @Override
    public void close() throws IOException {
        if (file != null) {
            file.part.close();
        }
    }

    /**
     * A stream to the temporary file that adds the file's name to the message of a failed write. Closing the stream
     * leaves the file open.
     */
    private static final class NamedFile extends OutputStream {
        private final AtomicOutputFile part;
        private final String name;

        NamedFile(AtomicOutputFile part, String name) {
            this.part = part;
            this.name = name;
        }

        @Override
        public void write(int b) throws IOException {
            write(new byte[] {(byte) b});
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            try {
                part.out().write(bytes, offset, length);
            } catch (IOException e) {
                throw failed(e);
            }
        }

        void complete() throws IOException {
            try {
                part.complete();
            } catch (IOException e) {
                throw failed(e);
            }
        }

        private IOException failed(IOException e) {
            String outcome = part.isRemovable() ? "; the part that was written is removed" : "";
            return new IOException("cannot write " + name + ": " + e.getMessage() + outcome, e);
        }
    }
}
