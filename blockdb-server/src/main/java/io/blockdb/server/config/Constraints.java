package io.blockdb.server.config;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Rules that involve more than one setting. */
final class Constraints {
    private Constraints() {}

    /** Adds a complaint for each rule that is broken. */
    static void check(Values values, Complaints complaints) {
        tls(values, complaints);
        if (values.get(ClusterSettings.HEARTBEAT_INTERVAL)
                        .multipliedBy(2)
                        .compareTo(values.get(ClusterSettings.ELECTION_TIMEOUT))
                > 0) {
            add(
                    values,
                    complaints,
                    ClusterSettings.HEARTBEAT_INTERVAL,
                    "must be at most half of cluster.election_timeout, which is "
                            + values.print(ClusterSettings.ELECTION_TIMEOUT) + " ms");
        }
        if (values.get(AuthSettings.LOCKOUT_TIME).compareTo(values.get(AuthSettings.LOCKOUT_TIME_MAX)) > 0) {
            add(
                    values,
                    complaints,
                    AuthSettings.LOCKOUT_TIME,
                    "must be at most auth.lockout_time_max, which is " + values.print(AuthSettings.LOCKOUT_TIME_MAX));
        }
        if (!values.get(ClusterSettings.PEERS).isEmpty()
                && !values.get(ClusterSettings.JOIN).isEmpty()) {
            add(values, complaints, ClusterSettings.JOIN, "cannot be set together with cluster.peers");
        }
        String backup = BackupSettings.problem(values);
        if (backup != null) {
            add(values, complaints, BackupSettings.URL, backup);
        }
        if (values.get(AnchorSettings.STAMP_URL).isEmpty()
                != values.get(AnchorSettings.STAMP_CA).isEmpty()) {
            boolean url = values.get(AnchorSettings.STAMP_CA).isEmpty();
            Setting<?> given = url ? AnchorSettings.STAMP_URL : AnchorSettings.STAMP_CA;
            add(values, complaints, given, "needs anchors." + (url ? "stamp_ca" : "stamp_url") + " as well");
        }
        raftPort(values, complaints);
        memberCertificate(values, complaints);
        WitnessSettings.check(values, complaints);
    }

    private static void memberCertificate(Values values, Complaints complaints) {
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
                add(values, complaints, given, "needs " + file.path() + " as well");
            }
        }
        if (!values.get(ClusterSettings.SECRET).isEmpty()
                || values.get(ClusterSettings.SECRET_FILE).isPresent()) {
            add(values, complaints, given, "cannot be set together with CLUSTER_SECRET or cluster.secret_file");
        }
    }

    /** The other members must know both ports of this one, so the system cannot choose them. */
    private static void raftPort(Values values, Complaints complaints) {
        boolean clustered = !values.get(ClusterSettings.PEERS).isEmpty()
                || !values.get(ClusterSettings.JOIN).isEmpty()
                || values.get(ClusterSettings.SHARDS) > 1;
        int port = values.get(ServerSettings.PORT);
        if (clustered && port == 0) {
            add(values, complaints, ServerSettings.PORT, "must be given for a member of a cluster");
        }
        if (clustered && values.get(ClusterSettings.RAFT_PORT) == 0 && port + Peer.RAFT_PORT_DISTANCE > 65_535) {
            add(
                    values,
                    complaints,
                    ClusterSettings.RAFT_PORT,
                    "must be given, because server.port + " + Peer.RAFT_PORT_DISTANCE + " is not a port");
        }
    }

    private static void tls(Values values, Complaints complaints) {
        boolean certificate = values.get(ServerSettings.CERTIFICATE).isPresent();
        if (certificate != values.get(ServerSettings.KEY).isPresent()) {
            Setting<?> there = certificate ? ServerSettings.CERTIFICATE : ServerSettings.KEY;
            String missing = certificate ? "tls.key" : "tls.certificate";
            add(values, complaints, there, "needs " + missing + " as well");
        }
        Optional<?> authority = values.get(ServerSettings.CLIENT_CA);
        if (values.get(ServerSettings.CLIENT_AUTH) != ClientAuth.NONE && authority.isEmpty()) {
            add(
                    values,
                    complaints,
                    ServerSettings.CLIENT_AUTH,
                    "needs tls.client_ca, the certificate authorities that issue client certificates");
        }
        if (values.get(ServerSettings.CLIENT_AUTH) != ClientAuth.NONE && !certificate) {
            add(values, complaints, ServerSettings.CLIENT_AUTH, "needs TLS: set tls.certificate and tls.key");
        }
    }

    static void add(Values values, Complaints complaints, Setting<?> setting, String what) {
        complaints.at(values.origin(setting).where(), setting.path() + " " + what);
    }
}
