package io.blockdb.segments;

import io.blockdb.base.CorruptionException;
import io.blockdb.io.FileSystem;
import io.blockdb.io.MappedFile;
import io.blockdb.io.ReadableFile;
import io.blockdb.io.UncachedFile;
import io.blockdb.io.WritableFile;
import java.io.Closeable;
import java.io.IOException;
import java.lang.invoke.VarHandle;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The bytes of a segment, whether its file is whole or thin.
 *
 * <p>This or another process may replace the file by a thin one, and then overwrites the old file with zeros, the header
 * first. So a read counts only if the header is still there after it. Otherwise it is repeated in the new file.
 *
 * <p>Threading: any thread, but one at a time if reads bypass the cache.
 */
public final class SegmentFile implements UncachedFile {
    private final FileSystem fileSystem;
    private final Path path;
    private final boolean uncached;
    private volatile Handle current;
    private boolean closed;

    /** @param cached reads the header. Unless reads bypass the cache, it is {@code data} */
    private record Handle(
            ReadableFile cached,
            ReadableFile data,
            @Nullable ThinFormat thin) implements Closeable {
        boolean hasHeader() throws IOException {
            ByteBuffer version = ThinFormat.readPadded(cached, ThinFormat.VERSION_AT, Integer.BYTES);
            return version.getInt() != 0;
        }

        @Override
        public void close() throws IOException {
            try (cached) {
                data.close();
            }
        }
    }

    private interface Access {
        long run(Handle handle) throws IOException;
    }

    private SegmentFile(FileSystem fileSystem, Path path, boolean uncached) throws IOException {
        this.fileSystem = fileSystem;
        this.path = path;
        this.uncached = uncached;
        this.current = openHandle();
    }

    /** As {@link FileSystem#openForReading}. */
    public static SegmentFile open(FileSystem fileSystem, Path path) throws IOException {
        return new SegmentFile(fileSystem, path, false);
    }

    /** As {@link FileSystem#openUncached}. */
    public static SegmentFile openUncached(FileSystem fileSystem, Path path) throws IOException {
        return new SegmentFile(fileSystem, path, true);
    }

    /** The length of a segment, with the zeros that a thin file leaves out. */
    public static long sizeOf(FileSystem fileSystem, Path path) throws IOException {
        try (SegmentFile file = open(fileSystem, path)) {
            return file.size();
        }
    }

    /** Whether a file is thin, and its own header, table or lists are damaged. */
    public static boolean hasDamagedLayout(FileSystem fileSystem, Path path) throws IOException {
        try (ReadableFile file = fileSystem.openForReading(path)) {
            ThinFormat thin = ThinFormat.of(file);
            return thin != null && thin.isDamaged();
        }
    }

    /** Whether what was just copied from a map counts: its file is whole, and was not overwritten. */
    public static boolean isWhole(MappedFile map, int version) {
        VarHandle.loadLoadFence();
        try {
            return map.getInt(ThinFormat.VERSION_AT) == version;
        } catch (IOException | InternalError truncated) {
            return false;
        }
    }

    private Handle openHandle() throws IOException {
        ReadableFile cached = fileSystem.openForReading(path);
        ReadableFile data = cached;
        try {
            data = uncached ? fileSystem.openUncached(path) : cached;
            return new Handle(cached, data, ThinFormat.of(data));
        } catch (IOException | RuntimeException e) {
            new Handle(cached, data, null).close();
            throw e;
        }
    }

    public boolean isThin() {
        return current.thin != null;
    }

    @Override
    public boolean isDirect() {
        return uncached && ((UncachedFile) current.data).isDirect();
    }

    @Override
    public void dropWindow() {
        if (current.data instanceof UncachedFile data) {
            data.dropWindow();
        }
    }

    @Override
    public int read(long offset, byte[] target, int at, int length) throws IOException {
        return read(offset, target, at, length, () -> false);
    }

    /** @param stillWhole asked after the read. If it has seen the header in a map, that saves a second system call */
    public int read(long offset, byte[] target, int at, int length, BooleanSupplier stillWhole) throws IOException {
        return (int) checked(
                stillWhole,
                file -> file.thin == null
                        ? file.data.read(offset, target, at, length)
                        : file.thin.read(offset, target, at, length));
    }

    @Override
    public long size() throws IOException {
        return checked(() -> false, file -> file.thin == null ? file.data.size() : file.thin.size());
    }

    private long checked(BooleanSupplier stillWhole, Access access) throws IOException {
        for (; ; ) {
            Handle used = current;
            try {
                long result = access.run(used);
                if ((used.thin == null && stillWhole.getAsBoolean()) || used.hasHeader() || !reopen(used)) {
                    return result;
                }
            } catch (IOException e) {
                // Another reader may have closed the old file, or an interrupt.
                if (!fileSystem.exists(path) || !reopen(used)) {
                    throw e;
                }
            }
        }
    }

    /** Returns false if no thin file has replaced the one that was used. */
    private synchronized boolean reopen(Handle used) throws IOException {
        if (closed || !used.equals(current)) {
            return !closed;
        }
        Handle fresh = openHandle();
        boolean replaced = fresh.thin != null && (used.thin == null || fresh.thin.fileSize() != used.thin.fileSize());
        current = replaced ? fresh : used;
        (replaced ? used : fresh).close();
        return replaced;
    }

    /**
     * Writes bytes of the segment to where the file has them. Nobody may replace the file meanwhile.
     *
     * @param out the same file
     * @throws CorruptionException if damage hides where some of them belong. The others are written
     */
    public void overwrite(WritableFile out, long offset, byte[] bytes) throws IOException {
        ThinFormat thin = current.thin;
        if (thin == null) {
            out.write(offset, bytes, 0, bytes.length);
            return;
        }
        long end = offset + bytes.length;
        for (long from = offset; from < end; from = ThinFormat.nextPage(from)) {
            List<ThinFormat.Run> runs = thin.runs(from, Math.min(end, ThinFormat.nextPage(from)));
            for (ThinFormat.Run run : runs == null ? List.<ThinFormat.Run>of() : runs) {
                out.write(run.position(), bytes, (int) (run.offset() - offset), run.length());
            }
        }
        if (!Arrays.equals(
                bytes, ThinFormat.readPadded(this, offset, bytes.length).array())) {
            throw new CorruptionException(
                    path.toString(), offset, bytes.length, "the thin file has no place for these bytes");
        }
    }

    @Override
    public synchronized void close() throws IOException {
        closed = true;
        current.close();
    }
}
