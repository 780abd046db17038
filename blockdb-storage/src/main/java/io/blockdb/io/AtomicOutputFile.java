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
 * An output file for the user that gets its final name only once it is complete and synced. Until then it is called
 * {@code NAME.NUMBER.part}, with a random number, so several programs can write the same name concurrently. A device or
 * a pipe is written directly, and a symbolic link is followed.
 *
 * <p>This class needs only the JDK. A database's own files are replaced by {@link AtomicFileWriter}.
 */
public final class AtomicOutputFile implements Closeable {
    private final Path target;
    private final @Nullable Path part;
    private final FileOutputStream out;

    /** Opens a temporary file for the content. An existing {@code file} stays unchanged until {@link #complete}. */
    public AtomicOutputFile(Path file) throws IOException {
        this(file, false);
    }

    /**
     * Opens a temporary file for the content, optionally with restricted permissions.
     *
     * @param ownerOnly whether only the owner may read and write the new file, if the file system has POSIX permissions
     */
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

    /** Atomically creates or replaces a file, and syncs it as {@link #complete} does. */
    public static void write(Path file, byte[] content) throws IOException {
        write(file, content, false);
    }

    /** Atomically creates or replaces a file like {@link #write}, but fails if its directory cannot be synced. */
    public static void writeDurably(Path file, byte[] content) throws IOException {
        write(file, content, true);
    }

    private static void write(Path file, byte[] content, boolean mustSyncDirectory) throws IOException {
        try (AtomicOutputFile written = new AtomicOutputFile(file)) {
            written.out.write(content);
            written.complete(mustSyncDirectory);
        }
    }

    /** Returns the unbuffered stream to which the content is written. */
    public OutputStream out() {
        return out;
    }

    /** Returns whether {@link #close} can discard incomplete output. False for a device or a pipe. */
    public boolean isRemovable() {
        return part != null;
    }

    /**
     * Arranges for the temporary file to be deleted if the JVM exits before {@link #close} is called, for example on
     * Ctrl-C. Returns this object.
     */
    public AtomicOutputFile removedOnExit() {
        if (part != null) {
            part.toFile().deleteOnExit();
        }
        return this;
    }

    /**
     * Syncs the content, atomically renames the temporary file to its final name, and syncs the directory, so that the
     * file survives a power failure. A failure of that last step is ignored, because users also save files where it is
     * impossible: in write-only directories, and on some network file systems. A device or a pipe is only closed.
     */
    public void complete() throws IOException {
        complete(false);
    }

    private void complete(boolean mustSyncDirectory) throws IOException {
        if (part == null) {
            out.close();
            return;
        }
        out.getFD().sync();
        out.close();
        Path written = part;
        Windows.retrying(() -> Files.move(written, target, StandardCopyOption.ATOMIC_MOVE));
        if (!Windows.IS_HOST) { // Java cannot open a directory on Windows.
            try (FileChannel directory = FileChannel.open(target.resolveSibling("."), StandardOpenOption.READ)) {
                directory.force(true);
            } catch (IOException e) {
                if (mustSyncDirectory) {
                    throw e;
                }
            }
        }
    }

    /** Closes the stream, and deletes the temporary file unless {@link #complete} has renamed it. */
    @Override
    public void close() throws IOException {
        out.close();
        if (part != null) {
            Files.deleteIfExists(part);
        }
    }
}
