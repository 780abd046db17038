package io.blockdb.db.duty;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.db.DutyStatus.State;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The rules of all duties, with a clock that only the test moves. */
@Timeout(120)
class DutyTest {
    private static final Duty.Step FAILS = () -> {
        throw new IOException("the disk\nis gone");
    };

    private final AtomicLong micros = new AtomicLong(1);
    private final AtomicInteger steps = new AtomicInteger();
    private final AtomicReference<Duty.Step> next = new AtomicReference<>(() -> StepResult.DONE);
    private final Semaphore entered = new Semaphore(0);
    private final Semaphore release = new Semaphore(0);
    private final Duties duties = new Duties();
    private final Duty duty = add("tried", () -> {
        steps.incrementAndGet();
        return next.get().run();
    });

    private Duty add(String name, Duty.Step step) {
        return duties.add(new Duty(name, "trying", step, micros::get));
    }

    private StepResult hang() {
        entered.release();
        release.acquireUninterruptibly();
        return StepResult.DONE;
    }

    private void pass(Duration time) {
        micros.addAndGet(time.toNanos() / 1000);
    }

    private State stateAfter(Duty.Step step) {
        next.set(step);
        duty.attempt();
        return duty.status().state();
    }

    @AfterEach
    void stop() {
        release.release(100);
        duties.stop();
    }

    @Test
    void oneFailureAlarmsNobodyAndTheSecondDoes() {
        List<Throwable> told = new ArrayList<>();
        duty.whenFailing(told::add);
        assertEquals(State.RETRYING, stateAfter(FAILS));
        assertNull(duty.problem());
        assertEquals(List.of(), told);

        pass(Duration.ofSeconds(1));
        assertEquals(State.FAILING, stateAfter(FAILS));
        assertEquals("trying keeps failing: the disk is gone", duty.problem());
        assertEquals(1, told.size());
        assertEquals(0, duty.status().lastSuccess());

        pass(Duration.ofSeconds(2));
        assertEquals(State.IDLE, stateAfter(() -> StepResult.DONE));
        assertEquals(micros.get(), duty.status().lastSuccess());
        assertEquals("the disk is gone", duty.status().error());
        assertEquals(State.RETRYING, stateAfter(FAILS));
    }

    @Test
    void thePauseDoublesUpToItsLimitAndIsShortWhileSomebodyWaits() {
        AtomicBoolean waits = new AtomicBoolean();
        duty.awaitedWhen(waits::get);
        next.set(FAILS);
        List<Integer> seconds = new ArrayList<>();
        for (int second = 0; second < 95; second++, pass(Duration.ofSeconds(1))) {
            waits.set(second > 92);
            int before = steps.get();
            duty.attempt();
            if (steps.get() > before) {
                seconds.add(second);
            }
        }
        assertEquals(List.of(0, 1, 3, 7, 15, 31, 61, 91, 93, 94), seconds);
    }

    @Test
    void noThrowableEndsADuty() throws InterruptedException {
        next.set(() -> switch (steps.get()) {
            case 1 -> throw new StackOverflowError();
            case 2 -> throw new IllegalStateException();
            case 3 -> throw new NoSuchFileException("a/b");
            default -> hang();
        });
        duty.retryAfter(Duration.ZERO, Duration.ZERO).start();
        duty.wake();
        entered.acquire();
        assertEquals("trying keeps failing: java.nio.file.NoSuchFileException: a/b", duty.problem());
    }

    @Test
    void aStepThatHangsShowsAndHoldsUpNoOtherDuty() throws InterruptedException {
        next.set(this::hang);
        duty.start();
        duty.wake();
        entered.acquire();
        pass(Duration.ofMinutes(9));
        duty.progress();
        pass(Duration.ofMinutes(9));
        assertEquals(State.WORKING, duty.status().state());
        pass(Duration.ofMinutes(2));
        assertEquals("trying hangs: a step has shown no progress for 660 s", duty.problem());

        Semaphore done = new Semaphore(0);
        add("other", () -> {
                    done.release();
                    return StepResult.DONE;
                })
                .every(Duration.ofMillis(1))
                .start();
        done.acquire(3);
    }

    @Test
    void aDutyThatGetsNoSharedThreadIsOverdue() throws InterruptedException {
        ScheduledExecutorService thread = Duty.sharedThread("test");
        try {
            Duty first = add("first", this::hang);
            Duty.start("first", thread, List.of(first));
            first.wake();
            entered.acquire();
            Duty.start("second", thread, List.of(duty.every(Duration.ofMillis(1))));
            assertEquals(State.IDLE, duty.status().state());
            pass(Duration.ofMinutes(11));
            assertEquals(State.OVERDUE, duty.status().state());
        } finally {
            duties.interrupt();
            thread.shutdown();
        }
    }

    @Test
    void aDutyThatNeverCatchesUpIsOverdueButOneThatRestsIsNot() {
        duty.overdueAfter(Duration.ofHours(1));
        assertEquals(State.IDLE, stateAfter(() -> StepResult.DONE));
        pass(Duration.ofDays(9));
        assertEquals(State.IDLE, duty.status().state());
        assertEquals(State.WORKING, stateAfter(() -> StepResult.MORE));
        pass(Duration.ofMinutes(61));
        assertEquals(State.OVERDUE, stateAfter(() -> StepResult.MORE));
        assertEquals(State.IDLE, stateAfter(() -> StepResult.DONE));
    }

    @Test
    void standbyPauseAndStopAreNoSuccess() {
        assertEquals(State.OFF, duty.status().state());
        assertEquals(State.STANDBY, stateAfter(() -> StepResult.STANDBY));
        assertNull(duty.problem());
        assertEquals(State.PAUSED, stateAfter(() -> StepResult.paused("no room")));
        assertEquals("trying is paused: no room", duty.problem());
        assertEquals(State.STOPPED, stateAfter(() -> StepResult.stopped("wrong bucket")));
        assertEquals(State.STOPPED, stateAfter(() -> StepResult.DONE));
        assertEquals(3, steps.get());
        assertEquals(0, duty.status().lastSuccess());
    }

    @Test
    void aBacklogThatCannotBeCountedIsUnknown() {
        duty.behind("blocks", () -> {
            throw new IOException("unreadable");
        });
        assertEquals(-1, duty.status().behind());
    }

    @Test
    void stoppingWaitsForTheStepAndEndsItsThrottle() throws InterruptedException {
        AtomicBoolean ended = new AtomicBoolean();
        next.set(() -> {
            try {
                entered.release();
                duty.throttle(Duration.ofDays(1));
                return StepResult.MORE;
            } finally {
                ended.set(true);
            }
        });
        Duty last = add("last", () -> StepResult.DONE).stoppedByOwner();
        duty.start();
        duty.wake();
        entered.acquire();
        duties.stop();
        assertTrue(ended.get());
        assertNull(duty.failure());
        assertFalse(last.isCancelled());
        assertFalse(duty.attempt());
        assertEquals(1, steps.get());
    }

    @Test
    void aNameIsListedOnce() {
        assertThrows(IllegalArgumentException.class, () -> add("tried", () -> StepResult.DONE));
    }
}
