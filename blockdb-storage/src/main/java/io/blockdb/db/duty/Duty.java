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
 * One kind of background work. It repeats a step, at an interval or when it is woken.
 *
 * <p><b>Retries.</b> Whatever a step throws, it is tried again after a pause. The pause doubles with each failure, up
 * to a limit. One failure alarms nobody. From the second in a row the duty is failing.
 *
 * <p><b>State.</b> The thread that asks works out the state from the time, so a step that hangs cannot hide.
 *
 * <p>Duties use the machine's clock and not that of a database's environment. Their threads wait in real time, and
 * must not move the clock of a test.
 *
 * <p>Threading: set a duty up before it is listed or started. After that, any thread; {@link #attempt} one at a time.
 */
public final class Duty {
    private static final Logger LOG = LoggerFactory.getLogger(Duty.class);

    /** The clock of all background work. */
    public static final Environment.Clock MACHINE = Environment.system().clock();

    private static final int FAILURES_TO_TELL = 2;
    private static final int ERROR_LENGTH_MAX = 1000;

    private final String name;
    private final String work;
    private final Step step;
    private final Environment.Clock clock;
    private final CountDownLatch cancelled = new CountDownLatch(1);

    private long interval = NEVER;
    private long firstPause = TimeUnit.SECONDS.toNanos(1);
    private long longestPause = TimeUnit.SECONDS.toNanos(30);
    private long stuckAfter = TimeUnit.MINUTES.toNanos(10);
    private long overdueAfter = NEVER;
    private String unit = "";
    private Backlog backlog = () -> 0;
    private BooleanSupplier awaited = () -> false;
    private Consumer<Throwable> whenFailing = cause -> {};
    private boolean stoppedByOwner;
    private final List<Check> checks = new ArrayList<>();

    private volatile @Nullable SerialWorker worker;

    /** When the current step has begun or last shown progress. */
    private volatile long progressAt;

    /** The state between two steps. */
    @GuardedBy("this")
    private State state = State.OFF;

    @GuardedBy("this")
    private boolean running;

    /** When the first step began since nothing was left to do. */
    @GuardedBy("this")
    private long busySince;

    /** Failures in a row. */
    @GuardedBy("this")
    private int failures;

    /** The time from the end of the last step to the next one. */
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

    /** A piece of the work. One that may take minutes calls {@link #progress}. */
    @FunctionalInterface
    public interface Step {
        StepResult run() throws IOException;
    }

    /**
     * Counts the work that waits, or returns {@link #UNKNOWN}. Reports call it, so it must be quick and must not wait
     * for a step.
     */
    @FunctionalInterface
    public interface Backlog {
        long UNKNOWN = -1;

        long count() throws IOException;
    }

    private record Check(State state, Supplier<@Nullable String> reason) {}

    private record Finding(State state, @Nullable String error) {}

    /**
     * @param name as {@link DutyStatus#name}
     * @param work as {@link DutyStatus#work}
     */
    public Duty(String name, String work, Step step) {
        this(name, work, step, MACHINE);
    }

    /** A duty that measures its pauses with another clock, as in a simulation. */
    public Duty(String name, String work, Step step, Environment.Clock clock) {
        this.name = name;
        this.work = work;
        this.step = step;
        this.clock = clock;
    }

    // ---- Setting up

    /** Sets the time between two steps. Without it, only {@link #wake} and the steps themselves begin one. */
    public Duty every(Duration time) {
        interval = TimeUnit.NANOSECONDS.convert(time);
        return this;
    }

    /** Sets the first and the longest pause after a failure, in place of 1 and 30 seconds. */
    public Duty retryAfter(Duration first, Duration longest) {
        longestPause = longest.toNanos();
        firstPause = Math.min(first.toNanos(), longestPause);
        return this;
    }

    /**
     * Says when somebody waits for the work; that caller also calls {@link #wake}. The pause after a failure is then
     * only as long as the first one, or as the failed step took. So at most half of the time goes into steps that fail.
     */
    public Duty awaitedWhen(BooleanSupplier somebodyWaits) {
        awaited = somebodyWaits;
        return this;
    }

    /** Sets the listener for repeated failures. It is not called for the first failure in a row. */
    public Duty whenFailing(Consumer<Throwable> listener) {
        whenFailing = listener;
        return this;
    }

    /** Sets how long a step may show no progress, or wait for a thread, in place of 10 minutes. */
    public Duty stuckAfter(Duration time) {
        stuckAfter = time.toNanos();
        return this;
    }

    /** Makes the duty overdue if it works for this long and never catches up. */
    public Duty overdueAfter(Duration time) {
        overdueAfter = time.toNanos();
        return this;
    }

    /** Sets how the work that waits is counted. */
    public Duty behind(String countedUnit, Backlog counter) {
        unit = countedUnit;
        backlog = counter;
        return this;
    }

    /** Gives the duty a state while there is a reason that no step reports. It is asked as a {@link Backlog} is. */
    public Duty check(State found, Supplier<@Nullable String> reason) {
        checks.add(new Check(found, reason));
        return this;
    }

    /** Keeps {@link Duties#stop} away from a duty whose owner ends it at another time. */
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
     * Starts the duty on a thread of its own. The first step comes after the interval, or with {@link #wake}.
     *
     * @return false if it was started or cancelled before
     */
    public boolean start() {
        return worker == null && start(name, null, List.of(this));
    }

    /**
     * Starts duties that never run at the same time. Each turn goes through them in order, and begins again when one
     * has more to do. Waking or stopping one of them does so for all.
     *
     * @param shared threads that others use as well; null for a thread of their own, which is named after the group
     * @return false if the first was started or cancelled before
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

    /** A thread that duties can share. The caller shuts it down after them. */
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

    /** Asks for a step soon. That does not end the pause after a failure, and does nothing before the start. */
    public void wake() {
        SerialWorker started = worker;
        if (started != null) {
            started.wake();
        }
    }

    /**
     * Takes a step in this thread, unless the pause after a failure lasts. A step of another duty may call this.
     *
     * @return whether there may be more to do at once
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
        long wait = hurry ? Math.min(delay, Math.max(firstPause, endedAt - begunAt)) : delay;
        return Math.max(0, wait - (clock.nanos() - endedAt));
    }

    private synchronized boolean ended(StepResult result) {
        State before = state;
        running = false;
        endedAt = clock.nanos();
        failures = 0;
        state = result.state();
        Duration asked = result.delay();
        delay = switch (state) {
            case STOPPED -> NEVER;
            case PAUSED -> asked == null ? Math.min(interval, longestPause) : asked.toNanos();
            default -> asked == null ? interval : asked.toNanos();
        };
        if (result.reason() != null) {
            error = line(result.reason());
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

    /** Returns whether the duty keeps failing. */
    private synchronized boolean failed(Throwable cause) {
        running = false;
        if (isCancelled()) {
            LOG.debug("{} was cancelled", work, cause);
            return false;
        }
        endedAt = clock.nanos();
        failures++;
        delay = failures == 1 ? firstPause : Math.min(2 * delay, longestPause);
        state = keepsFailing() ? State.FAILING : State.RETRYING;
        // The exceptions of the JDK often have only a path as their message.
        boolean explains = cause.getClass() == IOException.class
                || !cause.getClass().getName().startsWith("java.");
        error = line(explains && cause.getMessage() != null ? cause.getMessage() : cause.toString());
        if (Integer.bitCount(failures) == 1) { // the 1st, 2nd, 4th, 8th … of them
            LOG.warn("{} failed and will be retried: {}", work, error, cause instanceof IOException ? null : cause);
        }
        return keepsFailing();
    }

    /** A message may quote a remote party. */
    private static String line(String text) {
        String line = text.replaceAll("\\p{C}", " ");
        return line.length() <= ERROR_LENGTH_MAX ? line : line.substring(0, ERROR_LENGTH_MAX) + "...";
    }

    /** Says that the current step does not hang. */
    public void progress() {
        progressAt = clock.nanos();
    }

    /**
     * Lets a step wait in order to limit its speed. That counts as progress.
     *
     * @throws CancellationException if the duty is cancelled or the thread is interrupted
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

    // ---- Ending

    /** Whether a step should end as soon as it can. */
    public boolean isCancelled() {
        return cancelled.getCount() == 0;
    }

    /** Begins no more steps. The current one goes on, and its failure does not count. */
    public void cancel() {
        synchronized (cancelled) {
            cancelled.countDown();
        }
        withWorker(SerialWorker::cancel);
    }

    /** Cancels the duty, and waits for the end of the current step, even if the caller is interrupted. */
    public void stop() {
        cancel();
        withWorker(SerialWorker::awaitStep);
    }

    /** Cancels the duty, and interrupts the current step without waiting for it. */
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

    /** Why the last step has failed; null if it has not. */
    public synchronized @Nullable String failure() {
        return failures > 0 ? error : null;
    }

    /** Whether the duty is off, cancelled, paused or stopped, or its last step has failed. */
    synchronized boolean isBlocked() {
        return isCancelled() || (state != State.IDLE && state != State.WORKING);
    }

    /** Whether at least the last two steps have failed. */
    public synchronized boolean keepsFailing() {
        return failures >= FAILURES_TO_TELL;
    }

    /** As {@link DutyStatus#problem}, without counting the work that waits. */
    public @Nullable String problem() {
        return status(finding(), 0).problem();
    }

    /** How the duty is doing. Waits for no step. */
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
                    return new Finding(check.state(), line(reason));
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
