package io.blockdb.raft.signing;

import io.blockdb.db.BlockDb;
import io.blockdb.db.LedgerKey;
import io.blockdb.db.Operation;
import io.blockdb.db.OutcomeUnknownException;
import io.blockdb.db.ReadOnlyException;
import io.blockdb.db.RefusedException;
import io.blockdb.db.signing.KeyCensus;
import io.blockdb.db.signing.KeyFiles;
import io.blockdb.proof.Checkpoint;
import io.blockdb.raft.calls.MemberChannels;
import io.blockdb.raft.calls.QuorumReplies;
import io.blockdb.raft.calls.Voter;
import io.blockdb.raft.group.MemberInfo;
import io.blockdb.raft.group.MemberService;
import io.blockdb.raft.group.PeerDirectory;
import io.blockdb.raft.group.ReplicationGroup;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.thirdparty.io.grpc.Channel;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the ledger's active keys equal to its members: each member has a key of its own, and nobody else has one.
 *
 * <p>An ordinary write adds a member's key to the ledger. Then another member, whose key is older, signs a checkpoint
 * that covers this write. Whoever trusts the older key can follow to the new one. While no member can sign, no key is
 * added or retired: an operator puts a key back, or declares the keys lost.
 *
 * <p>Threading: any thread.
 */
public final class MemberKeys {
    private static final Logger LOG = LoggerFactory.getLogger(MemberKeys.class);

    /** Signing may read back what was never signed before. */
    private static final long SIGN_MILLIS = 60_000;

    private static final long ANSWER_MILLIS = 2_000;
    private static final long SETTLE_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final long REVIEW_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long CENSUS_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /**
     * The founder of a cluster may begin to sign a moment after the member that asks it. So one refusal settles
     * nothing.
     */
    private static final int ATTEMPTS_WITHOUT_HELP = 5;

    /** The servers of a new generation join one after the other. Each keeps its key if it comes within this time. */
    private static final long ABSENT_NANOS = TimeUnit.SECONDS.toNanos(60);

    private final String self;
    private final ReplicationGroup group;
    private final MemberChannels channels;
    private final PeerDirectory peerDirectory;
    private final Supplier<BlockDb> database;
    private final KeyFiles files;

    private volatile boolean done;
    private volatile boolean settled;
    private int attemptsWithoutHelp;
    private volatile String problem = "";

    /** Whether this member cannot sign, and no other member can help it to. */
    private volatile boolean stuck;

    /** What is wrong with a key that this member has; empty if nothing is. */
    private volatile String conflict = "";

    private long reviewedAt = System.nanoTime();

    /** Since when the node of a key has not been a member, by the id of the key. */
    private Map<String, Long> absentSince = Map.of();

    public MemberKeys(
            String self,
            ReplicationGroup group,
            MemberChannels channels,
            PeerDirectory peerDirectory,
            Supplier<BlockDb> database,
            KeyFiles files) {
        this.self = self;
        this.group = group;
        this.channels = channels;
        this.peerDirectory = peerDirectory;
        this.database = database;
        this.files = files;
    }

    /** Whether this member has a key that verifiers can follow. */
    public boolean canSign() {
        return done;
    }

    /** Why this member cannot sign without an operator; null if it can, or is about to. */
    public @Nullable String whyStuck() {
        return stuck ? problem : null;
    }

    /** What an operator must do about the keys of this member; empty if nothing. */
    public String warning() {
        return stuck ? "it cannot sign: " + problem : conflict;
    }

    /**
     * Whether this member has been able to sign, or no other member could help it to. Until then it needs the others.
     */
    public boolean isSettled() {
        return settled;
    }

    /**
     * A new member serves before its key is introduced. The wait has a limit, because two such members ask each other.
     */
    public void awaitSettled() {
        long begin = System.nanoTime();
        while (!settled
                && System.nanoTime() - begin < SETTLE_NANOS
                && !Thread.currentThread().isInterrupted()) {
            LockSupport.parkNanos(POLL_NANOS);
        }
    }

    /** This member was removed, so its key is retired. */
    public void forget() {
        done = false;
        settled = false;
        stuck = false;
        conflict = "";
    }

    /** Takes the next steps. Called once a second while this member serves. */
    public synchronized void tick() {
        boolean reviews = System.nanoTime() - reviewedAt > REVIEW_NANOS;
        if (reviews) {
            reviewedAt = System.nanoTime();
        }
        boolean signed = done;
        if (!done || reviews) {
            prepare();
        }
        if (reviews || done != signed || !conflict.isEmpty()) {
            findConflict();
        }
        if (reviews) {
            retire("");
        }
    }

    /** Asks the other members which keys they have, and whether they can sign. */
    public KeyCensus census() {
        Map<String, MemberInfo.Details> answers = new HashMap<>();
        peerDirectory.fetchAll().forEach(info -> answers.put(info.nodeId(), info.details()));
        List<KeyCensus.Member> others = new ArrayList<>();
        for (RaftPeer peer : group.otherMembers()) {
            String name = Voter.nameOf(peer.getId());
            MemberInfo.Details details = answers.get(name);
            others.add(details == null ? new KeyCensus.Member(name, null, false) : ask(peer, name, details));
        }
        return new KeyCensus(others);
    }

    private KeyCensus.Member ask(RaftPeer peer, String name, MemberInfo.Details details) {
        try {
            Set<String> held = heldBy(channels.to(peer));
            // A member that does not serve has not tried its keys yet.
            boolean untried =
                    !held.isEmpty() && !details.canSign() && !details.problem().isEmpty();
            return new KeyCensus.Member(name, untried ? null : held, details.canSign() && !held.isEmpty());
        } catch (IOException e) {
            LOG.debug("{} does not say which keys it has", name, e);
            return new KeyCensus.Member(name, null, details.canSign());
        }
    }

    private static Set<String> heldBy(Channel member) throws IOException {
        Set<String> held = new HashSet<>(MemberService.keys(member, ANSWER_MILLIS));
        held.remove("");
        return held;
    }

    /**
     * After lost keys were replaced: takes this member's next steps, and waits some seconds for those of the others.
     */
    public void awaitNewKeys() {
        synchronized (this) {
            prepare();
        }
        long begin = System.nanoTime();
        while (census().others().stream().anyMatch(other -> other.held() != null && !other.signs())
                && System.nanoTime() - begin < REVIEW_NANOS + SETTLE_NANOS
                && !Thread.currentThread().isInterrupted()) {
            LockSupport.parkNanos(CENSUS_POLL_NANOS);
        }
    }

    // ---- This member's key

    private void prepare() {
        boolean helpless;
        try {
            long height = database.get().addNodeKey();
            done = height < 0 || introduce(height);
            if (done && height >= 0) {
                announceKeysAddedAt(height);
            }
            helpless = !done && census().signer() == null;
            if (helpless) {
                report("no other member can sign, so none can introduce its key. If no member is down, run"
                        + " 'blockdb-cli --url URL key rotate --lost', and give verifiers the new keys");
            }
        } catch (OutcomeUnknownException | ReadOnlyException | RefusedException | IllegalStateException e) {
            report(String.valueOf(e.getMessage()));
            return;
        } catch (IOException e) {
            done = false;
            helpless = true;
            report(String.valueOf(e.getMessage()));
        }
        attemptsWithoutHelp = helpless ? attemptsWithoutHelp + 1 : 0;
        stuck = helpless && (stuck || group.others().isEmpty() || attemptsWithoutHelp >= ATTEMPTS_WITHOUT_HELP);
        settled = settled || done || stuck;
    }

    /** A server that has joined by itself has passed through no command that could say this. */
    private void announceKeysAddedAt(long height) throws IOException {
        for (LedgerKey key : database.get().keys()) {
            if (key.active() && key.node().equals(self) && key.height() == height) {
                LOG.warn(
                        "this member signs with the new key {}. Save it with 'key save', and give clients and auditors"
                                + " the new output of 'key list': until then they refuse its proofs",
                        key.key().keyId());
            }
        }
    }

    private void report(String message) {
        if (!message.equals(problem)) {
            problem = message;
            LOG.info("this member cannot sign yet: {}", message);
        }
    }

    /** Has any other member sign the block that added this member's key. Returns whether one has. */
    private boolean introduce(long height) throws IOException {
        List<CompletableFuture<Checkpoint>> asked = group.others().stream()
                .map(peer -> MemberService.checkpoint(channels.to(peer), height, SIGN_MILLIS))
                .toList();
        QuorumReplies.await(asked, signed -> true, 1);
        for (CompletableFuture<Checkpoint> answer : asked) {
            if (QuorumReplies.arrived(answer)) {
                database.get().acceptCheckpoint(answer.join());
                return true;
            }
        }
        LOG.debug(
                "no member has introduced the key: {}",
                asked.stream().map(QuorumReplies::failure).toList());
        return false;
    }

    /** The ids of the active keys whose private side this server has. A stolen key counts as lost. */
    public List<String> held() throws IOException {
        Set<String> stolen = database.get().stolenKeys().keySet();
        List<String> ids = new ArrayList<>();
        for (LedgerKey key : database.get().keys()) {
            if (key.active() && !stolen.contains(key.key().keyId()) && files.holds(key.key())) {
                ids.add(key.key().keyId());
            }
        }
        return ids;
    }

    /**
     * Puts aside the keys of other members before this server joins. A data directory has them if it was copied, and
     * two servers with one key would count as one signer.
     *
     * @param source the member that this server joins. It may hold a key that has no member's name
     */
    public void dropKeysOfOthers(Collection<String> members, MemberInfo source) throws IOException {
        Set<String> ofSource = Set.of();
        try {
            ofSource = heldBy(channels.to(source.raftAddress()));
        } catch (IOException e) {
            LOG.debug("{} does not say which keys it has, so a shared key is found later", source.nodeId(), e);
        }
        for (LedgerKey key : database.get().keys()) {
            String id = key.key().keyId();
            boolean named = members.contains(key.node());
            if (key.active() && !key.node().equals(self) && (named || ofSource.contains(id)) && files.archive(id)) {
                LOG.warn(
                        "this directory had the private key {} of member {}. This server does not use it. Once that"
                                + " member has it, delete keys/{}.pem.unused",
                        id,
                        named ? key.node() : source.nodeId(),
                        id);
            }
        }
    }

    /** Looks for a key of this member that verifiers would not count as a signer of its own. */
    private void findConflict() {
        try {
            List<String> held = held();
            KeyCensus census = census();
            String found = database.get().keys().stream()
                    .filter(key -> held.contains(key.key().keyId()))
                    .map(key -> conflictOf(key, census))
                    .filter(text -> !text.isEmpty())
                    .findFirst()
                    .orElse("");
            if (!found.isEmpty() && !found.equals(conflict)) {
                LOG.warn("this member needs attention: {}", found);
            }
            done &= !held.isEmpty(); // An operator who has followed the advice does not wait for the next review.
            conflict = found;
        } catch (IOException | IllegalStateException e) {
            LOG.debug("the keys of the members are compared later", e);
        }
    }

    /** Of the members that share a key, one keeps it and gets no advice. So the advice never destroys the last copy. */
    private String conflictOf(LedgerKey key, KeyCensus census) {
        String id = key.key().keyId();
        SortedSet<String> holders = new TreeSet<>(census.holders(key));
        holders.add(self);
        String keeper = holders.contains(key.node()) ? key.node() : holders.first();
        if (!keeper.equals(self)) {
            return "it shares the signing key " + id + " with " + keeper + ", so both count as one signer. Delete "
                    + files.path(id) + " on this member, or take that key out of its settings. It then makes a key of"
                    + " its own, which verifiers must be given";
        }
        if (!key.node().equals(self) && group.names().contains(key.node())) {
            return "its signing key " + id + " has the name of member " + key.node() + ", so both count as one signer."
                    + " Run 'key prepare' on this member, give verifiers the new key, and then run 'key rotate' on it";
        }
        return "";
    }

    // ---- The keys of former members

    /**
     * Retires the keys of nodes that are no members, if this member leads.
     *
     * @param removed a member that was just removed, whose keys go at once; empty for none
     */
    public synchronized void retire(String removed) {
        try {
            List<LedgerKey> orphans = group.leads() ? orphans(removed) : List.of();
            if (orphans.isEmpty()) {
                return;
            }
            // The key of a former single server may have another name than its member.
            List<String> held = held();
            List<LedgerKey> missing = orphans.stream()
                    .filter(key -> !held.contains(key.key().keyId()))
                    .toList();
            for (LedgerKey key : census().lost(missing, done && !held.isEmpty())) {
                database.get()
                        .shard()
                        .write("", List.of(new Operation.RetireKey(key.key(), key.node())), List.of(), null);
                LOG.info(
                        "key {} is retired, because {} is no longer a member. Distribute a new key list so that verifiers stop trusting it",
                        key.key().keyId(),
                        key.node());
            }
        } catch (IOException | IllegalStateException e) {
            LOG.debug("the keys of former members are retired later", e);
        }
    }

    private List<LedgerKey> orphans(String removed) throws IOException {
        Set<String> members = group.names();
        long now = System.nanoTime();
        Map<String, Long> absent = new HashMap<>();
        List<LedgerKey> due = new ArrayList<>();
        for (LedgerKey key : database.get().keys()) {
            if (key.active() && !members.contains(key.node())) {
                boolean justRemoved = !removed.isEmpty() && key.node().equals(removed);
                long since = justRemoved
                        ? now - ABSENT_NANOS
                        : absentSince.getOrDefault(key.key().keyId(), now);
                absent.put(key.key().keyId(), since);
                if (now - since >= ABSENT_NANOS) {
                    due.add(key);
                }
            }
        }
        absentSince = absent;
        return due;
    }
}
