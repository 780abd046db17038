package io.blockdb.raft.simulation;

import io.blockdb.raft.group.GroupMembers;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.apache.ratis.protocol.RaftPeer;

/** An entry of a Raft log, with the list of members and the ledger that hold after it. */
record Entry(Entry previous, long term, long index, Members list, Ledger ledger) {
    /**
     * @param former during a change the voters from before it; else none
     * @param index of the entry that has made this list
     * @param logs the number of the log with which each voter was added. Only {@link Invariants} reads it
     */
    record Members(GroupMembers members, List<RaftPeer> former, long index, Map<RaftPeer, Integer> logs) {
        static final Members NONE = new Members(new GroupMembers(List.of(), List.of()), List.of(), -1, Map.of());

        List<RaftPeer> voters() {
            return members.voters();
        }

        boolean has(RaftPeer peer) {
            return voters().contains(peer) || former.contains(peer);
        }

        boolean hasMajority(Predicate<RaftPeer> counts) {
            return isMajority(voters(), counts) && (former.isEmpty() || isMajority(former, counts));
        }

        static boolean isMajority(List<RaftPeer> voters, Predicate<RaftPeer> counts) {
            int count = 0;
            for (RaftPeer voter : voters) {
                count += counts.test(voter) ? 1 : 0;
            }
            return 2 * count > voters.size();
        }
    }

    /** Whether the log that ends here has another entry. */
    boolean contains(Entry other) {
        Entry entry = this;
        while (entry.index > other.index) {
            entry = entry.previous;
        }
        return entry.index == other.index && entry.term == other.term;
    }

    boolean isBehind(Entry other) {
        return term < other.term || (term == other.term && index < other.index);
    }
}
