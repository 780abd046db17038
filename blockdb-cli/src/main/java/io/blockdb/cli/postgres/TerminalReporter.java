package io.blockdb.cli.postgres;

import io.blockdb.cli.options.CliSession;
import io.blockdb.cli.output.ErrorReport;
import io.blockdb.cli.output.Output;
import io.blockdb.cli.output.ProgressBar;
import io.blockdb.postgres.Report;
import io.blockdb.postgres.Reporter;
import io.blockdb.text.Text;
import java.io.IOException;

/**
 * Shows the progress of the PostgreSQL connector or the mirror on the terminal, as a status line with messages above
 * it. Also prints their final report.
 */
public final class TerminalReporter implements Reporter, AutoCloseable {
    private final CliSession session;
    private final ProgressBar bar;

    public TerminalReporter(CliSession session, String title) {
        this.session = session;
        this.bar = new ProgressBar(session, title, true);
    }

    public static void print(Report report, Output out) throws IOException {
        out.line(report.summary());
        for (String detail : report.details()) {
            out.line("  " + Text.printable(detail));
        }
    }

    @Override
    public void note(String message) {
        bar.clear();
        session.messages().note(message);
    }

    @Override
    public void warning(String message) {
        bar.clear();
        session.messages().warning(message);
    }

    @Override
    public boolean isStatusDue() {
        return bar.due();
    }

    @Override
    public void showStatus(String detail) {
        bar.show(detail);
    }

    @Override
    public void showStatus(long done, long total, String detail) {
        bar.show(done, total, detail);
    }

    @Override
    public String describe(IOException failure) {
        return ErrorReport.text(failure);
    }

    @Override
    public void checkCancelled() {
        session.cancellation().check();
    }

    @Override
    public void pause(long nanos) {
        session.cancellation().pause(nanos);
    }

    @Override
    public void close() {
        bar.close();
    }
}
