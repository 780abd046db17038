package io.blockdb.bench.engine;

import io.blockdb.bench.run.Child;
import io.blockdb.bench.run.Directories;
import io.blockdb.bench.run.Part;
import io.blockdb.bench.run.Results;
import io.blockdb.bench.run.Sample;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Option;

/**
 * A part that loads so much that the engines must compact all the time. One system runs after the other, each in a new
 * {@link LongWorker} process.
 */
public abstract class LongPart extends Part {
    // The group, the rows and the systems in the results.
    public static final String GROUP = "audit records";
    public static final String LOAD = "puts in batches of 1,000";
    public static final String EARLY_LOAD = "the same, in the first quarter of the load";
    public static final String OWED = "compaction and compression still owed after the load";
    public static final String LONGEST_BATCH = "the longest batch, after warm-up";
    public static final String FIRST_GETS = "gets in the first 5 s after the load";
    public static final String LATER_GETS = "gets ten seconds later";
    public static final String SPACE = "bytes on disk for a record";
    public static final String VERSIONED = "BlockDB";
    public static final String ROCKSDB = "RocksDB";
    public static final String ROCKSDB_ZSTD = "RocksDB with zstd";
    public static final String ROCKSDB_LOOKUPS = "RocksDB with syncs and lookups";

    /** Ends the name of each system that loads the write-once table. */
    public static final String DEFAULT_TABLE = ", default table";

    public static final String WRITE_ONCE = VERSIONED + DEFAULT_TABLE;

    private static final List<String> JVM = List.of("-Xmx512m", "-XX:+UseG1GC", "-XX:+ExitOnOutOfMemoryError");

    /** A process that is slower is killed, so that the other systems are still measured. */
    private static final double PUTS_PER_SECOND_MIN = 30_000;

    private static final double GRACE_SECONDS = 120;

    @Option(names = "--entries", description = "The records to load (default ${DEFAULT-VALUE}).")
    private int entries = 20_000_000;

    @Option(names = "--systems", description = "Only the systems whose names match this regular expression.")
    private String wanted = ".*";

    /** @param jars the jars whose classes replace those of this build */
    record Contender(String system, List<Path> jars) {}

    LongPart(String name) {
        super(name, Double.POSITIVE_INFINITY);
    }

    /**
     * Measures the systems in turns.
     *
     * @param getSeconds the duration of each measurement of gets; 0 measures the owed work and the space instead
     * @param mixSeconds the duration of each mix, or 0
     */
    final void compare(List<Contender> all, double getSeconds, double mixSeconds) throws Exception {
        entries = (int) scaled(entries, 20_000);
        fact("rocksdbjni", Child.versions().getOrDefault("rocksdbjni", "unknown"));
        fact("entries", String.format(Locale.ROOT, "%,d", entries));
        fact("JVM", String.join(" ", JVM));
        List<Contender> chosen =
                all.stream().filter(each -> each.system.matches(wanted)).toList();
        rounds(1, round -> {
            for (Contender each : turns(chosen, round)) {
                attempt("the rest of " + each.system, () -> run(each.system, each.jars, getSeconds, mixSeconds, round));
            }
        });
    }

    private void run(String system, List<Path> jars, double getSeconds, double mixSeconds, int round)
            throws IOException {
        List<String> flags = new ArrayList<>(JVM);
        flags.add("-Djava.io.tmpdir=" + Directories.fresh(directory()).toAbsolutePath());
        List<String> arguments = List.of(
                "long-worker",
                "--dir=" + Directories.fresh(directory().resolve("data")),
                "--system=" + system,
                "--round=" + round,
                "--entries=" + entries,
                "--get-seconds=" + getSeconds,
                "--mix-seconds=" + mixSeconds);
        Child.sync();
        Process worker = new ProcessBuilder(Child.command(jars, false, flags, arguments))
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        long limit = (long) (GRACE_SECONDS + entries / PUTS_PER_SECOND_MIN + Mix.values().length * mixSeconds);
        CompletableFuture.delayedExecutor(limit, TimeUnit.SECONDS).execute(worker::destroyForcibly);
        try {
            for (String line; (line = worker.inputReader().readLine()) != null; ) {
                if (line.startsWith(Worker.ANSWER)) {
                    add(Results.JSON.readValue(line.substring(Worker.ANSWER.length()), Sample.class));
                } else {
                    System.out.println(line);
                }
            }
            if (worker.onExit().join().exitValue() != 0) {
                throw new IOException(
                        "its process failed or took over " + limit + " s: exit code " + worker.exitValue());
            }
        } finally {
            worker.destroyForcibly().onExit().join();
        }
    }
}
