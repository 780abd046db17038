package io.blockdb.raft.writes;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.api.Test;

class GroupLingerTest {
    private static final long ROUND = 1_000;

    private long now;
    private final GroupLinger linger = new GroupLinger(() -> now);

    /** Many rounds, after each of which the writers take some time to come back. */
    private void rounds(int writers, long pause) {
        for (int round = 0; round < 20; round++) {
            linger.answering(writers, ROUND);
            now += pause;
            for (int i = 0; i < writers; i++) {
                linger.batchArrived();
            }
        }
    }

    @Test
    void waitsUntilPromptWritersAreBack() {
        rounds(2, 10);
        linger.answering(2, ROUND);
        linger.batchArrived();
        assertEquals(ROUND, linger.nanosLeft());
        linger.batchArrived();
        assertEquals(0, linger.nanosLeft());
    }

    @Test
    void aSingleWriterNeverWaits() {
        rounds(1, 10);
        assertEquals(0, linger.nanosLeft());
    }

    @Test
    void stopsWaitingForWritersThatHaveBecomeSlow() {
        rounds(2, 10);
        rounds(2, ROUND);
        linger.answering(2, ROUND);
        assertEquals(0, linger.nanosLeft());
    }

    @Test
    void theWaitIsShortEvenAfterALongRound() {
        rounds(2, 10);
        linger.answering(2, 1_000 * GroupLinger.NANOS_MAX);
        assertEquals(GroupLinger.NANOS_MAX, linger.nanosLeft());
        now += GroupLinger.NANOS_MAX;
        assertEquals(0, linger.nanosLeft());
    }
}
