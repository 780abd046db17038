package io.blockdb.server.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.raft.group.MemberCondition;
import io.blockdb.raft.group.MemberStatus;
import io.blockdb.server.node.ClusterHealth.Problem;
import java.util.List;
import org.junit.jupiter.api.Test;

class ClusterHealthBuilderTest {
    private static MemberStatus member(String name, boolean answers) {
        String role = answers ? "CANDIDATE" : "";
        String problem = answers ? "" : MemberStatus.SILENT;
        return new MemberStatus(
                name, "", "", role, 1, "", 0, "", 0, 0, false, answers, false, problem, MemberCondition.NONE, "");
    }

    @Test
    void aMajorityThatRunsWithoutALeaderIsNamedAndNotToldToRecover() {
        ClusterHealth health =
                ClusterHealthBuilder.of(List.of(member("a", true), member("b", true), member("c", true)));

        assertFalse(health.available());
        assertEquals(0, health.lossesSurvived());
        assertEquals(
                List.of("", "a", "b", "c"),
                health.problems().stream().map(Problem::member).toList());
        assertFalse(health.text(false).contains("recover"), health.text(false));
    }

    @Test
    void aMemberThatDoesNotHearFromTheLeaderIsNamed() {
        MemberStatus leader = new MemberStatus(
                "a", "", "", "LEADER", 1, "a", 0, "", 0, 0, false, true, true, "", MemberCondition.NONE, "");

        ClusterHealth health = ClusterHealthBuilder.of(List.of(leader, member("b", true)));

        assertEquals(
                List.of("b"), health.problems().stream().map(Problem::member).toList());
    }

    @Test
    void aMemberThatDoesNotServeCountsAsOneLoss() {
        ClusterHealth health = new ClusterHealth(List.of(), true, 2).withUnready("b", "starting");

        assertEquals(new ClusterHealth(List.of(new Problem(0, "b", "starting")), true, 1), health);
        assertEquals(health, health.withUnready("b", "still starting"));
    }

    @Test
    void aMinorityIsToldToStartTheOthersOrToRecover() {
        ClusterHealth health =
                ClusterHealthBuilder.of(List.of(member("a", true), member("b", false), member("c", false)));

        assertEquals(
                List.of("", "b", "c"),
                health.problems().stream().map(Problem::member).toList());
        assertTrue(health.text(false).contains("cluster recover"), health.text(false));
    }
}
