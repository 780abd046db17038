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
 * Collects the signatures of a majority of the members under one checkpoint.
 *
 * <p>If a caller needs only some signatures, only the members that were quickest before are asked, with one call each.
 * If one of them is slow, refuses or runs an older release, all members are asked.
 *
 * <p>Threading: any thread.
 */
public final class QuorumSigner {
    /** As a number of signatures: those of every member that answers in time. */
    public static final int ALL = Integer.MAX_VALUE;

    /** How long the quickest members get before all are asked. */
    private static final long SLOW_MILLIS = 100;

    /** A member may have to read back what it has not signed before. */
    private static final long SIGN_MILLIS = 30_000;

    /** How long the others get once a majority has signed. A verifier may ask for more signatures than a majority. */
    private static final long GRACE_MILLIS = 500;

    /**
     * Each proved table that is read has two checkpoints in use: the confirmation of its root, and the count of its
     * tail.
     */
    private static final int COMPLETE_MAX = 256;

    private final ReplicationGroup group;
    private final MemberChannels channels;
    private final PeerDirectory peerDirectory;
    private final DivergenceDetector roots;

    /** The running or the last round for each number of signatures. */
    private final Map<Integer, CompletableFuture<Checkpoint>> rounds = new ConcurrentHashMap<>();

    private volatile Ranking quickest = new Ranking(-1, List.of());

    /** The last checkpoints of this member that all members have signed, and the results. */
    private final Map<Checkpoint, Checkpoint> complete = new ConcurrentHashMap<>();

    /** The running rounds of {@link #collectAll}. */
    private final Map<Checkpoint, CompletableFuture<Checkpoint>> collecting = new ConcurrentHashMap<>();

    /**
     * The members in the order in which they have signed. It holds for one term, because a leader applies blocks first.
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
     * A checkpoint of a majority with at least some blocks. Callers that wait share one round of signatures.
     *
     * @param required how many signatures the caller needs. It gets fewer if only a majority can sign
     */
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
        // The others sign first. Waiting for them under this member's signing lock would block their own rounds.
        RootReport tree = roots.ownRoot();
        List<Checkpoint> others = ask(chosen, tree, db.engine());
        Checkpoint own = db.engine().cosign(tree.blocks(), tree.root());
        Checkpoint all = others.stream().reduce(own, Checkpoint::withSignaturesOf);
        return count(all) == signatures ? all : collect(own, signatures);
    }

    /** Members that share a key make the same signature, which a checkpoint has only once. */
    private static int count(Checkpoint signed) {
        return signed.signedNote().signatures().size();
    }

    /** The checkpoints of those members that sign a tree soon. Each also counts as that member's report of the root. */
    private List<Checkpoint> ask(List<RaftPeer> members, RootReport tree, Engine engine) throws IOException {
        List<CompletableFuture<Checkpoint>> asked = new ArrayList<>();
        for (RaftPeer member : members) {
            roots.announceCommit(member);
            asked.add(MemberService.sign(channels.to(member), tree, SLOW_MILLIS).thenApply(signed -> {
                roots.record(new RootReport(member.getId().toString(), signed.treeSize(), signed.root()));
                return signed;
            }));
        }
        engine.sync(); // This member's own signature needs it next.
        QuorumReplies.all(asked).join();
        return asked.stream()
                .filter(QuorumReplies::arrived)
                .map(CompletableFuture::join)
                .toList();
    }

    /** As {@link #collect}, for the signatures of all. Callers with the same checkpoint share one round. */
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
     * Asks all others to add their signatures to a checkpoint of this member.
     *
     * @param signatures how many are enough; at least a majority
     * @return a count has fewer signatures if a majority needs members that are too old to count
     * @throws CannotSignException if fewer members than a majority have signed it
     * @throws CheckpointPendingException instead of that for a count, because the others may still be counting
     */
    public Checkpoint collect(Checkpoint own, int signatures) throws IOException {
        Checkpoint known = complete.get(own);
        if (known != null) {
            return known;
        }
        byte[] note = own.note().getBytes(UTF_8);
        boolean isCount = EntryCount.in(own) != null;
        AtomicInteger tooOld = new AtomicInteger();
        List<CompletableFuture<Checkpoint>> asked = new ArrayList<>();
        List<CompletableFuture<Checkpoint>> expected = new ArrayList<>();
        Ranking ranking = new Ranking(group.term(), new ConcurrentLinkedQueue<>());
        for (RaftPeer member : group.others()) {
            roots.announceCommit(member);
            CompletableFuture<Checkpoint> answer = MemberService.cosign(channels.to(member), note, SIGN_MILLIS)
                    .thenApply(signed -> {
                        if (isCount && EntryCount.in(signed) == null) {
                            tooOld.incrementAndGet(); // Release 0.3.0 signs the tree without the count.
                        }
                        Checkpoint unused =
                                own.withSignaturesOf(signed); // Fails if the member has signed something else.
                        ranking.members().add(member);
                        return signed;
                    });
            asked.add(answer);
            if (!peerDirectory.wasUnreachable(member)) {
                expected.add(answer);
            }
        }
        int members = asked.size() + 1;
        Set<String> notes = ConcurrentHashMap.newKeySet();
        notes.add(own.note());
        QuorumReplies.await(asked, signed -> notes.add(signed.note()), members / 2);
        quickest = ranking;
        if (signatures > members / 2 + 1) {
            QuorumReplies.all(expected)
                    .completeOnTimeout(false, GRACE_MILLIS, TimeUnit.MILLISECONDS)
                    .join();
        }

        List<Checkpoint> signed = asked.stream()
                .filter(QuorumReplies::arrived)
                .map(CompletableFuture::join)
                .toList();
        Checkpoint all = signed.stream().reduce(own, Checkpoint::withSignaturesOf);
        if (signed.size() < members / 2) {
            // Asking again helps only if a member that can be reached has neither signed nor is too old.
            if (tooOld.get() > 0 && signed.size() + tooOld.get() >= expected.size()) {
                return all;
            }
            String problem = (signed.size() + 1) + " of " + members
                    + " members have signed, which is no majority: "
                    + String.join(
                            "; ",
                            asked.stream()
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
        if (signed.size() == asked.size()) {
            if (complete.size() >= COMPLETE_MAX) {
                complete.clear();
            }
            complete.put(own, all);
        }
        return all;
    }
}
