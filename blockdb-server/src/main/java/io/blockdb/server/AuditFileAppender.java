package io.blockdb.server;

import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import ch.qos.logback.core.rolling.RolloverFailure;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.server.security.SecurityLog;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the security log to its own file. Unlike Logback's appenders, it never drops a line silently. If a line of the
 * read audit log cannot be written, this throws, so that the read is rejected. Any other line that cannot be written
 * goes to the server's log instead.
 *
 * <p>Threading: thread-safe.
 */
final class AuditFileAppender extends UnsynchronizedAppenderBase<ILoggingEvent> {
    private static final Logger LOG = LoggerFactory.getLogger(AuditFileAppender.class);

    /**
     * The interval between checks of whether the file was moved or deleted. Until the next check, lines still go to the
     * old file. Checking for every line would double the system calls.
     */
    private static final long CHECK_NANOS = TimeUnit.MILLISECONDS.toNanos(1);

    private final Path file;
    private final long sizeMax;
    private final LogRollingPolicy rolling;
    private final AuditEncoder encoder;

    /**
     * The open audit file; null after a failure or a close, until the next line reopens it. It is a stream because
     * interrupting a writing thread would close a channel.
     */
    @GuardedBy("this")
    private @Nullable OutputStream out;

    /** The file's size in bytes for rotation. It restarts at 0 after each attempt to rotate, even a failed one. */
    @GuardedBy("this")
    private long size;

    @GuardedBy("this")
    private @Nullable Object openedKey;

    @GuardedBy("this")
    private long checkedAt = System.nanoTime();

    /**
     * Opens the audit file for appending.
     *
     * @param sizeMax the size in bytes at which the file is rotated
     * @throws IOException if the file cannot be written
     */
    AuditFileAppender(Path file, long sizeMax, int filesKept, AuditEncoder encoder) throws IOException {
        this.file = file;
        this.sizeMax = sizeMax;
        this.rolling = new LogRollingPolicy(file, filesKept);
        this.encoder = encoder;
        this.size = file.toFile().length();
        this.out = open(file);
        this.openedKey = fileKey(file);
    }

    /**
     * Returns the file's identity, such as its inode, which distinguishes it from a later file of the same name; null
     * if the file does not exist.
     */
    private static @Nullable Object fileKey(Path file) throws IOException {
        try {
            return Objects.requireNonNullElse(
                    Files.readAttributes(file, BasicFileAttributes.class).fileKey(), file);
        } catch (NoSuchFileException e) {
            return null;
        }
    }

    /**
     * Opens the file for appending. First terminates a last line that a full disk has truncated, so that the next line
     * is not joined to it.
     */
    private static OutputStream open(Path file) throws IOException {
        if (file.toFile().length() > 0) {
            try (RandomAccessFile existing = new RandomAccessFile(file.toFile(), "r");
                    OutputStream end = new FileOutputStream(file.toFile(), true)) {
                existing.seek(existing.length() - 1);
                if (existing.read() != '\n') {
                    end.write('\n');
                }
            }
        }
        return new FileOutputStream(file.toFile(), true);
    }

    /**
     * Appends an event directly, because the inherited implementation would swallow the exception that rejects a read.
     */
    @Override
    public void doAppend(ILoggingEvent event) {
        append(event);
    }

    @Override
    protected void append(ILoggingEvent event) {
        try {
            write(encoder.encode(event));
        } catch (IOException e) {
            closeFile();
            if (event.getLoggerName().equals(SecurityLog.READS_LOGGER)) {
                throw new UncheckedIOException(e);
            }
            LOG.error("{} cannot be written ({}), and lacks: {}", file, e.getMessage(), event.getFormattedMessage());
        }
    }

    private synchronized void write(byte[] lines) throws IOException {
        long now = System.nanoTime();
        if (now - checkedAt >= CHECK_NANOS) {
            checkedAt = now;
            if (openedKey == null || !openedKey.equals(fileKey(file))) {
                closeFile();
                size = file.toFile().length();
            }
        }
        if (size >= sizeMax) {
            size = 0;
            closeFile();
            try {
                rolling.rollover();
            } catch (RolloverFailure e) {
                LOG.warn("{}", e.getMessage());
            }
        }
        if (out == null) {
            out = open(file);
            openedKey = fileKey(file);
        }
        out.write(lines);
        size += lines.length;
    }

    @Override
    public void stop() {
        closeFile();
        rolling.stop();
    }

    /** Closes the file. Writing another line reopens it. */
    private synchronized void closeFile() {
        OutputStream closing = out;
        try (closing) {
            out = null;
        } catch (IOException e) {
            LOG.error("{} cannot be closed: {}", file, e.getMessage());
        }
    }
}
