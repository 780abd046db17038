package io.blockdb.io;

import io.blockdb.base.CorruptionException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.Objects;
import org.slf4j.LoggerFactory;

/**
 * A {@link MappedFile} that uses positional reads instead of a memory map. It is used where a map would prevent the
 * file's deletion (Windows), or where page faults would read too much.
 */
final class UnmappedFile implements MappedFile {
    private final Path path;
    private final long size;
    private final ReadableFile file;
    private volatile boolean closed;

    UnmappedFile(FileSystem fileSystem, Path path) throws IOException {
        this.path = path;
        this.size = fileSystem.size(path);
        if (size == 0) {
            throw new CorruptionException(FileMapper.name(path), 0, 0, "the file is empty");
        }
        this.file = fileSystem.openForReading(path);
    }

    @Override
    public boolean isMapped() {
        return false;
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
        if (closed) {
            throw new IllegalStateException(path + ": read after close");
        }
        Objects.checkFromIndexSize(position, /* size= */ length, /* length= */ size);
        if (file.read(position, target, offset, length) < length) {
            throw new CorruptionException(
                    FileMapper.name(path),
                    position,
                    length,
                    "page cannot be read: expected " + size + " bytes, found " + file.size());
        }
    }

    @Override
    public IOException damaged(InternalError error) {
        return new IOException(path + " cannot be read", error);
    }

    @Override
    public void close() {
        closed = true;
        try {
            file.close();
        } catch (IOException e) {
            LoggerFactory.getLogger(UnmappedFile.class).warn("{} cannot be closed: {}", path, e.toString());
        }
    }
}
