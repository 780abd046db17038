package io.blockdb.raft.generations;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Which generation goes on. The test moves the clocks, and carries the reports. */
class GenerationArbiterTest {
    private static final long OLD = 1_000_000;
    private static final long YEAR = 365L * 86_400_000;

    private long now = OLD;
    private final GenerationArbiter a = member(OLD, 0, 0);
    private final GenerationArbiter b = member(OLD, 0, 0);

    private GenerationArbiter member(long generation, long servedAt, long clockOffset) {
        return new GenerationArbiter(
                new GenerationFile(generation, servedAt, List.of()), "host:1", () -> now + clockOffset, () -> now);
    }

    private GenerationArbiter form() {
        return member(now, 0, 0);
    }

    /** Lets time pass in which only some members serve. */
    private void pass(int seconds, GenerationArbiter... serving) {
        for (int i = 0; i < seconds; i++) {
            now += 1000;
            Stream.concat(Stream.of(a, b), Stream.of(serving))
                    .forEach(each -> each.observe(List.of(serving).contains(each)));
        }
    }

    private static void meet(GenerationArbiter one, GenerationArbiter other) {
        one.hear(other.report());
        other.hear(one.report());
        one.hear(other.report());
    }

    private static void assertVerdicts(String expected, GenerationArbiter... members) {
        assertEquals(
                expected,
                Stream.of(members)
                        .map(each -> each.report().rivals().get(0).verdict().name())
                        .collect(Collectors.joining(" ")));
    }

    @ParameterizedTest
    @ValueSource(longs = {0, YEAR})
    void aServingMajorityGoesOnWhateverTheClockOfTheCopySays(long offset) {
        pass(10, a, b);
        GenerationArbiter copy = member(now + offset, 0, offset);
        pass(100, a, b, copy);
        meet(a, copy);
        assertVerdicts("WON LOST", a, copy);
        assertNull(a.obstacle());
    }

    @Test
    void onlyAMajorityConfirmsThatItWasReplaced() {
        pass(10, a, b);
        pass(2);
        GenerationArbiter next = form();
        meet(a, next);
        a.count(List.of(), 3);
        pass(1, a);
        assertVerdicts("REPLACED OPEN", a, next);
        meet(a, b);
        a.count(List.of(b.report()), 3);
        meet(a, next);
        assertVerdicts("LOST WON", a, next);
    }

    @Test
    void aMemberThatWasCutOffDoesNotStopTheOthers() {
        pass(10, a, b);
        pass(60, a);
        meet(b, form());
        assertNotNull(b.obstacle());
        pass(60, a);
        meet(a, b);
        assertVerdicts("WON WON", a, b);
    }

    @Test
    void anElectionAndARollingRestartAreNoBreak() {
        pass(10, a, b);
        GenerationArbiter copy = form();
        GenerationArbiter restarted = member(OLD, now, 0);
        pass(60, a, restarted);
        meet(a, restarted);
        restarted.observe(false);
        pass(5);
        meet(restarted, copy);
        assertVerdicts("OPEN OPEN", restarted, copy);
        pass(1, restarted);
        assertVerdicts("WON", restarted);
    }

    @Test
    void aMajorityThatServedAndThenStoppedIsDisputed() {
        pass(10, a, b);
        GenerationArbiter next = form();
        pass(10, a, b);
        GenerationArbiter restarted = member(OLD, now, 0);
        pass(60);
        restarted.hear(next.report());
        meet(a, next);
        assertVerdicts("DISPUTED DISPUTED DISPUTED", a, restarted, next);
    }

    @Test
    void aMajorityThatReturnedUnnoticedWaitsForTheChoice(@TempDir Path raft) throws IOException {
        pass(10, a, b);
        pass(60);
        GenerationArbiter next = form();
        pass(60, a, b, next);
        meet(a, next);
        assertVerdicts("DISPUTED DISPUTED", a, next);

        new GenerationFile(OLD, now, a.report().rivals()).write(raft);
        GenerationFile choice = Objects.requireNonNull(GenerationFile.read(raft).chosen());
        GenerationArbiter chosen = new GenerationArbiter(choice, "host:1", () -> now, () -> now);
        meet(chosen, b);
        meet(b, next);
        assertVerdicts("CHOSEN REJECTED", b, next);
    }
}
