package io.blockdb.bench.engine;

import io.blockdb.bench.run.Baseline;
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
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Loads so much that the engines must compact all the time. One system runs after the other, each in a new process. */
@Command(name = "long-engine", description = "Measures a long load and the mixes of YCSB, beside RocksDB.")
public final class LongEnginePart extends Part {
    // The group, the rows and the systems in the results.
    public static final String GROUP = "audit records";
    public static final String LOAD = "puts in batches of 1,000";
    public static final String EARLY_LOAD = "the same, in the first quarter of the load";
    public static final String OWED = "compaction still owed after the load";
    public static final String LONGEST_BATCH = "the longest batch, after warm-up";
    public static final String FIRST_GETS = "gets in the first 5 s after the load";
    public static final String LATER_GETS = "gets ten seconds later";
    public static final String SPACE = "bytes on disk for a record";
    public static final String VERSIONED = "BlockDB";
    public static final String ROCKSDB = "RocksDB";

    /** Ends the name of each system that loads the write-once table. */
    public static final String DEFAULT_TABLE = ", default table";

    public static final String WRITE_ONCE = VERSIONED + DEFAULT_TABLE;

    private static final List<String> JVM = List.of("-Xmx512m", "-XX:+UseG1GC", "-XX:+ExitOnOutOfMemoryError");

    /** A process that is slower is killed, so that the other systems are still measured. */
    private static final double PUTS_PER_SECOND_MIN = 30_000;

    private static final double GRACE_SECONDS = 120;

    @Option(names = "--entries", description = "The records to load (default ${DEFAULT-VALUE}).")
    private int entries = 20_000_000;

    @Option(names = "--seconds", description = "The duration of each mix, or 0 (default ${DEFAULT-VALUE}).")
    private double seconds = 60;

    @Option(
            names = "--default-table",
            description = "Only loads the default table and RocksDB, without gets and mixes.")
    private boolean onlyDefaultTable;

    public LongEnginePart() {
        super("long-engine", Double.POSITIVE_INFINITY);
    }

    @Override
    protected void measure() throws Exception {
        entries = (int) scaled(entries, 20_000);
        seconds = onlyDefaultTable ? 0 : scaled(seconds, 0.3);
        fact("rocksdbjni", Child.versions().getOrDefault("rocksdbjni", "unknown"));
        fact("entries", String.format(Locale.ROOT, "%,d", entries));
        fact("each mix", seconds + " s");
        fact("JVM", String.join(" ", JVM));
        record Contender(String system, List<Path> jars, double mixSeconds) {}
        List<Contender> all = new ArrayList<>(List.of(
                new Contender(ROCKSDB, List.of(), seconds),
                new Contender(VERSIONED, List.of(), seconds),
                new Contender(WRITE_ONCE, List.of(), 0)));
        Baseline baseline = baseline();
        if (baseline != null) {
            all.add(1, new Contender(baseline.system(), baseline.engineJars(), seconds));
            all.add(new Contender(baseline.system() + DEFAULT_TABLE, baseline.engineJars(), 0));
        }
        if (onlyDefaultTable) {
            all.removeIf(each -> !each.system.equals(ROCKSDB) && !each.system.endsWith(DEFAULT_TABLE));
        }
        rounds(1, round -> {
            for (Contender each : turns(all, round)) {
                attempt("the rest of " + each.system, () -> run(each.system, each.jars, each.mixSeconds, round));
            }
        });
    }

    private void run(String system, List<Path> jars, double mixSeconds, int round) throws IOException {
        List<String> flags = new ArrayList<>(JVM);
        flags.add("-Djava.io.tmpdir=" + Directories.fresh(directory()).toAbsolutePath());
        List<String> arguments = List.of(
                "long-worker",
                "--dir=" + Directories.fresh(directory().resolve("data")),
                "--system=" + system,
                "--round=" + round,
                "--entries=" + entries,
                "--get-seconds=" + (onlyDefaultTable ? 0 : scaled(5, 0.1)),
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
