package io.blockdb.db.duty;

import static io.blockdb.db.duty.SerialWorker.NEVER;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.db.DutyStatus;
import io.blockdb.db.DutyStatus.State;
import io.blockdb.io.Environment;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A background task. Health reports call it a duty. It repeatedly runs a {@link Step}, at an interval or when it is
 * woken.
 *
 * <p><b>Retries.</b> A step that throws anything is retried with capped exponential backoff. A single failure is not
 * reported as a problem. From the second consecutive failure, the task's state is failing.
 *
 * <p><b>State.</b> The thread that requests the status derives it from the current time, so a step that hangs is still
 * reported as stuck.
 *
 * <p>Tasks use the system clock, not the clock of a database's environment. Their threads wait in real time, and must
 * not advance a test's clock.
 *
 * <p>Threading: configure a task before it is registered or started. After that it is thread-safe, but only one thread
 * at a time may call {@link #attempt}.
 */
public final class Duty {
    private static final Logger LOG = LoggerFactory.getLogger(Duty.class);

    /** The system clock, which all background work uses instead of a database's possibly simulated clock. */
    public static final Environment.Clock MACHINE = Environment.system().clock();

    private static final int FAILURES_UNTIL_FAILING = 2;
    private static final int ERROR_LENGTH_MAX = 1000;

    private final String name;
    private final String work;
    private final Step step;
    private final Environment.Clock clock;
    private final CountDownLatch cancelled = new CountDownLatch(1);

    private long interval = NEVER;
    private long initialBackoffNanos = TimeUnit.SECONDS.toNanos(1);
    private long maxBackoffNanos = TimeUnit.SECONDS.toNanos(30);
    private long stuckAfter = TimeUnit.MINUTES.toNanos(10);
    private long overdueAfter = NEVER;
    private String unit = "";
    private Backlog backlog = () -> 0;
    private BooleanSupplier awaited = () -> false;
    private Consumer<Throwable> whenFailing = cause -> {};
    private boolean stoppedByOwner;
    private final List<Check> checks = new ArrayList<>();

    private volatile @Nullable SerialWorker worker;

    /** When the current step began or last reported progress, in monotonic nanoseconds. */
    private volatile long progressAt;

    /** The state in which the last step left the task. It is not updated while a step runs. */
    @GuardedBy("this")
    private State state = State.OFF;

    @GuardedBy("this")
    private boolean running;

    /** The time since which the task has been working or retrying without catching up, in monotonic nanoseconds. */
    @GuardedBy("this")
    private long busySince;

    /** The number of consecutive failed steps. */
    @GuardedBy("this")
    private int failures;

    /** The nanoseconds from the end of the last step to the next one, or {@code NEVER} if none is scheduled. */
    @GuardedBy("this")
    private long delay = NEVER;

    @GuardedBy("this")
    private long begunAt;

    @GuardedBy("this")
    private long endedAt;

    @GuardedBy("this")
    private long lastSuccess;

    @GuardedBy("this")
    private @Nullable String error;

    /** One unit of a background task's work. A step that may take minutes must call {@link #progress} regularly. */
    @FunctionalInterface
    public interface Step {
        StepResult run() throws IOException;
    }

    /**
     * Measures a background task's pending work, or returns {@link #UNKNOWN}. Status reports call it, so it must be
     * fast and must not wait for a step.
     */
    @FunctionalInterface
    public interface Backlog {
        long UNKNOWN = -1;

        long count() throws IOException;
    }

    private record Check(State state, Supplier<@Nullable String> reason) {}

    private record Finding(State state, @Nullable String error) {}

    /**
     * Creates a background task that is not started yet.
     *
     * @param name the task's stable identifier, such as {@code retention}
     * @param work a description for messages, such as "erasing old values"
     */
    public Duty(String name, String work, Step step) {
        this(name, work, step, MACHINE);
    }

    /** Creates a background task that measures time with the given clock, for example in a simulation. */
    public Duty(String name, String work, Step step, Environment.Clock clock) {
        this.name = name;
        this.work = work;
        this.step = step;
        this.clock = clock;
    }

    // ---- Configuration

    /**
     * Sets the interval between steps. Without one, a step runs only after {@link #wake}, or when the previous step has
     * requested it.
     */
    public Duty every(Duration time) {
        interval = TimeUnit.NANOSECONDS.convert(time);
        return this;
    }

    /** Sets the initial and the maximum backoff after a failed step. The defaults are 1 and 30 seconds. */
    public Duty retryAfter(Duration first, Duration longest) {
        maxBackoffNanos = longest.toNanos();
        initialBackoffNanos = Math.min(first.toNanos(), maxBackoffNanos);
        return this;
    }

    /**
     * Sets the test for whether a caller is waiting for this task. Such a caller must also call {@link #wake}. While a
     * caller waits, a failed step is retried after only the initial backoff. If the failed step took longer than that,
     * its duration is used instead, so that failing steps take at most half of the time.
     */
    public Duty awaitedWhen(BooleanSupplier isAwaited) {
        awaited = isAwaited;
        return this;
    }

    /** Sets the listener that is called for each failed step from the second consecutive failure on. */
    public Duty whenFailing(Consumer<Throwable> listener) {
        whenFailing = listener;
        return this;
    }

    /**
     * Sets how long a step may report no progress, or wait for a thread, before that is a problem. The default is 10
     * minutes.
     */
    public Duty stuckAfter(Duration time) {
        stuckAfter = time.toNanos();
        return this;
    }

    /** Makes the task report itself as overdue once it has worked for this long without catching up. */
    public Duty overdueAfter(Duration time) {
        overdueAfter = time.toNanos();
        return this;
    }

    /** Sets how the task's backlog is measured, and the unit in which status reports show it. */
    public Duty behind(String countedUnit, Backlog counter) {
        unit = countedUnit;
        backlog = counter;
        return this;
    }

    /**
     * Adds a health check for a problem that no step reports. While {@code reason} returns non-null, the task has the
     * state {@code found}, unless its steps already have a problem. Status reports call the supplier, so it must be
     * fast and must not block.
     */
    public Duty check(State found, Supplier<@Nullable String> reason) {
        checks.add(new Check(found, reason));
        return this;
    }

    /** Excludes this task from {@link Duties#stop}, because its owner stops it at another point of the shutdown. */
    public Duty stoppedByOwner() {
        stoppedByOwner = true;
        return this;
    }

    boolean isStoppedByOwner() {
        return stoppedByOwner;
    }

    String name() {
        return name;
    }

    // ---- Running

    /**
     * Starts the task on its own thread. The first step runs after the interval, or on {@link #wake}.
     *
     * @return false if the task was already started or cancelled
     */
    public boolean start() {
        return worker == null && start(name, null, List.of(this));
    }

    /**
     * Starts a group of background tasks that never run concurrently. The tasks run in list order, starting again from
     * the first whenever a task has more work. Waking or stopping one task does so for the whole group.
     *
     * @param shared an executor that is shared with other tasks, or null for a dedicated thread that is named after the
     *     group
     * @return false if the first task was already started or cancelled
     */
    public static boolean start(String group, @Nullable ScheduledExecutorService shared, List<Duty> duties) {
        Duty first = duties.get(0);
        synchronized (first.cancelled) {
            if (first.worker != null || first.isCancelled()) {
                return false;
            }
            SerialWorker common = new SerialWorker("blockdb-" + group, shared, first.clock, () -> turn(duties));
            common.wakeIn(duties.stream().mapToLong(Duty::enable).min().orElseThrow());
            duties.forEach(duty -> duty.worker = common);
            return true;
        }
    }

    /**
     * Returns a new single-threaded executor that background tasks can share. The caller shuts it down after stopping
     * them.
     */
    public static ScheduledExecutorService sharedThread(String name) {
        return SerialWorker.thread("blockdb-" + name);
    }

    private synchronized long enable() {
        state = State.IDLE;
        return interval;
    }

    private static long turn(List<Duty> duties) {
        for (Duty duty : duties) {
            if (duty.attempt()) {
                return 0;
            }
        }
        return duties.stream().mapToLong(Duty::remainingNanos).min().orElseThrow();
    }

    /**
     * Requests a step as soon as possible. This does not end the backoff after a failure, and does nothing before the
     * task is started.
     */
    public void wake() {
        SerialWorker started = worker;
        if (started != null) {
            started.wake();
        }
    }

    /**
     * Runs one step in the calling thread, unless the task is backing off, stopped or cancelled. A step of another task
     * may call this.
     *
     * @return whether the next step should run immediately
     */
    public boolean attempt() {
        if (!begin()) {
            return false;
        }
        try {
            return ended(step.run());
        } catch (Throwable e) {
            if (failed(e)) {
                whenFailing.accept(e);
            }
            return false;
        }
    }

    private synchronized boolean begin() {
        if (isCancelled() || state == State.STOPPED || (failures > 0 && remainingNanos() > 0)) {
            return false;
        }
        running = true;
        begunAt = clock.nanos();
        progressAt = begunAt;
        busySince = state == State.WORKING || failures > 0 ? busySince : begunAt;
        return true;
    }

    private synchronized long remainingNanos() {
        if (delay == NEVER) {
            return NEVER;
        }
        boolean hurry = failures > 0 && awaited.getAsBoolean();
        long wait = hurry ? Math.min(delay, Math.max(initialBackoffNanos, endedAt - begunAt)) : delay;
        return Math.max(0, wait - (clock.nanos() - endedAt));
    }

    private synchronized boolean ended(StepResult result) {
        State before = state;
        running = false;
        endedAt = clock.nanos();
        failures = 0;
        state = result.state();
        Duration requestedDelay = result.delay();
        delay = switch (state) {
            case STOPPED -> NEVER;
            case PAUSED -> requestedDelay == null ? Math.min(interval, maxBackoffNanos) : requestedDelay.toNanos();
            default -> requestedDelay == null ? interval : requestedDelay.toNanos();
        };
        if (result.reason() != null) {
            error = sanitise(result.reason());
            if (state != before) {
                LOG.warn("{}", status(new Finding(state, error), 0).problem());
            }
        } else if (state != State.STANDBY) {
            lastSuccess = clock.micros();
            if (before.isProblem() || before == State.RETRYING) {
                LOG.info("{} works again", work);
            }
        }
        return delay == 0;
    }

    /**
     * Records a failed step, and computes the backoff. Returns whether at least two consecutive steps have now failed.
     */
    private synchronized boolean failed(Throwable cause) {
        running = false;
        if (isCancelled()) {
            LOG.debug("{} was cancelled", work, cause);
            return false;
        }
        endedAt = clock.nanos();
        failures++;
        delay = failures == 1 ? initialBackoffNanos : Math.min(2 * delay, maxBackoffNanos);
        state = keepsFailing() ? State.FAILING : State.RETRYING;
        // The message of a JDK exception is often only a path, so include the class name for those.
        boolean messageSuffices = cause.getClass() == IOException.class
                || !cause.getClass().getName().startsWith("java.");
        error = sanitise(messageSuffices && cause.getMessage() != null ? cause.getMessage() : cause.toString());
        if (Integer.bitCount(failures) == 1) { // Log only the 1st, 2nd, 4th, 8th … failure.
            LOG.warn("{} failed and will be retried: {}", work, error, cause instanceof IOException ? null : cause);
        }
        return keepsFailing();
    }

    /** Replaces the control characters in a message, and truncates it, because it may quote a remote party. */
    private static String sanitise(String text) {
        String line = text.replaceAll("\\p{C}", " ");
        return line.length() <= ERROR_LENGTH_MAX ? line : line.substring(0, ERROR_LENGTH_MAX) + "...";
    }

    /** Reports that the current step is making progress, so that it is not considered stuck. */
    public void progress() {
        progressAt = clock.nanos();
    }

    /**
     * Sleeps within a step, to limit the task's rate. The call counts as progress.
     *
     * @throws CancellationException if the task is cancelled or the thread is interrupted
     */
    public void throttle(Duration time) {
        progress();
        try {
            if (cancelled.await(time.toNanos(), TimeUnit.NANOSECONDS)) {
                throw new CancellationException();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new CancellationException();
        }
    }

    // ---- Stopping

    /** Returns whether the task was cancelled, so that a running step should return as soon as it can. */
    public boolean isCancelled() {
        return cancelled.getCount() == 0;
    }

    /** Prevents any further step. A running step continues, and its failure is ignored. */
    public void cancel() {
        synchronized (cancelled) {
            cancelled.countDown();
        }
        withWorker(SerialWorker::cancel);
    }

    /** Cancels the task, and waits uninterruptibly for a running step to end. */
    public void stop() {
        cancel();
        withWorker(SerialWorker::awaitStep);
    }

    /** Cancels the task, and interrupts a running step without waiting for it. */
    public void interrupt() {
        cancel();
        withWorker(SerialWorker::interrupt);
    }

    private void withWorker(Consumer<SerialWorker> action) {
        SerialWorker started = worker;
        if (started != null) {
            action.accept(started);
        }
    }

    // ---- Reporting

    /** Returns the error message of the last step, or null if that step did not fail. */
    public synchronized @Nullable String failure() {
        return failures > 0 ? error : null;
    }

    /**
     * Returns whether the task is making no progress: it is not started, or is cancelled, paused, stopped or on
     * standby, or its last step failed.
     */
    synchronized boolean isBlocked() {
        return isCancelled() || (state != State.IDLE && state != State.WORKING);
    }

    /** Returns whether at least the last two steps have failed. */
    public synchronized boolean keepsFailing() {
        return failures >= FAILURES_UNTIL_FAILING;
    }

    /**
     * Describes the task's current problem, or returns null if it has none. Unlike {@link #status()}, this does not
     * measure the backlog.
     */
    public @Nullable String problem() {
        return status(finding(), 0).problem();
    }

    /** Returns the task's current status, including its backlog. Never waits for a running step. */
    public DutyStatus status() {
        long behind;
        try {
            behind = backlog.count();
        } catch (IOException | RuntimeException e) {
            LOG.debug("it is not known how far {} is behind", work, e);
            behind = -1;
        }
        return status(finding(), behind);
    }

    private synchronized DutyStatus status(Finding found, long behind) {
        return new DutyStatus(name, work, found.state(), lastSuccess, behind, unit, found.error());
    }

    private Finding finding() {
        SerialWorker started = worker;
        Finding own = findingOfSteps(started == null ? 0 : started.lateNanos());
        if (!own.state().isProblem()) {
            for (Check check : checks) {
                String reason = check.reason().get();
                if (reason != null) {
                    return new Finding(check.state(), sanitise(reason));
                }
            }
        }
        return own;
    }

    private synchronized Finding findingOfSteps(long late) {
        long now = clock.nanos();
        if (running && now - progressAt > stuckAfter) {
            return new Finding(State.STUCK, "a step has shown no progress for " + seconds(now - progressAt));
        }
        if (state.isProblem()) {
            return new Finding(state, error);
        }
        if (late > stuckAfter) {
            return new Finding(State.OVERDUE, "other work has occupied its thread for " + seconds(late));
        }
        if ((running || state == State.WORKING || state == State.RETRYING) && now - busySince > overdueAfter) {
            return new Finding(State.OVERDUE, "it has not caught up for " + seconds(now - busySince));
        }
        return new Finding(running && state == State.IDLE ? State.WORKING : state, error);
    }

    private static String seconds(long nanos) {
        return TimeUnit.NANOSECONDS.toSeconds(nanos) + " s";
    }
}
