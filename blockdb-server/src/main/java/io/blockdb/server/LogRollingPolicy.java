package io.blockdb.server;

import ch.qos.logback.core.FileAppender;
import ch.qos.logback.core.rolling.RollingPolicy;
import ch.qos.logback.core.rolling.RolloverFailure;
import ch.qos.logback.core.rolling.helper.CompressionMode;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import java.util.zip.Deflater;
import java.util.zip.GZIPOutputStream;

/**
 * Rotates a log and keeps the last files beside it, compressed, the newest as {@code NAME.1.gz}. Logback's own policy
 * interprets the name as a pattern, in which a {@code %} cannot be escaped.
 *
 * <p>A full file is renamed to {@code NAME.full}, and compressed in the background. If that fails or the server is
 * killed, the file stays until the next rotation.
 *
 * <p>Threading: the appender calls it while holding its lock. So the compressing thread must not log.
 */
final class LogRollingPolicy implements RollingPolicy {
    private final Path file;
    private final Path full;
    private final int count;
    private volatile CompletableFuture<?> compression = CompletableFuture.completedFuture(true);
    private boolean started;

    /**
     * @param count number of files to keep
     */
    LogRollingPolicy(Path file, int count) {
        this.file = file;
        this.full = file.resolveSibling(file.getFileName() + ".full");
        this.count = count;
    }

    /** The compression must keep up with the log of reads. */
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
        compression.join();
        try {
            if (Files.exists(full)) {
                compress();
            }
            Files.move(file, full);
        } catch (IOException | UncheckedIOException e) {
            throw new RolloverFailure(file + " could not be rotated, so logging continues in the same file: " + e, e);
        }
        // The next rotation tries a failed compression again, and reports the cause.
        compression = CompletableFuture.runAsync(this::compress, task -> new Thread(task, "blockdb-log-gzip").start())
                .handle((done, failure) -> failure == null);
    }

    /** The older files move only after the compression, so repeated failures do not delete one after another. */
    private void compress() {
        Path partial = file.resolveSibling(file.getFileName() + ".partial");
        try {
            Files.deleteIfExists(kept(count));
            try (FileOutputStream out = new FileOutputStream(partial.toFile());
                    GZIPOutputStream packed = new FastGzipStream(out)) {
                Files.copy(full, packed);
                packed.finish();
                out.getFD().sync();
            }
            for (int number = count - 1; number > 0; number--) {
                if (Files.exists(kept(number))) {
                    Files.move(kept(number), kept(number + 1));
                }
            }
            Files.move(partial, kept(1));
            Files.delete(full);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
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

    /** Waits for the compression. */
    @Override
    public void stop() {
        compression.join();
        started = false;
    }

    @Override
    public boolean isStarted() {
        return started;
    }
}
