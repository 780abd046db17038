package io.blockdb.raft.health;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class StallWatchdogTest {
    private final List<String> done = new ArrayList<>();

    private StallWatchdog watchdog(int seconds) {
        return new StallWatchdog("c", Duration.ofSeconds(seconds), () -> done.add("reconnect"), () -> {
            done.add("restart");
            throw new IOException("a remedy may fail");
        });
    }

    private static void stall(StallWatchdog watchdog, int seconds) {
        LongStream.rangeClosed(0, seconds).forEach(second -> watchdog.check(1000 * second));
    }

    @Test
    void reconnectsFirstAndRestartsIfThatDoesNotHelp() {
        StallWatchdog watchdog = watchdog(20);

        stall(watchdog, 65);

        assertEquals(List.of("reconnect", "restart", "reconnect"), done);
        assertEquals(2, watchdog.reconnects());
        assertEquals(1, watchdog.restarts());
    }

    @Test
    void progressResetsTheStallTimerAndTheEscalation() {
        StallWatchdog watchdog = watchdog(20);

        stall(watchdog, 39);
        stall(watchdog, 19);
        stall(watchdog, 20);

        assertEquals(List.of("reconnect", "reconnect"), done);
    }

    @Test
    void zeroSwitchesItOff() {
        stall(watchdog(0), 1000);

        assertEquals(List.of(), done);
    }
}
