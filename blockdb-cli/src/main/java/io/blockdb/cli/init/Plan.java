package io.blockdb.cli.init;

import io.blockdb.settings.Peer;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The validated description of what {@code init} will generate.
 *
 * @param servers the servers. The first gets the ledger
 * @param given the user's own certificate; null if {@code init} issues one for each server
 * @param backupUrl the continuous backup's URL or absolute path; null for no backup
 * @param name the name of a new ledger
 * @param shards the number of shards; 1 for an unsharded database
 * @param existing the database to use; null if {@code init} creates the ledger
 */
record Plan(
        List<Server> servers,
        @Nullable GivenCertificate given,
        @Nullable String backupUrl,
        String name,
        int shards,
        @Nullable ExistingDatabase existing) {
    /**
     * One server of the plan.
     *
     * @param peer the server's node id, host and ports
     * @param hosts the hosts that its certificate must cover. The first is used in its URL
     */
    record Server(Peer peer, List<Host> hosts) {
        String url() {
            return "https://" + hosts.get(0).inUrl() + ":" + peer.port();
        }

        /** Returns whether all the server's hosts are loopback hosts, so that only its own machine can connect. */
        boolean isLocal() {
            return hosts.stream().allMatch(Host::loopback);
        }

        /**
         * Returns the address to listen on: the loopback host for a local server, and otherwise 0.0.0.0. The public
         * host name cannot be used, because it may belong to a router or a proxy.
         */
        String listensOn() {
            return isLocal() ? hosts.get(0).name() : "0.0.0.0";
        }
    }

    /**
     * The absolute paths of the user's own certificate and key. The files are not copied, and symbolic links are not
     * resolved, so that the server picks up a renewed certificate.
     */
    record GivenCertificate(Path certificate, Path key) {}

    boolean isCluster() {
        return servers.size() > 1;
    }

    /**
     * Returns whether the servers use Raft and open its port: in a cluster, and also on a single server with shards.
     */
    boolean usesRaft() {
        return isCluster() || shards > 1;
    }

    /**
     * Returns a server's directory: {@code top} itself for a single server, or a subdirectory named after the cluster
     * member.
     */
    Path folder(Path top, Server server) {
        return isCluster() ? top.resolve(server.peer().id()) : top;
    }
}
