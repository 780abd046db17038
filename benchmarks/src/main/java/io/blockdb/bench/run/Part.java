package io.blockdb.bench.run;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Timer;
import java.util.TimerTask;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * A part of a run. It saves its results after each measurement, goes on when one fails, and ends within its time.
 *
 * <p>Threading: one thread measures. Another one ends the process when the time is over.
 */
public abstract class Part implements Callable<Integer> {
    private static final int ROUNDS = 3;

    @Option(
            names = "--rounds",
            description = "So many rounds, without a time limit. Default: three, or one in a long part.")
    private @Nullable Integer rounds;

    @Option(names = "--minutes", description = "The time limit. What is not measured by then is left out.")
    private @Nullable Double minutes;

    @Option(names = "--quick", description = "One round with tiny sizes. It only shows that everything works.")
    private boolean quick;

    @Option(names = "--label", description = "What is measured: a commit, for instance.")
    private String label = "unknown";

    @Option(names = "--dir", description = "Where the data lies meanwhile (default ${DEFAULT-VALUE}).")
    private Path data = Path.of("benchmarks/target/data");

    @Option(names = "--results", description = "The directory of the results (default ${DEFAULT-VALUE}).")
    private Path out = Path.of("benchmarks/results");

    @Option(
            names = "--baseline",
            description = "The directory of another distribution. The parts with rows in the README measure it too.")
    private @Nullable Path baselineDirectory;

    private @Nullable Baseline baseline;

    private final String name;
    private final double defaultMinutes;
    private final Results results = Results.empty();
    private final long begun = System.nanoTime();
    private boolean failed;

    /** Something that may fail. */
    public interface Action {
        void run() throws Exception;
    }

    /** The work of one round. */
    public interface Round {
        void run(int round) throws Exception;
    }

    protected Part(String name, double defaultMinutes) {
        this.name = name;
        this.defaultMinutes = defaultMinutes;
    }

    /** Checks that the needed programs are there. If it throws, earlier results stay as they are. */
    protected void check() throws IOException {}

    protected abstract void measure() throws Exception;

    @Override
    public final Integer call() throws IOException {
        try {
            check();
            baseline = baselineDirectory == null ? null : Baseline.prepare(baselineDirectory);
        } catch (IOException e) {
            System.err.println(e.getMessage());
            return 1;
        }
        Files.createDirectories(out);
        fact("commit", label);
        Machine.describe(Directories.fresh(directory())).forEach(this::fact);
        Thread cleaner = new Thread(this::clean);
        Runtime.getRuntime().addShutdownHook(cleaner);
        Timer timer = new Timer(true);
        if (Double.isFinite(secondsLeft())) {
            timer.schedule(new TimeOver(), (long) Math.max(0, secondsLeft() * 1e3));
        }
        double stolen = Machine.stolenSeconds();
        attempt("the rest of this part", this::measure);
        timer.cancel();
        stolen = Machine.stolenSeconds() - stolen;
        fact("time taken by the host", String.format(Locale.ROOT, "%.1f %%", 100 * stolen / seconds()));
        fact("duration", String.format(Locale.ROOT, "%.0f s", seconds()));
        Runtime.getRuntime().removeShutdownHook(cleaner);
        Directories.delete(directory());
        results.gaps().forEach(gap -> System.err.println("Not measured: " + gap));
        return failed ? 1 : 0;
    }

    private final class TimeOver extends TimerTask {
        @Override
        public void run() {
            // Holding the lock keeps the failures out of the results that the end of the children causes.
            synchronized (Part.this) {
                gap("the rest of this part: its time was over");
                System.exit(1);
            }
        }
    }

    /** Runs when the process ends early. */
    private void clean() {
        List<ProcessHandle> children = ProcessHandle.current().descendants().toList();
        children.forEach(ProcessHandle::destroyForcibly);
        children.forEach(child ->
                child.onExit().completeOnTimeout(child, 1, TimeUnit.SECONDS).join());
        System.err.println("The part has ended early. The next run deletes its data in " + directory());
    }

    /** A directory that is empty at the start, and is deleted at the end. */
    public final Path directory() {
        return data.resolve(name);
    }

    /** Null without {@code --baseline}. */
    protected final @Nullable Baseline baseline() {
        return baseline;
    }

    /** A size or a duration: the usual one, or the one for {@code --quick}. */
    public final double scaled(double usual, double tiny) {
        return quick ? tiny : usual;
    }

    private double seconds() {
        return (System.nanoTime() - begun) / 1e9;
    }

    /** Infinite if there is no limit. */
    private double secondsLeft() {
        if (minutes != null) {
            return minutes * 60 - seconds();
        }
        return rounds == null ? defaultMinutes * 60 - seconds() : Double.POSITIVE_INFINITY;
    }

    /** Runs the rounds. */
    public final void rounds(Round work) throws Exception {
        rounds(ROUNDS, work);
    }

    /** Runs the rounds of a part that has another usual number of them. */
    protected final void rounds(int usual, Round work) throws Exception {
        int count = rounds != null ? rounds : quick ? 1 : usual;
        for (int round = 1; round <= count; round++) {
            work.run(round);
        }
    }

    /** The order in which systems take turns. Each round begins with another one. */
    public static <T> List<T> turns(List<T> systems, int round) {
        List<T> order = new ArrayList<>(systems);
        Collections.rotate(order, 1 - round);
        return order;
    }

    /** Runs something. If it fails, the results say so, and the part goes on. */
    public final void attempt(String what, Action action) {
        try {
            action.run();
        } catch (Exception e) {
            failed = true;
            gap(what + ": " + e + (e.getCause() == null ? "" : ", because of " + e.getCause()));
        }
    }

    /** Measures and saves a sample, or saves why that failed. */
    public final void sample(String group, String row, String system, int round, Callable<Map<Figure, Double>> how) {
        attempt(
                "%s, %s, %s, round %d".formatted(group, row, system, round),
                () -> add(new Sample(group, row, system, round, how.call())));
    }

    /** Saves a sample. */
    protected final synchronized void add(Sample sample) {
        if (!sample.figures().values().stream().allMatch(Double::isFinite)) {
            throw new IllegalStateException("a figure is not a number: " + sample.figures());
        }
        results.samples().add(sample);
        save();
        System.out.printf(
                Locale.ROOT,
                "%4.0f s  %s, %s, %s, round %d: %s%n",
                seconds(),
                sample.group(),
                sample.row(),
                sample.system(),
                sample.round(),
                sample.figures().entrySet().stream()
                        .map(each -> String.format(Locale.ROOT, "%s %,.2f", each.getKey(), each.getValue()))
                        .collect(Collectors.joining("  ")));
    }

    /** Saves a fact about the run. */
    public final synchronized void fact(String what, String value) {
        results.facts().put(what, value);
        save();
    }

    /** Saves what was not measured, and why. */
    public final synchronized void gap(String text) {
        System.err.println("Not measured: " + text);
        results.gaps().add(text);
        save();
    }

    private void save() {
        try {
            results.write(out.resolve(name + ".json"));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
