package io.blockdb.io;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.base.CorruptionException;
import java.io.EOFException;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A file whose memory mapping is deferred, because the {@link MapBudget} was exhausted when it was opened. It uses
 * positional reads until a read finds that the budget allows a map.
 *
 * <p>A read-only database relies on its mapped files staying readable after the writer deletes them. An open descriptor
 * gives the same guarantee, unless it belongs to a {@code FileChannel}, which an interrupt closes. So this class keeps
 * a {@link RandomAccessFile}. If the budget has no descriptor left either, each read opens the file, and fails once the
 * file is deleted.
 *
 * <p>Threading: reads are thread-safe, but none may overlap {@link #close}. Until the file is mapped, reads are
 * serialised, because they share the file pointer.
 */
final class DeferredMappedFile implements MappedFile {
    private static final Logger LOG = LoggerFactory.getLogger(DeferredMappedFile.class);

    private final Path path;
    private final FileIdentity identity;
    private final long size;
    private final MapBudget budget;

    /** The memory map, or null until the file is mapped. */
    private volatile @Nullable MappedFile map;

    /**
     * The open file for positional reads. Null once the file is mapped or closed, and while the budget allows no
     * further descriptor.
     */
    @GuardedBy("this")
    private @Nullable RandomAccessFile descriptor;

    /** Whether mapping may still be attempted. False after a failed attempt, usually because the file was deleted. */
    @GuardedBy("this")
    private boolean mappable = true;

    @GuardedBy("this")
    private boolean closed;

    DeferredMappedFile(Path path, long size, MapBudget budget) throws IOException {
        this.path = path;
        this.identity = FileIdentity.of(path);
        this.size = size;
        this.budget = budget;
        keepOrClose(open());
    }

    @Override
    public boolean isMapped() {
        return map != null;
    }

    @Override
    public long size() {
        return size;
    }

    @Override
    public byte getByte(long position) throws IOException {
        return read(position, Byte.BYTES).get();
    }

    @Override
    public int getInt(long position) throws IOException {
        return read(position, Integer.BYTES).getInt();
    }

    private ByteBuffer read(long position, int length) throws IOException {
        byte[] bytes = new byte[length];
        get(position, bytes, 0, length);
        return ByteBuffer.wrap(bytes);
    }

    @Override
    public void get(long position, byte[] target, int offset, int length) throws IOException {
        MappedFile mapped = map;
        if (mapped == null) {
            mapped = mapOrRead(position, target, offset, length);
        }
        if (mapped != null) {
            mapped.get(position, target, offset, length);
        }
    }

    /**
     * Returns the memory map, creating it if the budget now allows that. If there is no map, reads the bytes into
     * {@code target} with a positional read and returns null.
     */
    private synchronized @Nullable MappedFile mapOrRead(long position, byte[] target, int offset, int length)
            throws IOException {
        if (closed) {
            throw new IllegalStateException(path + ": read after close");
        }
        if (map == null && mappable && budget.allowsMap()) {
            tryToMap();
        }
        if (map == null) {
            Objects.checkFromIndexSize(offset, length, target.length);
            Objects.checkFromIndexSize(position, /* size= */ length, /* length= */ size);
            readByPosition(position, target, offset, length);
        }
        return map;
    }

    @GuardedBy("this")
    private void tryToMap() {
        try {
            if (isStillAtPath()) {
                MappedFile mapped = FileMapper.mapNow(path, size, budget);
                // Check again, because another process may have replaced the file between the first check and the
                // mapping.
                if (isStillAtPath()) {
                    map = mapped;
                    closeDescriptor();
                    return;
                }
                mapped.close();
            }
        } catch (IOException e) {
            LOG.debug("{} cannot be mapped, and is still read by position: {}", path, e.toString());
        }
        mappable = false;
    }

    @GuardedBy("this")
    private void readByPosition(long position, byte[] target, int offset, int length) throws IOException {
        RandomAccessFile file = descriptor != null ? descriptor : reopen();
        try {
            file.seek(position);
            file.readFully(target, offset, length);
        } catch (EOFException e) {
            throw new CorruptionException(
                    FileMapper.name(path),
                    position,
                    length,
                    "page cannot be read: expected " + size + " bytes, found " + file.length(),
                    e);
        } catch (IOException e) {
            throw DiskFileSystem.located(path, e);
        } finally {
            if (descriptor == null) {
                keepOrClose(file);
            }
        }
    }

    private RandomAccessFile reopen() throws IOException {
        try {
            return open();
        } catch (NoSuchFileException e) {
            String reason =
                    "deleted or replaced while it was being read. This process had too many memory maps and open"
                            + " files to keep it. Refresh or reopen the database, and raise the descriptor limit"
                            + " (ulimit -n)";
            throw (IOException) new NoSuchFileException(path.toString(), null, reason).initCause(e);
        }
    }

    /**
     * Opens the file for reading, and checks that the path still refers to the original file.
     *
     * @throws NoSuchFileException if the file was deleted, or another file has taken its name
     */
    private RandomAccessFile open() throws IOException {
        RandomAccessFile file;
        try {
            file = new RandomAccessFile(path.toFile(), "r");
        } catch (IOException e) {
            // RandomAccessFile reports a missing file like any other failure, so test for that case separately.
            throw Files.notExists(path) ? new NoSuchFileException(path.toString()) : DiskFileSystem.located(path, e);
        }
        if (!isStillAtPath()) {
            file.close();
            throw new NoSuchFileException(path.toString());
        }
        return file;
    }

    /**
     * Returns whether the path is known to refer to the file that was originally opened. Also compares the length,
     * because a rebuilt index reuses file names, and the file system may reuse the inode.
     */
    private boolean isStillAtPath() {
        try {
            return identity.equals(FileIdentity.of(path)) && Files.size(path) == size;
        } catch (IOException e) {
            return false;
        }
    }

    private synchronized void keepOrClose(RandomAccessFile file) throws IOException {
        if (budget.tryKeepDescriptor()) {
            descriptor = file;
        } else {
            file.close();
        }
    }

    @GuardedBy("this")
    private void closeDescriptor() {
        RandomAccessFile file = descriptor;
        if (file != null) {
            descriptor = null;
            budget.releaseDescriptor();
            try {
                file.close();
            } catch (IOException e) {
                LOG.warn("{} cannot be closed: {}", path, e.toString());
            }
        }
    }

    @Override
    public IOException damaged(InternalError error) {
        return FileMapper.unreadable(path, size, 0, 0, error);
    }

    @Override
    public synchronized void close() {
        closed = true;
        closeDescriptor();
        MappedFile mapped = map;
        if (mapped != null) {
            mapped.close();
        }
    }
}
