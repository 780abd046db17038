package io.blockdb.shards;

import io.blockdb.db.Commit;
import io.blockdb.db.LockedException;
import io.blockdb.db.Operation;
import io.blockdb.proof.CommitRecord;
import io.blockdb.raft.calls.Calls;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * The write interface of one shard, including its side of two-phase commit. Every call except {@link #write} is safe to
 * repeat.
 */
interface Participant {
    /** Writes a batch that involves only this shard. Waits for conflicting prepared parts to be resolved. */
    Commit write(ShardReadWriteSet readWriteSet) throws IOException;

    /** Blocks until this shard's write throttle admits a transaction of this many bytes. */
    void admit(long bytes) throws IOException;

    /**
     * Prepares this shard's part of a transaction: checks its conditions, stores its writes invisibly, and locks its
     * keys.
     *
     * @throws LockedException if an older transaction holds a conflicting lock. Younger holders are waited for
     *     (wait-die)
     */
    CommitRecord.Part prepare(ShardReadWriteSet readWriteSet, Operation.Prepare step) throws IOException;

    /**
     * Commits a transaction whose home is this shard, by writing its local operations and the commit record as one
     * batch. Lock conflicts are handled as in {@link #prepare}.
     *
     * @param age when the transaction first began, in microseconds since the Unix epoch
     */
    Commit decide(ShardReadWriteSet readWriteSet, Operation.Decide step, long age) throws IOException;

    /**
     * Resolves a prepared part: applies or discards its writes, and releases its locks.
     *
     * @param urgent whether a caller is waiting. If not, the step may linger briefly to share a Raft round with another
     *     write
     */
    @Calls.ReleasedAs("end")
    void resolve(Operation.EndPart step, boolean urgent) throws IOException;

    /**
     * Proposes the two-phase commit steps of several transactions together, and returns a reply for each. Never waits
     * for a lock.
     */
    @Calls.ReleasedAs("steps")
    List<StepReply> submitAll(List<ShardReadWriteSet> steps) throws IOException;

    /**
     * Returns the outcome that this shard has recorded for a transaction, or empty if there is none yet. The read is
     * linearizable.
     */
    Optional<OutcomeEntry> outcome(String transaction) throws IOException;

    /**
     * Records an abort in this shard unless the transaction already has an outcome here, and returns the outcome.
     * Returns empty, and records nothing, if the transaction has a prepared part here.
     */
    Optional<OutcomeEntry> abort(String transaction, String reason) throws IOException;

    /** Returns whether this shard has an unexpired record of an author's request id. */
    boolean knowsRequest(String author, byte[] requestId) throws IOException;

    /**
     * Returns the id of an earlier transaction of which a batch may be a retry, or empty if there is none. That is the
     * transaction that used the batch's request id. Failing that, it is the transaction that wrote the batch's first
     * key, if that key is write-once.
     */
    @Calls.ReleasedAs("earlier")
    Optional<String> findRetried(ShardReadWriteSet readWriteSet) throws IOException;

    /**
     * Returns whether a transaction wrote exactly these operations in this shard. The caller must have checked that the
     * transaction wrote as many entries here as there are operations.
     */
    @Calls.ReleasedAs("wrote")
    boolean hasWritten(String transaction, List<Operation> operations) throws IOException;
}
