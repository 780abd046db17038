package io.blockdb.db;

import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * How one kind of background work is doing. docs/reference/metrics.md#background-tasks lists the duties.
 *
 * @param name a short name that does not change, such as {@code retention}
 * @param work what the duty does, such as "erasing old values"
 * @param state what it does now
 * @param lastSuccess when a step last ended well, also with nothing to do, in microseconds since the Unix epoch; 0 if
 *     none has since the database was opened
 * @param behind how much work waits; -1 if that is not known
 * @param unit what {@code behind} counts, such as {@code blocks}; empty if the duty counts nothing
 * @param error what is wrong now, or else the last failure; null if there was none. It may name files and tables
 */
public record DutyStatus(
        String name,
        String work,
        State state,
        long lastSuccess,
        long behind,
        String unit,
        @Nullable String error) {
    /** The error of the duty {@code retention} begins with this while it waits for {@code Retention.resume}. */
    public static final String WAITS_FOR_ADMIN = "it waits for an admin, because holds or longer periods may be lost."
            + " Repeat those, and run 'blockdb-cli erase --resume'";

    /** What a duty does now. */
    public enum State {
        /** It does not run: the options switch it off, nothing needs it, or the database is open read-only. */
        OFF(""),
        /** It has nothing to do, or waits for its next turn. */
        IDLE(""),
        /** It has work, and does it. */
        WORKING(""),
        /** Another member of the cluster does it. */
        STANDBY(""),
        /** It has failed once, and is tried again soon. */
        RETRYING(""),
        /** It has work, and leaves it alone until something changes. */
        PAUSED("is paused"),
        /** It has failed at least twice in a row, or cannot succeed now. It is tried again. */
        FAILING("keeps failing"),
        /** A step has shown no progress for too long. */
        STUCK("hangs"),
        /** Its work should have been done by now. */
        OVERDUE("is overdue"),
        /** It is not tried again until the next start. */
        STOPPED("has stopped");

        private final String complaint;

        State(String complaint) {
            this.complaint = complaint;
        }

        /** Whether somebody should look at a duty in this state. */
        public boolean isProblem() {
            return !complaint.isEmpty();
        }

        /** The name in lower case, as reports show it. */
        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    /** What is wrong, as a sentence; null if nothing is. */
    public @Nullable String problem() {
        return state.isProblem() ? work + " " + state.complaint + (error == null ? "" : ": " + error) : null;
    }

    /**
     * The same without its error, for somebody who may not learn the names of files and tables. Only
     * {@link #WAITS_FOR_ADMIN} stays, because it names none.
     */
    public DutyStatus withoutError() {
        boolean waits = error != null && error.startsWith(WAITS_FOR_ADMIN);
        return new DutyStatus(name, work, state, lastSuccess, behind, unit, waits ? WAITS_FOR_ADMIN : null);
    }
}
