package io.blockdb.server.config;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Rules that involve more than one setting. */
final class ConfigConstraints {
    private ConfigConstraints() {}

    /** Adds a complaint for each rule that is broken. */
    static void check(SettingValues values, ConfigErrors errors) {
        tls(values, errors);
        if (values.get(ClusterSettings.HEARTBEAT_INTERVAL)
                        .multipliedBy(2)
                        .compareTo(values.get(ClusterSettings.ELECTION_TIMEOUT))
                > 0) {
            add(
                    values,
                    errors,
                    ClusterSettings.HEARTBEAT_INTERVAL,
                    "must be at most half of cluster.election_timeout, which is "
                            + values.print(ClusterSettings.ELECTION_TIMEOUT) + " ms");
        }
        if (values.get(AuthSettings.LOCKOUT_TIME).compareTo(values.get(AuthSettings.LOCKOUT_TIME_MAX)) > 0) {
            add(
                    values,
                    errors,
                    AuthSettings.LOCKOUT_TIME,
                    "must be at most auth.lockout_time_max, which is " + values.print(AuthSettings.LOCKOUT_TIME_MAX));
        }
        if (!values.get(ClusterSettings.PEERS).isEmpty()
                && !values.get(ClusterSettings.JOIN).isEmpty()) {
            add(values, errors, ClusterSettings.JOIN, "cannot be set together with cluster.peers");
        }
        String backup = BackupSettings.problem(values);
        if (backup != null) {
            add(values, errors, BackupSettings.URL, backup);
        }
        if (values.get(AnchorSettings.STAMP_URL).isEmpty()
                != values.get(AnchorSettings.STAMP_CA).isEmpty()) {
            boolean url = values.get(AnchorSettings.STAMP_CA).isEmpty();
            Setting<?> given = url ? AnchorSettings.STAMP_URL : AnchorSettings.STAMP_CA;
            add(values, errors, given, "needs anchors." + (url ? "stamp_ca" : "stamp_url") + " as well");
        }
        raftPort(values, errors);
        memberCertificate(values, errors);
        WitnessSettings.check(values, errors);
    }

    private static void memberCertificate(SettingValues values, ConfigErrors errors) {
        List<Setting<Optional<Path>>> files =
                List.of(ClusterSettings.CERTIFICATE, ClusterSettings.KEY, ClusterSettings.CA);
        Setting<?> given = files.stream()
                .filter(file -> values.get(file).isPresent())
                .findFirst()
                .orElse(null);
        if (given == null) {
            return;
        }
        for (Setting<Optional<Path>> file : files) {
            if (values.get(file).isEmpty()) {
                add(values, errors, given, "needs " + file.path() + " as well");
            }
        }
        if (!values.get(ClusterSettings.SECRET).isEmpty()
                || values.get(ClusterSettings.SECRET_FILE).isPresent()) {
            add(values, errors, given, "cannot be set together with CLUSTER_SECRET or cluster.secret_file");
        }
    }

    /** The other members must know both ports of this one, so the system cannot choose them. */
    private static void raftPort(SettingValues values, ConfigErrors errors) {
        boolean clustered = !values.get(ClusterSettings.PEERS).isEmpty()
                || !values.get(ClusterSettings.JOIN).isEmpty()
                || values.get(ClusterSettings.SHARDS) > 1;
        int port = values.get(ServerSettings.PORT);
        if (clustered && port == 0) {
            add(values, errors, ServerSettings.PORT, "must be given for a member of a cluster");
        }
        if (clustered && values.get(ClusterSettings.RAFT_PORT) == 0 && port + Peer.RAFT_PORT_DISTANCE > 65_535) {
            add(
                    values,
                    errors,
                    ClusterSettings.RAFT_PORT,
                    "must be given, because server.port + " + Peer.RAFT_PORT_DISTANCE + " is not a port");
        }
    }

    private static void tls(SettingValues values, ConfigErrors errors) {
        boolean certificate = values.get(ServerSettings.CERTIFICATE).isPresent();
        if (certificate != values.get(ServerSettings.KEY).isPresent()) {
            Setting<?> there = certificate ? ServerSettings.CERTIFICATE : ServerSettings.KEY;
            String missing = certificate ? "tls.key" : "tls.certificate";
            add(values, errors, there, "needs " + missing + " as well");
        }
        Optional<?> authority = values.get(ServerSettings.CLIENT_CA);
        if (values.get(ServerSettings.CLIENT_AUTH) != ClientAuth.NONE && authority.isEmpty()) {
            add(
                    values,
                    errors,
                    ServerSettings.CLIENT_AUTH,
                    "needs tls.client_ca, the certificate authorities that issue client certificates");
        }
        if (values.get(ServerSettings.CLIENT_AUTH) != ClientAuth.NONE && !certificate) {
            add(values, errors, ServerSettings.CLIENT_AUTH, "needs TLS: set tls.certificate and tls.key");
        }
    }

    static void add(SettingValues values, ConfigErrors errors, Setting<?> setting, String what) {
        errors.add(values.origin(setting).where(), setting.path() + " " + what);
    }
}
