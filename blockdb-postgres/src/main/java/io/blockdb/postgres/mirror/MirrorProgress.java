package io.blockdb.postgres.mirror;

import io.blockdb.postgres.Reporter;
import io.blockdb.text.CountFormat;

/** The progress output of a running mirror: a status line, with notes and warnings above it. */
final class MirrorProgress {

    private final Reporter reporter;

    MirrorProgress(Reporter reporter) {
        this.reporter = reporter;
    }

    void showCatchingUp(MirrorPosition position, MirrorPosition end) {
        if (reporter.isStatusDue()) {
            long left = Math.max(0, end.entries() - position.entries());
            reporter.showStatus(position.entries(), end.entries(), entries(left) + " of the ledger to go");
        }
    }

    /**
     * Updates the status line of a mirror that has caught up.
     *
     * @param lagMicros the age of the newest entry when it was committed to PostgreSQL; 0 if that commit had no entries
     */
    void showFollowing(long copied, long lagMicros) {
        if (reporter.isStatusDue()) {
            reporter.showStatus(1, 1, entries(copied) + " copied, lag " + CountFormat.format(lagMicros / 1000) + " ms");
        }
    }

    static String entries(long count) {
        return CountFormat.format(count) + (count == 1 ? " entry" : " entries");
    }

    void note(String message) {
        reporter.note(message);
    }

    void warning(String message) {
        reporter.warning(message);
    }

    /** Sleeps for the given time, and throws if the user cancels the command. */
    void pause(long nanos) {
        reporter.pause(nanos);
    }
}
