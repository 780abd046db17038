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
 * A file that the JDK has memory-mapped, as several buffers because each is limited to 2 GiB. {@link #close} only drops
 * the buffers, and the garbage collector unmaps them later. Until then they count against the {@link MapBudget}, and a
 * deleted file still occupies disk space, which {@link #collectDeleted} can free. A read that overlaps the close still
 * succeeds.
 */
final class JdkMappedFile implements MappedFile {
    private static final int PART_BITS = 30;

    /**
     * Whether any mapped file has been closed since {@link #collectDeleted} last triggered a garbage collection. If
     * not, another collection would unmap nothing.
     */
    private static volatile boolean anyClosed;

    /** Whether a file that may still be mapped was deleted or replaced. */
    private static final AtomicBoolean DELETED = new AtomicBoolean();

    private final Path file;
    private final long size;
    private final int partBits;

    /**
     * The mapped buffers, each covering 2^{@link #partBits} bytes of the file except the last. Null once the file is
     * closed.
     */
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

    /**
     * Maps the first {@code size} bytes of a file as buffers of 2^{@code partBits} bytes, which must be at least a
     * page. Retries if the thread is interrupted.
     */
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
        // If the file was deleted or replaced, set the DELETED flag again. collectDeleted() may have cleared it while
        // this map was still in use. Both cases show in the length: 0 for a deleted file, and shorter for a replaced
        // segment.
        if (file.toFile().length() < size) {
            fileDeleted();
        }
    }

    /** Records that a file was deleted, or that a rename may have replaced one. */
    static void fileDeleted() {
        DELETED.setRelease(true);
    }

    /**
     * Triggers a garbage collection if closed maps may still be holding the disk space of deleted files. Returns
     * whether it did.
     */
    static boolean collectDeleted() {
        if (!anyClosed || !DELETED.compareAndSet(true, false)) {
            return false;
        }
        anyClosed = false;
        System.gc();
        return true;
    }
}
