package io.blockdb.raft.membership;

import io.blockdb.raft.log.AppliedPoint;
import java.io.IOException;
import org.apache.ratis.protocol.RaftGroupId;

/** What a replica learns: the result of an {@link Action}, or a request from another thread. */
sealed interface Event {
    /**
     * What the markers and the group say now. Each round begins with it, so a failed round continues as a crashed one
     * does.
     *
     * @param voters how many members the replica's own list has
     * @param listed whether it is one of them
     */
    record Observed(MemberState stored, int voters, boolean listed, boolean hasLeader, long nanos) implements Event {}

    /** @param maySearch whether the server has peers, or may form a cluster without any */
    record NotInvited(boolean maySearch) implements Event {}

    record Planned(BootstrapPlanner.Step step) implements Event {}

    /** The ledger is ready, and this server is the one that forms its group. */
    record Founded() implements Event {}

    /** The ledger has all blocks up to a point in the log of a group. */
    record Copied(RaftGroupId group, AppliedPoint point) implements Event {}

    /** The group has committed a list with this replica. */
    record Added() implements Event {}

    record CaughtUp(long nanos) implements Event {}

    /** The group has committed a list without this replica. */
    record Excluded() implements Event {}

    record Failed(IOException cause) implements Event {}

    record Stopped(String reason) implements Event {}
}
