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
 * Rotates a log file, and keeps the most recent old files beside it, gzipped, with the newest named {@code NAME.1.gz}.
 * It replaces Logback's own policy, which interprets the file name as a pattern in which {@code %} cannot be escaped.
 *
 * <p>A full file is renamed to {@code NAME.full}, and compressed in the background. If that fails or the server is
 * killed, the file stays until the next rotation.
 *
 * <p>Threading: the appender calls this class while holding its lock, so the compressing thread must not log.
 */
final class LogRollingPolicy implements RollingPolicy {
    private final Path file;
    private final Path full;
    private final int count;
    private volatile CompletableFuture<?> compression = CompletableFuture.completedFuture(true);
    private boolean started;

    /**
     * Creates a rotation policy for a log file.
     *
     * @param count the number of compressed files to keep
     */
    LogRollingPolicy(Path file, int count) {
        this.file = file;
        this.full = file.resolveSibling(file.getFileName() + ".full");
        this.count = count;
    }

    /** A gzip stream at the fastest compression level, so that it keeps up with the read audit log. */
    private static final class FastGzipStream extends GZIPOutputStream {
        FastGzipStream(OutputStream out) throws IOException {
            super(out, 64 << 10);
            def.setLevel(Deflater.BEST_SPEED);
        }
    }

    private Path kept(int number) {
        return file.resolveSibling(file.getFileName() + "." + number + ".gz");
    }

    /**
     * Renames the current log file, and starts compressing it in the background. If the rename fails, the appender
     * continues with the old file, and nothing is lost.
     */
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
        // If compression fails, the next rotation retries it and reports the cause.
        compression = CompletableFuture.runAsync(this::compress, task -> new Thread(task, "blockdb-log-gzip").start())
                .handle((done, failure) -> failure == null);
    }

    /**
     * Compresses {@code NAME.full} into {@code NAME.1.gz}. The older files are renumbered only after compression has
     * succeeded, so that repeated failures do not delete them one by one.
     */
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

    /** Waits for any background compression to finish. */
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
