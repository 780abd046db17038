package io.blockdb.raft.recovery;

import static io.blockdb.raft.recovery.FoundWrites.NONE;
import static io.blockdb.raft.recovery.FoundWrites.SOME;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import io.blockdb.io.DiskFileSystem;
import io.blockdb.raft.recovery.GenerationReport.Rival;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which generation goes on. The test says what the ledgers hold, and carries the reports. */
class GenerationArbiterTest {
    private static final long OLD = 1_000;
    private static final long NEW = 2_000;

    private final GenerationArbiter older = member(OLD);
    private final GenerationArbiter newer = member(NEW);

    private static GenerationArbiter member(long generation) {
        return new GenerationArbiter(new GenerationFile(generation, List.of()), "host:1");
    }

    @BeforeEach
    void introduce() {
        meet(older, newer);
    }

    private static void meet(GenerationArbiter one, GenerationArbiter other) {
        one.hear(other.report(0));
        other.hear(one.report(0));
        one.hear(other.report(0));
    }

    /** Both sides compare the ledgers, and then meet. */
    private void compare(FoundWrites ofOlder, FoundWrites ofNewer) {
        older.judge(NEW, ofOlder, ofNewer, older.obstacle() != null);
        newer.judge(OLD, ofOlder, ofNewer, newer.obstacle() != null);
        meet(older, newer);
    }

    private static void assertVerdicts(String expected, GenerationArbiter... members) {
        assertEquals(
                expected,
                Stream.of(members)
                        .map(each -> each.verdict(OLD + NEW - each.generation()).name())
                        .collect(Collectors.joining(" ")));
    }

    @ParameterizedTest
    @CsvSource({
        "NONE, SOME, REPLACED OPEN, LOST WON",
        "UNKNOWN, SOME, REPLACED OPEN, REPLACED OPEN",
        "SOME, SOME, DISPUTED DISPUTED, DISPUTED DISPUTED",
        "NONE, NONE, OPEN REPLACED, WON LOST",
        "UNKNOWN, NONE, OPEN REPLACED, WON LOST",
        "SOME, NONE, OPEN REPLACED, WON LOST",
        "NONE, UNKNOWN, OPEN OPEN, OPEN OPEN",
        "UNKNOWN, UNKNOWN, OPEN OPEN, OPEN OPEN",
        "SOME, UNKNOWN, OPEN OPEN, OPEN OPEN"
    })
    void theLedgersDecide(FoundWrites ofOlder, FoundWrites ofNewer, String atFirst, String atLast) {
        compare(ofOlder, ofNewer);
        assertVerdicts(atFirst, older, newer);
        for (int i = 0; i < GenerationArbiter.WINS_TO_TELL; i++) {
            compare(ofOlder, ofNewer);
        }
        assertVerdicts(atLast, older, newer);
    }

    @Test
    void aWriteJustBeforeTheOlderGenerationPausesLeavesBothDisputed() {
        compare(NONE, SOME);
        compare(SOME, SOME);
        assertVerdicts("DISPUTED DISPUTED", older, newer);
    }

    @Test
    void aNewerGenerationWinsIfItsFirstWriteRacesWithTheComparison() {
        compare(NONE, NONE);
        compare(NONE, SOME);
        assertVerdicts("REPLACED REPLACED", older, newer);
        older.judge(NEW, NONE, SOME, true);
        meet(older, newer);
        assertVerdicts("LOST WON", older, newer);
        assertNull(newer.obstacle());
    }

    @Test
    void aGenerationThatNeverComparesLearnsFromTheWinnerThatItLost() {
        for (int i = 0; i < GenerationArbiter.WINS_TO_TELL; i++) {
            assertVerdicts("OPEN OPEN", older, newer);
            newer.judge(OLD, NONE, SOME, false);
            meet(older, newer);
        }
        assertVerdicts("LOST WON", older, newer);
    }

    @ParameterizedTest
    @CsvSource({
        "REPLACED, OPEN OPEN",
        "DISPUTED, OPEN OPEN",
        "WON, OPEN OPEN",
        "LOST, LOST WON",
        "CHOSEN, CHOSEN REJECTED"
    })
    void release02VerdictsBasedOnServiceTimeStopNoGeneration(GenerationVerdict said, String expected) {
        GenerationReport report =
                new GenerationReport(OLD, "host:2", 0, 0, List.of(new Rival(NEW, "host:1", NEW, said)));
        older.hear(report);
        newer.hear(report);
        assertVerdicts(expected, older, newer);
    }

    @ParameterizedTest
    @CsvSource({"SOME", "UNKNOWN"})
    void theOperatorChoosesOnOneMemberOfASideThatHasPaused(FoundWrites ofOlder, @TempDir Path raft) throws IOException {
        compare(ofOlder, SOME);
        new GenerationFile(OLD, older.report(0).rivals()).write(new DiskFileSystem(), raft);
        GenerationFile choice = Objects.requireNonNull(
                GenerationFile.read(new DiskFileSystem(), raft).chosen());

        meet(new GenerationArbiter(choice, "host:2"), older);
        meet(older, newer);
        assertVerdicts("CHOSEN REJECTED", older, newer);
    }

    @Test
    void theFileOfReleaseZeroTwoIsRead(@TempDir Path raft) throws IOException {
        Files.writeString(raft.resolve(GenerationFile.NAME), "1000 1234\n2000 host:1 2001 DISPUTED\n");
        assertVerdicts("DISPUTED", new GenerationArbiter(GenerationFile.read(new DiskFileSystem(), raft), "host:2"));
    }
}
