package io.blockdb.shards;

import io.blockdb.db.Commit;
import io.blockdb.proof.CommitRecord;
import io.blockdb.raft.calls.CallFailure;

/** The result of one two-phase commit step in a batched call. */
sealed interface StepReply {
    /** The participant has prepared its part of the transaction. */
    record Prepared(CommitRecord.Part part) implements StepReply {}

    /** The home shard has committed the transaction. */
    record Decided(Commit commit) implements StepReply {}

    /** The participant has queued the resolution of its part for its next block. */
    record Queued() implements StepReply {}

    /** The step must be sent again in a call of its own, which may wait for locks. It may already have taken effect. */
    record Deferred() implements StepReply {}

    /** The step failed on another member. */
    record Failed(CallFailure failure) implements StepReply {}
}
