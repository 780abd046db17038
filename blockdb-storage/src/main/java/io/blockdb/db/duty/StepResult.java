package io.blockdb.db.duty;

import io.blockdb.db.DutyStatus.State;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * How a step of a duty has ended, unless it has failed.
 *
 * @param state the state of the duty until its next step
 * @param delay the time until the next step; null for the duty's interval
 * @param reason why the duty is paused or has stopped; else null
 */
public record StepResult(
        State state, @Nullable Duration delay, @Nullable String reason) {
    /** Nothing is left to do. */
    public static final StepResult DONE = new StepResult(State.IDLE, null, null);

    /** There may be more to do at once. */
    public static final StepResult MORE = new StepResult(State.WORKING, Duration.ZERO, null);

    /** Another member does the work. */
    public static final StepResult STANDBY = new StepResult(State.STANDBY, null, null);

    /** {@link #MORE} or {@link #DONE}. */
    public static StepResult moreIf(boolean more) {
        return more ? MORE : DONE;
    }

    /** There is work that must not be done now. */
    public static StepResult paused(String reason) {
        return new StepResult(State.PAUSED, null, reason);
    }

    /** No further step can succeed. */
    public static StepResult stopped(String reason) {
        return new StepResult(State.STOPPED, null, reason);
    }

    /** The same, with another time until the next step. A negative time counts as none. */
    public StepResult nextIn(Duration time) {
        return new StepResult(state, time.isNegative() ? Duration.ZERO : time, reason);
    }
}
