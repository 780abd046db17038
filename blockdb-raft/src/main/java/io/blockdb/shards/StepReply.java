package io.blockdb.shards;

import io.blockdb.db.Commit;
import io.blockdb.proof.CommitRecord;
import io.blockdb.raft.calls.CallFailure;

/** What became of a step of two-phase commit that was proposed together with others. */
sealed interface StepReply {
    /** The part is open. */
    record Prepared(CommitRecord.Part part) implements StepReply {}

    /** The transaction is committed. */
    record Decided(Commit commit) implements StepReply {}

    /** The shard will end the part with its next write. */
    record Queued() implements StepReply {}

    /** The step needs a call of its own, which may wait. It may have taken effect already. */
    record Deferred() implements StepReply {}

    /** The step has failed on another member. */
    record Failed(CallFailure failure) implements StepReply {}
}
