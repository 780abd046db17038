package io.blockdb.raft.clock;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Which clock a member follows. Times are seconds from the true time, and the first clock is the member's own. */
class AgreedClockTest {
    private static final long SECOND = 1_000_000;
    private static final long EPOCH = 1_800_000_000 * SECOND;

    private final long begun = System.nanoTime();
    private long ownSeconds;
    private final AgreedClock clock = new AgreedClock(() -> trueTime(System.nanoTime()) + ownSeconds * SECOND);

    private long trueTime(long nanos) {
        return EPOCH + TimeUnit.NANOSECONDS.toMicros(nanos - begun);
    }

    private void vote(int members, String clocks, @Nullable Long agreed, long block) {
        long nanos = System.nanoTime();
        long now = trueTime(nanos);
        List<ClockReading> readings = new ArrayList<>();
        for (String seconds : clocks.split(" ", -1)) {
            long time = now + Long.parseLong(seconds) * SECOND;
            readings.add(new ClockReading(
                    "m" + readings.size(),
                    time,
                    time,
                    agreed == null ? null : now + agreed * SECOND,
                    now + block * SECOND));
        }
        ownSeconds = (readings.get(0).earliest() - now) / SECOND;
        clock.vote(readings, nanos, members, SECOND);
    }

    private void assertTime(long seconds) {
        long before = trueTime(System.nanoTime());
        long time = clock.micros() - seconds * SECOND;
        assertTrue(time >= before - 1 && time <= trueTime(System.nanoTime()), () -> "off by " + (time - before));
    }

    @ParameterizedTest
    @CsvSource({"3, 0 0 7200, 0", "3, 7200 0 0, 0", "3, -7200 0 0, 0", "3, 1 0, 1", "5, 99 99 0 0 0, 0", "1, 50, 50"})
    void theMajorityDecides(int members, String clocks, long time) {
        vote(members, clocks, -500L, -500);

        assertTime(time);
        assertEquals("", clock.refusal());
        assertNull(clock.doubt());
        assertEquals(time == ownSeconds, clock.deviation().isEmpty());
    }

    @ParameterizedTest
    @CsvSource({
        "3, 0 7200, 0, -90000, 0",
        "3, 7200 0, 0, -90000, 0",
        "3, -7200 0, 0, -7300, 0",
        "3, 5 0, 0, -60, 0",
        "5, 99 99 0, 0, -60, 0",
        "3, 3600 0, , -60, 0",
        "3, -3600 0, , -60, 0",
        "5, 3600 0 0, , -60, 0",
        "3, 3 0, , -90000, 3"
    })
    void withoutAMajorityTheLastAgreedTimeDecidesAndErasuresPause(
            int members, String clocks, @Nullable Long agreed, long block, long time) {
        vote(members, clocks, agreed, block);

        assertTime(time);
        assertEquals("", clock.refusal());
        assertNotNull(clock.doubt());
    }

    @ParameterizedTest
    @CsvSource({"600 7200, 0, -60", "0 -7200, , -90000", "0 7200, , -90000", "0 -600, , -700", "0 7200 -7200, , -90000"
    })
    void ifNothingShowsTheRightClockWritesAreRefused(String clocks, @Nullable Long agreed, long block) {
        vote(3, clocks, agreed, block);

        assertTrue(clock.refusal().matches("the time is not known.*m0 says .*m1 says .*"), clock::refusal);
        vote(3, "0 0", agreed, block);
        assertEquals("", clock.refusal());
    }

    @Test
    void aMinorityChangesNothing() {
        vote(3, "7200", null, 7200);
        assertFalse(clock.isSet());
        assertFalse(clock.refusal().isEmpty());

        vote(3, "7200 0 0", null, 0);
        vote(3, "7200", 0L, 0);
        assertTime(0);
    }

    @Test
    void aJumpBetweenTwoVotesIsNotFollowed() {
        vote(3, "0 0 0", null, 0);
        ownSeconds = 7200;
        assertTime(0);

        vote(3, "7200 0 0", 0L, 0);
        ownSeconds = 0;
        assertTime(0);
    }

    @Test
    void aSlowAnswerIsNoDifference() {
        clock.vote(
                List.of(
                        new ClockReading("a", EPOCH, EPOCH, null, 0),
                        new ClockReading("b", EPOCH - 2 * SECOND, EPOCH, null, 0)),
                begun,
                3,
                1);

        assertNull(clock.doubt());
        assertEquals("", clock.deviation());
    }
}
