package io.blockdb.io;

import java.io.IOException;
import java.nio.MappedByteBuffer;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * A file mapped by the JDK, in parts because a buffer is limited to 2 GiB. {@link #close} drops the buffers, and the
 * garbage collector unmaps them later. Until then they count in the {@link MapBudget}, and a deleted file uses disk
 * space. {@link #collectDeleted} starts a garbage collection if there are such files. A read that runs during the close
 * still succeeds.
 */
final class JdkMappedFile implements MappedFile {
    private static final int PART_BITS = 30;

    /**
     * Whether a map was closed since {@link #collectDeleted} last collected. Otherwise a collection would unmap
     * nothing.
     */
    private static volatile boolean anyClosed;

    /** Whether a file that may still be mapped was deleted or replaced. */
    private static final AtomicBoolean DELETED = new AtomicBoolean();

    private final Path file;
    private final long size;
    private final int partBits;

    /** Null once closed. */
    private volatile MappedByteBuffer @Nullable [] parts;

    private JdkMappedFile(Path file, long size, int partBits, MappedByteBuffer[] parts) {
        this.file = file;
        this.size = size;
        this.partBits = partBits;
        this.parts = parts;
    }

    static JdkMappedFile map(Path file, long size, MapBudget budget) throws IOException {
        return map(file, size, PART_BITS, budget);
    }

    /** Like {@link #map(Path, long, MapBudget)}, with parts of 2^{@code partBits} bytes, which is at least a page. */
    static JdkMappedFile map(Path file, long size, int partBits, MapBudget budget) throws IOException {
        boolean interrupted = Thread.interrupted();
        try {
            while (true) {
                try {
                    return mapUninterrupted(file, size, partBits, budget);
                } catch (ClosedByInterruptException e) {
                    interrupted |= Thread.interrupted();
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

    private static JdkMappedFile mapUninterrupted(Path file, long size, int partBits, MapBudget budget)
            throws IOException {
        long partSize = 1L << partBits;
        MappedByteBuffer[] parts = new MappedByteBuffer[Math.toIntExact((size + partSize - 1) >>> partBits)];
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            for (int part = 0; part < parts.length; part++) {
                long start = (long) part << partBits;
                parts[part] = channel.map(FileChannel.MapMode.READ_ONLY, start, Math.min(partSize, size - start));
                budget.mappedUntilCollected(parts[part]);
            }
        }
        return new JdkMappedFile(file, size, partBits, parts);
    }

    @Override
    public long size() {
        return size;
    }

    @Override
    public byte getByte(long position) throws IOException {
        MappedByteBuffer[] all = checked(position, Byte.BYTES);
        try {
            byte value = all[(int) (position >>> partBits)].get(within(position));
            FileMapper.throwPendingFault();
            return value;
        } catch (InternalError e) {
            throw FileMapper.unreadable(file, size, position, Byte.BYTES, e);
        }
    }

    @Override
    public int getInt(long position) throws IOException {
        MappedByteBuffer[] all = checked(position, Integer.BYTES);
        int within = within(position);
        try {
            if (within + Integer.BYTES <= 1 << partBits) {
                int value = all[(int) (position >>> partBits)].getInt(within);
                FileMapper.throwPendingFault();
                return value;
            }
        } catch (InternalError e) {
            throw FileMapper.unreadable(file, size, position, Integer.BYTES, e);
        }
        int value = 0;
        for (int i = 0; i < Integer.BYTES; i++) {
            value = value << 8 | getByte(position + i) & 0xff;
        }
        return value;
    }

    @Override
    public void get(long position, byte[] target, int offset, int length) throws IOException {
        try {
            copy(position, target, offset, length);
            FileMapper.throwPendingFault();
        } catch (InternalError e) {
            throw FileMapper.unreadable(file, size, position, length, e);
        }
    }

    @Override
    public void copy(long position, byte[] target, int offset, int length) {
        Objects.checkFromIndexSize(offset, length, target.length);
        MappedByteBuffer[] all = checked(position, length);
        for (int done = 0; done < length; ) {
            MappedByteBuffer part = all[(int) ((position + done) >>> partBits)];
            int within = within(position + done);
            int count = Math.min(length - done, part.capacity() - within);
            part.get(within, target, offset + done, count);
            done += count;
        }
    }

    private int within(long position) {
        return (int) (position & ((1L << partBits) - 1));
    }

    private MappedByteBuffer[] checked(long position, long length) {
        MappedByteBuffer[] all = parts;
        if (all == null) {
            throw new IllegalStateException(file + ": read after close");
        }
        Objects.checkFromIndexSize(position, /* size= */ length, /* length= */ size);
        return all;
    }

    @Override
    public IOException damaged(InternalError error) {
        return FileMapper.unreadable(file, size, 0, 0, error);
    }

    @Override
    public void close() {
        parts = null;
        anyClosed = true;
        // A collection may have come between the deletion and this close. A file that is gone has the length 0, and
        // the replacement of a segment is always shorter.
        if (file.toFile().length() < size) {
            fileDeleted();
        }
    }

    /** Records that a file was deleted, or that a rename may have replaced one. */
    static void fileDeleted() {
        DELETED.setRelease(true);
    }

    /** Starts a garbage collection if deleted files may still be mapped. Returns whether it did. */
    static boolean collectDeleted() {
        if (!anyClosed || !DELETED.compareAndSet(true, false)) {
            return false;
        }
        anyClosed = false;
        System.gc();
        return true;
    }
}
