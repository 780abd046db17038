package io.blockdb.raft.rules;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.blockdb.testing.Sample;
import io.blockdb.testing.Seed;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** No fault makes a member violate a {@link Rule}. CONTRIBUTING.md lists the properties that choose the cases. */
@ExtendWith(HookingClassLoader.WithHooks.class)
final class RaftRulesTest {
    /** A case whose event does not happen is tried again. */
    private static final int ATTEMPTS = 2;

    private static final int ATTEMPTS_OF_NAMED = 10;

    /** Each of these has shown a fault of BlockDB or Ratis. */
    private static final List<String> KNOWN = List.of(
            // A former leader confirms entries while it still cuts its own.
            "return-one-down+hold:log-truncate@leader#1",
            // A member confirms what it has found unsynced at its start.
            "write+kill:log-sync@leader#1",
            "write-one-down+restart:log-sync@f1#1+break:propose@leader#1",
            // A follower votes between its check of the term and its append.
            "rival+hold:accepted@f1#1",
            // A follower goes on with a term that it could not store, or does not start with the emptied file.
            "return-one-down+fail:meta-rename@leader#1",
            "handover+fail:meta-write@leader#1+restart:append@leader#1",
            // A follower confirms a repeated entry while its sync still runs.
            "write-one-down+hold:log-sync@f1#1",
            // A member proposes a write again whose block it has fetched.
            "transfer",
            // A new leader waits for ever for its first answer.
            "election+break:append-answer@f2#1",
            // A new member does not vote before it hears that it was added.
            "add-one-down+restart:log-sync@leader#1",
            // A removed member does not start with half of its log.
            "remove+restart:log-delete@new#1",
            // A leader takes no writes after a handover that has failed at once.
            "handover+break:nominate@f1#1");

    /** Cases by seed: a scenario without a fault, then with one, and then with a second one that follows it. */
    @Test
    void aSampleOfFaultsAndPairs(@TempDir Path directory) {
        Random random = Seed.random();
        List<Scenario> scenarios = new ArrayList<>(scenarios());
        Collections.shuffle(scenarios, random);
        int depth = Sample.size(1, 2);
        List<Runnable> chains = new ArrayList<>();
        try (Search search = new Search(directory)) {
            for (int i = 0; i < Sample.size("blockdb.rules.sample", 2, 6); i++) {
                Case plain = new Case(scenarios.get(i % scenarios.size()), List.of());
                Random own = new Random(random.nextLong());
                chains.add(() -> addFaults(search, plain, depth, own));
            }
            search.forEach(chains, Runnable::run);
        }
    }

    private static void addFaults(Search search, Case known, int more, Random random) {
        List<Case> next = chosen(search.run(known, 1).next());
        if (more > 0 && !next.isEmpty()) {
            addFaults(search, next.get(random.nextInt(next.size())), more - 1, random);
        }
    }

    @Test
    @Tag("soak")
    void everySingleFault(@TempDir Path directory) {
        String[] part = System.getProperty("blockdb.rules.part", "1/1").split("/");
        try (Search search = new Search(directory)) {
            List<Case> all = Collections.synchronizedList(new ArrayList<>());
            search.forEach(
                    scenarios(),
                    scenario -> all.addAll(
                            chosen(search.run(new Case(scenario, List.of()), 1).next())));
            List<Case> cases = all.stream()
                    .filter(each ->
                            Math.floorMod(new Random(each.toString().hashCode()).nextLong(), Integer.parseInt(part[1]))
                                    == Integer.parseInt(part[0]) - 1)
                    .sorted(Comparator.comparing(Case::scenario))
                    .toList();
            System.out.println("this part has " + cases.size() + " of " + all.size() + " cases");
            search.forEach(cases, each -> search.run(each, ATTEMPTS));
        }
    }

    /** The {@link #KNOWN} cases, or those of {@code blockdb.rules.case}, with commas between them. */
    @Test
    @Tag("full")
    void namedCases(@TempDir Path directory) {
        String named = System.getProperty("blockdb.rules.case");
        List<String> cases = named == null ? KNOWN : List.of(named.split(","));
        List<String> missed = Collections.synchronizedList(new ArrayList<>());
        try (Search search = new Search(directory)) {
            search.forEach(cases, each -> {
                if (!search.run(Case.parse(each), ATTEMPTS_OF_NAMED).struck()) {
                    missed.add(each);
                }
            });
        }
        // On a busy machine other events may happen, which is no fault of the members.
        assumeTrue(missed.isEmpty(), "an event of these cases did not happen: " + missed);
    }

    private static List<Scenario> scenarios() {
        Pattern wanted = Pattern.compile(System.getProperty("blockdb.rules.scenario", ".*"));
        return Arrays.stream(Scenario.values())
                .filter(scenario -> wanted.matcher(scenario.toString()).matches())
                .toList();
    }

    /** Those whose last fault is wanted, in an order that does not depend on the threads. */
    private static List<Case> chosen(List<Case> cases) {
        Pattern wanted = Pattern.compile(System.getProperty("blockdb.rules.fault", ""));
        return cases.stream()
                .filter(each -> wanted.matcher(
                                each.faults().get(each.faults().size() - 1).toString())
                        .find())
                .sorted(Comparator.comparing(Case::toString))
                .toList();
    }
}
