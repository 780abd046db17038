package io.blockdb.raft.membership;

import io.blockdb.raft.group.MemberInfo;
import io.blockdb.raft.log.AppliedPoint;
import io.blockdb.raft.membership.RaftDirectory.Marker;
import org.apache.ratis.protocol.RaftGroupId;

/**
 * A side effect that {@link Lifecycle} requests and {@link LifecycleRunner} executes. The process may crash between any
 * two actions.
 */
sealed interface Action {
    /** Returns whether this action can produce an {@link Event}, which drives the next transition. */
    default boolean hasResult() {
        return this instanceof Request || this instanceof Copy;
    }

    record Mark(Marker marker) implements Action {}

    record Unmark(Marker marker) implements Action {}

    /** Fetches the missing ledger blocks from the cluster of {@code member}. */
    record Copy(MemberInfo member) implements Action {}

    /** Persists the Raft log position that the copied ledger has reached. */
    record RecordPoint(RaftGroupId group, AppliedPoint point) implements Action {}

    /** Starts the local Raft instance for a group, with an empty log and configuration. */
    record Enter(RaftGroupId group) implements Action {}

    /** An action that has no parameters and produces no event. */
    enum Command implements Action {
        REPLAY_FORMER_LOG,
        ASSIST_FOUNDER,
        RECORD_ID,
        FORM_GROUP,
        LEAD_IF_ALONE,
        FIND_LEADER,
        FORGET_INVITATION,
        BEGIN_SERVING,
        LEAVE_GROUP,
        DELETE_LOG,
        FORGET_KEYS
    }

    /**
     * An action without parameters whose result is the next event. Like {@link Copy}, it must be the last action of a
     * transition.
     */
    enum Request implements Action {
        OBSERVE,
        ASK_INVITER,
        ASK_PEERS,
        INITIALIZE_LEDGER,
        ASK_TO_BE_ADDED,
        CATCH_UP,
        ASK_IF_REMOVED
    }
}
