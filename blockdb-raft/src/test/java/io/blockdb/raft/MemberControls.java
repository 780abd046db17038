package io.blockdb.raft;

import java.io.IOException;
import org.apache.ratis.protocol.RaftPeer;

/** What a member does by itself at times, for tests in other packages that need it now. */
public final class MemberControls {
    private MemberControls() {}

    /** Has the leader hand its lead to a follower. */
    public static void handOver(RaftMember leader, String follower) throws IOException {
        RaftPeer peer = leader.group().find(follower);
        if (peer != null) {
            leader.group().transferLeadership(peer);
        }
    }

    /** Has a follower stand for election, as it does if it takes the leader's process for ended. */
    public static void campaign(RaftMember follower) throws IOException {
        RaftPeer leader = follower.group().leader();
        if (leader != null) {
            follower.group().campaign(leader.getId());
        }
    }

    public static long term(RaftMember member) {
        return member.group().term();
    }

    /** Whether a member's newest list has a voter of a name. */
    public static boolean lists(RaftMember member, String name) {
        return member.group().find(name) != null;
    }

    /** Has a member delete the files of its log that belong to former terms. */
    public static void compactLog(RaftMember member) throws IOException {
        member.group().compactLog();
    }
}
