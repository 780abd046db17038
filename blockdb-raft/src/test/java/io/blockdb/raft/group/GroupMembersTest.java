package io.blockdb.raft.group;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.Test;

/** Vacancies travel in the list of Ratis. */
final class GroupMembersTest {
    private static final RaftPeer A = ReplicationGroup.peer("a~1", "a:1");
    private static final RaftPeer B = ReplicationGroup.peer("b~1", "b:1");
    private static final RaftPeer C = ReplicationGroup.peer("c~1", "c:1");
    private static final GroupMembers TWO_VACANT =
            GroupMembers.decode(List.of(A, B, C)).withVacancy(B, "[::1]:2").withVacancy(C, "new:3");

    private static List<RaftPeer> stored(GroupMembers members) {
        return ProtoUtils.toRaftPeers(
                members.encode().stream().map(RaftPeer::getRaftPeerProto).toList());
    }

    @Test
    void anEntryKeepsNamesAndAddresses() {
        List<RaftPeer> entry = stored(TWO_VACANT);
        assertEquals(List.of(A), entry);
        assertEquals("[::1]:2 b\nnew:3 c", entry.get(0).getDataStreamAddress());
        assertEquals(TWO_VACANT, GroupMembers.decode(entry));
        assertEquals("[::1]:2", GroupMembers.decode(entry).find("b").getAddress());
    }

    @Test
    void theNextConfigurationEntryDropsFilledAndRemovedVacancies() {
        GroupMembers next = GroupMembers.decode(stored(TWO_VACANT)).withVoter(B).without("c");
        assertEquals(
                List.of("", ""),
                stored(next).stream().map(RaftPeer::getDataStreamAddress).toList());
    }

    @Test
    void aLeaderOfAnOlderReleaseCanFillAVacancy() {
        List<RaftPeer> entry = new ArrayList<>(stored(TWO_VACANT));
        entry.add(B);
        assertEquals(TWO_VACANT.withVoter(B), GroupMembers.decode(entry));
    }
}
