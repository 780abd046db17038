package io.blockdb.raft.rules;

import io.blockdb.testing.Sample;
import io.blockdb.testing.Seed;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** No fault makes a member violate a {@link Rule}. docs/internals/testing.md lists the properties that choose cases. */
@ExtendWith(HookingClassLoader.WithHooks.class)
@Tag("gate")
final class RaftRulesTest {
    /** A case whose event does not happen is tried again. */
    private static final int ATTEMPTS = 2;

    private static final int ATTEMPTS_OF_NAMED = 10;

    /** Each of these has shown a fault of BlockDB or Ratis, or interrupts a replacement. */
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
            // A new leader waits for ever for its first answer.
            "election+break:append-answer@f2#1",
            // A new member does not vote before it hears that it was added.
            "add-one-down+restart:log-sync@leader#1",
            // The next leader finds a joint list that is not committed, in the first step and in the second.
            "replace-machine+restart:log-sync@leader#1",
            "replace-disk+restart:log-sync@leader#3",
            // All members lose their power between the steps.
            "replace-disk+blackout:append@f2#1",
            "shards-replace");

    /** The cases of the gate. Each fails if the guard that its comment names is taken out. */
    private static List<String> fixedCases(Rule rule) {
        return switch (rule) {
            // AppendQueue holds back the answer to a repeated entry until its sync.
            case CONFIRMED_IS_DURABLE -> List.of("write-one-down+hold:log-sync@f1#1");
            // LogSegments keeps a log that leads to the ledger's last entry.
            case CONFIRMED_STAYS -> List.of("write-one-down+power:append@f1#2");
            // VoteHandler compares the log of an unknown candidate.
            case VOTE_RESPECTS_CONFIRMED -> List.of("removed-candidate");
            // PatchedRpc syncs a vote before it is sent.
            case TERM_IS_DURABLE -> List.of("split-vote");
            // VoteHandler demands a new term of an unknown candidate.
            case ONE_VOTE -> List.of("split-vote");
            // Ratis demands more than half of the votes.
            case ONE_LEADER -> List.of("split-vote");
            // Ratis counts the leader's own copy only after its sync.
            case COMMIT_IS_DURABLE -> List.of("write-one-down+hold:log-sync@leader#1");
            // Membership changes one id at a time.
            case MAJORITIES_OVERLAP -> List.of("replace-machine", "replace-disk");
            // Ratis lets a follower commit only if its log matches the leader's.
            case ONE_HISTORY -> List.of("return");
            // Ratis compares the log of a known candidate.
            case LEADER_HAS_COMMITTED -> List.of("stale-candidate");
            // A member that fetches blocks gives up its open proposals.
            case WRITTEN_ONCE -> List.of("transfer");
            // ReadIndex waits for a majority.
            case READ_IS_CURRENT -> List.of("stale-read");
            // LogCopies sets a log aside before it deletes its files.
            case STARTS_AGAIN -> List.of("remove+restart:log-delete@new#1");
            // ReplicationGroup ends a handover that has failed at once.
            case PROGRESS -> List.of("handover+break:nominate@f1#1");
            // FollowerAppender sleeps while it has no call to the follower.
            case NO_SPINNING -> List.of("write-one-down+hold:log-sync@f1#1");
        };
    }

    @Test
    void aFixedCaseForEachRule(@TempDir Path directory) {
        Map<Case, Set<Rule>> cases = new LinkedHashMap<>();
        for (Rule rule : Rule.values()) {
            fixedCases(rule)
                    .forEach(each -> cases.computeIfAbsent(Case.parse(each), unused -> EnumSet.noneOf(Rule.class))
                            .add(rule));
        }
        try (Search search = new Search(directory)) {
            search.forEach(List.copyOf(cases.keySet()), each -> {
                Set<Rule> checked = runToItsEvents(search, each).checked();
                if (!checked.containsAll(cases.get(each))) {
                    search.reject(each, "is for " + cases.get(each) + ", but has checked only " + checked);
                }
            });
        }
    }

    private static Search.Result runToItsEvents(Search search, Case wanted) {
        Search.Result result = search.run(wanted, ATTEMPTS_OF_NAMED);
        if (!result.missed().isEmpty()) {
            search.reject(wanted, "has missed an event in " + ATTEMPTS_OF_NAMED + " runs, last " + result.missed());
        }
        return result;
    }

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
                chains.add(() -> addFaults(search, runToItsEvents(search, plain), depth, own));
            }
            search.forEach(chains, Runnable::run);
        }
    }

    /** Some events happen only in some runs. A case that misses its event does not count, so another one is drawn. */
    private static void addFaults(Search search, Search.Result known, int more, Random random) {
        List<Case> next = chosen(known.next());
        for (int draws = 1; more > 0 && !next.isEmpty(); draws++) {
            Case drawn = next.get(random.nextInt(next.size()));
            Search.Result result = search.run(drawn, 1);
            if (result.missed().isEmpty()) {
                addFaults(search, result, more - 1, random);
                return;
            }
            if (draws == ATTEMPTS_OF_NAMED) {
                // The first fault of a pair may have struck at a rare event. Its own case has passed then.
                if (drawn.faults().size() == 1) {
                    search.reject(drawn, "is the last of " + draws + " cases that have all missed their events");
                }
                return;
            }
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
                    scenario -> all.addAll(chosen(runToItsEvents(search, new Case(scenario, List.of()))
                            .next())));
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
        try (Search search = new Search(directory)) {
            search.forEach(cases, each -> runToItsEvents(search, Case.parse(each)));
        }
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
