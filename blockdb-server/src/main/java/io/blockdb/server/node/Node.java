package io.blockdb.server.node;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Clocks;
import io.blockdb.db.Commit;
import io.blockdb.db.DutyStatus;
import io.blockdb.db.ErasedRevisions;
import io.blockdb.db.KeyRotation;
import io.blockdb.db.Principals;
import io.blockdb.db.RevisionScope;
import io.blockdb.db.Stats;
import io.blockdb.proof.Checkpoint;
import io.blockdb.raft.LeadershipTransfer;
import io.blockdb.service.Consistency;
import io.blockdb.service.ErasedValue;
import io.blockdb.service.HostedStore;
import io.blockdb.service.KeyChange;
import io.blockdb.service.LocalStore;
import io.blockdb.service.Replica;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The database that a server serves, and the server's role in its cluster. The network interfaces use a node only for
 * its status, and access data through a store.
 *
 * <p>Threading: thread-safe.
 */
public interface Node extends Replica, AutoCloseable {
    /**
     * Waits until the database is open and, in a cluster, until this node is a member. The database may then be
     * read-only; {@link #status} reports whether and why.
     *
     * @throws IOException if the database cannot be opened at all ({@link BlockDb#open}), and waiting would not help
     */
    void awaitOpen() throws IOException;

    /** Returns a future that completes when {@link #awaitOpen} would return or throw. */
    CompletableFuture<?> opened();

    /**
     * Returns the database to read from. It may be closed for reopening during a read. The reader then gets an
     * {@link IllegalStateException} or {@link IOException}, and must call this method again.
     *
     * @throws UnavailableException if no database is available now
     */
    @Override
    BlockDb database() throws UnavailableException;

    /** Returns the number of free disk bytes below which client writes are rejected; 0 if there is no such limit. */
    long watermark();

    /** Returns the clock that this node uses. In a cluster, it gives the time that the members agree on. */
    default InstantSource clock() {
        return Clocks.calendar();
    }

    /**
     * Returns the time that this node uses and the machine's own time, together with the given timestamp of the newest
     * block.
     */
    default Clocks clocks(long newestBlock) {
        return Clocks.now(newestBlock);
    }

    /**
     * Returns the loader of this member's TLS certificate, or null unless this is a cluster member that authenticates
     * with one.
     */
    default @Nullable MemberCertificateLoader memberCertificate() {
        return null;
    }

    /**
     * Returns the store for all records of all shards, without permission checks. Network interfaces get theirs from
     * {@code security.CallerAuthenticator} instead.
     */
    default HostedStore store() {
        NodeShards shards = shards();
        return shards == null ? new LocalStore(this) : shards.store();
    }

    /**
     * Returns this node's replica of one shard as a node, which is unavailable while no such replica is held. An
     * unsharded node returns itself.
     */
    default Node ledger(int shard) {
        NodeShards shards = shards();
        return shards == null ? this : shards.node(shard);
    }

    /** Erases the value of one entry ({@link BlockDb#erase}), and returns once it is overwritten on this node. */
    Commit erase(TableName table, byte[] key, long sequence, String reason, String author) throws IOException;

    /**
     * Erases the values of a key's revisions in the given scope ({@link BlockDb#eraseRevisions}), and returns once they
     * are overwritten on this node.
     */
    ErasedRevisions eraseRevisions(TableName table, byte[] key, RevisionScope scope, String reason, String author)
            throws IOException;

    /**
     * Waits until all reachable members have overwritten an erased value and purged it from their Raft logs, or until
     * the timeout expires. Returns each member's progress, or an empty list on a standalone server.
     *
     * @param erasure the result of {@link #erase}
     */
    default List<ErasedValue.Member> awaitErased(Commit erasure, Duration timeout) throws UnavailableException {
        return List.of();
    }

    /**
     * Records that a retired signing key was compromised ({@link BlockDb#reportStolenKey}). Returns whether the report
     * is already a ledger entry. If not, the report is stored in a file until it can be written, and is in effect
     * nevertheless.
     */
    boolean reportStolenKey(String keyId, @Nullable Checkpoint kept, String author) throws IOException;

    /** Prepares, rotates or replaces the ledger's signing key, as {@code change} specifies. */
    KeyRotation rotateKey(KeyChange change, String author) throws IOException;

    /**
     * Returns a checkpoint that a majority of the cluster has signed, and that covers what this server has applied. A
     * standalone server returns its own {@link BlockDb#checkpoint}.
     */
    default Checkpoint cosignedCheckpoint() throws IOException {
        return database().checkpoint();
    }

    /**
     * Returns a checkpoint that a majority of the cluster has signed, for a caller that needs only the first
     * {@code blocks} blocks and only {@code signatures} signatures.
     */
    default Checkpoint cosignedCheckpoint(long blocks, int signatures) throws IOException {
        return cosignedCheckpoint();
    }

    /**
     * Adds the signatures of a majority of the cluster to a checkpoint that this server has signed. If the checkpoint
     * confirms a state proof, each member checks that confirmation itself.
     */
    default Checkpoint cosigned(Checkpoint own) throws IOException {
        return own;
    }

    /** Returns the ledger's ID in hex, or an empty string before the database was first opened or created. */
    String ledgerId();

    /**
     * Returns a counter that is incremented each time the database is opened, or closed for reopening. If it changes
     * during a request, the reopening may have caused the request's failure.
     */
    long openings();

    /**
     * Returns the principals and their permissions, for reading and changing.
     *
     * @throws UnavailableException if no database is available now
     */
    @Override
    Principals principals() throws UnavailableException;

    /**
     * Returns the database's statistics, in which the free disk space excludes what this node's watermark reserves.
     *
     * @throws UnavailableException if no database is available now
     */
    Stats stats() throws IOException;

    /** Returns whether this node can serve reads and writes and, if not, why. */
    NodeStatus status();

    /**
     * Returns why a rolling restart must not stop the next member yet, even if this node serves. Returns an empty
     * string if this node has all its replicas, and they are up to date.
     */
    default String unready() {
        return "";
    }

    /**
     * Returns why this node cannot serve up-to-date reads, or an empty string if it can. A cluster member needs a
     * leader for them, and must keep up with it.
     */
    default String unreadable() {
        NodeStatus status = status();
        if (!status.readable()) {
            return "the database is not open: " + status.cause();
        }
        return leaderId().isEmpty() ? "this member knows no leader now" : unready();
    }

    /**
     * Returns the cluster's problems and failure tolerance.
     *
     * @param fresh whether to query the members now, which takes up to a second; otherwise the result is a few seconds
     *     old
     */
    default ClusterHealth clusterHealth(boolean fresh) {
        return ClusterHealth.ALONE;
    }

    /**
     * Sets the supplier of a warning that {@link #clusterHealth} reports for this server. It supplies an empty string
     * while there is no problem.
     */
    default void reportWarning(Supplier<String> warning) {}

    /**
     * Returns the access policy that the majority of the cluster requires. The members are polled every few seconds.
     */
    default AccessPolicy majorityPolicy() {
        return AccessPolicy.NONE;
    }

    /** Returns whether another member is known to run a release after 0.2.0. */
    default boolean isUpgraded(String otherNode) {
        return false;
    }

    /**
     * Reports to the other members that this server is stopping, so that health checks no longer count on it. The
     * server still finishes its requests.
     */
    default void announceStop() {}

    /**
     * Returns the status of the background tasks of this node's database and replication.
     *
     * @throws UnavailableException if no database is available now
     */
    default List<DutyStatus> duties() throws UnavailableException {
        return database().duties();
    }

    /**
     * Returns the cluster's generation, which is the same on all members and increases with each recovery, or 0 on a
     * standalone server.
     */
    default long generation() {
        return 0;
    }

    /** Returns this node's ID, which is its name in the cluster. */
    String nodeId();

    /** Returns the leader's node ID, or an empty string if no leader is known. A standalone node returns its own ID. */
    default String leaderId() {
        return nodeId();
    }

    /**
     * Returns the node ID of the member that leads the ledger with this ID, from local state only. Returns an empty
     * string if this node is the leader, or no leader is known.
     */
    default String otherLeader(String ledger) {
        NodeShards shards = shards();
        String leader = shards == null ? leaderId() : shards.leaderOf(ledger);
        return leader.equals(nodeId()) ? "" : leader;
    }

    /**
     * Sends a request to another node of the cluster. The future fails if there is no such node, or it does not
     * respond.
     */
    default CompletableFuture<byte[]> ask(String otherNode, byte[] request) {
        return CompletableFuture.failedFuture(new UnavailableException("there is no node '" + otherNode + "'"));
    }

    /** Sets the default handler for the requests that other nodes send with {@link #ask}. */
    default void answerWith(Function<byte[], CompletableFuture<byte[]>> handler) {}

    /**
     * Sets the handler for the requests from other nodes that begin with the ASCII prefix {@code topic}. It takes
     * precedence over the one from {@link #answerWith}.
     */
    default void answerAbout(String topic, Function<byte[], CompletableFuture<byte[]>> handler) {}

    /**
     * Returns the shards of this node's cluster, or null if the database is unsharded. With shards, {@link #database}
     * is shard 0.
     */
    default @Nullable NodeShards shards() {
        return null;
    }

    /** Returns this node's role in its cluster, or null if it is not a serving cluster member now. */
    default @Nullable ClusterRole clusterRole() {
        return null;
    }

    /**
     * Returns the cluster's status as this node sees it. A standalone node lists only itself. Blocks for up to a second
     * if members do not respond.
     */
    ClusterStatus cluster();

    /**
     * Returns a future that completes once a local read satisfies the requested consistency. On a standalone node, it
     * is already complete.
     *
     * @param maxLagMillis how stale a {@link Consistency#BOUNDED} read may be
     * @throws UnavailableException if nothing can be read now
     */
    @Override
    CompletableFuture<Void> awaitCurrent(Consistency consistency, long maxLagMillis) throws UnavailableException;

    /**
     * Adds a running server to the cluster, and returns when the change is committed.
     *
     * @param raftAddress the host and port at which the other members reach the server
     * @throws ChangeRefusedException if the server cannot be added; the message gives the reason
     */
    void addMember(String nodeId, String raftAddress) throws IOException;

    /**
     * Removes a member, and returns when the change is committed.
     *
     * @throws ChangeRefusedException if the member cannot be removed; the message gives the reason
     */
    void removeMember(String nodeId) throws IOException;

    /**
     * Transfers leadership, and returns when the new leaders are elected.
     *
     * @param results receives the result of each shard that succeeds, even if another shard fails
     * @throws ChangeRefusedException if a transfer is not possible; the message gives the reason
     */
    void transferLeadership(LeadershipTransfer.Request request, Consumer<LeadershipTransfer.Result> results)
            throws IOException;

    /** Completes all submitted writes, and closes the database. */
    @Override
    void close() throws IOException;
}
