package io.blockdb.cli.init;

import com.fasterxml.jackson.core.io.JsonStringEncoder;
import io.blockdb.base.LedgerId;
import io.blockdb.proof.Origin;
import io.blockdb.settings.Peer;
import java.util.stream.Collectors;

/**
 * Generates a server's configuration file, {@code blockdb.toml}. Files in the server's directory are named by relative
 * paths, so that the directory can be moved.
 */
final class SettingsText {
    private SettingsText() {}

    static String of(Plan plan, Plan.Server server, LedgerId ledger) {
        Plan.GivenCertificate given = plan.given();
        return """
                # Paths are relative, so start the server in this directory: blockdb-server --config blockdb.toml
                # 'blockdb-server --print-default-config' documents all settings. See also docs/operate/production.md.

                [server]
                # Listen address. "0.0.0.0" accepts connections from other machines.
                host = %s
                port = %s
                # Refuse to start if other machines could connect without TLS or authentication.
                require_security = true

                [auth]
                enabled = true

                [tls]
                # A renewed certificate and key are reloaded without a restart.
                certificate = %s
                key = %s

                [database]
                data_dir = %s
                # Prevents the server from creating or serving a different ledger, even if the data volume is lost.
                ledger_id = %s
                # Read rate of background verification. Keep it well above your write rate.
                scrub_bytes_per_second = "5MB"
                """.formatted(
                                quote(server.listensOn()),
                                server.peer().port(),
                                quote(
                                        given == null
                                                ? Layout.CERTIFICATE
                                                : given.certificate().toString()),
                                quote(given == null ? Layout.KEY : given.key().toString()),
                                quote(Layout.DATA),
                                quote(ledger.toString()))
                + packing(plan)
                + backup(plan)
                + cluster(plan, server);
    }

    /**
     * Returns the setting that enables segment compression for a new cluster, and otherwise an empty string. Only the
     * first member creates the ledger. The other members join it, and would not compress without this explicit setting.
     */
    private static String packing(Plan plan) {
        return plan.isCluster() && plan.existing() == null
                ? "# Compress full ledger segments.\npacking = \"on\"\n"
                : "";
    }

    private static String backup(Plan plan) {
        String url = plan.backupUrl();
        return url == null ? "" : """

                [backup]
                url = %s
                # Backup encryption key. The backup cannot be restored without it.
                key_file = %s
                """.formatted(quote(url), quote(Layout.BACKUP_KEY));
    }

    private static String cluster(Plan plan, Plan.Server self) {
        Peer own = self.peer();
        StringBuilder lines = new StringBuilder();
        if (!plan.name().equals(Origin.DEFAULT_NAME)) {
            lines.append("name = " + quote(plan.name()) + "\n");
        }
        if (plan.shards() > 1) {
            lines.append("shards = " + plan.shards() + "\n");
        }
        if (plan.isCluster()) {
            String peers = plan.servers().stream()
                    .map(server -> quote(server.peer().toString()))
                    .collect(Collectors.joining(", "));
            lines.append("node_id = " + quote(own.id()) + "\npeers = [" + peers + "]\n");
        } else if (plan.usesRaft() && !self.isLocal()) {
            // A single server with shards must list itself as a peer. Use the loopback address, because the server's
            // public name may belong to a proxy.
            Peer local = new Peer(own.id(), "127.0.0.1", own.port(), own.raftPort());
            lines.append(
                    "# Before adding members, move this one to an address that they can reach; see docs/operate/cluster.md.\n");
            lines.append("peers = [" + quote(local.toString()) + "]\n");
        }
        if (plan.usesRaft()) {
            lines.append("""
                    # Raft port, for traffic between members. The secret grants full read and write access through it.
                    raft_port = %s
                    secret_file = %s
                    """.formatted(own.raftPort(), quote(Layout.CLUSTER_SECRET)));
        }
        return lines.isEmpty() ? "" : "\n[cluster]\n" + lines;
    }

    /** Returns a quoted TOML string. JSON's escapes are also valid in TOML. */
    private static String quote(String text) {
        return '"' + new String(JsonStringEncoder.getInstance().quoteAsString(text)) + '"';
    }
}
