package io.blockdb.cli.doctor;

import io.blockdb.cli.backend.remote.Health;
import io.blockdb.cli.backend.remote.RemoteDatabase;
import io.blockdb.cli.output.ErrorReport;
import io.blockdb.client.wire.CallException;
import java.io.IOException;
import java.util.List;

/** The {@code doctor} checks of whether a server is reachable and healthy. */
final class ServerFindings {
    private static final String SECTION = "server";

    private ServerFindings() {}

    /**
     * Requests a server's health report, and adds the resulting findings. Returns false, after adding a problem, if the
     * request fails.
     */
    static boolean addTo(List<Finding> findings, RemoteDatabase server) {
        Health health;
        try {
            health = server.execute(Health.call());
        } catch (IOException e) {
            findings.add(Finding.problem(SECTION, "address", ErrorReport.text(e), advice(e)));
            return false;
        }
        findings.add(Finding.ok(SECTION, "address", server.hostAndPort() + " answers"));
        findings.add(Finding.ok(SECTION, "version", health.version()));
        String cause = health.cause();
        String status = health.status() + (cause == null || cause.isEmpty() ? "" : ": " + cause);
        findings.add(
                health.isHealthy()
                        ? Finding.ok(SECTION, "state", status)
                        : Finding.problem(SECTION, "state", status, "check the server's log"));
        for (String warning : health.warnings()) {
            findings.add(Finding.warning(
                    SECTION, "warning", warning, "correct the server's configuration, unless this is intended"));
        }
        findings.addAll(BackupFindings.ofKey(SECTION, health.backupKey()));
        findings.addAll(DutyFindings.of(server, health));
        return true;
    }

    /**
     * Returns the advice for a failed health request. It is empty if something responded at the address, because the
     * error message then says what to do.
     */
    private static String advice(IOException failure) {
        boolean responded = failure instanceof CallException call
                && (call.problem() != null || call.kind() == CallException.Kind.UNUSABLE);
        return responded ? "" : "check that the server is running, and read its log";
    }
}
