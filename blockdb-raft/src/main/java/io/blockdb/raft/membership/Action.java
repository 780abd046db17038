package io.blockdb.raft.membership;

import io.blockdb.raft.group.MemberInfo;
import io.blockdb.raft.log.AppliedPoint;
import io.blockdb.raft.membership.RaftDirectory.Marker;
import org.apache.ratis.protocol.RaftGroupId;

/**
 * A step that {@link Lifecycle} asks for, and {@link LifecycleRunner} carries out. The process may crash after each.
 */
sealed interface Action {
    /** Whether its result is the next event. */
    default boolean hasResult() {
        return this instanceof Request || this instanceof Copy;
    }

    record Mark(Marker marker) implements Action {}

    record Unmark(Marker marker) implements Action {}

    record Copy(MemberInfo member) implements Action {}

    record RecordPoint(RaftGroupId group, AppliedPoint point) implements Action {}

    record Enter(RaftGroupId group) implements Action {}

    /** An action without parameters and without a result. */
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

    /** An action whose result is the next event. It comes last, as {@link Copy} does. */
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
