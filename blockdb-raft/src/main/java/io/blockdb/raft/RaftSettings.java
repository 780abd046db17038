package io.blockdb.raft;

import io.blockdb.db.format.DataDirectory;
import io.blockdb.raft.group.MemberConfig;
import io.blockdb.raft.log.LogMemory;
import io.blockdb.raft.ratis.LogSegments;
import io.blockdb.raft.ratis.LogWriteBuffer;
import io.blockdb.raft.ratis.PatchedRpc;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.thirdparty.io.netty.util.internal.PlatformDependent;

/** Builds the Ratis configuration. The comments explain each departure from the defaults of Ratis. */
final class RaftSettings {
    /** The minimum direct memory, in bytes, that the network connections need. */
    private static final long NETWORK_BYTES = 32L << 20;

    private RaftSettings() {}

    /**
     * Checks that the JVM allows enough direct memory for the write buffers of {@code logs} Raft logs.
     *
     * @throws IOException if the limit on direct memory is too low
     */
    static void requireMemory(int logs) throws IOException {
        LogMemory each = LogMemory.ofShards(logs);
        long needed = NETWORK_BYTES + logs * each.writeBufferBytes() + each.longestEntryBytes();
        long allowed = PlatformDependent.maxDirectMemory();
        if (needed > allowed) {
            throw new IOException(logs + " shards need " + (needed >> 20) + " MB of direct memory, and this JVM allows "
                    + (allowed >> 20) + " MB. Add -XX:MaxDirectMemorySize=" + ((2 * needed) >> 20)
                    + "m to BLOCKDB_JAVA_OPTS");
        }
    }

    static RaftProperties of(MemberConfig config, Path storage, LogMemory memory) throws IOException {
        Files.createDirectories(storage);
        RaftProperties properties = LogWriteBuffer.newProperties();
        RaftServerConfigKeys.setStorageDir(properties, List.of(storage.toFile()));
        GrpcConfigKeys.Server.setHost(properties, config.host());
        GrpcConfigKeys.Server.setPort(properties, config.raftPort());
        RaftConfigKeys.Rpc.setType(properties, new PatchedRpc());
        properties.set(
                PatchedRpc.HEARTBEAT, String.valueOf(config.times().heartbeat().toMillis()));
        Duration election = config.times().election();
        // Election timeouts are randomised by 20 % around the configured value, so that split votes are rare. A wider
        // range would leave the cluster without a leader for longer.
        set(properties, "rpc.timeout.min", 4 * election.toMillis() / 5 + "ms");
        set(properties, "rpc.timeout.max", 6 * election.toMillis() / 5 + "ms");
        // A leader that has lost its quorum waits this long before it becomes a candidate. Keep the wait short: if that
        // member has the longest log, no other member may be able to win.
        set(properties, "leaderelection.leader.step-down.wait-time", 2 * election.toMillis() + "ms");
        // Otherwise Ratis appends a metadata entry after each commit, only to record the commit index.
        set(properties, "log.log-metadata.enabled", "false");
        set(properties, "log.appender.buffer.byte-limit", LogSegments.ENTRY_MAX);
        set(properties, "log.write.buffer.size", String.valueOf(memory.writeBufferBytes()));
        properties.setLong(PatchedRpc.REQUEST_BYTES, memory.requestBytes());
        // Make the log's write queue practically unbounded. Otherwise Ratis would wait for capacity while holding the
        // log's lock, which the network threads need. The queue stays small anyway, because a member whose disk hangs
        // accepts no entries.
        set(properties, "log.queue.byte-limit", "2047MB");
        set(properties, "log.queue.element-limit", "65536");
        set(properties, "log.segment.size.max", String.valueOf(memory.segmentBytes()));
        // At startup, Ratis loads this many log segments into its cache, whatever their size.
        set(properties, "log.segment.cache.num.max", "1");
        set(properties, "log.segment.cache.size.max", String.valueOf(memory.cacheBytes()));
        // The number of threads that open and close Raft logs; 0 means one thread per log.
        set(properties, "threadpool.proxy.size", memory.opensInParallel() ? "0" : "1");
        // A member that is far behind fetches and verifies ledger blocks, instead of installing a Ratis snapshot.
        set(properties, "log.appender.install.snapshot.enabled", "false");
        // A member that is down must not prevent the others from purging old log entries.
        set(properties, "log.purge.upto.snapshot.index", "true");
        set(properties, "log.purge.gap", "1");
        // The leader's backoff after consecutive errors from a follower. A follower that returns after a long absence
        // first rejects an entry, which counts as one more error. By default the leader would then wait for up to 7.5
        // s.
        set(properties, "log.appender.retry.policy", "1ms,10, 100ms,1000000000");
        // Limit the entries per AppendEntries request. A follower responds only after it has stored the whole request,
        // and the leader resends the entries if that takes longer than 3 s.
        set(properties, "log.appender.buffer.element-limit", "256");
        // Keep one AppendEntries request in flight per follower; the next request carries all entries that arrived
        // meanwhile. By default Ratis batches by sleeping for a millisecond before each request.
        GrpcConfigKeys.Server.setLeaderOutstandingAppendsMax(properties, 1);
        set(properties, "log.appender.wait-time.min", "0ms");
        // AppendQueue replaces Ratis's own append queue, which acknowledges a request without writing it if a queued
        // request starts at the same index.
        set(properties, "log.append-entries.compose.enabled", "false");
        // By default Ratis closes its server permanently after a JVM pause of a minute. A machine can be suspended for
        // weeks.
        set(properties, "close.threshold", "36500d");
        // The retry cache is useless, because no request is retried under the same call ID. Cached replies would only
        // be copied repeatedly by the garbage collector.
        set(properties, "retrycache.expirytime", "100ms");
        return properties;
    }

    private static void set(RaftProperties properties, String key, String value) {
        properties.set("raft.server." + key, value);
    }

    /**
     * Rejects a data directory whose path contains a comma. Ratis parses its storage directory as a comma-separated
     * list, and would store the logs elsewhere.
     */
    static void requireUsablePath(Path directory) throws IOException {
        RaftProperties properties = new RaftProperties();
        RaftServerConfigKeys.setStorageDir(
                properties, List.of(DataDirectory.raftIn(directory).toFile()));
        if (RaftServerConfigKeys.storageDir(properties).size() > 1) {
            throw new IOException(
                    "the path " + directory.toAbsolutePath() + " has a comma, and Raft cannot keep its log there."
                            + " Move the data directory to a path without one");
        }
    }
}
