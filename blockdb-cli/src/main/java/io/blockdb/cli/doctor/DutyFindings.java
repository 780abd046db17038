package io.blockdb.cli.doctor;

import io.blockdb.base.TimeText;
import io.blockdb.cli.backend.Database;
import io.blockdb.cli.backend.DatabaseProvider;
import io.blockdb.cli.backend.remote.Health;
import io.blockdb.cli.backend.remote.RemoteDatabase;
import io.blockdb.cli.output.ErrorReport;
import io.blockdb.text.CountFormat;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * The {@code doctor} findings about background tasks, one for each task. Health reports call a background task a duty.
 */
final class DutyFindings {
    static final String SECTION = "duties";
    private static final String ADVICE = "see docs/reference/metrics.md#background-tasks";

    private DutyFindings() {}

    /**
     * Returns the findings for the background tasks of a local directory. Returns none if the database cannot be read,
     * which {@link DatabaseFindings} reports.
     */
    static List<Finding> of(DatabaseProvider directory) {
        try {
            List<Finding> findings = new ArrayList<>();
            findings.add(
                    Finding.ok(SECTION, "scope", "this process only; use --url to see a server's background tasks"));
            findings.addAll(of(
                    directory.reading(Database::duties).stream()
                            .map(Health.ReportedDuty::of)
                            .toList(),
                    ADVICE));
            return Collections.unmodifiableList(findings);
        } catch (IOException e) {
            return List.of();
        }
    }

    /**
     * Returns the findings for a server's background tasks. With authentication enabled, the health report omits error
     * messages, so a failing task needs a second request.
     */
    static List<Finding> of(RemoteDatabase server, Health health) {
        List<Health.ReportedDuty> duties = health.duties();
        String advice = ADVICE;
        if (duties.stream().anyMatch(duty -> duty.problem() && duty.error() == null)) {
            try {
                duties = server.execute(Health.dutiesCall());
            } catch (IOException e) {
                advice = "see the server's log for the cause, or run doctor with the auditor role: "
                        + ErrorReport.text(e);
            }
        }
        return of(duties, advice);
    }

    static boolean isVerification(Health.ReportedDuty duty) {
        return duty.name().equals("scrub");
    }

    static boolean isVerificationOff(Health.ReportedDuty duty) {
        return isVerification(duty) && duty.state().equals("off");
    }

    /**
     * Returns a finding for each task. Disabled background verification is skipped, so that it gets no check mark;
     * {@link ProductionFindings} warns about it.
     */
    private static List<Finding> of(List<Health.ReportedDuty> duties, String advice) {
        return duties.stream()
                .filter(duty -> !isVerificationOff(duty))
                .map(duty -> of(duty, advice))
                .toList();
    }

    private static Finding of(Health.ReportedDuty duty, String advice) {
        List<String> parts = new ArrayList<>();
        parts.add(duty.place().isEmpty() ? duty.state() : duty.place() + ": " + duty.state());
        if (duty.behind() != 0) {
            parts.add(
                    duty.behind() < 0
                            ? "backlog unknown"
                            : duty.unit() + " behind: " + CountFormat.format(duty.behind()));
        }
        if (duty.lastSuccess() > 0) {
            parts.add("last success " + TimeText.of(duty.lastSuccess()));
        }
        if (duty.error() != null) {
            parts.add(duty.problem() ? duty.error() : "last error: " + duty.error());
        }
        String text = String.join("; ", parts);
        return duty.problem()
                ? Finding.problem(SECTION, duty.name(), text, advice)
                : Finding.ok(SECTION, duty.name(), text);
    }
}
