package io.blockdb.db.duty;

import io.blockdb.db.DutyStatus.State;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The result of a background task's step that did not throw.
 *
 * @param state the task's state until its next step
 * @param delay the time until the next step, or null for the task's usual interval
 * @param reason why the task is paused or stopped; otherwise null
 */
public record StepResult(
        State state, @Nullable Duration delay, @Nullable String reason) {
    /** The task has no work left, and is idle until its next step. */
    public static final StepResult DONE = new StepResult(State.IDLE, null, null);

    /** The task may have more work, so its next step runs immediately. */
    public static final StepResult MORE = new StepResult(State.WORKING, Duration.ZERO, null);

    /** The task is on standby, because another cluster member does the work. */
    public static final StepResult STANDBY = new StepResult(State.STANDBY, null, null);

    /** Returns {@link #MORE} if {@code more} is true, and otherwise {@link #DONE}. */
    public static StepResult moreIf(boolean more) {
        return more ? MORE : DONE;
    }

    /** Returns the result for a task that has pending work, but must not do it now. */
    public static StepResult paused(String reason) {
        return new StepResult(State.PAUSED, null, reason);
    }

    /** Returns the result that stops a task permanently, because no further step can succeed. */
    public static StepResult stopped(String reason) {
        return new StepResult(State.STOPPED, null, reason);
    }

    /** Returns a copy of this result with another delay until the next step. A negative delay counts as zero. */
    public StepResult nextIn(Duration time) {
        return new StepResult(state, time.isNegative() ? Duration.ZERO : time, reason);
    }
}
