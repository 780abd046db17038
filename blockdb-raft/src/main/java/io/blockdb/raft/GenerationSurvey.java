package io.blockdb.raft;

import io.blockdb.base.Hash;
import io.blockdb.db.format.MemberList;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.raft.calls.MemberChannels;
import io.blockdb.raft.catchup.BlockTransfer;
import io.blockdb.raft.group.MemberInfo;
import io.blockdb.raft.group.MemberService;
import io.blockdb.raft.log.Generation;
import io.blockdb.raft.log.RaftPositions;
import io.blockdb.raft.membership.FormerCluster;
import io.blockdb.raft.recovery.FoundWrites;
import io.blockdb.raft.recovery.GenerationArbiter;
import io.blockdb.raft.recovery.GenerationReport;
import io.blockdb.service.Task;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.thirdparty.io.grpc.Channel;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares this server's generation with another generation of the same ledger, by reading the ledgers of both leaders
 * in each shard. A leader is used only after a quorum has confirmed its leadership, because only then is it sure to
 * have every write that its generation has acknowledged.
 *
 * <p>Threading: not thread-safe. The methods block on calls to other servers.
 */
final class GenerationSurvey {
    private static final Logger LOG = LoggerFactory.getLogger(GenerationSurvey.class);
    private static final long RPC_TIMEOUT_MILLIS = 5_000;

    private final RaftHost host;
    private final GenerationReport own;
    private final long other;
    private final List<MemberInfo> servers;

    /**
     * A shard's leader whose leadership a quorum has confirmed, with its block count at the time of the confirmation.
     */
    private record Leader(Channel channel, RaftGroupId group, long blocks) {
        Hash hashOf(long height) throws IOException {
            return Task.await(MemberService.state(channel, height + 1, RPC_TIMEOUT_MILLIS))
                    .lastHash();
        }

        /**
         * Returns the height of the first block whose timestamp is at least {@code millis} since the epoch, or the
         * block count if there is none.
         */
        long heightAt(long millis) throws IOException {
            return firstHeightWhere(blocks, height -> {
                LedgerBlock block = BlockTransfer.find(channel, height, any -> true);
                return block == null || block.header().timestamp() >= TimeUnit.MILLISECONDS.toMicros(millis);
            });
        }

        FoundWrites writesFrom(long height) throws IOException {
            return writesFrom(height, any -> true);
        }

        FoundWrites writesFrom(long height, Predicate<LedgerBlock> counts) throws IOException {
            return height < blocks
                            && BlockTransfer.find(
                                            channel, height, block -> counts.test(block) && FoundWrites.areIn(block))
                                    != null
                    ? FoundWrites.SOME
                    : FoundWrites.NONE;
        }
    }

    @FunctionalInterface
    private interface HeightTest {
        boolean holdsAt(long height) throws IOException;
    }

    /**
     * Creates a survey, and queries the servers of both generations.
     *
     * @param known the Raft address of one server in each generation
     */
    GenerationSurvey(RaftHost host, MemberList known, GenerationReport own, long other) {
        this.host = host;
        this.own = own;
        this.other = other;
        this.servers = FormerCluster.ask(host.calls, known, List.of());
    }

    /**
     * Determines which generations have client writes after their fork, and passes the result to the arbiter. Does
     * nothing unless a majority of the other generation responds.
     *
     * @param clockOffsetMillis how far the other generation's time is ahead of this generation's; negative if it is
     *     behind
     * @throws IOException if shard 0 of either generation has no leader yet, or a ledger cannot be read
     */
    void inform(GenerationArbiter arbiter, long clockOffsetMillis) throws IOException {
        List<MemberInfo> theirs = serversOf(other);
        if (theirs.stream().map(MemberInfo::names).noneMatch(all -> !all.isEmpty() && 2 * theirs.size() > all.size())) {
            return;
        }
        long newer = Math.max(own.generation(), other); // A generation is also its time of forming, in ms.
        // A write counts as older than the recovery only if clock skew cannot explain its timestamp.
        long skewMarginMillis =
                Math.abs(clockOffsetMillis) + host.config.times().maxClockSkew().toMillis();
        FoundWrites ofOlder = FoundWrites.NONE;
        FoundWrites ofNewer = FoundWrites.NONE;
        FoundWrites inherited = FoundWrites.NONE;
        boolean olderHasWritesAfterFork = false;
        for (int shard = 0; shard < host.settings.shards(); shard++) {
            Leader olderLeader = leader(Math.min(own.generation(), other), shard);
            Leader newerLeader = leader(newer, shard);
            if (olderLeader != null && newerLeader != null) {
                long fork = firstHeightWhere(
                        Math.min(olderLeader.blocks(), newerLeader.blocks()),
                        height -> !olderLeader.hashOf(height).equals(newerLeader.hashOf(height)));
                long since = olderLeader.heightAt(newer - skewMarginMillis);
                ofOlder = ofOlder.and(olderLeader.writesFrom(Math.max(fork, since)));
                ofNewer = ofNewer.and(newerLeader.writesFrom(
                        fork, block -> RaftPositions.termIndex(olderLeader.group(), block.position()) == null));
                inherited = inherited.and(newerLeader.writesFrom(fork));
                olderHasWritesAfterFork |= olderLeader.writesFrom(fork) == FoundWrites.SOME;
            } else if (shard == 0) {
                throw new IOException("one of them has no leader now");
            } else {
                ofOlder = ofOlder.and(FoundWrites.UNKNOWN);
                ofNewer = ofNewer.and(FoundWrites.UNKNOWN)
                        .and(
                                newerLeader == null
                                        ? FoundWrites.UNKNOWN
                                        : newerLeader.writesFrom(newerLeader.heightAt(newer)));
            }
        }
        // A recovery also applies proposals that the old cluster never committed. Those count as writes of the newer
        // generation only if the older one has no writes after the fork.
        arbiter.judge(
                other,
                ofOlder,
                olderHasWritesAfterFork ? ofNewer : ofNewer.and(inherited),
                !own.verdict(other).serves());
    }

    private List<MemberInfo> serversOf(long generation) {
        return servers.stream()
                .filter(server -> Generation.of(server.group()) == generation)
                .toList();
    }

    /** Returns the leader of a shard in a generation, or null if no quorum confirms a leader. */
    private @Nullable Leader leader(long generation, int shard) {
        MemberChannels channels = new MemberChannels(host.channels, shard);
        for (MemberInfo server : serversOf(generation)) {
            try {
                MemberInfo replica = MemberService.infoIfHeld(channels.to(server.raftAddress()), RPC_TIMEOUT_MILLIS);
                if (replica != null && replica.leads()) {
                    // Send this member's report to its leader first. If this member has paused, the leader must pause
                    // too.
                    if (generation == own.generation()) {
                        Task.await(MemberService.meet(
                                host.channels.toAnyCluster(server.raftAddress()), own, RPC_TIMEOUT_MILLIS));
                    }
                    Channel channel = channels.toAnyCluster(server.raftAddress());
                    return new Leader(
                            channel,
                            RaftGroupId.valueOf(replica.group()),
                            MemberService.confirm(channel, RPC_TIMEOUT_MILLIS).blocks());
                }
            } catch (IOException e) {
                LOG.debug("{} is no confirmed leader of shard {}", server.nodeId(), shard, e);
            }
        }
        return null;
    }

    /**
     * Returns the lowest height at which a monotonic test holds, by binary search, or {@code blocks} if the test holds
     * nowhere.
     */
    private static long firstHeightWhere(long blocks, HeightTest test) throws IOException {
        long low = 0;
        for (long high = blocks; low < high; ) {
            long middle = (low + high) / 2;
            if (test.holdsAt(middle)) {
                high = middle;
            } else {
                low = middle + 1;
            }
        }
        return low;
    }
}
