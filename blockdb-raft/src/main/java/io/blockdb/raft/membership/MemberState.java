package io.blockdb.raft.membership;

/**
 * Where a replica is in its life. ARCHITECTURE.md has the diagram.
 *
 * @param waitingFor why it does not serve, and what an operator can do; empty while it serves
 * @param leaderSeen while it serves, the nanoseconds at which it last had a leader or asked whether it was removed
 */
public record MemberState(Phase phase, String waitingFor, long leaderSeen) {
    public enum Phase {
        /** It has no group, and asks its peers whether to form or to join one. */
        SEARCHING,
        /** The same, after {@code cluster recover} or {@code cluster choose}. */
        RECOVERING,
        /** It has formed a group. Until a majority has joined, it would acknowledge writes that no other server has. */
        FORMING,
        /** It fetches the ledger of a group. */
        COPYING,
        /** It has entered a group whose leader may not have added it yet. */
        JOINING,
        /** It was added, and needs a leader and all that was committed. */
        CATCHING_UP,
        SERVING,
        /** It knows that it was removed, and still has its log. */
        LEAVING,
        /** It keeps its ledger, and joins again only if it is invited. */
        REMOVED,
        /** It does nothing more in this process. */
        STOPPED
    }
}
