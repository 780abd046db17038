package io.blockdb.io;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Objects;

/**
 * Positional reads through a {@link FileChannel}, which is reopened whenever an interrupt of a reader has closed it.
 *
 * <p>Threading: reads take no lock, unless the channel must be reopened.
 */
final class DiskReadableFile implements ReadableFile {
    /**
     * The maximum length in bytes of one read call. For each thread, the JDK permanently keeps a native buffer as large
     * as the largest read.
     */
    private static final int MAX_TRANSFER = 64 << 10;

    private final Path file;
    private final FileIdentity identity;

    private volatile FileChannel channel;
    private volatile boolean closed;

    private DiskReadableFile(FileIdentity identity, FileChannel channel) {
        this.file = identity.file();
        this.identity = identity;
        this.channel = channel;
    }

    static DiskReadableFile open(Path file) throws IOException {
        return new DiskReadableFile(FileIdentity.of(file), FileChannel.open(file, StandardOpenOption.READ));
    }

    @Override
    public int read(long position, byte[] target, int offset, int length) throws IOException {
        Objects.checkFromIndexSize(offset, length, target.length);
        if (position < 0) {
            throw new IndexOutOfBoundsException(file + ": position " + position);
        }
        ByteBuffer buffer = ByteBuffer.wrap(target);
        int done = 0;
        boolean interrupted = Thread.interrupted();
        try {
            while (done < length) {
                FileChannel current = channel;
                // Reset the buffer's limit and position for each attempt, because an interrupted read may have advanced
                // the position before it threw.
                buffer.limit(offset + done + Math.min(length - done, MAX_TRANSFER))
                        .position(offset + done);
                int count;
                try {
                    count = current.read(buffer, position + done);
                } catch (ClosedChannelException e) {
                    interrupted |= Thread.interrupted();
                    reopen(current);
                    continue;
                }
                if (count < 0) {
                    break;
                }
                done += count;
            }
            return done;
        } catch (IOException e) {
            throw DiskFileSystem.located(file, e);
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    @Override
    public long size() throws IOException {
        boolean interrupted = Thread.interrupted();
        try {
            while (true) {
                FileChannel current = channel;
                try {
                    return current.size();
                } catch (ClosedChannelException e) {
                    interrupted |= Thread.interrupted();
                    reopen(current);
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

    /** Reopens the channel after an interrupt has closed {@code broken}, unless another reader already has. */
    @SuppressWarnings("ReferenceEquality") // Another thread may have replaced the channel already.
    private synchronized void reopen(FileChannel broken) throws IOException {
        if (closed) {
            throw new IOException("closed");
        }
        if (channel == broken) {
            channel = identity.open(StandardOpenOption.READ);
        }
    }

    @Override
    public synchronized void close() throws IOException {
        closed = true;
        channel.close();
    }
}
