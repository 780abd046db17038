package io.blockdb.raft;

import io.blockdb.base.LedgerPoint;
import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Cursor;
import io.blockdb.db.KeyRange;
import io.blockdb.db.Options;
import io.blockdb.db.RefusedException;
import io.blockdb.proof.ShardLayout;
import io.blockdb.proof.VerifierKey;
import io.blockdb.raft.calls.Calls;
import io.blockdb.raft.calls.Voter;
import io.blockdb.raft.group.MemberInfo;
import io.blockdb.raft.group.ReplicationGroup;
import io.blockdb.raft.log.FileTrees;
import io.blockdb.raft.placement.Holder;
import io.blockdb.raft.placement.ReplicaDirectories;
import io.blockdb.raft.placement.ReplicaStatus;
import io.blockdb.raft.placement.TransactionRemains;
import io.blockdb.raft.recovery.ForkRecords;
import io.blockdb.service.NotServedException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntSupplier;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import org.apache.ratis.protocol.RaftPeer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Opens, reference-counts and deletes the shard replicas of this server.
 *
 * <p>Threading: thread-safe. Replicas are added and removed one at a time.
 */
final class LocalReplicas implements Holder, RaftMember.LedgerInitializer {
    private static final Logger LOG = LoggerFactory.getLogger(LocalReplicas.class);

    /**
     * How long the removal of a replica pauses before waiting for the requests in progress, so that requests that have
     * just looked the replica up can begin.
     */
    private static final long GRACE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private static final long DRAIN_NANOS = TimeUnit.SECONDS.toNanos(10);
    private static final long POLL_NANOS = TimeUnit.MILLISECONDS.toNanos(5);
    private static final String BEING_DELETED = "the replica is being deleted";

    private final RaftHost host;
    private final ShardBootstrap bootstrap;
    private final ReplicaDirectories directories;
    private final Set<Integer> retiringShards = ConcurrentHashMap.newKeySet();

    /**
     * The shards whose replica is being deleted, each with the problem to report for it. A closed replica is reported
     * until its files are gone, so that the balancer retries a failed deletion and erasures list the copy.
     */
    private final Map<Integer, String> pendingDeletions = new ConcurrentHashMap<>();

    private final AtomicIntegerArray pinCounts = new AtomicIntegerArray(ShardLayout.SHARDS_MAX);
    private volatile boolean stopping;
    private volatile Supplier<@Nullable String> erasurePause = () -> "this member is starting";

    /**
     * Creates the set of replicas, without opening any.
     *
     * @param data the data directory
     */
    LocalReplicas(RaftHost host, Calls calls, Path data) {
        this.bootstrap = new ShardBootstrap(host, calls, this);
        this.host = host;
        this.directories = new ReplicaDirectories(host.files.disk, data);
    }

    // ---- Starting

    /** Opens all replicas that exist on disk, and returns the replica of shard 0. */
    synchronized RaftMember openAll() throws IOException {
        RaftMember first = open(0);
        BlockDb database = first.openDatabase();
        ShardLayout layout = database.shard().layout();
        if (layout != null || wasUsed(database)) {
            host.settings.check(layout);
            for (int shard = 1; shard < host.settings.shards(); shard++) {
                if (directories.hasReplica(shard)) {
                    directories.deleteTrash(shard); // The status of an open replica does not cover its trash.
                    open(shard);
                } else if (directories.hasTrash(shard)) {
                    resumeDeletion(shard);
                }
            }
            directories.deleteFormerTrash();
        }
        directories.markAsSharded();
        return first;
    }

    /** Resumes a deletion from before the restart. A failure does not keep the other replicas from starting. */
    private void resumeDeletion(int shard) {
        pendingDeletions.put(shard, BEING_DELETED);
        try {
            finishDeletion(shard);
        } catch (IOException e) {
            LOG.warn("{}", e.getMessage());
        }
    }

    /**
     * Returns whether a database has a Raft log, records or user tables. A ledger with only signing keys and principals
     * is unused, and can still become shard 0.
     */
    private boolean wasUsed(BlockDb database) throws IOException {
        Path groups = host.files.directory.resolve("groups");
        if (host.files.disk.exists(groups) && !host.files.disk.list(groups).isEmpty()) {
            return true;
        }
        try (Cursor keys = database.cursor(TableName.DEFAULT, KeyRange.all())) {
            return keys.next() || database.tables().size() > 1;
        }
    }

    private Options options(int shard) {
        Options options = host.config.options().withNodeName(host.config.nodeId());
        Path anchor = options.anchorPath();
        return anchor == null || shard == 0 ? options : options.withAnchorPath(Path.of(anchor + ".shard-" + shard));
    }

    private RaftMember open(int shard) throws IOException {
        RaftMember member = new RaftMember(host, shard, host.config.at(directories.of(shard), options(shard)), this);
        guardErasure(member);
        return host.add(shard, member);
    }

    /**
     * Makes a replica's background erasure obey {@link #pauseErasureWhile}. Must be called each time the replica's
     * database is opened, before the replica can become leader.
     */
    private void guardErasure(RaftMember member) {
        member.openDatabase().retention().pauseWhile(() -> erasurePause.get());
    }

    void pauseErasureWhile(Supplier<@Nullable String> reason) {
        erasurePause = reason;
    }

    @Override
    public synchronized void initializeLedger(RaftMember first) throws IOException {
        requireRunning();
        if (first.openDatabase().shard().layout() == null) {
            first.whileClosed(closed -> createLedgers());
            guardErasure(first);
        }
        for (int shard = 1; shard < host.settings.shards(); shard++) {
            if (host.member(shard) == null && directories.hasReplica(shard)) {
                open(shard);
            }
        }
        bootstrap.complete(first);
        requireRunning();
    }

    @Override
    public synchronized void assist() throws IOException {
        requireRunning();
        bootstrap.assist();
    }

    @Override
    public List<String> brokenTransactions(int shard, List<Long> entries) throws IOException {
        return require(shard).openDatabase().shard().brokenTransactions(entries);
    }

    @Override
    public List<TransactionRemains> remains(int shard, List<String> transactions, List<Long> entries)
            throws IOException {
        return LostTransactions.remainsIn(require(shard).openDatabase(), transactions, entries);
    }

    /**
     * Creates the ledgers of all shards, and writes the shard layout into each. Shard 0 is written last, so after a
     * crash the next start repeats the whole procedure.
     */
    private void createLedgers() throws IOException {
        List<VerifierKey> keys = new ArrayList<>();
        for (int shard = 0; shard < host.settings.shards(); shard++) {
            try (BlockDb ledger = BlockDb.open(directories.of(shard), options(shard))) {
                keys.add(ledger.keys().get(0).key());
            }
        }
        ShardLayout layout = new ShardLayout(host.settings.replicas(), keys);
        for (int shard = keys.size() - 1; shard >= 0; shard--) {
            try (BlockDb ledger = BlockDb.open(directories.of(shard), options(shard))) {
                ledger.shard().declare(layout);
            } catch (RefusedException e) {
                throw new IOException(directories.of(shard) + " cannot become a shard: " + e.getMessage(), e);
            }
        }
    }

    // ---- Using

    /** Returns this server's replica of a shard if it accepts requests, and otherwise null. */
    @Nullable
    RaftMember serving(int shard) {
        RaftMember member = host.member(shard);
        return member != null && problem(shard, member).isEmpty() ? member : null;
    }

    /**
     * Returns and pins this server's replica of a shard, or returns null if no local replica accepts requests. If the
     * shard moves away, the removal of a pinned replica waits up to 10 seconds for {@link #release}.
     */
    @Nullable
    RaftMember acquire(int shard) {
        pinCounts.incrementAndGet(shard);
        RaftMember member = serving(shard);
        if (member == null) {
            release(shard);
        }
        return member;
    }

    void release(int shard) {
        pinCounts.decrementAndGet(shard);
    }

    private String problem(int shard, RaftMember member) {
        Throwable failure = member.failure() != null ? member.failure() : member.delay();
        if (failure != null) {
            return host.forks.explain(String.valueOf(failure.getMessage()));
        }
        return stopping || retiringShards.contains(shard) ? "the replica is stopping" : member.waitingFor();
    }

    /** Returns whether this server's replica of a shard is being retired. */
    boolean isLeaving(int shard) {
        return retiringShards.contains(shard);
    }

    @Override
    public List<ReplicaStatus> replicas() {
        List<ReplicaStatus> all = new ArrayList<>();
        for (int shard = 0; shard < host.settings.shards(); shard++) {
            // Read in this order, because a deletion is registered before the replica is closed.
            RaftMember member = host.member(shard);
            String deletion = pendingDeletions.get(shard);
            if (member != null) {
                all.add(status(shard, member));
            } else if (deletion != null) {
                all.add(ReplicaStatus.closed(shard, host.config.nodeId(), host.config.raftAddress(), deletion));
            }
        }
        return all;
    }

    private ReplicaStatus status(int shard, RaftMember member) {
        BlockDb database = member.openDatabase();
        LedgerPoint head = database.engine().head();
        String problem = problem(shard, member);
        problem = problem.isEmpty() ? member.problem() : problem;
        int open = 0;
        try {
            open = problem.isEmpty()
                    ? database.shard().open(database.snapshot()).size()
                    : 0;
        } catch (IOException | IllegalStateException e) {
            problem = String.valueOf(e.getMessage());
        }
        return new ReplicaStatus(
                shard,
                host.config.nodeId(),
                host.config.raftAddress(),
                problem,
                member.isLeader(),
                member.canLead() && !member.membership().hasYielded(),
                member.canSign(),
                member.group().term(),
                member.group().members().all().stream().map(Voter::of).toList(),
                head == null ? 0 : head.blocks(),
                head == null ? "" : head.lastHash().toString(),
                open);
    }

    // ---- Moving

    @Override
    public synchronized void adopt(int shard, String leaderAddress) throws IOException {
        requireRunning();
        if (isLeaving(shard)) {
            // Otherwise the retiring replica would rejoin, and then be deleted while it is a voter.
            throw new NotServedException(host.config.nodeId() + " is still deleting its replica of shard " + shard);
        }
        if (host.member(shard) == null) {
            // A server without a replica has lost its Raft log and its record of votes. It must leave the configuration
            // before it rejoins under the same ID.
            MemberInfo leader = host.calls.ofShard(shard).confirm(leaderAddress);
            if (leader.lists(host.files.peerId())) {
                throw stillMember(shard);
            }
            finishDeletion(shard);
            open(shard);
        }
        require(shard).lifecycle.invite(leaderAddress);
    }

    @Override
    public void retire(int shard) throws IOException {
        RaftMember member = require(shard);
        if (!retiringShards.add(shard)) {
            return;
        }
        try {
            LockSupport.parkNanos(GRACE_NANOS);
            awaitUnused(() -> pinCounts.get(shard));
            member.remove(host.config.nodeId());
            discard(shard);
        } finally {
            retiringShards.remove(shard);
        }
    }

    @Override
    public synchronized void delete(int shard, String leaderAddress) throws IOException {
        RaftMember member = host.member(shard);
        if (member == null) {
            requireRunning();
            finishDeletion(shard);
        } else if (serving(shard) == null) {
            if (!member.lifecycle.isExcluded(leaderAddress)) {
                throw stillMember(shard);
            }
            discard(shard);
        }
    }

    private synchronized void discard(int shard) throws IOException {
        requireRunning();
        if (shard == 0 || host.member(shard) == null) {
            return;
        }
        if (host.forks.has(shard)) {
            throw new IOException(
                    "shard " + shard + " has another history on " + host.config.nodeId() + ". " + ForkRecords.ADVICE);
        }
        pendingDeletions.put(shard, BEING_DELETED);
        host.remove(shard);
        finishDeletion(shard);
    }

    /** Deletes the files of a closed replica, if its deletion is pending. After a failure, it can be called again. */
    private void finishDeletion(int shard) throws IOException {
        if (!pendingDeletions.containsKey(shard)) {
            return;
        }
        try {
            deleteFiles(shard);
        } catch (IOException e) {
            String cause = e instanceof FileTrees.LinkedFilesException
                    ? e.getMessage()
                    : e + ". Check the disk and the files' permissions";
            String problem =
                    host.config.nodeId() + " cannot delete its unused replica " + directories.of(shard) + ": " + cause;
            pendingDeletions.put(shard, problem);
            throw new IOException(problem, e);
        }
        pendingDeletions.remove(shard);
        LOG.info("shard {} has moved away from {}", shard, host.config.nodeId());
    }

    private void deleteFiles(int shard) throws IOException {
        host.files.copiesOf(shard).deleteAll();
        FileTrees.delete(host.files.disk, host.files.directoryOf(shard));
        Path anchor = options(shard).anchorPath();
        if (anchor != null) {
            Files.deleteIfExists(anchor);
        }
        directories.delete(shard);
    }

    private IOException stillMember(int shard) {
        return new IOException(host.config.nodeId() + " is still a member of shard " + shard);
    }

    @Override
    public void expel(int shard, String nodeId) throws IOException {
        require(shard).remove(nodeId);
    }

    @Override
    public void handOver(int shard, String nodeId) throws IOException {
        ReplicationGroup group = require(shard).group();
        RaftPeer next = group.find(nodeId);
        if (next != null && group.followers().contains(next) && !group.isLost(next)) {
            group.transferLeadership(next);
        }
    }

    private RaftMember require(int shard) throws NotServedException {
        RaftMember member = host.member(shard);
        if (member == null) {
            throw new NotServedException(host.config.nodeId() + " does not hold shard " + shard);
        }
        return member;
    }

    private void requireRunning() throws NotServedException {
        if (stopping) {
            throw new NotServedException("this server is stopping");
        }
    }

    /**
     * Rejects new requests, and waits up to 10 seconds for those in progress. No replica is added or removed
     * afterwards.
     */
    void stop() {
        stopping = true;
        synchronized (this) {
            awaitUnused(() ->
                    IntStream.range(0, pinCounts.length()).map(pinCounts::get).sum());
        }
    }

    private static void awaitUnused(IntSupplier requests) {
        long begin = System.nanoTime();
        while (requests.getAsInt() > 0 && System.nanoTime() - begin < DRAIN_NANOS) {
            LockSupport.parkNanos(POLL_NANOS);
        }
    }
}
