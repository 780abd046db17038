package io.blockdb.io;

import java.io.Closeable;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * A file of the user that gets its name only when it is complete and on disk. Until then it is
 * {@code NAME.NUMBER.part}, so several programs may write it at once. A device or a pipe is written directly, and a
 * symbolic link is followed.
 *
 * <p>It needs only the JDK. The files of a database are replaced by {@link AtomicFileWriter}.
 */
public final class AtomicOutputFile implements Closeable {
    private final Path target;
    private final @Nullable Path part;
    private final FileOutputStream out;

    /** Starts to write a file. An existing file stays as it is until {@link #complete}. */
    public AtomicOutputFile(Path file) throws IOException {
        this(file, false);
    }

    /** @param ownerOnly whether only its owner may read and write it, where the file system has POSIX permissions */
    public AtomicOutputFile(Path file, boolean ownerOnly) throws IOException {
        boolean regular = Files.isRegularFile(file);
        target = regular ? file.toRealPath() : file.toAbsolutePath();
        int number = ThreadLocalRandom.current().nextInt(Integer.MAX_VALUE);
        part = regular || !Files.exists(file) ? Path.of(target + "." + number + ".part") : null;
        if (ownerOnly
                && part != null
                && part.getFileSystem().supportedFileAttributeViews().contains("posix")) {
            Files.createFile(part, PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")));
        }
        out = new FileOutputStream((part == null ? target : part).toFile());
    }

    /** Creates or replaces a file as a whole. */
    public static void write(Path file, byte[] content) throws IOException {
        try (AtomicOutputFile written = new AtomicOutputFile(file)) {
            written.out.write(content);
            written.complete();
        }
    }

    /** As {@link #write}. The new content survives a power failure when this returns. */
    public static void writeDurably(Path file, byte[] content) throws IOException {
        write(file, content);
        if (!Windows.IS_HOST) { // Java cannot open a directory there.
            try (FileChannel directory =
                    FileChannel.open(file.toRealPath().resolveSibling("."), StandardOpenOption.READ)) {
                directory.force(true);
            }
        }
    }

    /** The stream of the content. It has no buffer. */
    public OutputStream out() {
        return out;
    }

    /** Whether {@link #close} removes what was written. That is false for a device or a pipe. */
    public boolean isRemovable() {
        return part != null;
    }

    /** Removes the part also if Ctrl-C ends the process, which does not call {@link #close}. */
    public AtomicOutputFile removedOnExit() {
        if (part != null) {
            part.toFile().deleteOnExit();
        }
        return this;
    }

    /** Syncs the content, and gives the file its name. */
    public void complete() throws IOException {
        if (part == null) {
            out.close();
            return;
        }
        out.getFD().sync();
        out.close();
        Path written = part;
        Windows.retrying(() -> Files.move(written, target, StandardCopyOption.ATOMIC_MOVE));
    }

    /** Removes a file that is not complete. */
    @Override
    public void close() throws IOException {
        out.close();
        if (part != null) {
            Files.deleteIfExists(part);
        }
    }
}
