package io.blockdb.raft.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.raft.group.MemberInfo;
import io.blockdb.raft.recovery.FormerLog;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** What a node without a group does after it has asked its peers. */
class BootstrapPlannerTest {
    private static final UUID GROUP = new UUID(1, 2);
    private static final List<String> ADDRESSES = List.of("first:1", "second:1");

    private static MemberInfo node(String id, UUID group, String ledger, long blocks) {
        return node(id, group, ledger, blocks, MemberInfo.Details.UNKNOWN);
    }

    private static MemberInfo node(String id, UUID group, String ledger, long blocks, MemberInfo.Details details) {
        return new MemberInfo(
                id,
                id + ":1",
                "",
                group,
                "",
                "",
                0,
                "",
                ledger,
                blocks,
                "",
                0,
                false,
                0,
                details,
                List.of(),
                MemberInfo.UNSAID_LEVEL,
                MemberInfo.ServerState.UNKNOWN,
                "");
    }

    private static MemberInfo empty(String id) {
        return node(id, null, "", 0);
    }

    private static BootstrapPlanner.Step decide(MemberInfo own, boolean joins, MemberInfo... answers)
            throws IOException {
        return BootstrapPlanner.decide(own, Arrays.asList(answers), ADDRESSES, joins);
    }

    private static String wait(BootstrapPlanner.Step step) {
        return assertInstanceOf(BootstrapPlanner.Step.Wait.class, step).reason();
    }

    @Test
    void joinsAGroupAlsoIfOthersAreSilent() throws IOException {
        MemberInfo member = node("b", GROUP, "11", 5);
        assertEquals(new BootstrapPlanner.Step.Join(member), decide(empty("a"), false, null, member));
        assertEquals(
                new BootstrapPlanner.Step.Join(member), decide(node("a", null, "11", 9), true, member, empty("c")));
    }

    @Test
    void waitsForSilentPeersBecauseTheyMayHoldTheLedger() throws IOException {
        String advice = ". If the members have moved, start this server with --join and the address of one";
        assertEquals("waiting for first:1 to answer" + advice, wait(decide(empty("a"), false, null, empty("c"))));
        assertEquals("waiting for first:1, second:1 to answer" + advice, wait(decide(empty("a"), false, null, null)));
    }

    @Test
    void theSmallestNameFormsAnEmptyCluster() throws IOException {
        assertEquals(new BootstrapPlanner.Step.Form(empty("a")), decide(empty("a"), false, empty("b"), empty("c")));
        assertEquals(new BootstrapPlanner.Step.Form(empty("a")), decide(empty("b"), false, empty("a"), empty("c")));
    }

    @Test
    void theLongestLedgerFormsTheCluster() throws IOException {
        MemberInfo longest = node("c", null, "11", 7);
        assertEquals(
                new BootstrapPlanner.Step.Form(longest), decide(longest, false, empty("a"), node("b", null, "11", 6)));
        assertEquals(
                new BootstrapPlanner.Step.Form(longest), decide(node("b", null, "11", 6), false, empty("a"), longest));
    }

    @Test
    void aNodeThatJoinsNeverForms() throws IOException {
        assertTrue(wait(decide(empty("a"), true, empty("b"), empty("c"))).contains("does not belong to a cluster yet"));
    }

    private static void formBeside(String problem) throws IOException {
        MemberInfo.Details details = new MemberInfo.Details("b~1", problem, true, true, List.of(), -1, 0, 0, -1, null);
        BootstrapPlanner.requireAwaited(empty("a"), List.of(node("b", null, "", 0, details), empty("c")));
    }

    @Test
    void theWordsOfReleasedServersAreUnderstood() throws IOException {
        formBeside("waiting for a to form the cluster");
        formBeside("c:1 does not belong to a cluster yet");
        formBeside("a:1, c:1 does not belong to a cluster yet, so this server is waiting");
        for (String other : List.of(
                "starting",
                "waiting for d to form the cluster",
                "joining the cluster of d",
                "d:1 does not belong to a cluster yet")) {
            assertThrows(IOException.class, () -> formBeside(other), other);
        }
        assertEquals("waiting to be added to the cluster: why", new MemberState.Joining("why").waitingFor());
    }

    @Test
    void aRecoveryDoesNotTakeAnotherDatabaseForItsFormerCluster() throws IOException {
        FormerLog.End former = new FormerLog.End(GROUP.toString(), 1, 9, false);
        MemberInfo own = node(
                "a", null, "11", 3, new MemberInfo.Details("a~1", "", true, true, List.of(), -1, 0, 0, -1, former));
        for (UUID group : List.of(GROUP, new UUID(1L << 40, 3))) {
            String reason = wait(decide(own, false, node("b", group, "22", 5), empty("c")));
            assertTrue(reason.contains("another database: its ledger is 22, and this server recovers 11"), reason);
        }
        assertTrue(
                wait(decide(own, false, node("b", GROUP, "11", 5), empty("c"))).contains("the former cluster"));
    }

    @Test
    void refusesDifferentLedgersAndEqualNames() {
        IOException ledgers = assertThrows(
                IOException.class, () -> decide(node("a", null, "11", 3), false, node("b", null, "22", 3), empty("c")));
        assertTrue(ledgers.getMessage().contains("11 on a, 22 on b"), ledgers.getMessage());
        IOException names = assertThrows(IOException.class, () -> decide(empty("a"), false, empty("a"), empty("c")));
        assertTrue(names.getMessage().contains("called 'a'"), names.getMessage());
    }
}
