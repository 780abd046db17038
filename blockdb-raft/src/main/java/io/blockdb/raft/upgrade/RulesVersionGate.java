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
 * Keeps this member's proposals readable by members of older releases, during a rolling upgrade. The gate is open once
 * all members are known to evaluate write conditions by the current rules. Until then, this member proposes its batches
 * {@link Batch#byFormerRules by the former rules}, in which conditions see neither erasures nor permissions.
 *
 * <p>Release 0.3.0 has the current rules, but {@link Batch#countingDeletedKeys counts the deleted keys} of a range
 * against the limit on conditions. Newer releases count them too, unless the batch has many deleted keys and all
 * members are newer than 0.3.0. A cluster without such batches can therefore still downgrade to 0.3.0.
 *
 * <p>The gate only keeps older members running, and determinism does not depend on it. Each batch states its rules, and
 * an older member stops at a batch that it cannot decode ({@link ProposalCodec}).
 *
 * <p>Threading: thread-safe.
 */
public final class RulesVersionGate {
    private final ReplicationGroup group;
    private final AwaitedCommits awaitedCommits;
    private final PeerDirectory peerDirectory;
    private final PeerVersions peerVersions;
    private final Supplier<RulesVersionGate> clusterGate;
    private final Supplier<BlockDb> database;

    /** The members whose release has already been requested once. Later writes do not wait for their response again. */
    private final Set<RaftPeerId> alreadyQueried = ConcurrentHashMap.newKeySet();

    /**
     * Creates the gate for one replica.
     *
     * @param clusterGate supplies the gate of shard 0. Other shards also consult that gate, because they may move to
     *     any member
     */
    public RulesVersionGate(
            ReplicationGroup group,
            AwaitedCommits awaitedCommits,
            PeerDirectory peerDirectory,
            PeerVersions peerVersions,
            Supplier<RulesVersionGate> clusterGate,
            Supplier<BlockDb> database) {
        this.group = group;
        this.awaitedCommits = awaitedCommits;
        this.peerDirectory = peerDirectory;
        this.peerVersions = peerVersions;
        this.clusterGate = clusterGate;
        this.database = database;
    }

    /** Returns the other members, including those that are joining or leaving. */
    private Stream<RaftPeer> others() {
        return Stream.concat(
                        group.currentAndFormerPeers().stream(),
                        awaitedCommits.followers().stream().map(AwaitedCommits.Follower::peer))
                .filter(peer -> !group.isSelf(peer));
    }

    /** Returns the other members that are not known to be upgraded. */
    private List<RaftPeer> unconfirmedPeers() {
        return others().filter(peer -> !peerVersions.isUpgraded(peer)).toList();
    }

    /**
     * Checks that all members support a feature version. An unreachable member counts with its last response. Blocks
     * for up to a second.
     *
     * @throws RefusedException if a member runs an older release, or has never reported its version
     */
    public void requireLevel(int level) {
        if (level <= MemberInfo.UNSAID_LEVEL) {
            return;
        }
        List<RaftPeer> peers = others().toList();
        Set<String> responded =
                peerDirectory.fetchAll().stream().map(MemberInfo::nodeId).collect(Collectors.toSet());
        for (RaftPeer peer : peers) {
            if (peerVersions.levelOf(peer) < level) {
                String name = Voter.nameOf(peer.getId());
                throw new RefusedException(
                        RefusedException.Reason.OLDER_MEMBER,
                        List.of(),
                        "this needs level " + level + " of the rules on every member, but '" + name + "' "
                                + (responded.contains(name)
                                        ? "runs an older release of BlockDB. Upgrade it"
                                        : "does not answer, and may run an older release. Start or remove it")
                                + ", and try again; nothing was written");
            }
        }
    }

    /**
     * Returns whether all members have last reported support for a feature version, and no older server is waiting to
     * join.
     */
    public boolean allKnow(int level) {
        return !group.peers().isEmpty()
                && others().allMatch(peer -> peerVersions.levelOf(peer) >= level)
                && (group.shard() == 0
                        ? !awaitsOlderServer(level)
                        : clusterGate.get().allKnow(level));
    }

    /**
     * Returns whether a reachable non-member supports only a lower feature version. A new cluster serves once a
     * majority has joined, and raising the version then would lock out the remaining founders.
     */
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

    /**
     * Returns whether all members are known to evaluate conditions by the current rules. Blocks for up to a second if a
     * member has never been queried.
     */
    public boolean isOpen() {
        List<RaftPeer> unconfirmed = unconfirmedPeers();
        if (!unconfirmed.isEmpty() && !unconfirmed.stream().allMatch(peer -> alreadyQueried.contains(peer.getId()))) {
            tick();
            unconfirmed = unconfirmedPeers();
        }
        return !group.peers().isEmpty()
                && unconfirmed.isEmpty()
                && (group.shard() == 0 || clusterGate.get().isOpen());
    }

    /**
     * Returns whether all members are known to run a release after 0.3.0. Uses only cached responses, which are
     * refreshed every few seconds.
     */
    public boolean allSkipDeletedKeys() {
        return others().allMatch(peerVersions::skipsDeletedKeys)
                && (group.shard() == 0 || clusterGate.get().allSkipDeletedKeys());
    }

    /** Queries the members again if any of them is not known to be upgraded. Blocks for up to a second. */
    public void tick() {
        List<RaftPeer> doubtful = unconfirmedPeers();
        if (!doubtful.isEmpty()) {
            List<MemberInfo> unused = peerDirectory.fetchAll();
            doubtful.forEach(peer -> alreadyQueried.add(peer.getId()));
        }
    }

    /**
     * Returns the list that this member, whose Raft peer ID is {@code ownId}, reports as {@link MemberInfo#upgraded}.
     */
    public List<String> upgraded(String ownId) {
        return peerVersions.announcement(ownId, group.others());
    }

    /**
     * Checks the release of a server that wants to join.
     *
     * @throws MemberRefusedException if the server could not apply the writes that the members already propose
     */
    public void admit(MemberInfo server) throws MemberRefusedException {
        if (server.level() < database.get().shard().level()
                || (server.upgraded().isEmpty() && isOpen())) {
            throw new MemberRefusedException("'" + server.nodeId()
                    + "' runs an older release of BlockDB than the members, and could not apply their writes."
                    + " Upgrade it, and start it again");
        }
    }

    /**
     * Returns the batches in a form that every member can evaluate. While the gate is closed, they use the former rules
     * and lose their conditions on permissions.
     */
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
                    conditions.add(toFormerRules(condition));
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

    /**
     * Translates a condition to the former rules, which identify an erased value by the sequence of its entry instead
     * of the sequence of its erasure.
     */
    private Condition toFormerRules(Condition condition) throws IOException {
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
