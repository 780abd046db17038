package io.blockdb.raft.membership;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.ByteWriter;
import io.blockdb.raft.calls.MemberIntent;
import io.blockdb.raft.calls.MemberIntent.AwaitsCluster;
import io.blockdb.raft.calls.MemberIntent.AwaitsFounder;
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
    private static final String AWAITS_A = "waiting for a to form the cluster";

    private static MemberInfo node(String id, UUID group, String ledger, long blocks) {
        return node(id, group, ledger, blocks, MemberInfo.Details.UNKNOWN);
    }

    private static MemberInfo node(String id, UUID group, String ledger, long blocks, MemberInfo.Details details) {
        return node(id, group, ledger, blocks, details, new MemberIntent.None());
    }

    private static MemberInfo node(
            String id, UUID group, String ledger, long blocks, MemberInfo.Details details, MemberIntent intent) {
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
                List.of(id + "~1"),
                MemberInfo.UNSAID_LEVEL,
                MemberInfo.ServerState.UNKNOWN,
                "",
                intent);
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
        String advice = ". If the members' addresses have changed, start this server with --join and a current address";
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

    private static MemberInfo peer(String problem, MemberIntent intent) {
        MemberInfo.Details details = new MemberInfo.Details("b~1", problem, true, true, List.of(), -1, 0, 0, -1, null);
        return node("b", null, "", 0, details, intent);
    }

    private static void formBeside(byte[] answer) throws IOException {
        BootstrapPlanner.requireAwaited(empty("a"), List.of(MemberInfo.decode("b", answer), empty("c")));
    }

    /** The answer of 0.4.0, which ends before the intent. */
    private static byte[] released(String problem) {
        ByteWriter intent = new ByteWriter(0);
        new MemberIntent.None().writeTo(intent);
        byte[] all = peer(problem, new MemberIntent.None()).encode();
        return Arrays.copyOf(all, all.length - intent.toBytes().length);
    }

    @Test
    void aFounderDecidesByAPeersIntentFieldAndNotByItsStatusText() throws IOException {
        formBeside(peer("other words", new AwaitsFounder("a")).encode());
        formBeside(peer("other words", new AwaitsCluster(List.of("a:1", "c:1"))).encode());
        for (MemberIntent other : List.of(
                new MemberIntent.None(),
                new AwaitsFounder("d"),
                new AwaitsCluster(List.of("a:1", "d:1")),
                new AwaitsCluster(List.of()),
                new MemberIntent.AsksToBeAdded())) {
            byte[] answer = peer(AWAITS_A, other).encode();
            assertEquals(other, MemberInfo.decode("b", answer).intent());
            assertThrows(IOException.class, () -> formBeside(answer), other.toString());
        }
    }

    @Test
    void anUnknownIntentFromANewerReleaseDecodesAsNone() throws IOException {
        byte[] unknownCase = new ByteWriter(0).u8(1).text("AwaitsWitness").u8(0).toBytes();
        byte[] answer = new ByteWriter(0)
                .bytes(released(AWAITS_A))
                .sized(unknownCase)
                .text("a later field")
                .toBytes();
        assertEquals(peer(AWAITS_A, new MemberIntent.None()), MemberInfo.decode("b", answer));
    }

    @Test
    void statusTextsOfOlderReleasesAreParsedIntoIntents() throws IOException {
        formBeside(released(AWAITS_A));
        formBeside(released("c:1 does not belong to a cluster yet"));
        formBeside(released("a:1, c:1 does not belong to a cluster yet, so this server is waiting"));
        for (String other : List.of(
                "starting",
                "waiting for d to form the cluster",
                "waiting for to form the cluster",
                "joining the cluster of d",
                "d:1 does not belong to a cluster yet")) {
            assertThrows(IOException.class, () -> formBeside(released(other)), other);
        }
        assertEquals(
                new MemberIntent.AsksToBeAdded(),
                MemberInfo.decode("b", released("waiting to be added to the cluster: why"))
                        .intent());
    }

    @Test
    void eachIntentKeepsTheStatusTextThatOlderReleasesParse() throws IOException {
        MemberState founderAwaited = stateAfter(decide(empty("b"), false, empty("a"), empty("c")));
        assertEquals(new MemberState.Searching(AWAITS_A, new AwaitsFounder("a")), founderAwaited);
        assertEquals(
                new MemberState.Searching(
                        "a:1, c:1 does not belong to a cluster yet, so this server is waiting",
                        new AwaitsCluster(List.of("a:1", "c:1"))),
                stateAfter(decide(empty("b"), true, empty("a"), empty("c"))));
        assertEquals("waiting to be added to the cluster", new MemberState.Joining("").waitingFor());
        assertEquals("waiting to be added to the cluster: why", new MemberState.Joining("why").waitingFor());
    }

    /** The state of server b after a plan, once its next round has read the markers. */
    private static MemberState stateAfter(BootstrapPlanner.Step plan) {
        Lifecycle lifecycle = new Lifecycle("b", 0, 3);
        MemberState stored = new MemberState.Searching("starting", new MemberIntent.None());
        MemberState planned = lifecycle.step(stored, new Event.Planned(plan)).state();
        return lifecycle
                .step(planned, new Event.Observed(stored, 0, false, false, 0))
                .state();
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
