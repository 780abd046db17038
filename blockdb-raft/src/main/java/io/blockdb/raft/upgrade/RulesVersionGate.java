package io.blockdb.raft.upgrade;

import io.blockdb.db.Batch;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Condition;
import io.blockdb.db.RefusedException;
import io.blockdb.db.Revision;
import io.blockdb.raft.calls.MemberRefusedException;
import io.blockdb.raft.calls.Voter;
import io.blockdb.raft.group.MemberInfo;
import io.blockdb.raft.group.PeerDirectory;
import io.blockdb.raft.group.ReplicationGroup;
import io.blockdb.raft.log.ProposalCodec;
import io.blockdb.raft.ratis.AwaitedCommits;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;

/**
 * Keeps the current rules for conditions away from members of an older release. The gate is open once all members are
 * known to be upgraded. Until then, this member proposes its batches {@link Batch#byFormerRules by the former rules}.
 *
 * <p>Release 0.3.0 knows those rules, but {@link Batch#countingDeletedKeys counts the deleted keys} of a range. A batch
 * is freed from that only if it has many, and if all members are newer. So a cluster without such batches can still go
 * back to 0.3.0.
 *
 * <p>The gate only keeps older members running. That all members decide alike does not depend on it: each batch names
 * its rules, and an older member stops at one that it cannot read ({@link ProposalCodec}).
 *
 * <p>Threading: any thread.
 */
public final class RulesVersionGate {
    private final ReplicationGroup group;
    private final AwaitedCommits leading;
    private final PeerDirectory peerDirectory;
    private final PeerVersions peerVersions;
    private final Supplier<RulesVersionGate> cluster;
    private final Supplier<BlockDb> database;

    /** The members for whose answer a write has waited. Later writes do not wait for them again. */
    private final Set<RaftPeerId> awaited = ConcurrentHashMap.newKeySet();

    /** @param cluster the gate of shard 0. A shard needs that one too, because it may move to any member */
    public RulesVersionGate(
            ReplicationGroup group,
            AwaitedCommits leading,
            PeerDirectory peerDirectory,
            PeerVersions peerVersions,
            Supplier<RulesVersionGate> cluster,
            Supplier<BlockDb> database) {
        this.group = group;
        this.leading = leading;
        this.peerDirectory = peerDirectory;
        this.peerVersions = peerVersions;
        this.cluster = cluster;
        this.database = database;
    }

    /** The other members, with those that are joining or leaving. */
    private Stream<RaftPeer> others() {
        return Stream.concat(
                        group.currentAndFormerPeers().stream(),
                        leading.followers().stream().map(AwaitedCommits.Follower::peer))
                .filter(peer -> !group.isSelf(peer));
    }

    /** The other members that are not known to be upgraded. */
    private List<RaftPeer> unconfirmedPeers() {
        return others().filter(peer -> !peerVersions.isUpgraded(peer)).toList();
    }

    /**
     * Checks that all members could apply a level of the rules. One that is down counts with its last answer. Takes up
     * to a second.
     *
     * @throws RefusedException if a member runs an older release, or has not said which
     */
    public void requireLevel(int level) {
        if (level <= MemberInfo.UNSAID_LEVEL) {
            return;
        }
        List<RaftPeer> asked = others().toList();
        Set<String> answered =
                peerDirectory.fetchAll().stream().map(MemberInfo::nodeId).collect(Collectors.toSet());
        for (RaftPeer peer : asked) {
            if (peerVersions.levelOf(peer) < level) {
                String name = Voter.nameOf(peer.getId());
                throw new RefusedException(
                        RefusedException.Reason.OLDER_MEMBER,
                        List.of(),
                        "this needs level " + level + " of the rules on every member, but '" + name + "' "
                                + (answered.contains(name)
                                        ? "runs an older release of BlockDB. Upgrade it"
                                        : "does not answer, and may run an older release. Start or remove it")
                                + ", and try again; nothing was written");
            }
        }
    }

    /** Whether all members have last said that they know a level of the rules, and no older server waits to join. */
    public boolean allKnow(int level) {
        return !group.peers().isEmpty()
                && others().allMatch(peer -> peerVersions.levelOf(peer) >= level)
                && (group.shard() == 0
                        ? !awaitsOlderServer(level)
                        : cluster.get().allKnow(level));
    }

    /** A new cluster serves once a majority has joined. A higher level would lock the other founders out. */
    private boolean awaitsOlderServer(int level) {
        for (String address : peerVersions.newcomersBelow(level)) {
            MemberInfo server = peerDirectory.infoAt(address);
            if (server != null && server.level() < level) {
                return true;
            }
            peerVersions.forgetNewcomer(address);
        }
        return false;
    }

    /** Whether all members know the current rules. Waits up to a second for a member that was never asked. */
    public boolean isOpen() {
        List<RaftPeer> unconfirmed = unconfirmedPeers();
        if (!unconfirmed.isEmpty() && !unconfirmed.stream().allMatch(peer -> awaited.contains(peer.getId()))) {
            tick();
            unconfirmed = unconfirmedPeers();
        }
        return !group.peers().isEmpty()
                && unconfirmed.isEmpty()
                && (group.shard() == 0 || cluster.get().isOpen());
    }

    /** Whether all members are known to be newer than 0.3.0. Does not ask: members do that every few seconds. */
    public boolean allSkipDeletedKeys() {
        return others().allMatch(peerVersions::skipsDeletedKeys)
                && (group.shard() == 0 || cluster.get().allSkipDeletedKeys());
    }

    /** Asks the members again while one of them is not known to be upgraded. Takes up to a second. */
    public void tick() {
        List<RaftPeer> doubtful = unconfirmedPeers();
        if (!doubtful.isEmpty()) {
            List<MemberInfo> unused = peerDirectory.fetchAll();
            doubtful.forEach(peer -> awaited.add(peer.getId()));
        }
    }

    /** As {@link MemberInfo#upgraded}, for the member with an id in Raft. */
    public List<String> upgraded(String ownId) {
        return peerVersions.announcement(ownId, group.others());
    }

    /**
     * Checks the release of a server that wants to join.
     *
     * @throws MemberRefusedException if it would stop at the writes that the members make already
     */
    public void admit(MemberInfo server) throws MemberRefusedException {
        if (server.level() < database.get().shard().level()
                || (server.upgraded().isEmpty() && isOpen())) {
            throw new MemberRefusedException("'" + server.nodeId()
                    + "' runs an older release of BlockDB than the members, and could not apply their writes."
                    + " Upgrade it, and start it again");
        }
    }

    /** The batches as all members can decide them. */
    public List<Batch> pass(List<Batch> batches) throws IOException {
        if (batches.stream().noneMatch(ProposalCodec::dependsOnRules)) {
            return batches;
        }
        if (isOpen()) {
            for (Batch batch : batches) {
                if (!ProposalCodec.hasRanges(batch)
                        || !allSkipDeletedKeys()
                        || !database.get().engine().hasManyDeletedKeys(batch)) {
                    batch.countingDeletedKeys();
                }
            }
            return batches;
        }
        List<Batch> former = new ArrayList<>(batches.size());
        for (Batch batch : batches) {
            List<Condition> conditions = new ArrayList<>();
            for (Condition condition : batch.conditions()) {
                if (!condition.isOnRights()) {
                    conditions.add(former(condition));
                }
            }
            List<byte[]> salts = IntStream.range(0, batch.operations().size())
                    .mapToObj(batch::salt)
                    .toList();
            former.add(new Batch(batch.author(), batch.operations(), salts, batch.requestId(), conditions)
                    .checked(batch.ruleCheck())
                    .byFormerRules());
        }
        return former;
    }

    /** The former rules know an erased value by the sequence of its entry, and not by that of its erasure. */
    private Condition former(Condition condition) throws IOException {
        BlockDb ledger = database.get();
        if (condition instanceof Condition.Unchanged unchanged
                && !condition.table().isSystem()
                && ledger.engine().hasErasures()) {
            Revision newest = ledger.snapshot().find(unchanged.table(), unchanged.key());
            if (newest != null
                    && newest.state() == Revision.State.ERASED
                    && newest.erasureSequence() == unchanged.sequence()) {
                return new Condition.Unchanged(unchanged.table(), unchanged.key(), newest.sequence());
            }
        }
        return condition;
    }
}
