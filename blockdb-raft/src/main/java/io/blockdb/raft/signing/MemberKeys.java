package io.blockdb.raft.signing;

import io.blockdb.db.BlockDb;
import io.blockdb.db.LedgerKey;
import io.blockdb.db.Operation;
import io.blockdb.db.OutcomeUnknownException;
import io.blockdb.db.ReadOnlyException;
import io.blockdb.db.RefusedException;
import io.blockdb.db.signing.KeyFiles;
import io.blockdb.proof.Checkpoint;
import io.blockdb.raft.calls.MemberChannels;
import io.blockdb.raft.calls.QuorumReplies;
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
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.apache.ratis.protocol.RaftPeer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps the ledger's active keys equal to its members: each member has a key of its own, and nobody else has one.
 *
 * <p>An ordinary write adds a member's key to the ledger. Then another member, whose key is older, signs a checkpoint that
 * covers this write. Whoever trusts the older key can follow to the new one.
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

    /** The founder of a cluster may begin to sign a moment after the member that asks it. So one refusal settles nothing. */
    private static final int ATTEMPTS_WITHOUT_HELP = 5;

    /** The servers of a new generation join one after the other. Each keeps its key if it comes within this time. */
    private static final long ABSENT_NANOS = TimeUnit.SECONDS.toNanos(60);

    private final ReplicationGroup group;
    private final MemberChannels channels;
    private final PeerDirectory peerDirectory;
    private final Supplier<BlockDb> database;
    private final KeyFiles files;

    private volatile boolean done;
    private volatile boolean settled;
    private int attemptsWithoutHelp;
    private String problem = "";
    private long reviewedAt = System.nanoTime();

    /** Since when the node of a key has not been a member, by the id of the key. */
    private Map<String, Long> absentSince = Map.of();

    public MemberKeys(
            ReplicationGroup group,
            MemberChannels channels,
            PeerDirectory peerDirectory,
            Supplier<BlockDb> database,
            KeyFiles files) {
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

    /** Whether this member can sign, or no other member can help it to. Until then it needs the others. */
    public boolean isSettled() {
        return settled;
    }

    /** A new member serves before its key is introduced. The wait has a limit, because two such members ask each other. */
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
    }

    /** Takes the next steps. Called once a second while this member serves. */
    public synchronized void tick() {
        boolean reviews = System.nanoTime() - reviewedAt > REVIEW_NANOS;
        if (reviews) {
            reviewedAt = System.nanoTime();
        }
        if (!done || reviews) {
            prepare();
        }
        if (reviews) {
            retire("");
        }
    }

    // ---- This member's key

    private void prepare() {
        try {
            long height = database.get().addNodeKey();
            done = height < 0 || introduce(height);
            boolean helpless = !done
                    && peerDirectory.fetchAll().stream()
                            .noneMatch(other -> other.details().canSign());
            attemptsWithoutHelp = helpless ? attemptsWithoutHelp + 1 : 0;
            settled = done || group.others().isEmpty() || attemptsWithoutHelp >= ATTEMPTS_WITHOUT_HELP;
        } catch (OutcomeUnknownException | ReadOnlyException | RefusedException | IllegalStateException e) {
            report(String.valueOf(e.getMessage()));
        } catch (IOException e) {
            done = false;
            settled = true;
            report(String.valueOf(e.getMessage()));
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
        report(asked.isEmpty() ? "no other member can introduce its key" : QuorumReplies.failure(asked.get(0)));
        return false;
    }

    /** The ids of the active keys whose private side this server has. */
    public List<String> held() throws IOException {
        List<String> ids = new ArrayList<>();
        for (LedgerKey key : database.get().keys()) {
            if (key.active() && files.holds(key.key())) {
                ids.add(key.key().keyId());
            }
        }
        return ids;
    }

    /**
     * Puts aside the keys of other members. A data directory has them if it was copied, and two servers with one key
     * would count as one signer.
     */
    public void dropKeysOfOthers(Collection<String> members, String self) throws IOException {
        for (LedgerKey key : database.get().keys()) {
            if (key.active()
                    && members.contains(key.node())
                    && !key.node().equals(self)
                    && files.archive(key.key().keyId())) {
                LOG.warn(
                        "this directory had the private key {} of member {}. This server does not use it: delete"
                                + " keys/{}.pem.unused",
                        key.key().keyId(),
                        key.node(),
                        key.key().keyId());
            }
        }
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
            Set<String> inUse = new HashSet<>(held());
            for (RaftPeer peer : group.otherMembers()) {
                inUse.addAll(MemberService.keys(channels.to(peer), ANSWER_MILLIS));
            }
            for (LedgerKey key : orphans) {
                if (!inUse.contains(key.key().keyId())) {
                    database.get()
                            .shard()
                            .write("", List.of(new Operation.RetireKey(key.key(), key.node())), List.of(), null);
                    LOG.info(
                            "key {} is retired, because {} is no member",
                            key.key().keyId(),
                            key.node());
                }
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
