package io.blockdb.raft.membership;

import io.blockdb.raft.calls.MemberIntent;
import io.blockdb.raft.calls.ReleasedTexts;
import java.util.Locale;

/** Where a replica is in its life. ARCHITECTURE.md has the diagram. */
public sealed interface MemberState {
    /** What it waits for, and what an operator can do. */
    String waitingFor();

    /** What it tells the servers that may form a cluster, or add it to one. */
    default MemberIntent intent() {
        return new MemberIntent.None();
    }

    /** The name of the case, as {@code cluster status} shows it. */
    default String phase() {
        return getClass().getSimpleName().replaceAll("\\B(?=[A-Z])", "_").toLowerCase(Locale.ROOT);
    }

    /** It has no group, and asks its peers whether to form or to join one. */
    record Searching(String waitingFor, MemberIntent intent) implements MemberState {}

    /** The same, after {@code cluster recover} or {@code cluster choose}. */
    record Recovering(String waitingFor, MemberIntent intent) implements MemberState {}

    /** It has formed a group. Until a majority has joined, it would acknowledge writes that no other server has. */
    record Forming(String waitingFor) implements MemberState {}

    /** It fetches the ledger of a group. */
    record Copying(String waitingFor) implements MemberState {}

    /**
     * It has entered a group whose leader may not have added it yet. The failure is that of its last request, or empty.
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

    /** It was added, and needs a leader and all that was committed. The advice is empty while it follows one. */
    record CatchingUp(String reason, String advice) implements MemberState {
        @Override
        public String waitingFor() {
            return reason + advice;
        }
    }

    /**
     * @param leaderSeen the nanoseconds at which it last had a leader or asked whether it was removed
     * @param waitingFor empty unless it has had no leader for seconds
     */
    record Serving(long leaderSeen, String waitingFor) implements MemberState {}

    /** It knows that it was removed, and still has its log. */
    record Leaving(String waitingFor) implements MemberState {}

    /** It keeps its ledger, and joins again only if it is invited. */
    record Removed(String waitingFor) implements MemberState {}

    /** It does nothing more in this process. */
    record Stopped(String waitingFor) implements MemberState {}
}
