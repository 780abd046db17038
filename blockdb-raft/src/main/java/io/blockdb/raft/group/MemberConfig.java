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
 * What a member needs to know to take part in a cluster.
 *
 * @param nodeId name of this member; no other member has it
 * @param host address that the Raft port listens on
 * @param raftPort port for the other members
 * @param raftAddress host and port under which the others reach the Raft port
 * @param httpAddress host and port of the HTTP interface, for clients
 * @param peers Raft addresses of the members to form a cluster with
 * @param join whether the peers are members of a running cluster, which this member joins; then it never forms one
 * @param times how long members wait for one another
 * @param directory the data directory
 * @param options how the database is opened
 * @param credentials a shared secret or a certificate; null: connections between members are neither encrypted nor
 *     checked
 * @param open whether the Raft port may listen beyond the loopback address without credentials
 * @param policy how the program protects the data from its clients. The others see it as {@link MemberStatus#policy}
 * @param ledgerId the only ledger whose cluster this member forms or joins, with shards that of shard 0; null: any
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
    /** Runs when all peers have answered and none has more blocks, and before anything is written to the ledger. */
    @FunctionalInterface
    public interface FounderCheck {
        FounderCheck NONE = (shard, database) -> {};

        /** @throws IOException with the reason, if no group may form now */
        void run(int shard, BlockDb database) throws IOException;
    }

    /** Leaves this member's own address out of the list, and gives the options an {@link AgreedClock}. */
    public MemberConfig {
        peers = peers.stream().filter(peer -> !peer.equals(raftAddress)).toList();
        options = AgreedClock.install(options);
    }

    public AgreedClock clock() {
        return (AgreedClock) options.environment().clock();
    }

    /** The same member with another database. */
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
