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
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The database that a server serves, and this server's place in its cluster. Faces ask it only how it is.
 *
 * <p>Threading: any thread.
 */
public interface Node extends Replica, AutoCloseable {
    /**
     * Waits until the database is open, and in a cluster until this node is a member. The database may then be
     * read-only: {@link #status} says whether and why.
     *
     * @throws IOException as {@link BlockDb#open}, if there is nothing to serve and waiting does not help
     */
    void awaitOpen() throws IOException;

    /** Completes when {@link #awaitOpen} returns or throws. */
    CompletableFuture<?> opened();

    /**
     * The database to read from. It may be closed during a read, to be opened again. The reader then gets an {@link
     * IllegalStateException} or {@link IOException}, and must call this method again.
     *
     * @throws UnavailableException if there is none now
     */
    @Override
    BlockDb database() throws UnavailableException;

    /** Clients' writes are refused below this number of free bytes; 0 if they never are. */
    long watermark();

    /** The time in use. In a cluster it is the one that the members agree on. */
    default InstantSource clock() {
        return Clocks.calendar();
    }

    /** The time in use, that of the machine, and that of the newest block. */
    default Clocks clocks(long newestBlock) {
        return Clocks.now(newestBlock);
    }

    /** Null unless this is a member that proves itself with a certificate. */
    default @Nullable MemberCertificateLoader memberCertificate() {
        return null;
    }

    /** All keys of the cluster, without a check of rights. Faces get it from {@code security.CallerAuthenticator}. */
    default HostedStore store() {
        NodeShards shards = shards();
        return shards == null ? new LocalStore(this) : shards.store();
    }

    /** This node's replica of one shard. It is unavailable while the node holds none. */
    default Node ledger(int shard) {
        NodeShards shards = shards();
        return shards == null ? this : shards.node(shard);
    }

    /** As {@link BlockDb#erase}; returns once the value is overwritten. */
    Commit erase(TableName table, byte[] key, long sequence, String reason, String author) throws IOException;

    /** As {@link BlockDb#eraseRevisions}. */
    ErasedRevisions eraseRevisions(TableName table, byte[] key, RevisionScope scope, String reason, String author)
            throws IOException;

    /**
     * Waits until all members that answer have overwritten an erased value and deleted it from their Raft logs, or
     * until the time is over. Returns how far each member is; empty without a cluster.
     *
     * @param erasure the result of {@link #erase}
     */
    default List<ErasedValue.Member> awaitErased(Commit erasure, Duration patience) throws UnavailableException {
        return List.of();
    }

    /** As {@link BlockDb#reportStolenKey}. */
    boolean reportStolenKey(String keyId, @Nullable Checkpoint kept, String author) throws IOException;

    /** As {@link KeyChange#apply}. */
    KeyRotation rotateKey(KeyChange change, String author) throws IOException;

    /**
     * A checkpoint with the signatures of a majority of the cluster, which covers what this server has applied. Without
     * a cluster, that of {@link BlockDb#checkpoint}.
     */
    default Checkpoint cosignedCheckpoint() throws IOException {
        return database().checkpoint();
    }

    /** As {@link #cosignedCheckpoint()}, for a caller that needs only the first blocks, and only some signatures. */
    default Checkpoint cosignedCheckpoint(long blocks, int signatures) throws IOException {
        return cosignedCheckpoint();
    }

    /**
     * Adds the signatures of a majority of the cluster to a checkpoint that this server has signed. Each member checks
     * the confirmation of a proof of state for itself.
     */
    default Checkpoint cosigned(Checkpoint own) throws IOException {
        return own;
    }

    /** Id of the ledger in hex; empty before the database was first opened or created. */
    String ledgerId();

    /**
     * How often the database was opened, plus how often it was closed to be opened again. If this number has changed
     * during a request, the closing may have caused the request's failure.
     */
    long openings();

    /**
     * The principals and their rights, to read and to change.
     *
     * @throws UnavailableException if there is no database now
     */
    @Override
    Principals principals() throws UnavailableException;

    /**
     * As {@link BlockDb#stats}, but the free space counts only down to the point where this node refuses writes.
     *
     * @throws UnavailableException if there is no database now
     */
    Stats stats() throws IOException;

    /** Whether this node can serve, and if not, why. */
    NodeStatus status();

    /**
     * Why the next member of the cluster may not be stopped yet, although this node serves. Empty if it holds and
     * follows everything that it should.
     */
    default String unready() {
        return "";
    }

    /**
     * Why this node cannot answer current reads; empty if it can. A member needs a leader for them, and must follow it.
     */
    default String unreadable() {
        NodeStatus status = status();
        if (!status.readable()) {
            return "the database is not open: " + status.cause();
        }
        return leaderId().isEmpty() ? "this member knows no leader now" : unready();
    }

    /**
     * What is wrong with the cluster.
     *
     * @param fresh whether to ask the members now, which takes up to a second; otherwise the answer is a few seconds
     *     old
     */
    default ClusterHealth clusterHealth(boolean fresh) {
        return ClusterHealth.ALONE;
    }

    /**
     * Sets what adds a problem of this server to {@link #clusterHealth}. It gives an empty text while there is none.
     */
    default void reportWarning(Supplier<String> warning) {}

    /** What the majority of the cluster demands. The members are asked every few seconds. */
    default AccessPolicy majorityPolicy() {
        return AccessPolicy.NONE;
    }

    /** Whether another member is known to run a release after 0.2.0. */
    default boolean isUpgraded(String otherNode) {
        return false;
    }

    /** From now on the other members do not count on this one. It still finishes its requests. */
    default void announceStop() {}

    /**
     * How the duties of this node's database and of its replication are doing.
     *
     * @throws UnavailableException if there is no database now
     */
    default List<DutyStatus> duties() throws UnavailableException {
        return database().duties();
    }

    /** The generation of this node's cluster, which is the same on all members; 0 without a cluster. */
    default long generation() {
        return 0;
    }

    /** The name of this node. */
    String nodeId();

    /** The name of the node that leads the cluster; empty if that is not known. A single node leads itself. */
    default String leaderId() {
        return nodeId();
    }

    /** The member that leads a ledger, as far as this node knows without asking. Empty if this node does, or nobody. */
    default String otherLeader(String ledger) {
        NodeShards shards = shards();
        String leader = shards == null ? leaderId() : shards.leaderOf(ledger);
        return leader.equals(nodeId()) ? "" : leader;
    }

    /** Asks another node of the cluster. The future fails if it does not answer, or if there is none of that name. */
    default CompletableFuture<byte[]> ask(String otherNode, byte[] question) {
        return CompletableFuture.failedFuture(new UnavailableException("there is no node '" + otherNode + "'"));
    }

    /** Sets what answers the questions of other nodes. */
    default void answerWith(Function<byte[], CompletableFuture<byte[]>> answers) {}

    /** Sets what answers the questions that begin with a topic, in place of {@link #answerWith}. */
    default void answerAbout(String topic, Function<byte[], CompletableFuture<byte[]>> answers) {}

    /** The shards of this node's cluster, or null if it has one ledger. With shards, {@link #database} is shard 0. */
    default @Nullable NodeShards shards() {
        return null;
    }

    /** The role of this node in its cluster; null if it is not a member of one now. */
    default @Nullable ClusterRole clusterRole() {
        return null;
    }

    /** The cluster as this node knows it. A single node lists itself. Takes up to a second if members do not answer. */
    ClusterStatus cluster();

    /**
     * Completes once a read here is as current as asked. A single node is always current.
     *
     * @param maxLagMillis how old the answer to a {@link Consistency#BOUNDED} read may be
     * @throws UnavailableException if nothing can be read now
     */
    @Override
    CompletableFuture<Void> awaitCurrent(Consistency consistency, long maxLagMillis) throws UnavailableException;

    /**
     * Adds a running server to the cluster, and returns when that is committed.
     *
     * @param raftAddress host and port where the other members reach it
     * @throws ChangeRefusedException if it cannot be added, and why
     */
    void addMember(String nodeId, String raftAddress) throws IOException;

    /**
     * Removes a member, and returns when that is committed.
     *
     * @throws ChangeRefusedException if it cannot be removed, and why
     */
    void removeMember(String nodeId) throws IOException;

    /** Answers all writes that were handed in, and closes the database. */
    @Override
    void close() throws IOException;
}
