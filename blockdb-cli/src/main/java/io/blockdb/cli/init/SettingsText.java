package io.blockdb.cli.init;

import com.fasterxml.jackson.core.io.JsonStringEncoder;
import io.blockdb.settings.Peer;
import java.util.stream.Collectors;

/** The settings file of one server. It names the files of its folder by relative paths, so the folder can move. */
final class SettingsText {
    private SettingsText() {}

    static String of(Plan plan, Plan.Server server) {
        Plan.GivenCertificate given = plan.given();
        return """
                # Start the server in this folder, because the paths begin there: blockdb-server --config blockdb.toml
                # 'blockdb-server --print-default-config' explains all settings, and docs/production.md the next steps.

                [server]
                # With "0.0.0.0", other machines can connect.
                host = %s
                port = %s
                # Do not start if they could connect without TLS or authentication.
                require_security = true

                [auth]
                enabled = true

                [tls]
                # The server takes renewed files without a restart.
                certificate = %s
                key = %s

                [database]
                data_dir = %s
                """.formatted(
                                quote(server.listensOn()),
                                server.peer().port(),
                                quote(
                                        given == null
                                                ? Layout.CERTIFICATE
                                                : given.certificate().toString()),
                                quote(given == null ? Layout.KEY : given.key().toString()),
                                quote(Layout.DATA))
                + backup(plan)
                + (plan.isCluster() ? cluster(plan, server.peer()) : "");
    }

    private static String backup(Plan plan) {
        String url = plan.backupUrl();
        return url == null ? "" : """

                [backup]
                url = %s
                # This key encrypts the backup. Nobody can restore without it.
                key_file = %s
                """.formatted(quote(url), quote(Layout.BACKUP_KEY));
    }

    private static String cluster(Plan plan, Peer own) {
        String peers = plan.servers().stream()
                .map(server -> quote(server.peer().toString()))
                .collect(Collectors.joining(", "));
        return """

                [cluster]
                node_id = %s
                peers = [%s]
                # Members talk to each other on this port. Whoever has the secret can read and write everything there.
                raft_port = %s
                secret_file = %s
                """.formatted(quote(own.id()), peers, own.raftPort(), quote(Layout.CLUSTER_SECRET));
    }

    /** TOML has the escapes of JSON. */
    private static String quote(String text) {
        return '"' + new String(JsonStringEncoder.getInstance().quoteAsString(text)) + '"';
    }
}
