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
 * The output of an export: standard output or a file. A file gets its name only when it is complete and on disk. A file
 * whose name ends in {@code .gz} is compressed.
 *
 * <p>Threading: one thread at a time.
 */
final class ExportTarget implements AutoCloseable {
    private static final int BUFFER_SIZE = 256 << 10;

    private final OutputStream out;
    /** Null for standard output. */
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
     * Opens the output.
     *
     * @param option the option that named the file, for messages
     * @param file {@code -}: standard output
     * @param force whether to replace an existing file
     */
    static ExportTarget open(String option, String file, boolean force, Output standard) throws IOException {
        return open(option, file, force, standard, false);
    }

    /** @param ownerOnly whether only its owner may read the file */
    static ExportTarget open(String option, String file, boolean force, Output standard, boolean ownerOnly)
            throws IOException {
        if (file.equals("-")) {
            return new ExportTarget(standard, null, option, force);
        }
        check(option, file, force);
        NamedFile named = new NamedFile(new AtomicOutputFile(Path.of(file), ownerOnly).removedOnExit(), file);
        return new ExportTarget(packed(named, file.endsWith(".gz")), named, option, force);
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

    private static OutputStream packed(OutputStream file, boolean compressed) throws IOException {
        OutputStream buffered = new BufferedOutputStream(file, BUFFER_SIZE);
        return compressed ? new GZIPOutputStream(buffered, BUFFER_SIZE) : buffered;
    }

    OutputStream out() {
        return out;
    }

    /** Finishes the export and gives the file its name. */
    void complete() throws IOException {
        out.close();
        if (file != null) {
            check(option, file.name, force);
            file.complete();
        }
    }

    /** Deletes a file that is not complete. */
    @Override
    public void close() throws IOException {
        if (file != null) {
            file.part.close();
        }
    }

    /** A file that adds its name to the message of a failed write. Closing this stream leaves the file open. */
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
