package io.blockdb.raft.group;

import io.blockdb.raft.ratis.AwaitedCommits;
import java.io.IOException;

/** What the parts of a replica need of the server that holds it. */
public interface ReplicaHost {
    MemberConfig config();

    ShardSettings settings();

    AwaitedCommits awaitedCommits(int shard);

    /** What all replicas of this server tell the others about it. */
    MemberInfo.ServerState state();

    /** Whether this server belongs to the group of shard 0. */
    boolean isInCluster();

    /** Whether the replica of a shard does not serve, cannot apply writes or is not up to date. */
    boolean hasProblem(int shard);

    /** The id of this server in Raft; empty before it has started. */
    String peerId();

    boolean isClosing();

    /** Finds and records where the replica of a shard leaves the history of another server's. */
    void recordFork(int shard, MemberInfo other) throws IOException;
}
