package io.blockdb.cli.data;

import io.blockdb.cli.output.Output;
import io.blockdb.text.UsageException;
import java.io.BufferedOutputStream;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;

/**
 * The output of an export: standard output or a file. A file gets its name only when it is complete and on disk. Until
 * then, the process id and {@code .part} are appended to its name. A file whose name ends in {@code .gz} is compressed.
 *
 * <p>Threading: one thread at a time.
 */
final class ExportTarget implements AutoCloseable {
    private static final int BUFFER_SIZE = 256 << 10;

    private final OutputStream out;
    /** The file under its temporary name; null for standard output and devices. */
    private final @Nullable NamedFile part;

    private final @Nullable Path partPath;
    private final @Nullable Path path;
    private final String option;
    private final boolean force;

    private ExportTarget(
            OutputStream out,
            @Nullable NamedFile part,
            @Nullable Path partPath,
            @Nullable Path path,
            String option,
            boolean force) {
        this.out = out;
        this.part = part;
        this.partPath = partPath;
        this.path = path;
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
        if (file.equals("-")) {
            return new ExportTarget(standard, null, null, null, option, force);
        }
        check(option, file, force);
        Path path = Path.of(file).toAbsolutePath();
        boolean compressed = file.endsWith(".gz");
        if (Files.exists(path) && !Files.isRegularFile(path)) { // a device or a pipe
            OutputStream device = new NamedFile(new FileOutputStream(path.toFile()), file, "");
            return new ExportTarget(packed(device, compressed), null, null, null, option, force);
        }
        Path target = Files.exists(path) ? path.toRealPath() : path;
        Path partPath = target.resolveSibling(
                target.getFileName() + "." + ProcessHandle.current().pid() + ".part");
        partPath.toFile().deleteOnExit(); // Ctrl-C ends the process without calling close
        NamedFile part =
                new NamedFile(new FileOutputStream(partPath.toFile()), file, "; the part that was written is removed");
        return new ExportTarget(packed(part, compressed), part, partPath, target, option, force);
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
        Path from = partPath;
        Path to = path;
        if (from == null || to == null || part == null) {
            out.close();
            return;
        }
        if (out instanceof GZIPOutputStream packed) {
            packed.finish();
        }
        out.flush();
        part.sync();
        out.close();
        check(option, to.toString(), force);
        Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
    }

    /** Closes the output, and deletes a file that is not complete. */
    @Override
    public void close() throws IOException {
        NamedFile file = part;
        Path unfinished = partPath;
        if (file != null && unfinished != null) {
            file.close();
            Files.deleteIfExists(unfinished);
        }
    }

    /** A file that adds its name to the message of a failed write. */
    private static final class NamedFile extends OutputStream {
        private final FileOutputStream file;
        private final String name;
        private final String outcome;

        /** @param outcome what happens to the file after a failed write, for the message */
        NamedFile(FileOutputStream file, String name, String outcome) {
            this.file = file;
            this.name = name;
            this.outcome = outcome;
        }

        @Override
        public void write(int b) throws IOException {
            write(new byte[] {(byte) b});
        }

        @Override
        public void write(byte[] bytes, int offset, int length) throws IOException {
            try {
                file.write(bytes, offset, length);
            } catch (IOException e) {
                throw failed(e);
            }
        }

        /** Syncs the file to disk. */
        void sync() throws IOException {
            try {
                file.getFD().sync();
            } catch (IOException e) {
                throw failed(e);
            }
        }

        private IOException failed(IOException e) {
            return new IOException("cannot write " + name + ": " + e.getMessage() + outcome, e);
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }
}
