package io.blockdb.io;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/**
 * Positional reads that bypass the page cache with direct I/O, which reads whole file system blocks into aligned
 * memory. The data read last stays in a read-ahead buffer, the <i>window</i>, so that sequential reads need few disk
 * accesses. A read outside the window goes to the disk again.
 *
 * <p>If the file system rejects direct I/O, as most network file systems do, or is in memory, {@link #open} falls back
 * to normal reads, and {@link #isDirect} returns false.
 *
 * <p>Threading: not thread-safe.
 */
final class DiskUncachedFile implements UncachedFile {
    private static final int WINDOW = 1 << 20;
    private static final int FIRST_READ = 4 << 10;
    private static final int BLOCK_MAX = 64 << 10;
    private static final Set<String> IN_MEMORY = Set.of("tmpfs", "ramfs");
    /**
     * The maximum number of native read buffers that are pooled for reuse. Native memory is otherwise freed only at a
     * garbage collection.
     */
    private static final int KEPT_MAX = 8;

    private static final ConcurrentLinkedQueue<ByteBuffer> KEPT = new ConcurrentLinkedQueue<>();

    /** The open option for direct I/O, or null if this Java runtime has none. */
    private static final @Nullable OpenOption DIRECT = findDirect();

    private static volatile Map.@Nullable Entry<FileIdentity, FileStore> lastStore;

    private final Path file;
    private final FileIdentity identity;

    private final int block;

    /**
     * The native buffer of which {@link #window} is an aligned slice. Null after {@link #dropWindow} has returned the
     * buffer to the pool. Another file may then be using it, so {@code window} must not be accessed.
     */
    private @Nullable ByteBuffer memory;

    private ByteBuffer window;
    private FileChannel channel;
    private boolean closed;

    /** The file position of the first of the {@link #windowLength} valid bytes in {@link #window}. */
    private long windowStart;

    private int windowLength;

    /**
     * The minimum length in bytes of the next disk read. It starts small and grows, because read-back verification
     * before signing often needs only a few blocks.
     */
    private int readAhead = FIRST_READ;

    private DiskUncachedFile(FileIdentity identity, int block, ByteBuffer memory, FileChannel channel) {
        this.file = identity.file();
        this.identity = identity;
        this.block = block;
        this.memory = memory;
        this.window = memory.alignedSlice(block);
        this.channel = channel;
    }

    static UncachedFile open(Path file) throws IOException {
        if (Windows.IS_HOST) {
            // Avoid direct I/O on Windows: the JDK leaks a handle for each direct open, so the file could never be
            // replaced.
            return new BufferedFallback(Windows.retrying(() -> DiskReadableFile.open(file)));
        }
        FileIdentity identity = FileIdentity.of(file);
        ByteBuffer memory = memory();
        DiskUncachedFile direct = null;
        try {
            FileStore store = storeOf(identity);
            long size = store.getBlockSize();
            // An in-memory file system may accept direct I/O, but has no disk to read from.
            if (Long.bitCount(size) == 1 && size <= BLOCK_MAX && !IN_MEMORY.contains(store.type())) {
                direct = new DiskUncachedFile(identity, (int) size, memory, identity.open(directly()));
                direct.fill(0, 1);
                return direct;
            }
        } catch (UnsupportedOperationException | IllegalArgumentException e) {
            // This platform does not support direct I/O. Fall back to normal reads.
        } catch (IOException e) {
            // The file system rejects direct I/O, either on opening or on the first read. If the file cannot be read at
            // all, the fallback below reports that.
        }
        if (direct != null) {
            direct.close();
        } else {
            keep(memory);
        }
        return new BufferedFallback(DiskReadableFile.open(file));
    }

    /**
     * Returns a file's {@link FileStore}, and caches the last result. The lookup is slow, because it reads the mount
     * table, and a read-only database repeats it whenever it opens {@code keys/ANCHOR}.
     */
    private static FileStore storeOf(FileIdentity identity) throws IOException {
        Map.Entry<FileIdentity, FileStore> known = lastStore;
        if (known == null || !known.getKey().equals(identity)) {
            known = Map.entry(identity, Files.getFileStore(identity.file()));
            lastStore = known;
        }
        return known.getValue();
    }

    private static OpenOption[] directly() {
        OpenOption option = DIRECT;
        if (option == null) {
            throw new UnsupportedOperationException("this Java version has no direct reads");
        }
        return new OpenOption[] {StandardOpenOption.READ, option};
    }

    /**
     * Returns {@code ExtendedOpenOption.DIRECT}, or null if it is unavailable. Uses reflection, because newer compilers
     * emit an unsuppressible warning for any direct use of that class.
     */
    private static @Nullable OpenOption findDirect() {
        try {
            for (Object option :
                    Class.forName("com.sun.nio.file.ExtendedOpenOption").getEnumConstants()) {
                if (option instanceof OpenOption direct && option.toString().equals("DIRECT")) {
                    return direct;
                }
            }
            return null;
        } catch (ClassNotFoundException noSuchModule) {
            return null;
        }
    }

    private static ByteBuffer memory() {
        ByteBuffer kept = KEPT.poll();
        return kept != null ? kept : ByteBuffer.allocateDirect(WINDOW + BLOCK_MAX);
    }

    private static void keep(ByteBuffer memory) {
        if (KEPT.size() < KEPT_MAX) {
            KEPT.add(memory.clear());
        }
    }

    @Override
    public boolean isDirect() {
        return true;
    }

    @Override
    public int read(long position, byte[] target, int offset, int length) throws IOException {
        Objects.checkFromIndexSize(offset, length, target.length);
        if (position < 0) {
            throw new IndexOutOfBoundsException(file + ": position " + position);
        }
        int done = 0;
        try {
            while (done < length) {
                long at = position + done;
                if (at < windowStart || at >= windowStart + windowLength) {
                    fill(at, length - done);
                    if (at >= windowStart + windowLength) {
                        break;
                    }
                }
                int from = (int) (at - windowStart);
                int count = Math.min(length - done, windowLength - from);
                window.get(from, target, offset + done, count);
                done += count;
            }
            return done;
        } catch (IOException e) {
            throw DiskFileSystem.located(file, e);
        }
    }

    /**
     * Fills the buffer from disk, starting at the file system block that contains {@code position}. Reads at least the
     * {@code length} requested bytes, unless the buffer or the file ends first.
     */
    private void fill(long position, int length) throws IOException {
        if (memory == null) {
            if (!FileIdentity.of(file).equals(identity)) {
                throw new IOException("replaced by another file while it was open");
            }
            memory = memory();
            window = memory.alignedSlice(block);
        }
        windowStart = position & -block;
        windowLength = 0;
        long wanted = Math.max(readAhead, position - windowStart + length);
        int limit = (int) Math.min(WINDOW, (wanted + block - 1) & -block);
        readAhead = 4 * limit;
        boolean interrupted = Thread.interrupted();
        try {
            while (windowLength < limit) {
                window.limit(limit).position(windowLength);
                int count;
                try {
                    count = channel.read(window, windowStart + windowLength);
                } catch (ClosedByInterruptException e) {
                    interrupted |= Thread.interrupted();
                    reopen();
                    continue;
                } catch (ClosedChannelException e) {
                    reopen();
                    continue;
                }
                // A direct read that ends within a file system block has reached the end of the file.
                windowLength += Math.max(0, count);
                if (count <= 0 || windowLength % block != 0) {
                    return;
                }
            }
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    @Override
    public void dropWindow() {
        windowLength = 0;
        readAhead = FIRST_READ;
        if (memory != null) {
            keep(memory);
            memory = null;
        }
    }

    private void reopen() throws IOException {
        if (closed) {
            throw new IOException("closed");
        }
        channel = identity.open(directly());
    }

    @Override
    public long size() throws IOException {
        // Get the size from the open channel and not from the path, because another file may have taken the name.
        boolean interrupted = Thread.interrupted();
        try {
            while (true) {
                try {
                    return channel.size();
                } catch (ClosedChannelException e) {
                    interrupted |= Thread.interrupted();
                    reopen();
                }
            }
        } catch (IOException e) {
            throw DiskFileSystem.located(file, e);
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    @Override
    public void close() throws IOException {
        if (!closed) {
            closed = true;
            dropWindow();
            channel.close();
        }
    }

    /** Reads through the page cache, for file systems and platforms without usable direct I/O. */
    private static final class BufferedFallback implements UncachedFile {
        private final DiskReadableFile file;

        BufferedFallback(DiskReadableFile file) {
            this.file = file;
        }

        @Override
        public boolean isDirect() {
            return false;
        }

        @Override
        public int read(long position, byte[] target, int offset, int length) throws IOException {
            return file.read(position, target, offset, length);
        }

        @Override
        public long size() throws IOException {
            return file.size();
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }
}
