package io.blockdb.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class WatchdogTest {
    private final List<String> done = new ArrayList<>();

    private Watchdog watchdog(int seconds) {
        return new Watchdog("c", Duration.ofSeconds(seconds), () -> done.add("reconnect"), () -> {
            done.add("restart");
            throw new IOException("a remedy may fail");
        });
    }

    private static void stall(Watchdog watchdog, int seconds) {
        LongStream.rangeClosed(0, seconds).forEach(second -> watchdog.look(1000 * second));
    }

    @Test
    void reconnectsFirstAndRestartsIfThatDoesNotHelp() {
        Watchdog watchdog = watchdog(20);

        stall(watchdog, 65);

        assertEquals(List.of("reconnect", "restart", "reconnect"), done);
        assertEquals(2, watchdog.reconnects());
        assertEquals(1, watchdog.restarts());
    }

    @Test
    void progressMakesItBeginAgain() {
        Watchdog watchdog = watchdog(20);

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
