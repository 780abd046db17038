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
 * Keeps the ledger's active signing keys in step with the cluster's membership: each member has its own key, and no
 * other node has one.
 *
 * <p>An ordinary write adds a member's key to the ledger. Another member, with an older key, then <i>introduces</i> it
 * by signing a checkpoint that covers this write. A verifier that trusts the older key can thus extend its trust to the
 * new one. While no member can sign, no key is added or retired: an operator must restore a key, or declare the keys
 * lost.
 *
 * <p>Threading: thread-safe.
 */
public final class MemberKeys {
    private static final Logger LOG = LoggerFactory.getLogger(MemberKeys.class);

    /**
     * The timeout for another member's signature. It is long, because that member may first have to read back all
     * unsigned blocks.
     */
    private static final long SIGN_MILLIS = 60_000;

    private static final long RESPONSE_TIMEOUT_MILLIS = 2_000;
    private static final long SETTLE_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final long REVIEW_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long CENSUS_POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

    /**
     * How many consecutive attempts must find no other member that can sign this member's new key, before an operator
     * is needed. One attempt is not enough, because a cluster's founder may begin signing just after it was asked.
     */
    private static final int ATTEMPTS_WITHOUT_HELP = 5;

    /**
     * How long a node must be absent from the membership before its key is retired. The servers of a new generation
     * join one at a time, and each keeps its key if it joins within this period.
     */
    private static final long ABSENT_NANOS = TimeUnit.SECONDS.toNanos(60);

    private final String self;
    private final ReplicationGroup group;
    private final MemberChannels channels;
    private final PeerDirectory peerDirectory;
    private final Supplier<BlockDb> database;
    private final KeyFiles files;

    private volatile boolean introduced;
    private volatile boolean settled;
    private int attemptsWithoutHelp;
    private volatile String problem = "";

    /** Whether this member cannot sign, and needs an operator because no other member can introduce its key. */
    private volatile boolean stuck;

    /**
     * Describes why one of this member's keys does not count as a separate signer, or is empty if there is no such
     * conflict.
     */
    private volatile String conflict = "";

    private long reviewedAt = System.nanoTime();

    /**
     * For each active key whose node is not a member, the {@link System#nanoTime} at which that was first seen, by key
     * id.
     */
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

    /** Returns whether this member has an introduced key, which verifiers can trace back to an older one. */
    public boolean canSign() {
        return introduced;
    }

    /** Returns why this member needs an operator before it can sign, or null if it can sign or soon will. */
    public @Nullable String whyStuck() {
        return stuck ? problem : null;
    }

    /** Returns a warning about this member's keys for the operator, or an empty string if there is none. */
    public String warning() {
        return stuck ? "it cannot sign: " + problem : conflict;
    }

    /**
     * Returns whether the introduction of this member's key has ended: either the member has been able to sign, or it
     * needs an operator. Until then, the outcome depends on the other members.
     */
    public boolean isSettled() {
        return settled;
    }

    /**
     * Blocks until {@link #isSettled}, because a new member serves before its key is introduced. The wait has a
     * timeout, because two new members may be waiting for each other.
     */
    public void awaitSettled() {
        long begin = System.nanoTime();
        while (!settled
                && System.nanoTime() - begin < SETTLE_NANOS
                && !Thread.currentThread().isInterrupted()) {
            LockSupport.parkNanos(POLL_NANOS);
        }
    }

    /** Resets the key state after this member's removal from the cluster, which retires its key. */
    public void forget() {
        introduced = false;
        settled = false;
        stuck = false;
        conflict = "";
    }

    /**
     * Gets this member's key introduced if necessary, and every 10 seconds checks for shared keys and retires those of
     * former members. Called once a second while this member serves.
     */
    public synchronized void tick() {
        boolean reviews = System.nanoTime() - reviewedAt > REVIEW_NANOS;
        if (reviews) {
            reviewedAt = System.nanoTime();
        }
        boolean signed = introduced;
        if (!introduced || reviews) {
            ensureOwnKey();
        }
        if (reviews || introduced != signed || !conflict.isEmpty()) {
            findConflict();
        }
        if (reviews) {
            retire("");
        }
    }

    /** Asks the other members which private keys they hold, and whether they can sign. */
    public KeyCensus census() {
        Map<String, MemberInfo.Details> responses = new HashMap<>();
        peerDirectory.fetchAll().forEach(info -> responses.put(info.nodeId(), info.details()));
        List<KeyCensus.Member> others = new ArrayList<>();
        for (RaftPeer peer : group.otherMembers()) {
            String name = Voter.nameOf(peer.getId());
            MemberInfo.Details details = responses.get(name);
            others.add(details == null ? new KeyCensus.Member(name, null, false) : ask(peer, name, details));
        }
        return new KeyCensus(others);
    }

    private KeyCensus.Member ask(RaftPeer peer, String name, MemberInfo.Details details) {
        try {
            Set<String> held = heldBy(channels.to(peer));
            // A member that is not serving has not tried its keys yet, so report them as unknown.
            boolean untried =
                    !held.isEmpty() && !details.canSign() && !details.problem().isEmpty();
            return new KeyCensus.Member(name, untried ? null : held, details.canSign() && !held.isEmpty());
        } catch (IOException e) {
            LOG.debug("{} does not say which keys it has", name, e);
            return new KeyCensus.Member(name, null, details.canSign());
        }
    }

    private static Set<String> heldBy(Channel member) throws IOException {
        Set<String> held = new HashSet<>(MemberService.keys(member, RESPONSE_TIMEOUT_MILLIS));
        held.remove("");
        return held;
    }

    /**
     * Sets up this member's key after lost keys were replaced, and waits up to 20 seconds until the other reachable
     * members can sign.
     */
    public void awaitNewKeys() {
        synchronized (this) {
            ensureOwnKey();
        }
        long begin = System.nanoTime();
        while (census().others().stream().anyMatch(other -> other.held() != null && !other.signs())
                && System.nanoTime() - begin < REVIEW_NANOS + SETTLE_NANOS
                && !Thread.currentThread().isInterrupted()) {
            LockSupport.parkNanos(CENSUS_POLL_NANOS);
        }
    }

    // ---- This member's key

    private void ensureOwnKey() {
        boolean needsOperator;
        try {
            long height = database.get().addNodeKey();
            introduced = height < 0 || introduce(height);
            if (introduced && height >= 0) {
                announceKeysAddedAt(height);
            }
            needsOperator = !introduced && census().signer() == null;
            if (needsOperator) {
                report("no other member can sign, so none can introduce its key. If no member is down, run"
                        + " 'blockdb-cli --url URL key rotate --lost', and give verifiers the new keys");
            }
        } catch (OutcomeUnknownException | ReadOnlyException | RefusedException | IllegalStateException e) {
            report(String.valueOf(e.getMessage()));
            return;
        } catch (IOException e) {
            introduced = false;
            needsOperator = true;
            report(String.valueOf(e.getMessage()));
        }
        attemptsWithoutHelp = needsOperator ? attemptsWithoutHelp + 1 : 0;
        stuck = needsOperator && (stuck || group.others().isEmpty() || attemptsWithoutHelp >= ATTEMPTS_WITHOUT_HELP);
        settled = settled || introduced || stuck;
    }

    /**
     * Logs a warning that this member has a new key. A server that joined automatically ran no command that could have
     * told the operator.
     */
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

    /**
     * Asks the other members to sign a checkpoint that covers the block that added this member's key. Returns whether
     * one of them did.
     */
    private boolean introduce(long height) throws IOException {
        List<CompletableFuture<Checkpoint>> requests = group.others().stream()
                .map(peer -> MemberService.checkpoint(channels.to(peer), height, SIGN_MILLIS))
                .toList();
        QuorumReplies.await(requests, signed -> true, 1);
        for (CompletableFuture<Checkpoint> response : requests) {
            if (QuorumReplies.arrived(response)) {
                database.get().acceptCheckpoint(response.join());
                return true;
            }
        }
        LOG.debug(
                "no member has introduced the key: {}",
                requests.stream().map(QuorumReplies::failure).toList());
        return false;
    }

    /** Returns the ids of the active keys whose private key this server holds. Compromised keys are excluded. */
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
     * Archives the private keys of other members before this server joins. A copied data directory contains such keys,
     * and two servers with one key would count as one signer.
     *
     * @param source the member that this server joins. It may hold a key that is not registered under any member's name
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

    /**
     * Checks whether verifiers would count one of this member's keys as the same signer as another member, and records
     * that as {@link #conflict}.
     */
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
            // If the operator has deleted the shared key, create a new key without waiting for the next review.
            introduced &= !held.isEmpty();
            conflict = found;
        } catch (IOException | IllegalStateException e) {
            LOG.debug("the keys of the members are compared later", e);
        }
    }

    /**
     * Describes a key's conflict with another member, with advice, or returns an empty string. One of the members that
     * share a key is never advised to delete the key, so that its last copy survives.
     */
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
     * Retires the keys of nodes that are no longer members. Does nothing unless this member is the leader.
     *
     * @param removed the name of a member that was just removed, whose keys are retired without delay; empty for none
     */
    public synchronized void retire(String removed) {
        try {
            List<LedgerKey> orphans = group.leads() ? orphans(removed) : List.of();
            if (orphans.isEmpty()) {
                return;
            }
            // Exclude the keys that this member holds. If it was a standalone server before, its key may be registered
            // under another name.
            List<String> held = held();
            List<LedgerKey> missing = orphans.stream()
                    .filter(key -> !held.contains(key.key().keyId()))
                    .toList();
            for (LedgerKey key : census().lost(missing, introduced && !held.isEmpty())) {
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
