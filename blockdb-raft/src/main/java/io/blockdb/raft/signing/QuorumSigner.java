package io.blockdb.raft.signing;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.db.BlockDb;
import io.blockdb.db.CannotSignException;
import io.blockdb.db.CheckpointPendingException;
import io.blockdb.db.Engine;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.evidence.EntryCount;
import io.blockdb.raft.calls.MemberChannels;
import io.blockdb.raft.calls.QuorumReplies;
import io.blockdb.raft.group.MemberService;
import io.blockdb.raft.group.PeerDirectory;
import io.blockdb.raft.group.ReplicationGroup;
import io.blockdb.raft.group.RootReport;
import io.blockdb.service.Task;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.ratis.protocol.RaftPeer;

/**
 * Collects the signatures of a majority of the members on one checkpoint.
 *
 * <p>If the caller needs only some signatures, only the members that signed fastest before are asked, with one call
 * each. If one of them is slow, rejects the request or runs an older release, all members are asked.
 *
 * <p>Threading: thread-safe.
 */
public final class QuorumSigner {
    /** The signature count that requests a signature from every member that responds in time. */
    public static final int ALL = Integer.MAX_VALUE;

    /** The timeout for the fastest members, after which all members are asked. */
    private static final long SLOW_MILLIS = 100;

    /**
     * The timeout for a member's signature. It is long, because the member may first have to read back all unsigned
     * blocks.
     */
    private static final long SIGN_MILLIS = 30_000;

    /**
     * How long to wait for the remaining members once a majority has signed. A verifier may require more signatures
     * than a majority.
     */
    private static final long GRACE_MILLIS = 500;

    /**
     * The capacity of the {@link #complete} cache. Each proved table that is being read uses two checkpoints: one that
     * confirms its root, and one that counts its later entries.
     */
    private static final int COMPLETE_MAX = 256;

    private final ReplicationGroup group;
    private final MemberChannels channels;
    private final PeerDirectory peerDirectory;
    private final DivergenceDetector roots;

    /** The running or most recent signing round, for each number of required signatures. */
    private final Map<Integer, CompletableFuture<Checkpoint>> rounds = new ConcurrentHashMap<>();

    private volatile Ranking quickest = new Ranking(-1, List.of());

    /** A cache from this member's recent checkpoints to the same checkpoints with the signatures of all members. */
    private final Map<Checkpoint, Checkpoint> complete = new ConcurrentHashMap<>();

    /** The running rounds of {@link #collectAll}, by checkpoint. */
    private final Map<Checkpoint, CompletableFuture<Checkpoint>> collecting = new ConcurrentHashMap<>();

    /**
     * The other members, in the order in which their signatures arrived. The order is valid for one term only, because
     * it depends on who leads: the leader applies blocks first.
     */
    private record Ranking(long term, Collection<RaftPeer> members) {}

    public QuorumSigner(
            ReplicationGroup group, MemberChannels channels, PeerDirectory peerDirectory, DivergenceDetector roots) {
        this.group = group;
        this.channels = channels;
        this.peerDirectory = peerDirectory;
        this.roots = roots;
    }

    /**
     * Returns a checkpoint that covers at least {@code blocks} blocks and is signed by at least a majority. Concurrent
     * callers share one signing round.
     *
     * @param required how many signatures the caller needs. The result has fewer if only a majority can sign
     */
    @SuppressWarnings("ReferenceEquality") // A later round may have replaced this one.
    public Checkpoint covering(BlockDb db, long blocks, int required) throws IOException {
        int members = group.peers().size();
        int signatures = required > members ? ALL : Math.max(required, members / 2 + 1);
        CompletableFuture<Checkpoint> mine = new CompletableFuture<>();
        for (; ; ) {
            CompletableFuture<Checkpoint> round = rounds.compute(
                    signatures, (key, last) -> last != null && mayServe(last, blocks, signatures) ? last : mine);
            if (round == mine) {
                break;
            }
            Checkpoint shared = Task.await(round);
            if (shared.treeSize() >= blocks) {
                return shared;
            }
        }
        try {
            Checkpoint signed = sign(db, signatures);
            mine.complete(signed);
            return signed;
        } catch (IOException | RuntimeException | Error e) {
            mine.completeExceptionally(e);
            throw e;
        }
    }

    private static boolean mayServe(CompletableFuture<Checkpoint> round, long blocks, int signatures) {
        return !round.isDone()
                || (QuorumReplies.arrived(round)
                        && round.join().treeSize() >= blocks
                        && count(round.join()) >= signatures);
    }

    private Checkpoint sign(BlockDb db, int signatures) throws IOException {
        Ranking ranking = quickest;
        List<RaftPeer> chosen = ranking.members().stream()
                .filter(group.others()::contains)
                .limit(signatures - 1)
                .toList();
        if (chosen.size() < signatures - 1 || ranking.term() != group.term()) {
            return collect(db.cosign(db.checkpoint()), signatures);
        }
        // Collect the other members' signatures first. Waiting for them while holding this member's signing lock would
        // block the signing rounds of those members.
        RootReport tree = roots.ownRoot();
        List<Checkpoint> others = requestSignatures(chosen, tree, db.engine());
        Checkpoint own = db.engine().cosign(tree.blocks(), tree.root());
        Checkpoint all = others.stream().reduce(own, Checkpoint::withSignaturesOf);
        return count(all) == signatures ? all : collect(own, signatures);
    }

    /**
     * Returns the number of distinct signatures on a checkpoint. Members that share a key produce the same signature,
     * which counts once.
     */
    private static int count(Checkpoint signed) {
        return signed.signedNote().signatures().size();
    }

    /**
     * Asks members to sign a tree, and returns the checkpoints that arrive within {@link #SLOW_MILLIS}. Each is also
     * recorded as that member's report of the Merkle root.
     */
    private List<Checkpoint> requestSignatures(List<RaftPeer> members, RootReport tree, Engine engine)
            throws IOException {
        List<CompletableFuture<Checkpoint>> requests = new ArrayList<>();
        for (RaftPeer member : members) {
            roots.announceCommit(member);
            requests.add(MemberService.sign(channels.to(member), tree, SLOW_MILLIS)
                    .thenApply(signed -> {
                        roots.record(new RootReport(member.getId().toString(), signed.treeSize(), signed.root()));
                        return signed;
                    }));
        }
        engine.sync(); // Sync while waiting, because this member's own signature requires it.
        QuorumReplies.all(requests).join();
        return requests.stream()
                .filter(QuorumReplies::arrived)
                .map(CompletableFuture::join)
                .toList();
    }

    /**
     * Collects the signatures of all responsive members on a checkpoint of this member. Concurrent callers with the
     * same checkpoint share one round.
     */
    public Checkpoint collectAll(Checkpoint own) throws IOException {
        CompletableFuture<Checkpoint> mine = new CompletableFuture<>();
        CompletableFuture<Checkpoint> running = collecting.putIfAbsent(own, mine);
        if (running != null) {
            return Task.await(running);
        }
        try {
            Checkpoint signed = collect(own, ALL);
            mine.complete(signed);
            return signed;
        } catch (IOException | RuntimeException | Error e) {
            mine.completeExceptionally(e);
            throw e;
        } finally {
            collecting.remove(own);
        }
    }

    /**
     * Asks all other members to add their signatures to a checkpoint of this member.
     *
     * @param signatures how many signatures suffice; at least a majority
     * @return the checkpoint with the collected signatures. A checkpoint with an entry count may have fewer than a
     *     majority, if too many members run a release that cannot sign counts
     * @throws CannotSignException if fewer than a majority of the members have signed
     * @throws CheckpointPendingException instead, for a checkpoint with an entry count, because the others may still be
     *     counting
     */
    public Checkpoint collect(Checkpoint own, int signatures) throws IOException {
        Checkpoint known = complete.get(own);
        if (known != null) {
            return known;
        }
        byte[] note = own.note().getBytes(UTF_8);
        boolean isCount = EntryCount.in(own) != null;
        AtomicInteger tooOld = new AtomicInteger();
        List<CompletableFuture<Checkpoint>> requests = new ArrayList<>();
        List<CompletableFuture<Checkpoint>> expected = new ArrayList<>();
        Ranking ranking = new Ranking(group.term(), new ConcurrentLinkedQueue<>());
        for (RaftPeer member : group.others()) {
            roots.announceCommit(member);
            CompletableFuture<Checkpoint> response = MemberService.cosign(channels.to(member), note, SIGN_MILLIS)
                    .thenApply(signed -> {
                        if (isCount && EntryCount.in(signed) == null) {
                            tooOld.incrementAndGet(); // Release 0.3.0 signs the tree but omits the entry count.
                        }
                        // Throws if the member has signed a different checkpoint.
                        Checkpoint unused = own.withSignaturesOf(signed);
                        ranking.members().add(member);
                        return signed;
                    });
            requests.add(response);
            if (!peerDirectory.wasUnreachable(member)) {
                expected.add(response);
            }
        }
        int members = requests.size() + 1;
        Set<String> notes = ConcurrentHashMap.newKeySet();
        notes.add(own.note());
        QuorumReplies.await(requests, signed -> notes.add(signed.note()), members / 2);
        quickest = ranking;
        if (signatures > members / 2 + 1) {
            QuorumReplies.all(expected)
                    .completeOnTimeout(false, GRACE_MILLIS, TimeUnit.MILLISECONDS)
                    .join();
        }

        List<Checkpoint> signed = requests.stream()
                .filter(QuorumReplies::arrived)
                .map(CompletableFuture::join)
                .toList();
        Checkpoint all = signed.stream().reduce(own, Checkpoint::withSignaturesOf);
        if (signed.size() < members / 2) {
            // A retry is pointless if every reachable member has either signed or is too old to sign counts.
            if (tooOld.get() > 0 && signed.size() + tooOld.get() >= expected.size()) {
                return all;
            }
            String problem = (signed.size() + 1) + " of " + members
                    + " members have signed, which is no majority: "
                    + String.join(
                            "; ",
                            requests.stream()
                                    .map(QuorumReplies::failure)
                                    .filter(why -> !why.isEmpty())
                                    .toList());
            throw isCount ? new CheckpointPendingException(problem) : new CannotSignException(problem);
        }
        if (count(all) <= members / 2) {
            throw new CannotSignException("the members have only " + count(all) + " different signing "
                    + (count(all) == 1 ? "key" : "keys") + ", which is no majority of " + members
                    + ": some share a key. 'blockdb-cli cluster health' names them, and says what to do");
        }
        if (signed.size() == requests.size()) {
            if (complete.size() >= COMPLETE_MAX) {
                complete.clear();
            }
            complete.put(own, all);
        }
        return all;
    }
}
