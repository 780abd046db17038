package io.blockdb.bench;

import io.blockdb.bench.load.Directories;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Runs a list of workloads on one engine in this process. */
@Command(
        name = "worker",
        description = "Runs workloads on one engine in this process, after warming up on a smaller database.")
final class Worker implements Callable<Integer> {
    /** Founding a second database takes branches that the compiled code lacks, so the JVM compiles it again. */
    private static final int WARMUPS = 2;

    @Mixin
    private SessionArguments arguments;

    @Option(names = "--benchmarks", required = true, description = "Which workloads, in order, with commas.")
    private String benchmarks;

    @Option(
            names = "--warmup",
            defaultValue = "200000",
            description =
                    "Entries of the two databases on which all of them are run before (default ${DEFAULT-VALUE}).")
    private long warmup;

    @Option(
            names = "--warmup-seconds",
            defaultValue = "2",
            description = "Longest duration of a workload's warm-up (default ${DEFAULT-VALUE}).")
    private double warmupSeconds;

    @Option(names = "--round", defaultValue = "1", description = "Number that results get (default ${DEFAULT-VALUE}).")
    private int round;

    @Option(names = "--json", description = "File to which results are added, a line of JSON each.")
    private @Nullable Path json;

    @Override
    public Integer call() throws Exception {
        SessionOptions options = arguments.options();
        List<Workload> workloads = Workload.parseList(benchmarks);
        Path directory = arguments.directory();
        try {
            for (int i = 0; warmup > 0 && i < WARMUPS; i++) {
                try (Session session = new Session(options.withEntries(warmup, warmupSeconds), directory, 0)) {
                    session.run(workloads, measurement -> {});
                }
            }
            try (Session session = new Session(options, directory, round)) {
                session.run(workloads, this::say);
            }
        } finally {
            Directories.delete(directory);
        }
        return 0;
    }

    private void say(Measurement measurement) {
        System.out.println(measurement);
        if (json == null) {
            return;
        }
        try {
            ResultFiles.append(json, measurement);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
