package io.blockdb.raft.membership;

import io.blockdb.raft.log.AppliedPoint;
import java.io.IOException;
import org.apache.ratis.protocol.RaftGroupId;

/** An input to {@link Lifecycle}: the result of an {@link Action}, or a request from another thread. */
sealed interface Event {
    /**
     * The current state of the marker files and the Raft group. Every round of the lifecycle begins with this event, so
     * a round that has failed is resumed in the same way as after a crash.
     *
     * @param stored the phase that the marker files and the Raft log imply, or the current state if the replica is
     *     serving
     * @param voters the number of voters in the replica's own Raft configuration
     * @param listed whether the replica is one of those voters
     * @param nanos the monotonic time of the observation
     */
    record Observed(MemberState stored, int voters, boolean listed, boolean hasLeader, long nanos) implements Event {}

    /**
     * No member of a running cluster has invited this replica.
     *
     * @param maySearch whether the server has peers to query, or may form a cluster without any
     */
    record NotInvited(boolean maySearch) implements Event {}

    record Planned(BootstrapPlanner.Step step) implements Event {}

    /** This server is the founder, and its ledger is ready for forming the Raft group. */
    record Founded() implements Event {}

    /** The local ledger has been copied up to {@code point} in the Raft log of {@code group}. */
    record Copied(RaftGroupId group, AppliedPoint point) implements Event {}

    /** The Raft group has committed a configuration that includes this replica. */
    record Added() implements Event {}

    record CaughtUp(long nanos) implements Event {}

    /** The Raft group has committed a configuration that excludes this replica. */
    record Excluded() implements Event {}

    record Failed(IOException cause) implements Event {}

    record Stopped(String reason) implements Event {}
}
