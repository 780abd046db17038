package io.blockdb.raft.membership;

import io.blockdb.raft.calls.MemberIntent;
import io.blockdb.raft.calls.ReleasedTexts;
import java.util.Locale;

/** The phase of a replica's membership in its Raft group. ARCHITECTURE.md has the state diagram. */
public sealed interface MemberState {
    /** Returns what the replica is waiting for, and what an operator can do about it. */
    String waitingFor();

    /** Returns the intent that the replica reports to servers that may form a cluster with it, or add it to one. */
    default MemberIntent intent() {
        return new MemberIntent.None();
    }

    /** Returns the name of this phase in snake case, as {@code cluster status} shows it. */
    default String phase() {
        return getClass().getSimpleName().replaceAll("\\B(?=[A-Z])", "_").toLowerCase(Locale.ROOT);
    }

    /** The replica has no Raft group, and queries its peers to decide whether to form or join one. */
    record Searching(String waitingFor, MemberIntent intent) implements MemberState {}

    /**
     * The replica has no Raft group after {@code cluster recover} or {@code cluster choose}, and queries its peers to
     * decide whether to form or join one.
     */
    record Recovering(String waitingFor, MemberIntent intent) implements MemberState {}

    /**
     * The replica has formed a Raft group, and waits for a majority of the founders to join. If it served before they
     * have joined, it would acknowledge writes that no other server has.
     */
    record Forming(String waitingFor) implements MemberState {}

    /** The replica is fetching the ledger of the Raft group that it will join. */
    record Copying(String waitingFor) implements MemberState {}

    /**
     * The replica has started Raft for a group, and asks the leader to add it to the configuration.
     *
     * @param failure why the last request to be added failed; empty if none has failed
     */
    record Joining(String failure) implements MemberState {
        @Override
        public String waitingFor() {
            return ReleasedTexts.ASKS_TO_BE_ADDED + (failure.isEmpty() ? "" : ": " + failure);
        }

        @Override
        public MemberIntent intent() {
            return new MemberIntent.AsksToBeAdded();
        }
    }

    /**
     * The replica is in the Raft configuration, but must find a leader and apply all committed entries before it
     * serves.
     *
     * @param advice a hint for the operator; empty while the replica follows a leader
     */
    record CatchingUp(String reason, String advice) implements MemberState {
        @Override
        public String waitingFor() {
            return reason + advice;
        }
    }

    /**
     * The replica serves clients.
     *
     * @param leaderSeen the monotonic time, in nanoseconds, at which the replica last had a leader or checked whether
     *     it was removed
     * @param waitingFor empty unless the replica has had no leader, or has been outside the configuration, for several
     *     seconds
     */
    record Serving(long leaderSeen, String waitingFor) implements MemberState {}

    /** The replica has learnt of its removal, and has not yet deleted its Raft log. */
    record Leaving(String waitingFor) implements MemberState {}

    /**
     * The replica was removed, and has deleted its Raft log. It keeps its ledger, and rejoins only if it is invited.
     */
    record Removed(String waitingFor) implements MemberState {}

    /** The terminal state: the replica does nothing more until the process restarts. */
    record Stopped(String waitingFor) implements MemberState {}
}
