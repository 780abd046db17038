package io.blockdb.raft;

import static io.blockdb.raft.Members.bytes;
import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.db.LedgerKey;
import io.blockdb.raft.calls.MemberRefusedException;
import io.blockdb.raft.group.GroupMembers;
import io.blockdb.raft.group.MemberConfig;
import io.blockdb.raft.group.MemberStatus;
import io.blockdb.raft.group.MemberTimeouts;
import io.blockdb.raft.group.MembershipChange;
import io.blockdb.raft.group.ReplicationGroup;
import io.blockdb.raft.group.ShardSettings;
import io.blockdb.raft.log.GroupIds;
import io.blockdb.raft.placement.ClusterTopology;
import io.blockdb.raft.placement.Placement;
import io.blockdb.raft.placement.RebalanceMove;
import io.blockdb.testing.Together;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.util.CodeInjectionForTesting;
import org.apache.ratis.util.ProtoUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Member c is replaced. Its new server gets no message of Raft, so the replacement stops between its two steps. */
@Tag("gate")
final class ReplacementTest {
    private static final String APPEND = "RaftServerImpl.appendEntries";
    private static final String INSTALL = "RaftServerImpl.installSnapshot";

    private final Map<String, ShardedMember> sharded = new TreeMap<>();
    private Members members;
    private ShardSettings settings;

    @TempDir
    private Path root;

    enum Cause {
        WIPED_DISK,
        NEW_ADDRESS,
        NEW_MACHINE
    }

    @AfterEach
    void stop() throws IOException {
        unblock();
        Together.close(sharded.values());
        members.close();
    }

    private static void block(int shard) {
        CodeInjectionForTesting.put(
                APPEND,
                (to, from, arguments) -> refuse(((AppendEntriesRequestProto) arguments[1]).getServerRequest(), shard));
        CodeInjectionForTesting.put(
                INSTALL,
                (to, from, arguments) ->
                        refuse(((InstallSnapshotRequestProto) arguments[0]).getServerRequest(), shard));
    }

    private static boolean refuse(RaftRpcRequestProto header, int shard) {
        if (header.getReplyId().toStringUtf8().startsWith("c~")
                && GroupIds.shardOf(ProtoUtils.toRaftGroupId(header.getRaftGroupId())) == shard) {
            throw new IllegalStateException("a failure that the test has made");
        }
        return true;
    }

    private static void unblock() {
        CodeInjectionForTesting.remove(APPEND);
        CodeInjectionForTesting.remove(INSTALL);
    }

    private void form(String... names) throws IOException {
        members = new Members(root, names);
        members.startAll();
        members.awaitSettled();
        members.database("a").put(bytes("before"), bytes("v"));
    }

    /** Leaves the new server of c stopped. */
    private void interruptReplacement(Cause cause) throws IOException {
        members.stop("c");
        members.makeLeader("a");
        if (cause != Cause.NEW_ADDRESS) {
            members.wipe("c");
        }
        if (cause != Cause.WIPED_DISK) {
            members.drawPort("c");
        }
        block(0);
        joinThroughA();
        members.running.forEach((name, member) -> await("c has no vote", () -> name.equals("c") || hasVacancy(member)));
        members.stop("c");
        unblock();
    }

    private RaftMember joinThroughA() throws IOException {
        return members.start(members.config("c", List.of(members.address("a")), true));
    }

    private static boolean hasVacancy(RaftMember member) {
        return !member.group().members().vacancies().isEmpty()
                && !member.group().isChanging();
    }

    private static Set<String> signers(RaftMember member) throws IOException {
        return member.openDatabase().keys().stream()
                .filter(LedgerKey::active)
                .map(LedgerKey::node)
                .collect(Collectors.toSet());
    }

    private static void assertShowsReplacement(RaftMember member) {
        List<MemberStatus> named = member.members().stream()
                .filter(status -> status.nodeId().equals("c"))
                .toList();
        assertEquals(1, named.size());
        assertFalse(named.get(0).reachable());
        assertTrue(named.get(0).problem().contains("is being replaced"), named::toString);
    }

    @ParameterizedTest
    @EnumSource
    @Tag("full")
    void itFinishesAfterAllMembersHaveRestartedWithPurgedLogs(Cause cause) throws IOException {
        form("a", "b", "c");
        interruptReplacement(cause);
        members.purgeLog("a");
        members.purgeLog("b");
        members.close();
        members.start("a");
        members.start("b");
        for (String name : List.of("a", "b")) {
            members.database(name).put(bytes("meanwhile " + name), bytes("v"));
            assertShowsReplacement(members.member(name));
            assertEquals(Set.of("a", "b", "c"), signers(members.member(name)));
        }

        joinThroughA();
        members.awaitSettled();
        assertArrayEquals(bytes("v"), members.database("c").get(bytes("meanwhile b")));
        assertEquals(3, members.member("c").group().peers().size());
        assertFalse(hasVacancy(members.member("c")));
        assertFalse(Files.exists(members.directory("c").resolve("raft/REPLACING")));
        members.assertIdentical();
    }

    @Test
    @Tag("full")
    void itFinishesWithoutTheMemberThatTheServerWasToldToJoin() throws IOException {
        form("a", "b", "c", "d");
        interruptReplacement(Cause.NEW_MACHINE);
        members.stop("a");

        joinThroughA();
        assertArrayEquals(bytes("v"), members.database("c").get(bytes("before")));
    }

    @Test
    @Tag("full")
    void itDoesNotUndoARemoval() throws IOException {
        form("a", "b", "c");
        interruptReplacement(Cause.WIPED_DISK);
        RaftMember b = members.member("b");
        assertShowsReplacement(b);
        assertEquals(Set.of("a", "b", "c"), signers(b));

        b.remove("c");
        await("the key of c is retired", () -> signers(b).equals(Set.of("a", "b")));
        // This leaves b with a failed connection to that address, which must not make the next attempt fail.
        assertThrows(MemberRefusedException.class, () -> b.add("c", members.address("c")));
        RaftMember c = joinThroughA();
        await(c::waitingFor, reason -> reason.isEmpty() || reason.contains("takes it back"));
        b.awaitCurrent().join();
        assertEquals(Set.of("a", "b"), b.group().names());
        assertEquals(2, b.members().size());

        b.add("c", members.address("c"));
        assertArrayEquals(bytes("v"), members.database("c").get(bytes("before")));
    }

    @Test
    @Tag("full")
    void aReinvitedMemberCanChangeItsAddressBeforeCatchingUp() throws IOException {
        form("a", "b", "c");
        members.makeLeader("a");
        members.member("a").remove("c");
        RaftMember c = members.member("c");
        await(c::waitingFor, reason -> reason.contains("takes it back"));
        block(0);
        c.lifecycle.invite(members.address("a"));
        await("c has entered the group", () -> c.group().id() != null);
        members.stop("c");
        unblock();

        members.drawPort("c");
        joinThroughA();
        assertArrayEquals(bytes("v"), members.database("c").get(bytes("before")));
    }

    /** The election timers never end, so a keeps the lead without a majority. */
    @Test
    void theOldIdStaysIfTheReplacementCannotWork() throws IOException {
        members = new Members(root, "a", "b", "c");
        members.startWith(
                new MemberTimeouts(Duration.ofMillis(250), Duration.ofHours(1), Duration.ofSeconds(1), Duration.ZERO),
                "a",
                "b",
                "c");
        members.awaitSettled();
        RaftMember a = members.member("a");
        ReplicationGroup group = a.group();
        GroupMembers before = group.committedMembers();
        members.stop("c");

        RaftPeer absent = ReplicationGroup.peer("c~absent", members.address("c"));
        assertThrows(
                IllegalArgumentException.class,
                () -> group.setMembers(before, before.without("c").withVoter(absent)));
        assertThrows(IOException.class, () -> group.setMembers(before.without("c"), before));
        IOException unreached = assertThrows(
                IOException.class,
                () -> a.membership().change(new MembershipChange("c", "c~absent", absent.getAddress())));
        assertTrue(unreached.getMessage().contains("does not reach 'c'"), unreached::getMessage);

        members.stop("b");
        await("a misses b", () -> group.isLost(group.find("b")));
        members.wipe("c");
        await(joinThroughA()::waitingFor, reason -> reason.contains("would have no majority"));
        assertEquals(before, group.committedMembers());
    }

    // ---- With shards

    private ShardedMember formShards(ShardSettings ofCluster, String... names) throws IOException {
        settings = ofCluster;
        members = new Members(root, names);
        for (String name : names) {
            startShards(name);
        }
        awaitBalance();
        return sharded.get("a");
    }

    private void startShards(String name) throws IOException {
        ShardedMember member = new ShardedMember(members.config(name, members.peersOf(name), false), settings);
        sharded.put(name, member);
        member.start();
    }

    private void awaitBalance() {
        for (ShardedMember member : sharded.values()) {
            await(member::notReadyReason, String::isEmpty);
            await(() -> member.topology().plan(member.layout()), List::isEmpty);
        }
    }

    private void wipeShardsOfC() throws IOException {
        sharded.remove("c").close();
        members.wipe("c");
    }

    @Test
    @Tag("full")
    void noShardMovesToAnotherMemberMeanwhile() throws IOException {
        ShardedMember a = formShards(new ShardSettings(3, 3, 0), "a", "b", "c", "d");
        ClusterTopology before = a.topology();
        wipeShardsOfC();
        block(0);
        startShards("c");
        await("c has no vote", () -> hasVacancy(a.held(0)));

        assertShowsReplacement(a.held(0));
        for (int shard = 0; shard < a.count(); shard++) {
            assertEquals(
                    before.placement(a.layout()).holders(shard),
                    a.topology().placement(a.layout()).holders(shard));
        }
        assertEquals(
                Set.of("ADD c"),
                a.topology().plan(a.layout()).stream()
                        .filter(move -> move.kind() != RebalanceMove.Kind.LEAD)
                        .map(move -> move.kind() + " " + move.member().nodeId())
                        .collect(Collectors.toSet()));
        unblock();
        awaitBalance();
    }

    @Test
    @Tag("full")
    void aRemovalAlsoEndsTheReplacementInAShard() throws IOException {
        ShardedMember a = formShards(new ShardSettings(2, 3, 0), "a", "b", "c");
        wipeShardsOfC();
        block(1);
        startShards("c");
        await("c has no vote in shard 1", () -> hasVacancy(a.held(1)));
        sharded.remove("c").close();
        unblock();
        assertEquals(Set.of("a", "b", "c"), signers(a.held(1)));

        a.held(0).remove("c");
        await(() -> signers(a.held(1)), Set.of("a", "b")::equals);
        startShards("c");
        await(sharded.get("c").held(1)::waitingFor, reason -> reason.isEmpty() || reason.contains("to assign shard 1"));
        assertEquals(Set.of("a", "b"), a.held(1).group().names());
    }

    /** The old machine has lost its vote only in shard 0. It still leads shard 1, and follows in shard 2. */
    @Test
    @Tag("full")
    void anOldMachineThatRunsDoesNotKeepItsShards() throws IOException {
        ShardedMember a = formShards(new ShardSettings(3, 3, 0), "a", "b", "c");
        Placement placement = a.topology().placement(a.layout());
        String name = placement.leader(1);
        ReplicationGroup cluster = sharded.get(placement.leader(0)).held(0).group();
        members.drawPort(name);
        GroupMembers before = cluster.committedMembers();
        cluster.setMembers(before, before.withVacancy(before.find(name), members.address(name)));

        try (ShardedMember old = sharded.remove(name)) {
            MemberConfig config = members.config(name, members.peersOf(name), false);
            ShardedMember successor = new ShardedMember(config.at(root.resolve("new"), config.options()), settings);
            sharded.put(name, successor);
            successor.start();
            awaitBalance();
            for (int shard = 0; shard < successor.count(); shard++) {
                assertTrue(successor.held(shard).group().listsSelf());
                assertEquals(3, successor.held(shard).group().peers().size());
            }
            await(old.held(0)::waitingFor, reason -> reason.contains("delete its directory"));
        }
    }

    /** In shard 1, the new id of c displaces two: its own old one, and that of d, whose address it has taken. */
    @Test
    @Tag("full")
    void aShardDropsTwoObsoleteMemberIdsInTurn() throws IOException {
        ShardedMember a = formShards(new ShardSettings(2, 5, 0), "a", "b", "c", "d", "e");
        wipeShardsOfC();
        sharded.remove("d").close();
        a.held(0).remove("d");
        assertEquals(5, a.held(1).group().peers().size());

        members.ports.put("c", members.ports.remove("d"));
        startShards("c");
        awaitBalance();
        await(() -> signers(a.held(1)), Set.of("a", "b", "c", "e")::equals);
        assertEquals(4, a.held(1).group().peers().size());
        assertFalse(hasVacancy(a.held(1)));
    }
}
