package io.blockdb.server;

import ch.qos.logback.core.FileAppender;
import ch.qos.logback.core.rolling.RollingPolicy;
import ch.qos.logback.core.rolling.RolloverFailure;
import ch.qos.logback.core.rolling.helper.CompressionMode;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.zip.Deflater;
import java.util.zip.GZIPOutputStream;

/**
 * Rotates a log and keeps the last files beside it, compressed, the newest as {@code NAME.1.gz}. Logback's own policy
 * interprets the name as a pattern, in which a {@code %} cannot be escaped.
 *
 * <p>Threading: the appender calls it while holding its lock.
 */
final class LogRollingPolicy implements RollingPolicy {
    private final Path file;
    private final int count;
    private boolean started;

    /**
     * @param count number of files to keep
     */
    LogRollingPolicy(Path file, int count) {
        this.file = file;
        this.count = count;
    }

    /** Whoever logs meanwhile waits for the compression. */
    private static final class FastGzipStream extends GZIPOutputStream {
        FastGzipStream(OutputStream out) throws IOException {
            super(out, 64 << 10);
            def.setLevel(Deflater.BEST_SPEED);
        }
    }

    private Path kept(int number) {
        return file.resolveSibling(file.getFileName() + "." + number + ".gz");
    }

    /** Starts a new file. If that fails, the appender continues with the old one, and nothing is lost. */
    @Override
    public void rollover() throws RolloverFailure {
        try {
            Files.deleteIfExists(kept(count));
            for (int number = count - 1; number > 0; number--) {
                if (Files.exists(kept(number))) {
                    Files.move(kept(number), kept(number + 1));
                }
            }
            try (OutputStream packed = new FastGzipStream(Files.newOutputStream(kept(1)))) {
                Files.copy(file, packed);
            }
            Files.delete(file);
        } catch (IOException e) {
            throw new RolloverFailure(
                    file + " could not be compressed, so logging continues in the same file: " + e, e);
        }
    }

    @Override
    public String getActiveFileName() {
        return file.toString();
    }

    @Override
    public CompressionMode getCompressionMode() {
        return CompressionMode.GZ;
    }

    @Override
    public void setParent(FileAppender<?> appender) {
        // Not needed: this policy knows the file itself.
    }

    @Override
    public void start() {
        started = true;
    }

    @Override
    public void stop() {
        started = false;
    }

    @Override
    public boolean isStarted() {
        return started;
    }
}
