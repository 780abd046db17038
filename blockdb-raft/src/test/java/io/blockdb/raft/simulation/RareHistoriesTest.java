package io.blockdb.raft.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.db.MemberFiles.Recovery;
import io.blockdb.raft.group.MembershipChange;
import java.io.IOException;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Histories that few seeds find, step by step. Each begins with three members, of which "a" leads. */
final class RareHistoriesTest {
    private final World world = new World(Long.getLong("blockdb.seed", 0), Regression.NONE);
    private final Operator operator = world.operator;
    private Machine a;
    private Machine b;
    private Machine c;

    @BeforeEach
    void form() throws IOException {
        operator.form(3);
        operator.settle();
        a = world.machines.get(0);
        b = world.machines.get(1);
        c = world.machines.get(2);
    }

    /** Starts some machines, and lets all that run go on without an operator. */
    private void run(Machine... started) throws IOException {
        List.of(started).forEach(Machine::start);
        for (int turn = 0; turn < 8; turn++) {
            world.letAllAct();
        }
    }

    private Machine join(String name) throws IOException {
        Machine machine = operator.install(name);
        Operator.joinThrough(a, machine);
        run(machine);
        assertTrue(machine.serves(), world::story);
        return machine;
    }

    private void assertSays(Machine machine, String text) {
        assertTrue(machine.message().contains(text), world::story);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRejoinKeepsTheOnlyLogWithAnAcknowledgedWrite(boolean afterRecovery) throws IOException {
        c.stop();
        assertTrue(world.write(a));
        Ledger acknowledged = a.ledger;
        operator.wipe(a);
        assertFalse(b.ledger.contains(acknowledged));
        if (afterRecovery) {
            operator.request(b, Recovery.TOGETHER);
            run(b);
        }

        operator.request(b, Recovery.REJOIN);
        run(a, c, b);

        assertSays(b, "keeps its Raft log");
        operator.recover(false);
        operator.settle();
        assertTrue(c.ledger.contains(acknowledged));
    }

    @Test
    void aSecondRecoveryLeavesTwoHistoriesToTheOperator() throws IOException {
        c.stop();
        for (int i = 0; i < 5; i++) {
            assertTrue(world.write(a));
        }
        List.of(a, b).forEach(Machine::stop);
        world.machines.removeAll(List.of(a, b));
        operator.recover(false);
        operator.settle();
        Ledger acknowledged = c.ledger;
        assertTrue(a.ledger.size() > acknowledged.size());

        world.machines.add(a);
        operator.recover(false);
        run(a, c);

        assertSays(a, "a and c hold two histories");
        operator.settle();
        assertTrue(a.ledger.contains(acknowledged));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRemovedServerWhosePeersAllLeftAdvisesAJoinThatWorks(boolean restarts) throws IOException {
        c.cutOff = true;
        a.server.membership.remove("c");
        Machine d = join("d");
        d.server.membership.remove("b");
        d.server.membership.remove("a");
        c.cutOff = false;
        if (restarts) {
            c.stop();
            c.start();
        }
        run();

        assertSays(c, "start this server with --join");
        Operator.joinThrough(d, c);
        run(c);
        assertSays(c, "was removed from the cluster");
    }

    @Test
    void aServerFormsNoClusterWithWipedPeersThatJoinAnother() throws IOException {
        Machine d = join("d");
        for (Machine founder : List.of(c, b, a)) {
            d.server.membership.remove(founder.name);
            operator.wipe(founder);
        }
        List.of(b, c).forEach(peer -> Operator.joinThrough(d, peer));

        d.cutOff = true;
        run(a, b, c);

        assertSays(a, "waiting for b to agree");
        assertNull(a.server.group.id());
        d.cutOff = false;
        run();
        assertEquals(d.server.group.id(), a.server.group.id());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aLateRequestOfAReplacedServerChangesNothing(boolean hasLeft) throws IOException {
        MembershipChange request = new MembershipChange("c", c.server.files.peerId(), c.address);
        c.cutOff = true;
        Machine successor = join("c");
        c.cutOff = false;
        if (hasLeft) {
            run();
        }
        successor.cutOff = true;

        assertThrows(IOException.class, () -> a.server.change(request, false));
        assertThrows(IOException.class, () -> a.server.change(request, true));

        assertEquals(successor.server.self, a.server.group.find("c"));
    }
}
