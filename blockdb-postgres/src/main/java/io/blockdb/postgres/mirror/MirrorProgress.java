package io.blockdb.postgres.mirror;

import io.blockdb.postgres.Reporter;
import io.blockdb.text.CountFormat;

/** What a mirror tells its user while it runs: a status line, and notes above it. */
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

    /** @param lagMicros the age of the newest entry when it was committed to the copy; 0 if nothing is waiting */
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

    /** Waits, unless the user cancels the command. */
    void pause(long nanos) {
        reporter.pause(nanos);
    }
}
