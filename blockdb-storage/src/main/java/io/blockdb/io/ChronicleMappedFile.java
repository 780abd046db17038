package io.blockdb.io;

import java.io.IOException;
import java.nio.ByteOrder;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Objects;
import net.openhft.chronicle.bytes.MappedBytesStore;
import net.openhft.chronicle.core.io.BackgroundResourceReleaser;
import net.openhft.chronicle.core.io.ReferenceOwner;
import org.jspecify.annotations.Nullable;

/**
 * A file that Chronicle Bytes has memory-mapped as one region. It has no size limit, and is unmapped by the time
 * {@link #close} returns. Chronicle does not check bounds, so this class does. Closing the file during a read would
 * crash the JVM, so the owner must count its readers, as {@link MappedFile} requires.
 *
 * <p>{@code MappedBytes.singleMappedBytes} is not used, because it leaks its mapping.
 */
final class ChronicleMappedFile implements MappedFile {
    private static final boolean SWAP = ByteOrder.nativeOrder() == ByteOrder.LITTLE_ENDIAN;

    static {
        // Disable Chronicle's analytics. BlockDB does not ship that library, but an embedding application may.
        if (System.getProperty("chronicle.analytics.disable") == null) {
            System.setProperty("chronicle.analytics.disable", "true");
        }
    }

    private final Path file;
    private final long size;
    private final MapBudget budget;
    private final ReferenceOwner owner;
    private final net.openhft.chronicle.bytes.MappedFile chronicle;

    /** The mapped memory, or null once the file is closed. */
    private volatile @Nullable MappedBytesStore store;

    private ChronicleMappedFile(
            Path file,
            long size,
            MapBudget budget,
            ReferenceOwner owner,
            net.openhft.chronicle.bytes.MappedFile chronicle,
            MappedBytesStore store) {
        this.file = file;
        this.size = size;
        this.budget = budget;
        this.owner = owner;
        this.chronicle = chronicle;
        this.store = store;
        budget.mapped();
    }

    /**
     * Maps the first {@code size} bytes of a file, and retries if the thread is interrupted.
     *
     * @throws RuntimeException if Chronicle does not work in this JVM, which may also cause a LinkageError or an
     *     AssertionError
     */
    static ChronicleMappedFile map(Path file, long size, MapBudget budget) throws IOException {
        boolean interrupted = Thread.interrupted();
        try {
            while (true) {
                try {
                    return mapUninterrupted(file, size, budget);
                } catch (IOException | RuntimeException e) {
                    if (!Thread.interrupted()) {
                        throw e;
                    }
                    interrupted = true;
                }
            }
        } catch (IOException e) {
            if (Files.notExists(file)) {
                // Another process has deleted the file. Chronicle reports that like any other failure to open a file.
                throw (IOException) new NoSuchFileException(file.toString()).initCause(e);
            }
            throw DiskFileSystem.located(file, e);
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private static ChronicleMappedFile mapUninterrupted(Path file, long size, MapBudget budget) throws IOException {
        net.openhft.chronicle.bytes.MappedFile chronicle =
                net.openhft.chronicle.bytes.MappedFile.mappedFile(file.toFile(), size, 0, true);
        ReferenceOwner owner = ReferenceOwner.temporary("blockdb");
        MappedBytesStore store = null;
        try {
            store = chronicle.acquireByteStore(owner, 0);
            return new ChronicleMappedFile(file, size, budget, owner, chronicle, store);
        } finally {
            if (store == null) {
                chronicle.releaseLast();
            }
        }
    }

    @Override
    public long size() {
        return size;
    }

    @Override
    public byte getByte(long position) throws IOException {
        MappedBytesStore bytes = checked(position, Byte.BYTES);
        try {
            byte value = bytes.readByte(position);
            FileMapper.throwPendingFault();
            return value;
        } catch (InternalError e) {
            throw FileMapper.unreadable(file, size, position, Byte.BYTES, e);
        }
    }

    @Override
    public int getInt(long position) throws IOException {
        MappedBytesStore bytes = checked(position, Integer.BYTES);
        try {
            int value = bytes.readInt(position);
            FileMapper.throwPendingFault();
            return SWAP ? Integer.reverseBytes(value) : value;
        } catch (InternalError e) {
            throw FileMapper.unreadable(file, size, position, Integer.BYTES, e);
        }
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
        checked(position, length).read(position, target, offset, length);
    }

    @Override
    public boolean prefetch(long position, int length) {
        return PageAdvice.willNeed(checked(position, length).addressForRead(position), length);
    }

    private MappedBytesStore checked(long position, long length) {
        MappedBytesStore bytes = store;
        if (bytes == null) {
            throw new IllegalStateException(file + ": read after close");
        }
        Objects.checkFromIndexSize(position, /* size= */ length, /* length= */ size);
        return bytes;
    }

    @Override
    public IOException damaged(InternalError error) {
        return FileMapper.unreadable(file, size, 0, 0, error);
    }

    @Override
    public synchronized void close() {
        MappedBytesStore bytes = store;
        if (bytes != null) {
            store = null;
            bytes.release(owner);
            chronicle.releaseLast();
            BackgroundResourceReleaser.releasePendingResources();
            budget.unmapped();
        }
    }
}
