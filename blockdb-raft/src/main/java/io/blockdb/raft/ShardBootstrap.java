package io.blockdb.raft;

import io.blockdb.raft.calls.Calls;
import io.blockdb.raft.calls.MemberChannels;
import io.blockdb.raft.calls.Voter;
import io.blockdb.raft.group.MemberCalls;
import io.blockdb.raft.group.MemberInfo;
import io.blockdb.raft.group.MemberService;
import io.blockdb.raft.membership.BootstrapPlanner;
import io.blockdb.raft.placement.Holder;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Forms the Raft groups of shards 1 and up while a cluster is being formed. The server with the best copy of a shard
 * forms that shard's group. In a new or restored cluster, one server forms all groups. After a recovery, each shard may
 * have a different founder.
 *
 * <p>Groups are formed only while all peers respond and none belongs to a cluster, so an older copy never replaces a
 * shard whose members are merely down. The group of shard 0 is formed last.
 *
 * <p>Threading: not thread-safe.
 */
final class ShardBootstrap {
    /**
     * The timeout of the remote search for incomplete transactions, which reads the outcome of every transaction in a
     * shard.
     */
    private static final Duration TRANSACTION_CHECK_TIMEOUT = Duration.ofHours(1);

    private final RaftHost host;
    private final Calls calls;
    private final Holder local;

    ShardBootstrap(RaftHost host, Calls calls, Holder local) {
        this.host = host;
        this.calls = calls;
        this.local = local;
    }

    /** Forms the groups of the shards whose best copy is on this server, while another server founds the cluster. */
    void assist() throws IOException {
        List<Integer> own = new ArrayList<>();
        for (int shard = 1; shard < host.settings.shards(); shard++) {
            if (host.member(shard) != null) {
                MemberInfo best = best(shard);
                if (best != null && isOwn(best)) {
                    own.add(shard);
                }
            }
        }
        check(own);
        form(own);
    }

    /**
     * Forms the remaining shard groups on the founding server, and reports incomplete transactions. On return, every
     * shard except shard 0 has a group.
     *
     * @param first this server's replica of shard 0
     * @throws IOException if a shard cannot have a group yet; the message gives the reason
     */
    void complete(RaftMember first) throws IOException {
        List<MemberInfo> copies = new ArrayList<>(List.of(first.info()));
        String waiting = "";
        for (int shard = 1; shard < host.settings.shards(); shard++) {
            MemberInfo best = best(shard);
            if (best == null || (best.group() == null && !isOwn(best))) {
                waiting = "waiting for the best copy of shard " + shard;
            } else {
                copies.add(best);
            }
        }
        if (!waiting.isEmpty()) {
            throw new IOException(waiting);
        }
        List<Integer> own = IntStream.range(1, copies.size())
                .filter(shard -> isOwn(copies.get(shard)))
                .boxed()
                .toList();
        check(own);
        reportBrokenTransactions(copies);
        form(own);
    }

    private boolean isOwn(MemberInfo copy) {
        return copy.nodeId().equals(host.config.nodeId());
    }

    /**
     * Runs the application's {@code FounderCheck}, which may forbid forming a Raft group, on each of the shards. Called
     * before any of them forms its group, so that a rejection leaves no group formed.
     */
    private void check(List<Integer> shards) throws IOException {
        for (int shard : shards) {
            RaftMember member = host.member(shard);
            if (member != null) {
                host.config.founderCheck().run(shard, member.openDatabase());
            }
        }
    }

    private void form(List<Integer> shards) throws IOException {
        for (int shard : shards) {
            RaftMember member = host.member(shard);
            if (member != null && member.group().id() == null) {
                member.joining.recordLoss();
                member.lifecycle.form();
            }
        }
    }

    /**
     * Returns the copy of a shard that has formed or will form the shard's Raft group. Returns null while a server has
     * yet to replay its Raft log from before the recovery. If this server is that one, the replay is done now.
     */
    private @Nullable MemberInfo best(int shard) throws IOException {
        List<MemberInfo> copies = copies(shard);
        if (copies.isEmpty()) {
            throw new IOException("no server has a copy of shard " + shard
                    + ". Restore a backup into the data directory" + " of another server, and add that to --peers");
        }
        for (MemberInfo copy : copies) {
            if (copy.group() != null) {
                return copy;
            }
        }
        BootstrapPlanner.Step step = BootstrapPlanner.among(copies);
        RaftMember own = host.member(shard);
        if (step instanceof BootstrapPlanner.Step.Replay replay && isOwn(replay.node()) && own != null) {
            own.joining.replayFormerLog();
        } else if (step instanceof BootstrapPlanner.Step.Form form && isOwn(form.node()) && own != null) {
            BootstrapPlanner.requireOneHistory(form.node(), own.joining, copies);
        }
        return step instanceof BootstrapPlanner.Step.Form form ? form.node() : null;
    }

    private List<MemberInfo> copies(int shard) throws IOException {
        List<MemberInfo> copies = new ArrayList<>();
        RaftMember own = host.member(shard);
        if (own != null) {
            copies.add(own.info());
        }
        MemberChannels toShard = new MemberChannels(host.channels, shard);
        for (String peer : host.config.peers()) {
            MemberInfo copy = MemberService.infoIfHeld(toShard.to(peer), MemberCalls.ANSWER_MILLIS);
            if (copy != null) {
                copies.add(copy);
            }
        }
        copies.removeIf(copy -> copy.blocks() == 0);
        return copies;
    }

    private void reportBrokenTransactions(List<MemberInfo> copies) throws IOException {
        List<Holder> holders = new ArrayList<>();
        for (MemberInfo copy : copies) {
            Voter server = new Voter(copy.nodeId(), copy.details().peerId(), copy.raftAddress());
            holders.add(isOwn(copy) ? local : calls.at(server, Holder.class, 0, TRANSACTION_CHECK_TIMEOUT));
        }
        List<Long> entries =
                copies.stream().map(copy -> copy.details().entries()).toList();
        new LostTransactions(holders, entries).report(host.files.directory.resolve("LOST_TRANSACTIONS"));
    }
}
