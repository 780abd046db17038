package io.blockdb.server.config;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Describes who can reach the server over the network, and how it is protected.
 *
 * @param loopback whether the server listens only on a loopback address
 * @param encrypted whether it uses TLS
 * @param authenticated whether authentication is enabled
 * @param clustered whether it is a cluster member whose Raft port has neither a shared secret nor a certificate
 */
public record NetworkExposure(boolean loopback, boolean encrypted, boolean authenticated, boolean clustered) {
    /**
     * Determines the exposure of a server with the given settings.
     *
     * @throws UnknownHostException if {@code server.host} cannot be resolved
     */
    public static NetworkExposure of(ServerConfig config) throws UnknownHostException {
        boolean loopback = Arrays.stream(InetAddress.getAllByName(config.get(ServerSettings.HOST)))
                .allMatch(InetAddress::isLoopbackAddress);
        return new NetworkExposure(
                loopback,
                config.speaksTls(),
                config.get(AuthSettings.ENABLED),
                config.clustered()
                        && config.get(ClusterSettings.SECRET).isEmpty()
                        && config.get(ClusterSettings.SECRET_FILE).isEmpty()
                        && config.get(ClusterSettings.CERTIFICATE).isEmpty());
    }

    /**
     * Returns whether other machines can reach the server while it lacks TLS, authentication or protection of the Raft
     * port.
     */
    public boolean open() {
        return !loopback && !(encrypted && authenticated && !clustered);
    }

    /**
     * Returns a warning with its remedy for each missing protection, keyed by a short name. Empty on a loopback
     * address.
     */
    public Map<String, String> warnings() {
        Map<String, String> warnings = new LinkedHashMap<>();
        if (!loopback && !encrypted) {
            warnings.put(
                    "no_tls",
                    "other machines can reach this address, and without TLS the traffic can be read and"
                            + " modified in transit; set tls.certificate and tls.key");
        }
        if (!loopback && !authenticated) {
            warnings.put(
                    "no_authentication",
                    "other machines can reach this address, and without authentication anyone can read and write everything;"
                            + " set auth.enabled = true");
        }
        if (!loopback && clustered) {
            warnings.put(
                    "open_raft_port",
                    "anyone who reaches the Raft port can read and write everything; give all members the"
                            + " same CLUSTER_SECRET");
        }
        return warnings;
    }

    /**
     * Returns the error message for a server that does not start because of {@code server.require_security}. It lists
     * the missing protections.
     *
     * @param config the settings from which this exposure was determined
     */
    public String refusal(ServerConfig config) {
        List<String> missing = new ArrayList<>();
        if (!encrypted) {
            missing.add("TLS (set tls.certificate and tls.key to PEM files)");
        }
        if (!authenticated) {
            missing.add("authentication (set auth.enabled = true, and create the first admin with 'blockdb-cli auth')");
        }
        if (clustered) {
            missing.add("a shared cluster secret (set CLUSTER_SECRET or cluster.secret_file)");
        }
        return "server.require_security is true, and other machines can reach "
                + config.get(ServerSettings.HOST) + ": this needs "
                + String.join(" and ", missing)
                + ". Otherwise listen on 127.0.0.1, or set server.require_security = false to run unprotected with a warning";
    }
}
