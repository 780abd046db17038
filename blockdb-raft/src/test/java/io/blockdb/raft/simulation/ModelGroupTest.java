package io.blockdb.raft.simulation;

import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.raft.recovery.PeerFile;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.BeforeEach;

/** The model keeps the contract. */
final class ModelGroupTest extends GroupContract {
    private final World world = new World(0, Regression.NONE);
    private final Map<String, Machine> machines = new HashMap<>();
    private final Map<String, Boolean> timers = new HashMap<>();

    @BeforeEach
    void install() throws IOException {
        for (String name : List.of("a", "b", "c")) {
            Machine machine = new Machine(world, name);
            machine.disk.createDirectories(Machine.RAFT);
            new PeerFile(name + "~0", machine.address).write(machine.disk, Machine.DATA);
            machines.put(name, machine);
            world.machines.add(machine);
        }
        machines.get("a").ledger = Ledger.EMPTY.plus(0);
    }

    @Override
    protected Part start(String name, boolean timesOut) {
        timers.put(name, timesOut);
        machines.get(name).start();
        Server server = machines.get(name).server;
        return new Part(server.group, server.files, server.replica, server::info);
    }

    @Override
    protected void stop(String name) {
        machines.get(name).stop();
    }

    @Override
    protected void eventually(String what, BooleanSupplier condition) {
        for (int turn = 0; !condition.getAsBoolean(); turn++) {
            assertTrue(turn < 10, what);
            for (Machine machine : world.machines) {
                if (machine.runs() && (timers.get(machine.name) || machine.server.group.isElected())) {
                    machine.server.group.tick();
                }
            }
        }
    }
}
