package io.blockdb.raft.membership;

import io.blockdb.raft.calls.MemberChannels;
import io.blockdb.raft.group.MemberConfig;
import io.blockdb.raft.log.LogCopies;
import io.blockdb.raft.log.LogFiles;
import io.blockdb.raft.recovery.ForkRecords;
import java.io.IOException;
import java.nio.file.Path;
import org.apache.ratis.protocol.RaftPeer;
import org.jspecify.annotations.Nullable;

/** The directory {@code raft/} of a server: its id in Raft, and the logs of its replicas. */
public final class RaftDirectory {
    public final Path directory;

    /** Where Ratis keeps the logs. */
    public final Path groups;

    public final ForkRecords forks;

    private final MemberConfig config;
    private final MemberChannels channels;
    private volatile @Nullable PeerIdLifecycle peerIdLifecycle;

    public RaftDirectory(MemberConfig config, ForkRecords forks, MemberChannels channels) {
        this.config = config;
        this.channels = channels;
        this.directory = config.directory().resolve("raft");
        this.groups = directory.resolve("groups");
        this.forks = forks;
    }

    /** Where a replica keeps its own files of Raft. */
    public Path directoryOf(int shard) {
        return shard == 0 ? directory : directory.resolve("shard-" + shard);
    }

    public LogCopies copiesOf(int shard) {
        return new LogCopies(directory, directoryOf(shard), shard);
    }

    /** The database of shard 0 must be open at the first call, because its lock protects the files. */
    public PeerIdLifecycle incarnation() throws IOException {
        PeerIdLifecycle known = peerIdLifecycle;
        if (known == null) {
            known = new PeerIdLifecycle(config, channels, directory, groups);
            peerIdLifecycle = known;
        }
        return known;
    }

    /** This server in Raft. */
    public RaftPeer self() throws IOException {
        return incarnation().peer();
    }

    boolean hasLog(int shard) throws IOException {
        return !LogFiles.ofShard(groups, shard).isEmpty();
    }

    /** Deletes the log of a group to which this server does not belong. */
    public void deleteLog(int shard) throws IOException {
        for (Path log : LogFiles.ofShard(groups, shard)) {
            LogCopies.delete(directory, log);
        }
    }
}
