package io.blockdb.cli.init;

import io.blockdb.settings.Peer;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What {@code init} is to prepare. All of it has been checked.
 *
 * @param servers the first one gets the ledger
 * @param given the user's own certificate; null if {@code init} issues one for each server
 * @param backupUrl a URL or an absolute path; null without a backup
 * @param name the name of a new ledger
 * @param shards 1 for one ledger
 * @param existing null if {@code init} creates the ledger
 */
record Plan(
        List<Server> servers,
        @Nullable GivenCertificate given,
        @Nullable String backupUrl,
        String name,
        int shards,
        @Nullable ExistingDatabase existing) {
    /**
     * One server.
     *
     * @param peer its name and ports
     * @param hosts what its certificate names; the first one is in its URL
     */
    record Server(Peer peer, List<Host> hosts) {
        String url() {
            return "https://" + hosts.get(0).inUrl() + ":" + peer.port();
        }

        /** Whether only its own machine can connect. */
        boolean isLocal() {
            return hosts.stream().allMatch(Host::loopback);
        }

        /** A public name may belong to a router or a proxy, so the server cannot listen on that name. */
        String listensOn() {
            return isLocal() ? hosts.get(0).name() : "0.0.0.0";
        }
    }

    /**
     * Absolute paths. The files stay where they are, and links stay unresolved, so that a renewal reaches the server.
     */
    record GivenCertificate(Path certificate, Path key) {}

    boolean isCluster() {
        return servers.size() > 1;
    }

    /** A single server with shards also opens the port for members. */
    boolean usesRaft() {
        return isCluster() || shards > 1;
    }

    /** The folder of a server, given that of the whole plan. */
    Path folder(Path top, Server server) {
        return isCluster() ? top.resolve(server.peer().id()) : top;
    }
}
