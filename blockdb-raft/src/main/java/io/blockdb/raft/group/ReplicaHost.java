package io.blockdb.raft.group;

import io.blockdb.raft.ratis.AwaitedCommits;
import java.io.IOException;

/** The server-wide state and services that the components of a replica use. */
public interface ReplicaHost {
    MemberConfig config();

    ShardSettings settings();

    AwaitedCommits awaitedCommits(int shard);

    /** Returns the server-wide status that every replica includes in its {@link MemberInfo}. */
    MemberInfo.ServerState state();

    /** Returns whether this server belongs to the Raft group of shard 0. */
    boolean isInCluster();

    /**
     * Returns whether the local replica of a shard does not serve, cannot apply writes or is not up to date. Returns
     * false if there is no such replica.
     */
    boolean hasProblem(int shard);

    /** Returns this server's Raft peer ID, or an empty string before the Ratis server is created. */
    String peerId();

    boolean isClosing();

    /** Finds and persists the block at which the local replica of a shard forks from another server's. */
    void recordFork(int shard, MemberInfo other) throws IOException;
}
