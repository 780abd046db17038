package io.blockdb.db;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The status of a background task, such as compaction. The API and health reports call such a task a duty.
 * docs/reference/metrics.md#background-tasks lists them.
 *
 * @param name the task's stable identifier, such as {@code retention}
 * @param work a description of the task, such as "erasing old values"
 * @param state the task's current state
 * @param lastSuccess when the task last completed a run successfully, even with nothing to do, in microseconds since
 *     the Unix epoch; 0 if it has not since the database was opened
 * @param behind the size of the task's backlog; -1 if it is unknown
 * @param unit the unit of {@code behind}, such as {@code blocks}; empty if the task does not measure a backlog
 * @param error the current problem, or else the last failure; null if there was none. It may contain the names of files
 *     and tables
 */
public record DutyStatus(
        String name,
        String work,
        State state,
        long lastSuccess,
        long behind,
        String unit,
        @Nullable String error) {
    /**
     * The prefix of the {@code retention} task's error while age-based erasure is paused until {@code Retention.resume}
     * is called.
     */
    public static final String WAITS_FOR_ADMIN = "it waits for an admin, because holds or longer periods may be lost."
            + " Repeat those, and run 'blockdb-cli erase --resume'";

    /** The current state of a background task. */
    public enum State {
        /**
         * The task does not run, because the options disable it, nothing needs it, or the database is open read-only.
         */
        OFF(""),
        /** The task has nothing to do, or is waiting for its next scheduled run. */
        IDLE(""),
        /** The task is processing its backlog. */
        WORKING(""),
        /** The task runs on another cluster member. */
        STANDBY(""),
        /** The task has failed once, and will be retried soon. */
        RETRYING(""),
        /** The task has work to do, but is waiting for a precondition, such as free disk space. */
        PAUSED("is paused"),
        /** The task has failed at least twice in a row, or cannot succeed at present. It is still being retried. */
        FAILING("keeps failing"),
        /** A run of the task has made no progress for too long. */
        STUCK("hangs"),
        /** The task should have finished its work by now. */
        OVERDUE("is overdue"),
        /** The task will not run again until the database is reopened. */
        STOPPED("has stopped");

        private final String problemText;

        State(String problemText) {
            this.problemText = problemText;
        }

        /**
         * Returns whether a task in this state needs an operator's attention: true for paused, failing, stuck, overdue
         * and stopped.
         */
        public boolean isProblem() {
            return !problemText.isEmpty();
        }

        /** Returns the state's name in lower case, as it appears in reports. */
        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** Returns a sentence that describes the task's problem, or null if its state is not a problem. */
    public @Nullable String problem() {
        return state.isProblem() ? work + " " + state.problemText + (error == null ? "" : ": " + error) : null;
    }

    /**
     * Returns a copy without the error message, for callers who may not see the names of files and tables. Only
     * {@link #WAITS_FOR_ADMIN} is kept, because it contains no such name.
     */
    public DutyStatus withoutError() {
        boolean waits = error != null && error.startsWith(WAITS_FOR_ADMIN);
        return new DutyStatus(name, work, state, lastSuccess, behind, unit, waits ? WAITS_FOR_ADMIN : null);
    }
}
