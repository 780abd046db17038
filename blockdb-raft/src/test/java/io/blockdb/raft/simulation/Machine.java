package io.blockdb.raft.simulation;

import io.blockdb.io.MemoryFileSystem;
import io.blockdb.raft.log.LogFiles;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** What outlasts a {@link Server}: its disk, its ledger and its command line. */
final class Machine {
    static final Path DATA = Path.of("/").toAbsolutePath();
    static final Path RAFT = DATA.resolve("raft");

    final World world;
    String name;
    String address;
    List<String> peers = List.of();
    boolean join;
    MemoryFileSystem disk = new MemoryFileSystem();
    Ledger ledger = Ledger.EMPTY;

    /** Only machines on the same side of a partition reach each other. */
    boolean cutOff;

    /** Null while none runs. */
    Server server;

    /** Why the last start has failed. */
    String refusal = "";

    Machine(World world, String name) {
        this.world = world;
        this.name = name;
        move();
    }

    void move() {
        address = name + ":" + world.nextNumber();
    }

    void start() {
        Server started = new Server(this);
        server = started;
        try {
            started.open();
        } catch (IOException e) {
            refusal = e.getMessage();
            world.trace(this, "does not start:", refusal);
            started.crash();
        }
    }

    void stop() {
        if (server != null) {
            server.crash();
        }
    }

    boolean runs() {
        return server != null && server.lifecycle != null;
    }

    boolean serves() {
        return runs() && server.lifecycle.serves();
    }

    /** What an operator reads in its health, or on its console. */
    String message() {
        if (serves() && server.lifecycle.state().waitingFor().isEmpty()) {
            return server.group.leader() == null ? Server.NO_LEADER : "";
        }
        return runs() ? server.lifecycle.state().waitingFor() : refusal;
    }

    void extendLedger(Ledger longer) {
        if (!ledger.contains(longer)) {
            Invariants.require(longer.contains(ledger), "a member applies another history");
            ledger = longer;
        }
    }

    /** The logs in a folder of {@code raft/}. */
    List<ModelLog> logs(String folder) throws IOException {
        List<ModelLog> logs = new ArrayList<>();
        for (Path directory : LogFiles.all(disk, RAFT.resolve(folder))) {
            ModelLog log = ModelLog.read(world, disk, directory);
            if (log != null) {
                logs.add(log);
            }
        }
        return logs;
    }

    /** Whether its ledger has some blocks, or a log from which a recovery would take them. */
    boolean holds(Ledger blocks) throws IOException {
        if (ledger.contains(blocks)) {
            return true;
        }
        List<ModelLog> logs = logs("groups");
        return (logs.isEmpty() ? logs("former/groups") : logs)
                .stream().anyMatch(log -> log.last().ledger().contains(blocks));
    }

    @Override
    public String toString() {
        return address;
    }
}
