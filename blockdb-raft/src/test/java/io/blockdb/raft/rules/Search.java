package io.blockdb.raft.rules;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.slf4j.LoggerFactory;

/**
 * Makes runs, several at a time because they mostly wait, and collects their violations. Each run prints a line, and one with
 * a violation leaves its trace in {@code target/raft-rules}.
 *
 * <p>Threading: {@link #run} in the tasks of {@link #forEach}; the other methods in the test's thread.
 */
final class Search implements AutoCloseable {
    private static final Path REPORTS = Path.of("target", "raft-rules");

    /** Crashed members complain, so by default they log nothing. With a level, each run also leaves its trace. */
    private static final String LOG_LEVEL = System.getProperty("blockdb.rules.log");

    /** The logs and ledgers of a cluster grow, and each crash copies them. */
    private static final int RUNS_OF_CLUSTER = 15;

    /** These are repeated until something else happens, so their later numbers are nothing new. */
    private static final List<String> REPEATED = List.of("install", "prevote", "blocks", "propose", "read", "replace");

    /** The others need an election. */
    private static final Set<Rule> ALWAYS_CHECKED =
            EnumSet.complementOf(EnumSet.of(Rule.VOTE_RESPECTS_CONFIRMED, Rule.ONE_VOTE, Rule.LEADER_HAS_COMMITTED));

    private static final int REPEATS_MAX = 3;
    private static final long CLOSE_SECONDS = 600;

    private final Path directory;
    private final ExecutorService threads =
            Executors.newFixedThreadPool(Integer.getInteger("blockdb.rules.parallel", 4));
    private final Queue<Slot> idle = new ConcurrentLinkedQueue<>();
    private final Logger log = (Logger) LoggerFactory.getLogger("io.blockdb");
    private final Logger raftLog = (Logger) LoggerFactory.getLogger("io.blockdb.raft");
    private final java.util.logging.Logger grpcLog = java.util.logging.Logger.getLogger("org.apache.ratis.thirdparty");
    private final java.util.logging.Level grpcLevelBefore = grpcLog.getLevel();
    private final Level levelBefore = log.getLevel();
    private final Level raftLevelBefore = raftLog.getLevel();

    private final List<String> failures = new ArrayList<>();
    private final Map<Rule, Long> checks = new EnumMap<>(Rule.class);
    private final List<String> rejected = new ArrayList<>();
    private int runs;
    private int missed;

    /** A cluster that has made some runs. */
    private record Slot(Cluster cluster, int runs) {}

    /**
     * @param missed as {@link Run#missed}; empty after a violation. Real threads do not repeat a run exactly
     * @param checked the rules that had something to judge
     * @param next the cases with one more fault, at the events that have followed the last one
     */
    record Result(List<String> missed, Set<Rule> checked, List<Case> next) {}

    Search(Path directory) {
        this.directory = directory;
        log.setLevel(Level.toLevel(LOG_LEVEL, Level.OFF));
        raftLog.setLevel(null);
        grpcLog.setLevel(java.util.logging.Level.SEVERE);
    }

    /** Runs a task for each item, and waits for all. */
    <T> void forEach(List<T> items, Consumer<T> task) {
        CompletableFuture.allOf(items.stream()
                        .map(item -> CompletableFuture.runAsync(() -> task.accept(item), threads))
                        .toArray(CompletableFuture<?>[]::new))
                .join();
    }

    /** Repeats a case until its events happen. A run that has violated a rule is never repeated. */
    Result run(Case wanted, int attempts) {
        Result result = run(wanted);
        return result.missed.isEmpty() || attempts == 1 ? result : run(wanted, attempts - 1);
    }

    /** Makes {@link #close} fail, because a case has not shown what it should. */
    synchronized void reject(Case wanted, String reason) {
        rejected.add("-Dblockdb.rules.case='" + wanted + "' " + reason);
    }

    private Result run(Case wanted) {
        try {
            long begin = System.nanoTime();
            Slot slot = take(wanted.scenario().shape);
            Run run = new Run(slot.cluster, wanted.faults());
            run.play(wanted.scenario());
            Map<Rule, String> violations = slot.cluster.rules.violations();
            Map<Rule, Long> checked = slot.cluster.rules.takeChecks();
            record(wanted, run, checked, violations, TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begin));
            if (violations.isEmpty() && slot.runs + 1 < RUNS_OF_CLUSTER) {
                idle.add(new Slot(slot.cluster, slot.runs + 1));
            } else {
                discard(slot);
            }
            List<Case> next = run.faults.events().stream()
                    .filter(event -> event.number() <= REPEATS_MAX
                            || !REPEATED.contains(event.name().replace("-answer", "")))
                    .flatMap(event -> Fault.at(event).stream())
                    .map(wanted::with)
                    .toList();
            return new Result(violations.isEmpty() ? run.missed() : List.of(), checked.keySet(), next);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private Slot take(Cluster.Shape shape) throws IOException {
        for (Slot slot : List.copyOf(idle)) {
            if (slot.cluster.shape.equals(shape) && idle.remove(slot)) {
                return slot;
            }
        }
        Slot other = idle.poll();
        if (other != null) {
            discard(other);
        }
        return new Slot(new Cluster(shape, directory), 0);
    }

    private static void discard(Slot slot) {
        slot.cluster
                .discard()
                .completeOnTimeout(null, CLOSE_SECONDS, TimeUnit.SECONDS)
                .join();
    }

    private synchronized void record(
            Case wanted, Run run, Map<Rule, Long> checked, Map<Rule, String> violations, long millis)
            throws IOException {
        runs++;
        checked.forEach((rule, count) -> checks.merge(rule, count, Long::sum));
        String verdict = "PASSED";
        Path report = REPORTS.resolve(wanted.toString().replaceAll("[^a-z0-9-]", "_") + ".txt");
        if (!violations.isEmpty() || LOG_LEVEL != null) {
            Files.createDirectories(REPORTS);
            String stacks = violations.containsKey(Rule.PROGRESS) ? stacks() : "";
            Files.writeString(report, wanted + "\n" + violations + "\n\n" + run.cluster.trace + "\n\n" + stacks);
        }
        if (!violations.isEmpty()) {
            verdict = "FAILED " + violations.keySet();
            failures.add("-Dblockdb.rules.case='" + wanted + "' " + violations + ", see " + report);
        } else if (!run.missed().isEmpty()) {
            verdict = "MISSED " + run.missed();
            missed++;
        }
        System.out.println(verdict + " " + wanted + " in " + millis + " ms");
    }

    private static String stacks() {
        return Thread.getAllStackTraces().entrySet().stream()
                .map(thread -> thread.getKey().getName()
                        + Arrays.stream(thread.getValue())
                                .map(frame -> "\n    " + frame)
                                .collect(Collectors.joining()))
                .sorted()
                .collect(Collectors.joining("\n"));
    }

    /** Ends all members, and fails if a run has violated a rule. */
    @Override
    public void close() {
        forEach(List.copyOf(idle), Search::discard);
        threads.shutdown();
        grpcLog.setLevel(grpcLevelBefore);
        log.setLevel(levelBefore);
        raftLog.setLevel(raftLevelBefore);
        System.out.println("Of " + runs + " runs, " + (runs - failures.size() - missed) + " passed, " + failures.size()
                + " failed, and " + missed + " missed an event. Checks: " + checks);
        assertEquals("", String.join("\n", failures));
        assertEquals("", String.join("\n", rejected));
        // A hook that fits no call of another version of Ratis would leave its rules unchecked.
        assertTrue(checks.keySet().containsAll(ALWAYS_CHECKED), "only these rules were checked: " + checks);
    }
}
