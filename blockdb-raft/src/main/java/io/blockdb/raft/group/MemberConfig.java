package io.blockdb.raft.group;

import io.blockdb.base.LedgerId;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.raft.clock.AgreedClock;
import io.blockdb.raft.tls.MemberCredentials;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The settings of one cluster member.
 *
 * @param nodeId this member's name, which is unique in the cluster
 * @param host the address that the Raft port listens on
 * @param raftPort the port for the other members
 * @param raftAddress the host and port at which the other members reach the Raft port
 * @param httpAddress the host and port of the HTTP interface, for clients
 * @param peers the Raft addresses of the servers to form a cluster with, or to join
 * @param join whether the peers are members of a running cluster, so that this member only joins and never forms one
 * @param times the Raft timeouts and the limit on clock skew
 * @param directory the data directory
 * @param options the options for opening the database
 * @param credentials a shared secret or a certificate; null leaves connections between members unencrypted and
 *     unauthenticated
 * @param open whether the Raft port may listen on a non-loopback address without credentials
 * @param policy the application's encoded access policy for clients, which other members see as
 *     {@link MemberStatus#policy}
 * @param ledgerId the only ledger (of shard 0, if sharded) whose cluster this member may form or join; null for any
 * @param founderCheck decides whether this server may form a group from its own copy of a ledger
 */
public record MemberConfig(
        String nodeId,
        String host,
        int raftPort,
        String raftAddress,
        String httpAddress,
        List<String> peers,
        boolean join,
        MemberTimeouts times,
        Path directory,
        Options options,
        @Nullable MemberCredentials credentials,
        boolean open,
        String policy,
        @Nullable LedgerId ledgerId,
        FounderCheck founderCheck) {
    /**
     * The application's veto on forming a Raft group from this server's ledger. It runs after all peers have responded
     * and none has more blocks, and before anything is written to the ledger.
     */
    @FunctionalInterface
    public interface FounderCheck {
        FounderCheck NONE = (shard, database) -> {};

        /**
         * Checks that this server may form the group of a shard from {@code database}.
         *
         * @throws IOException if no group may form now; the message gives the reason
         */
        void run(int shard, BlockDb database) throws IOException;
    }

    /** Removes this member's own address from the peers, and installs an {@link AgreedClock} in the options. */
    public MemberConfig {
        peers = peers.stream().filter(peer -> !peer.equals(raftAddress)).toList();
        options = AgreedClock.install(options);
    }

    public AgreedClock clock() {
        return (AgreedClock) options.environment().clock();
    }

    /** Returns a copy of these settings with another data directory and other database options. */
    public MemberConfig at(Path data, Options how) {
        return new MemberConfig(
                nodeId,
                host,
                raftPort,
                raftAddress,
                httpAddress,
                peers,
                join,
                times,
                data,
                how,
                credentials,
                open,
                policy,
                ledgerId,
                founderCheck);
    }
}
