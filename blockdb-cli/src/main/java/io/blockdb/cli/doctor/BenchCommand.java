package io.blockdb.cli.doctor;

import io.blockdb.cli.options.RecordsCommand;
import io.blockdb.cli.output.Column;
import io.blockdb.cli.output.DurationText;
import io.blockdb.cli.output.ExitCode;
import io.blockdb.cli.output.OutputFormat;
import io.blockdb.cli.output.ProgressBar;
import io.blockdb.cli.output.Rows;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Sizes;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.nio.file.FileStore;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code bench} command, which measures the performance of this machine and of a directory's disk. */
@Command(
        name = "bench",
        description = "Benchmark this machine and its disk.",
        footer = {
            "",
            "Runs for a few seconds in a temporary directory on the database's file system, or in --dir, and deletes",
            "that directory afterwards. Writes at most 512 MB, and does not touch the database.",
            "",
            "Examples:",
            "  blockdb-cli bench",
            "  blockdb-cli bench --dir /mnt/nvme --duration 20",
            "  blockdb-cli -d /var/lib/blockdb bench --output json"
        })
public final class BenchCommand extends RecordsCommand {
    private static final List<Column> COLUMNS = List.of(
            Column.text("measure", "MEASURE"),
            Column.number("operations", "OPERATIONS"),
            Column.number("operations_per_second", "A SECOND"),
            Column.nanos("p50_nanos", "P50"),
            Column.nanos("p99_nanos", "P99"));

    /** The fsync latency below which the data cannot have reached a disk, and a warning is printed. */
    private static final long SYNC_TOO_FAST_NANOS = 5_000;

    @Option(names = "--dir", paramLabel = "DIR", description = "Run the benchmark in this directory.")
    private @Nullable Path dir;

    @Option(
            names = "--duration",
            paramLabel = "SECONDS",
            description = "Approximate duration in seconds, 1 to 120; default: 8.")
    private double duration = 8;

    @Override
    public Integer call() throws IOException {
        OutputFormat format = format();
        if (dir == null) {
            root().requireDirectory("bench", "it measures a disk of this machine; name a directory on it with --dir");
        }
        if (!(duration >= 1 && duration <= 120)) {
            throw new UsageException("--duration takes 1 to 120 seconds");
        }
        Path parent = dir == null ? beside(root().directory()) : dir;
        if (!Files.isDirectory(parent)) {
            throw new UsageException("--dir: there is no directory " + parent);
        }
        FileStore store = Files.getFileStore(parent);
        if (store.getUsableSpace() < 2 * Bench.BYTES_MAX) {
            throw new IOException("only " + Sizes.format(store.getUsableSpace()) + " are free in " + parent
                    + "; bench needs " + Sizes.format(2 * Bench.BYTES_MAX));
        }
        List<Bench.Measurement> measurements = measure(parent);
        try (Rows rows = Rows.of(format, session(), COLUMNS)) {
            for (Bench.Measurement each : measurements) {
                rows.add(
                        each.name(),
                        each.operations(),
                        Math.round(each.perSecond()),
                        each.latencies().quantile(0.5),
                        each.latencies().quantile(0.99));
            }
        }
        if (format == OutputFormat.TABLE) {
            verdict(measurements, store);
        }
        return ExitCode.DONE;
    }

    /**
     * Returns a directory for the benchmark on the data directory's file system. That is the parent if it is writable
     * and on the same file system, and otherwise the data directory or its nearest existing ancestor.
     */
    private static Path beside(Path data) throws IOException {
        Path existing = data.toAbsolutePath().normalize();
        while (!Files.isDirectory(existing) && existing.getParent() != null) {
            existing = existing.getParent();
        }
        Path above = existing.getParent();
        boolean isData = existing.equals(data.toAbsolutePath().normalize());
        boolean same = isData
                && above != null
                && Files.isWritable(above)
                && Files.getFileStore(above).equals(Files.getFileStore(existing));
        return same && above != null ? above : existing;
    }

    private List<Bench.Measurement> measure(Path parent) throws IOException {
        CountDownLatch removed = new CountDownLatch(1);
        // On Ctrl-C, this shutdown hook cancels the benchmark and delays the exit until its files are deleted.
        Thread shutdownHook = new Thread(() -> {
            session().cancellation().request();
            try {
                removed.await(10, TimeUnit.SECONDS);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
        Runtime.getRuntime().addShutdownHook(shutdownHook);
        try {
            return measureBeneath(parent);
        } finally {
            removed.countDown();
            try {
                Runtime.getRuntime().removeShutdownHook(shutdownHook);
            } catch (IllegalStateException shuttingDown) {
                session().cancellation().check();
            }
        }
    }

    private List<Bench.Measurement> measureBeneath(Path parent) throws IOException {
        Path directory = Files.createTempDirectory(parent, ".blockdb-bench-");
        try (ProgressBar bar = new ProgressBar(session(), "Measuring")) {
            long begin = System.nanoTime();
            long all = (long) (duration * 1e9);
            Bench bench = new Bench(directory, all, session().cancellation());
            return bench.run(what -> bar.show(Math.min(all, System.nanoTime() - begin), all, what));
        } finally {
            remove(directory);
        }
    }

    private static void remove(Path directory) throws IOException {
        Files.walkFileTree(directory, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) throws IOException {
                Files.deleteIfExists(file);
                return FileVisitResult.CONTINUE;
            }

            @Override
            public FileVisitResult visitFileFailed(Path file, IOException e) throws IOException {
                if (e instanceof NoSuchFileException) {
                    return FileVisitResult.CONTINUE;
                }
                throw e;
            }

            @Override
            public FileVisitResult postVisitDirectory(Path visited, @Nullable IOException e) throws IOException {
                Files.deleteIfExists(visited);
                return FileVisitResult.CONTINUE;
            }
        });
    }

    private void verdict(List<Bench.Measurement> measurements, FileStore store) throws IOException {
        long sync = named(measurements, "append 256 B and sync").latencies().quantile(0.5);
        out().line("");
        out().line("A sync takes %s: about %s durable commits a second from one client, %s from eight."
                .formatted(
                        DurationText.nanos(sync),
                        rounded(named(measurements, "put, synced").perSecond()),
                        rounded(named(measurements, "put, synced, 8 clients").perSecond())));
        double hashed = named(measurements, "SHA-256 of 64 KB").perSecond() * (64 << 10);
        out().line("SHA-256 hashes %s a second: verifying a gigabyte takes at least %s."
                .formatted(
                        Sizes.format((long) hashed / (1 << 20) * (1 << 20)),
                        String.format(Locale.ROOT, "%.1f s", (1L << 30) / hashed)));
        String type = store.type();
        if (type.equals("tmpfs") || type.equals("ramfs")) {
            out().line("This is a file system in memory (" + type + "): nothing here survives a power failure.");
        } else if (sync < SYNC_TOO_FAST_NANOS) {
            out().line("That is too fast for a disk: this file system (" + type + ") may not sync at all.");
        }
    }

    private static Bench.Measurement named(List<Bench.Measurement> measurements, String name) {
        return measurements.stream()
                .filter(each -> each.name().equals(name))
                .findFirst()
                .orElseThrow(() -> new AssertionError(name));
    }

    /** Formats a number with two significant digits, because the measurements are no more precise than that. */
    private static String rounded(double number) {
        double unit = Math.pow(10, Math.max(0, Math.floor(Math.log10(Math.max(1, number))) - 1));
        return CountFormat.format((long) (Math.round(number / unit) * unit));
    }
}
