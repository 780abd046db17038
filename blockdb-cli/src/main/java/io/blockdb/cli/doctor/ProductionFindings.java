package io.blockdb.cli.doctor;

import io.blockdb.cli.backend.remote.Health;
import io.blockdb.cli.backend.remote.RemoteDatabase;
import io.blockdb.cli.output.ErrorReport;
import io.blockdb.client.wire.AdminCalls;
import io.blockdb.client.wire.ResponseFields;
import io.blockdb.service.ErrorCode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The {@code doctor} checks of a server's production readiness, such as TLS, authentication, backup and anchors. A
 * missing feature is only a warning, because a development server may not need it. {@link DutyFindings} reports whether
 * a configured backup or anchor works.
 */
final class ProductionFindings {
    private static final String SECTION = "production";

    private interface Check {
        Finding run(String name) throws IOException;
    }

    private final RemoteDatabase server;
    private final List<Finding> findings = new ArrayList<>();

    private ProductionFindings(RemoteDatabase server) {
        this.server = server;
    }

    static List<Finding> of(RemoteDatabase server) {
        ProductionFindings all = new ProductionFindings(server);
        all.add("TLS", all::tls);
        all.add("authentication", all::authentication);
        all.add("backup", all::backup);
        all.add("anchor", all::anchor);
        all.add("durability", all::durability);
        all.add("verification", all::verification);
        all.add("members", all::members);
        return all.findings;
    }

    /**
     * Runs one check and adds its finding. A failed request becomes a "not checked" warning, so that the other checks
     * still run.
     */
    private void add(String name, Check check) {
        try {
            findings.add(check.run(name));
        } catch (IOException e) {
            findings.add(Finding.warning(SECTION, name, "not checked: " + ErrorReport.text(e), ""));
        }
    }

    private Finding tls(String name) {
        return server.isSecure()
                ? Finding.ok(SECTION, name, "used at this address")
                : Finding.warning(
                        SECTION,
                        name,
                        "not used: traffic can be read and modified on the network",
                        "set tls.certificate and tls.key; see docs/operate/production.md");
    }

    private Finding authentication(String name) throws IOException {
        Optional<ResponseFields> caller =
                server.execute(AdminCalls.report("/api/v1/auth/whoami").orEmpty(ErrorCode.UNAUTHORIZED));
        return caller.isEmpty() || caller.get().isTrue("auth_enabled")
                ? Finding.ok(SECTION, name, "on")
                : Finding.warning(
                        SECTION,
                        name,
                        "off: anyone who can connect has full read and write access",
                        "create an admin, and set auth.enabled; see docs/operate/auth.md");
    }

    private Finding backup(String name) throws IOException {
        ResponseFields health = healthOfOpenDatabase();
        if (!health.has("backup")) {
            return Finding.warning(
                    SECTION,
                    name,
                    "no continuous backup is set up",
                    "set backup.url and backup.key_file; see docs/operate/backup.md");
        }
        return health.object("backup").has("key_id")
                ? Finding.ok(SECTION, name, "set up, and encrypted")
                : Finding.warning(
                        SECTION,
                        name,
                        "not encrypted: anyone with access to the backup can read all records",
                        "set backup.key_file and a new backup.url; see docs/operate/backup.md#encryption");
    }

    private Finding anchor(String name) throws IOException {
        return healthOfOpenDatabase().has("anchors")
                ? Finding.ok(SECTION, name, "set up")
                : Finding.warning(
                        SECTION,
                        name,
                        "none: anyone who controls this server could rewrite its history",
                        "configure a bucket with Object Lock or a witness in [anchors]; see docs/audit/anchors.md");
    }

    private Finding durability(String name) throws IOException {
        long millis = report("/stats").object("config").number("wal_sync_interval");
        // In a cluster the sync interval is irrelevant, because the Raft log makes writes durable.
        return millis == 0 || memberCount() > 1
                ? Finding.ok(SECTION, name, "writes are synced to disk before they are acknowledged")
                : Finding.warning(
                        SECTION,
                        name,
                        "a power failure can lose the writes of the last " + millis + " ms",
                        "set database.wal_sync_interval = 0");
    }

    private Finding verification(String name) throws IOException {
        List<Health.ReportedDuty> duties = server.execute(Health.call()).duties();
        if (duties.stream().noneMatch(DutyFindings::isVerification)) {
            throw new IOException("the server does not report it");
        }
        return duties.stream().anyMatch(DutyFindings::isVerificationOff)
                ? Finding.warning(
                        SECTION,
                        name,
                        "off: disk corruption goes undetected until the data is read",
                        "set database.scrub_bytes_per_second; see docs/operate/verify.md#background-verification-scrubbing")
                : Finding.ok(SECTION, name, "runs in the background");
    }

    private Finding members(String name) throws IOException {
        long count = memberCount();
        return count == 2
                ? Finding.warning(
                        SECTION,
                        name,
                        "2: the cluster loses its quorum if either member fails",
                        "add a third member; see docs/operate/cluster.md")
                : Finding.ok(SECTION, name, count == 1 ? "one server" : count + "; run doctor on each of them");
    }

    private long memberCount() throws IOException {
        return report("/cluster/health").number("members");
    }

    /**
     * Fetches the server's health report. Throws while the server is starting, because the report may then omit the
     * backup and the anchors.
     */
    private ResponseFields healthOfOpenDatabase() throws IOException {
        ResponseFields health = report("/health");
        if (health.text("state").equals("starting")) {
            throw new IOException("the server is still starting");
        }
        if (health.text("state").equals("removed")) {
            throw new IOException("the server was removed from its cluster");
        }
        return health;
    }

    private ResponseFields report(String path) throws IOException {
        return server.execute(AdminCalls.report(path));
    }
}
