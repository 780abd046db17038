package io.blockdb.cli.mirror;

import io.blockdb.cli.options.CliSession;
import io.blockdb.cli.output.ProgressBar;
import io.blockdb.text.CountFormat;

/** What a mirror tells its user while it runs: a status line, and notes above it. */
final class MirrorProgress implements AutoCloseable {

    private final CliSession session;
    private final ProgressBar bar;

    MirrorProgress(CliSession session, String title) {
        this.session = session;
        this.bar = new ProgressBar(session, title, true);
    }

    void showCatchingUp(MirrorPosition position, MirrorPosition end) {
        if (bar.due()) {
            long left = Math.max(0, end.entries() - position.entries());
            bar.show(position.entries(), end.entries(), entries(left) + " of the ledger to go");
        }
    }

    /** @param lagMicros the age of the newest entry when it was committed to the copy; 0 if nothing is waiting */
    void showFollowing(long copied, long lagMicros) {
        if (bar.due()) {
            bar.show(1, 1, entries(copied) + " copied, lag " + CountFormat.format(lagMicros / 1000) + " ms");
        }
    }

    static String entries(long count) {
        return CountFormat.format(count) + (count == 1 ? " entry" : " entries");
    }

    void note(String message) {
        bar.clear();
        session.messages().note(message);
    }

    void warning(String message) {
        bar.clear();
        session.messages().warning(message);
    }

    /** Waits, unless the user cancels the command. */
    void pause(long nanos) {
        session.cancellation().pause(nanos);
    }

    @Override
    public void close() {
        bar.close();
    }
}
