package io.blockdb.shards;

import io.blockdb.db.Commit;
import io.blockdb.db.LockedException;
import io.blockdb.db.Operation;
import io.blockdb.proof.CommitRecord;
import io.blockdb.raft.calls.Calls;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/** The writes of one shard, and its side of two-phase commit. Every call but {@link #write} can be repeated. */
interface Participant {
    /** Writes a batch of this shard alone. Waits for open parts that are in the way. */
    Commit write(ShardReadWriteSet readWriteSet) throws IOException;

    /** Returns when the throttle lets a transaction write this number of bytes. */
    void admit(long bytes) throws IOException;

    /**
     * Opens a part.
     *
     * @throws LockedException if an older transaction is in the way; it waits for younger ones
     */
    CommitRecord.Part prepare(ShardReadWriteSet readWriteSet, Operation.Prepare step) throws IOException;

    /** Commits a transaction whose home this is. Meets other transactions as {@link #prepare} does. */
    Commit decide(ShardReadWriteSet readWriteSet, Operation.Decide step, long age) throws IOException;

    /**
     * Ends a part.
     *
     * @param urgent whether somebody waits for it. Otherwise it may wait a moment to share a round of Raft with another
     *     write
     */
    @Calls.ReleasedAs("end")
    void resolve(Operation.EndPart step, boolean urgent) throws IOException;

    /** Proposes steps of several transactions together, and returns a reply for each. Waits for no lock. */
    @Calls.ReleasedAs("steps")
    List<StepReply> submitAll(List<ShardReadWriteSet> steps) throws IOException;

    /** How a transaction has ended here by now. */
    Optional<OutcomeEntry> outcome(String transaction) throws IOException;

    /** Aborts a transaction here unless it has ended, and returns how it has. Empty if it has an open part here. */
    Optional<OutcomeEntry> abort(String transaction, String reason) throws IOException;

    /** Whether an author has used a request id here within its lifetime. */
    boolean knowsRequest(String author, byte[] requestId) throws IOException;

    /** The transaction that a share may repeat: that of its request id, or that of its first write-once key. */
    @Calls.ReleasedAs("earlier")
    Optional<String> findRetried(ShardReadWriteSet readWriteSet) throws IOException;

    /** Whether a transaction that has written as many entries here has written these operations. */
    @Calls.ReleasedAs("wrote")
    boolean hasWritten(String transaction, List<Operation> operations) throws IOException;
}
