package io.blockdb.raft;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.db.BlockDb;
import io.blockdb.raft.calls.MemberRefusedException;
import io.blockdb.raft.group.MemberConfigs;
import io.blockdb.raft.group.MemberStatus;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Members that come, go, and come back. */
@Timeout(180)
@Tag("gate")
class MemberChangesTest {
    @TempDir
    private Path root;

    @Test
    void aServersDataIsJoinedByEmptyMembers() throws IOException {
        try (Members members = new Members(root, "a", "b", "c")) {
            try (BlockDb single = BlockDb.open(members.directory("b"), Members.OPTIONS)) {
                for (int i = 0; i < 300; i++) {
                    single.put(Members.bytes("old-" + i), new byte[20_000]);
                }
            }
            members.startAll();
            members.database("c").put(Members.bytes("new"), Members.bytes("v"));
            members.member("a").awaitCurrent().join();
            assertArrayEquals(new byte[20_000], members.database("a").get(Members.bytes("old-299")));
            assertArrayEquals(Members.bytes("v"), members.database("a").get(Members.bytes("new")));
            members.assertIdentical();
        }
    }

    @Test
    @Tag("full")
    void noAcknowledgedWriteIsLostWhenLeadersStopAndMembersComeBackEmpty() throws IOException {
        try (Members members = Members.formed(root)) {
            Writers writers = new Writers(members, List.of("a", "b", "c"));
            try (writers) {
                writers.awaitMore(20);
                String leader = members.leader();
                members.stop(leader);
                writers.awaitMore(20);
                members.start(leader);
                members.database(leader);
                String follower = members.follower();
                members.stop(follower);
                writers.awaitMore(20);
                members.wipe(follower);
                members.start(follower);
                members.database(follower);
            }
            members.assertIdentical();
            for (String name : members.running.keySet()) {
                writers.assertKept(members.database(name));
            }
        }
    }

    @Test
    void aPathWithACommaIsRefusedBeforeAnythingIsWritten() throws IOException {
        try (Members members = new Members(root.resolve("one,two"), "a")) {
            IOException refusal = assertThrows(IOException.class, () -> members.start("a"));
            assertTrue(refusal.getMessage().contains("has a comma"), refusal::getMessage);
            assertArrayEquals(new String[0], root.toFile().list());
        }
    }

    /** Nobody tells b of its removal, and its election timer does not end. */
    @Test
    @Tag("full")
    void aRemovedMemberDetectsItsRemovalWithoutAnElectionTimeout() throws IOException {
        try (Members members = new Members(root, "a", "b")) {
            RaftMember a = members.start(members.config("a", List.of(), false));
            members.database("a");
            RaftMember b = members.start(MemberConfigs.withTimes(
                    members.config("b", members.peersOf("b"), true), MemberConfigs.timeouts(Duration.ofHours(1))));
            members.awaitSettled();
            members.makeLeader("a");

            a.group().setMembers(a.group().members(), a.group().members().without("b"));

            await("b knows", () -> b.waitingFor().contains("was removed"));
            a.add("b", members.address("b"));
            members.database("b").put(Members.bytes("k"), Members.bytes("v"));
        }
    }

    @Test
    void membersAreAddedAndRemoved() throws IOException {
        try (Members members = new Members(root, "a", "b", "c", "d")) {
            for (String name : List.of("a", "b", "c")) {
                members.start(members.config(
                        name,
                        List.of("a", "b", "c").stream()
                                .filter(other -> !other.equals(name))
                                .map(members::address)
                                .toList(),
                        false));
            }
            members.database("a").put(Members.bytes("k"), Members.bytes("v"));
            members.database("b");
            members.database("c");
            RaftMember follower = members.member(members.follower());

            refused("no server answers", () -> follower.add("d", members.address("d")));
            refused("is a member already", () -> follower.add("a", members.address("d")));
            refused("is the address of member 'a'", () -> follower.add("d", members.address("a")));
            refused("there is no member 'd'", () -> follower.remove("d"));
            follower.add("a", members.address("a"));

            members.start(members.config("d", List.of(members.address("a")), true));
            members.database("d");
            follower.awaitCurrent().join();
            assertEquals(4, follower.members().size());

            String leader = members.leader();
            members.member("d").remove(leader);
            RaftMember removed = members.member(leader);
            await(
                    "the removed member stops serving",
                    () -> !removed.waitingFor().isEmpty());
            assertFalse(removed.isLeader());
            String other = members.running.keySet().stream()
                    .filter(name -> !name.equals(leader))
                    .findFirst()
                    .orElseThrow();
            members.database(other).put(Members.bytes("without"), Members.bytes("v"));
            assertEquals(3, members.member(other).members().size());

            members.member(other).add(leader, members.address(leader));
            members.database(leader);
            members.assertIdentical();

            // It was started to join, and must not do that again.
            members.member("a").remove("d");
            await("d stays out", () -> members.member("d").waitingFor().contains("takes it back"));
        }
    }

    @Test
    void aMemberReturnsUnderAnotherAddress() throws IOException {
        try (Members members = Members.formed(root)) {
            String moved = members.follower();
            members.stop(moved);
            members.drawPort(moved);
            members.start(moved);
            members.database(moved).put(Members.bytes("k"), Members.bytes("v"));
            List<MemberStatus> listed = members.member(members.leader()).members();
            assertEquals(3, listed.size());
            assertTrue(
                    listed.stream().anyMatch(member -> member.raftAddress().equals(members.address(moved))),
                    listed.toString());
            members.assertIdentical();
        }
    }

    @Test
    @Tag("full")
    void aRemovalThatWouldLoseTheMajorityIsRefused() throws IOException {
        try (Members members = Members.formedWithStableLeader(root)) {
            String gone = members.follower();
            members.member(members.leader()).members();
            members.stop(gone);
            String other = members.follower();
            RaftMember leader = members.member(members.leader());
            await("the leader misses " + gone, () -> isMissed(leader, gone));
            refused("no majority", () -> leader.remove(other));
            leader.remove(gone);
            assertEquals(2, leader.members().size());
        }
    }

    private static boolean isMissed(RaftMember leader, String name) {
        return leader.members().stream()
                .anyMatch(member ->
                        member.nodeId().equals(name) && !member.reachable() && member.lastContactMillis() > 3_000);
    }

    /** A change of the members. */
    @FunctionalInterface
    private interface Change {
        void run() throws IOException;
    }

    private static String refusal(Change change) {
        return String.valueOf(
                assertThrows(MemberRefusedException.class, change::run).getMessage());
    }

    private static void refused(String reason, Change change) {
        String message = refusal(change);
        assertTrue(message.contains(reason), message);
    }
}
