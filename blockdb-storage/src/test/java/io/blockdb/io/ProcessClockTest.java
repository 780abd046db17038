package io.blockdb.io;

import static io.blockdb.io.FakeMachine.DAY;
import static io.blockdb.io.FakeMachine.HOUR;
import static io.blockdb.io.FakeMachine.MINUTE;
import static io.blockdb.io.FakeMachine.SECOND;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import org.junit.jupiter.api.Test;

/** Which steps of the machine's clock the process clock applies, and when. */
class ProcessClockTest {
    private final FakeMachine machine = new FakeMachine();
    private final ProcessClock clock = new ProcessClock(machine);

    @Test
    void followsSmallStepsAtOnce() {
        for (long step : new long[] {SECOND / 2, -SECOND / 2, 9 * SECOND, -9 * SECOND, 8 * SECOND, 8 * SECOND}) {
            machine.real += MINUTE;
            machine.error += step;
            assertEquals(machine.wallMicros(), clock.micros());
        }
    }

    @Test
    void worksWhileTheClockIsWrong() {
        for (long jump : new long[] {HOUR, -HOUR, 400 * DAY, -10_000 * DAY, 11 * SECOND, -11 * SECOND}) {
            machine.error = jump;
            for (int minute = 0; minute < 9; minute++) {
                assertEquals(machine.real, clock.micros());
                assertEquals(jump, clock.jumpMicros());
                machine.real += MINUTE;
            }
            machine.error = 0;
            assertEquals(machine.real, clock.micros());
            assertEquals(0, clock.jumpMicros());
            machine.real += HOUR;
            assertEquals(machine.real, clock.micros());
        }
    }

    @Test
    void followsAJumpThatLasts() {
        machine.error = HOUR;
        assertEquals(machine.real, clock.micros());
        machine.real += 10 * MINUTE;
        assertEquals(machine.real + HOUR, clock.micros());
        machine.real += SECOND;
        assertEquals(machine.real + HOUR, clock.micros());
    }

    @Test
    void followsAJumpThatIsAcceptedButNotTheNextOne() {
        machine.error = HOUR;
        assertEquals(HOUR, clock.jumpMicros());
        clock.acceptJump();
        assertEquals(machine.real + HOUR, clock.micros());
        assertEquals(0, clock.jumpMicros());

        machine.error = DAY;
        clock.acceptJump();
        assertEquals(machine.real + HOUR, clock.micros());
    }

    @Test
    void waitsAgainWhenTheClockJumpsAgain() {
        machine.error = HOUR;
        assertEquals(machine.real, clock.micros());
        machine.real += 9 * MINUTE;
        machine.error = 2 * HOUR;
        assertEquals(machine.real, clock.micros());
        machine.real += 9 * MINUTE;
        assertEquals(machine.real, clock.micros());
        machine.real += MINUTE;
        assertEquals(machine.real + 2 * HOUR, clock.micros());
    }

    @Test
    void followsAtOnceAfterTheMachineSlept() {
        machine.real += 8 * HOUR;
        machine.slept += 8 * HOUR;
        assertEquals(machine.real, clock.micros());
        // The sleep is applied even during a jump, which itself is not.
        machine.error = DAY;
        assertEquals(machine.real, clock.micros());
        machine.real += HOUR;
        machine.slept += HOUR;
        assertEquals(machine.real, clock.micros());
    }

    @Test
    void doesNotCompareClocksThatWereReadFarApart() {
        // The thread is paused for an hour between reading the two clocks.
        long[] stopped = {0};
        ProcessClock interrupted = new ProcessClock(new MachineClocks() {
            @Override
            public long wallMicros() {
                return machine.wallMicros();
            }

            @Override
            public long nanoTime() {
                long nanos = machine.nanoTime();
                machine.real += stopped[0];
                stopped[0] = 0;
                return nanos;
            }

            @Override
            public long sleptNanos() {
                return 0;
            }
        });
        machine.real += MINUTE;
        stopped[0] = HOUR;
        assertEquals(machine.real, interrupted.micros());
        assertEquals(machine.real, interrupted.micros());
    }

    /** The machine may have been paused since this JVM started, so the clock of the process may be ignoring a jump. */
    @Test
    void theMachinesOwnClocksAgree() throws IOException {
        Environment.Clock system = Environment.system().clock();
        long withJump = system.jumpMicros() + system.micros();
        assertTrue(Math.abs(withJump - System.currentTimeMillis() * 1000) < MINUTE);
        assertEquals(0, new ProcessClock(MachineClocks.SYSTEM).jumpMicros());

        long before = System.nanoTime();
        long nanos = system.nanos();
        assertTrue(nanos - before >= 0 && System.nanoTime() - nanos >= 0);
    }
}
