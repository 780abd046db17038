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
 * One comparison of this server's generation with another one. In each shard it reads the ledgers of the two leaders. A
 * leader counts only after a majority has confirmed it, because then it has every write that its side has acknowledged.
 *
 * <p>Threading: one thread. It waits for other servers.
 */
final class GenerationSurvey {
    private static final Logger LOG = LoggerFactory.getLogger(GenerationSurvey.class);
    private static final long ANSWER_MILLIS = 5_000;

    private final RaftHost host;
    private final GenerationReport own;
    private final long other;
    private final List<MemberInfo> servers;

    /** A confirmed leader of a shard, with the length of its ledger at that moment. */
    private record Leader(Channel channel, RaftGroupId group, long blocks) {
        Hash hashOf(long height) throws IOException {
            return Task.await(MemberService.state(channel, height + 1, ANSWER_MILLIS))
                    .lastHash();
        }

        /** The height of the first block with at least this time. */
        long heightAt(long millis) throws IOException {
            return first(blocks, height -> {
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

    /** @param known the addresses of a server of each side */
    GenerationSurvey(RaftHost host, MemberList known, GenerationReport own, long other) {
        this.host = host;
        this.own = own;
        this.other = other;
        this.servers = FormerCluster.ask(host.calls, known, List.of());
    }

    /**
     * Gives the arbiter what the ledgers hold. Does nothing unless a majority of the other generation answers.
     *
     * @param clockOffsetMillis how far the other generation's time is from this one's
     * @throws IOException if a side has no leader yet, or a ledger cannot be read
     */
    void inform(GenerationArbiter arbiter, long clockOffsetMillis) throws IOException {
        List<MemberInfo> theirs = serversOf(other);
        if (theirs.stream().map(MemberInfo::names).noneMatch(all -> !all.isEmpty() && 2 * theirs.size() > all.size())) {
            return;
        }
        long newer = Math.max(own.generation(), other); // It is also the time of the recovery.
        // A write counts as one from before the recovery only if no difference of the clocks can explain its time.
        long doubt =
                Math.abs(clockOffsetMillis) + host.config.times().maxClockSkew().toMillis();
        FoundWrites ofOlder = FoundWrites.NONE;
        FoundWrites ofNewer = FoundWrites.NONE;
        FoundWrites inherited = FoundWrites.NONE;
        boolean olderWentOn = false;
        for (int shard = 0; shard < host.settings.shards(); shard++) {
            Leader before = leader(Math.min(own.generation(), other), shard);
            Leader after = leader(newer, shard);
            if (before != null && after != null) {
                long fork = first(
                        Math.min(before.blocks(), after.blocks()),
                        height -> !before.hashOf(height).equals(after.hashOf(height)));
                long since = before.heightAt(newer - doubt);
                ofOlder = ofOlder.and(before.writesFrom(Math.max(fork, since)));
                ofNewer = ofNewer.and(after.writesFrom(
                        fork, block -> RaftPositions.termIndex(before.group(), block.position()) == null));
                inherited = inherited.and(after.writesFrom(fork));
                olderWentOn |= before.writesFrom(fork) == FoundWrites.SOME;
            } else if (shard == 0) {
                throw new IOException("one of them has no leader now");
            } else {
                ofOlder = ofOlder.and(FoundWrites.UNKNOWN);
                ofNewer = ofNewer.and(FoundWrites.UNKNOWN)
                        .and(after == null ? FoundWrites.UNKNOWN : after.writesFrom(after.heightAt(newer)));
            }
        }
        // A recovery also applies proposals that were never committed. They do not count against a cluster that went on
        // without them.
        arbiter.judge(
                other,
                ofOlder,
                olderWentOn ? ofNewer : ofNewer.and(inherited),
                !own.verdict(other).serves());
    }

    private List<MemberInfo> serversOf(long generation) {
        return servers.stream()
                .filter(server -> Generation.of(server.group()) == generation)
                .toList();
    }

    /** Null if no majority confirms one. */
    private @Nullable Leader leader(long generation, int shard) {
        MemberChannels channels = new MemberChannels(host.channels, shard);
        for (MemberInfo server : serversOf(generation)) {
            try {
                MemberInfo replica = MemberService.infoIfHeld(channels.to(server.raftAddress()), ANSWER_MILLIS);
                if (replica != null && replica.leads()) {
                    if (generation == own.generation()) { // If this member has paused, that one now does too.
                        Task.await(MemberService.meet(
                                host.channels.toAnyCluster(server.raftAddress()), own, ANSWER_MILLIS));
                    }
                    Channel channel = channels.toAnyCluster(server.raftAddress());
                    return new Leader(
                            channel,
                            RaftGroupId.valueOf(replica.group()),
                            MemberService.confirm(channel, ANSWER_MILLIS).blocks());
                }
            } catch (IOException e) {
                LOG.debug("{} is no confirmed leader of shard {}", server.nodeId(), shard, e);
            }
        }
        return null;
    }

    /** The lowest height from which on a test holds, by bisection; {@code blocks} if there is none. */
    private static long first(long blocks, HeightTest test) throws IOException {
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
