package io.blockdb.server.config;

import io.blockdb.settings.DatabaseSettings;
import io.blockdb.settings.Peer;
import io.blockdb.settings.Setting;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;

/** Validates the constraints that involve more than one setting. */
final class ConfigConstraints {
    /** The maximum number of witnesses. A checkpoint holds at most 64 signatures, and the members need some of them. */
    private static final int WITNESSES_MAX = 32;

    private ConfigConstraints() {}

    /** Adds an error to {@code errors} for each violated constraint. */
    static void check(GivenValues values, ConfigErrors errors) {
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
                && values.get(ClusterSettings.JOIN).isPresent()) {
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
        if (!values.get(AuthSettings.AUDIT_READS).isEmpty()
                && values.get(AuthSettings.AUDIT_FILE).isEmpty()) {
            add(values, errors, AuthSettings.AUDIT_READS, "needs auth.audit_file as well");
        }
        raftPort(values, errors);
        memberCertificate(values, errors);
        witnesses(values, errors);
        signOn(values, errors);
    }

    private static void signOn(GivenValues values, ConfigErrors errors) {
        String audience = values.get(OidcSettings.AUDIENCE);
        if (values.get(OidcSettings.ISSUER).isEmpty()) {
            return;
        }
        if (!values.get(AuthSettings.ENABLED)) {
            add(values, errors, OidcSettings.ISSUER, "needs auth.enabled = true; otherwise nobody has to log in");
        }
        if (audience.isEmpty()) {
            add(values, errors, OidcSettings.ISSUER, "needs auth.oidc.audience as well");
        } else if (audience.equals(values.get(OidcSettings.CLIENT_ID))) {
            add(
                    values,
                    errors,
                    OidcSettings.AUDIENCE,
                    "must differ from auth.oidc.client_id, which is the audience of ID tokens");
        }
    }

    private static void witnesses(GivenValues values, ConfigErrors errors) {
        List<RemoteWitness> witnesses = values.get(AnchorSettings.WITNESSES);
        if (!witnesses.isEmpty()
                && values.get(AnchorSettings.SUBMISSION_SECRET_FILE).isEmpty()) {
            add(
                    values,
                    errors,
                    AnchorSettings.WITNESSES,
                    "needs " + AnchorSettings.SUBMISSION_SECRET_FILE.path() + " as well");
        }
        long names =
                witnesses.stream().map(each -> each.key().name()).distinct().count();
        if (names < witnesses.size() || names > WITNESSES_MAX) {
            add(values, errors, AnchorSettings.WITNESSES, "takes at most 32 witnesses, each with a name of its own");
        }
        Optional<Path> directory = values.get(WitnessSettings.DIRECTORY);
        if (values.get(WitnessSettings.NAME).isPresent() && directory.isEmpty()) {
            add(values, errors, WitnessSettings.NAME, "needs " + WitnessSettings.DIRECTORY.path() + " as well");
        }
        if (values.get(WitnessSettings.NAME).isEmpty()
                && !values.get(WitnessSettings.LOGS).isEmpty()) {
            add(values, errors, WitnessSettings.LOGS, "needs " + WitnessSettings.NAME.path() + " as well");
        }
        Path data = values.get(DatabaseSettings.DATA_DIR).toAbsolutePath().normalize();
        if (directory.isPresent()
                && directory.get().toAbsolutePath().normalize().startsWith(data)) {
            add(
                    values,
                    errors,
                    WitnessSettings.DIRECTORY,
                    "must be outside the data directory, because a restored witness could sign a second history");
        }
    }

    private static void memberCertificate(GivenValues values, ConfigErrors errors) {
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
        if (values.get(ClusterSettings.SECRET).isPresent()
                || values.get(ClusterSettings.SECRET_FILE).isPresent()) {
            add(values, errors, given, "cannot be set together with CLUSTER_SECRET or cluster.secret_file");
        }
    }

    /**
     * Checks that a cluster member's HTTP and Raft ports are fixed and valid. The other members must know both, so the
     * operating system cannot choose them.
     */
    private static void raftPort(GivenValues values, ConfigErrors errors) {
        boolean clustered = !values.get(ClusterSettings.PEERS).isEmpty()
                || values.get(ClusterSettings.JOIN).isPresent()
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

    private static void tls(GivenValues values, ConfigErrors errors) {
        boolean certificate = values.get(TlsSettings.CERTIFICATE).isPresent();
        if (certificate != values.get(TlsSettings.KEY).isPresent()) {
            Setting<?> given = certificate ? TlsSettings.CERTIFICATE : TlsSettings.KEY;
            String missing = certificate ? "tls.key" : "tls.certificate";
            add(values, errors, given, "needs " + missing + " as well");
        }
        Optional<?> authority = values.get(TlsSettings.CLIENT_CA);
        if (values.get(TlsSettings.CLIENT_AUTH) != ClientAuth.NONE && authority.isEmpty()) {
            add(
                    values,
                    errors,
                    TlsSettings.CLIENT_AUTH,
                    "needs tls.client_ca, the certificate authorities that issue client certificates");
        }
        if (values.get(TlsSettings.CLIENT_AUTH) != ClientAuth.NONE && !certificate) {
            add(values, errors, TlsSettings.CLIENT_AUTH, "needs TLS: set tls.certificate and tls.key");
        }
    }

    private static void add(GivenValues values, ConfigErrors errors, Setting<?> setting, String what) {
        errors.add(values.origin(setting).where(), setting.path() + " " + what);
    }
}
