package io.blockdb.raft.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.db.MemberFiles.Recovery;
import io.blockdb.db.format.MemberList;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.raft.log.DurableFile;
import io.blockdb.raft.recovery.PeerFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import org.apache.ratis.protocol.RaftPeer;

/** Does what the manual describes, at any moment. Once the faults have ended, it does only what a message advises. */
final class Operator {
    private static final int MACHINES_MAX = 5;
    private static final int CURES_MAX = 20;
    private static final int TURNS_MAX = 40;

    /** Longer than a member waits before it asks whether it was removed. */
    private static final int QUIET_TURNS = 4;

    private static final Path PEER = Machine.RAFT.resolve("PEER");

    private final World world;

    /** Machines that a recovery has left out. They stay off until the new cluster serves. */
    private final List<Machine> lost = new ArrayList<>();

    /** The numbers of the logs that the operator has destroyed. */
    private final Set<Integer> destroyed = new HashSet<>();

    /** They have the log of another machine, so they must never get its address. */
    private final Set<Machine> copies = new HashSet<>();

    private boolean busy;
    private char nextName = 'a';

    enum Task {
        JOIN,
        REMOVE,
        ADD,
        WIPE,
        MOVE,
        REPLACE_MACHINE,
        COPY_DIRECTORY,
        RESTORE_BACKUP,
        REJOIN,
        RECOVER,
        CHOOSE,
        RETURN_LOST
    }

    Operator(World world) {
        this.world = world;
    }

    void form(int founders) {
        for (int i = 0; i < founders; i++) {
            install(newName());
        }
        listEachOther();
    }

    private String newName() {
        return String.valueOf(nextName++);
    }

    Machine install(String name) {
        Machine machine = new Machine(world, name);
        world.machines.add(machine);
        return machine;
    }

    private void listEachOther() {
        for (Machine machine : world.machines) {
            machine.peers = world.machines.stream().map(each -> each.address).toList();
            machine.join = false;
        }
    }

    /** A member that serves, and through which the operator can reach the cluster; null if there is none. */
    private Machine memberBesides(Machine machine) {
        List<Machine> members = world.machines.stream()
                .filter(other -> !other.equals(machine) && other.serves() && world.invariants.isVoter(other.server))
                .toList();
        return members.isEmpty() ? null : world.any(members);
    }

    void act() throws IOException {
        // A command on a leader would wait for the lock of a change that is further up the stack.
        if (!busy
                && world.machines.stream().noneMatch(each -> each.runs() && Thread.holdsLock(each.server.membership))) {
            busy = true;
            List<Task> tasks =
                    world.strikes(3) ? List.of(Task.JOIN, Task.REMOVE, Task.REMOVE, Task.ADD) : List.of(Task.values());
            perform(world.any(tasks), world.any(world.machines));
            busy = false;
        }
    }

    void perform(Task task, Machine machine) throws IOException {
        boolean installs = Set.of(Task.JOIN, Task.COPY_DIRECTORY, Task.RESTORE_BACKUP, Task.RETURN_LOST)
                .contains(task);
        Machine member = memberBesides(installs ? null : machine);
        if (member == null || (installs && world.machines.size() >= MACHINES_MAX)) {
            return;
        }
        world.trace("operator:", task, machine, "through", member);
        world.expireMessages();
        copies.removeIf(Machine::runs);
        switch (task) {
            case JOIN -> joinThrough(member, install(newName()));
            case REMOVE -> world.attempt(() -> member.server.membership.remove(machine.name));
            case ADD -> world.attempt(() -> member.server.membership.add(machine.name, machine.address));
            case WIPE -> {
                wipe(machine);
                if (!machine.peers.contains(member.address)) {
                    joinThrough(member, machine);
                }
            }
            case MOVE -> {
                joinThrough(member, machine);
                machine.move();
            }
            case REPLACE_MACHINE -> {
                joinThrough(member, install(machine.name));
                if (world.machines.size() > MACHINES_MAX || !world.strikes(2)) {
                    discard(machine);
                }
            }
            case COPY_DIRECTORY -> {
                Machine copy = install(world.random.nextBoolean() ? member.name : newName());
                copy.disk = member.disk.processCrashClone();
                copy.ledger = member.ledger;
                copies.add(copy);
                joinThrough(member, copy);
            }
            case RESTORE_BACKUP -> restore(member);
            case REJOIN -> {
                destroyLogs(machine);
                request(machine, Recovery.REJOIN);
                joinThrough(member, machine);
            }
            case RECOVER -> {
                loseSomeBesides(member);
                recover(world.random.nextBoolean());
            }
            case CHOOSE -> choose(member);
            case RETURN_LOST -> {
                if (!lost.isEmpty()) {
                    world.machines.add(lost.remove(0));
                }
            }
        }
        world.invariants.forgiveLosses();
    }

    static void joinThrough(Machine member, Machine machine) {
        machine.stop();
        machine.peers = List.of(member.address);
        machine.join = true;
    }

    /** A backup has the ledger and the list of members. */
    private void restore(Machine member) throws IOException {
        Machine restored = install(newName());
        Path list = Machine.DATA.resolve(MemberList.FILE_NAME);
        restored.disk.setContent(list, member.disk.content(list));
        restored.ledger = member.ledger;
        // Without peers it must find its cluster alive, and a fault may hide that.
        if (world.isFaulty()) {
            joinThrough(member, restored);
        }
    }

    private void destroyLogs(Machine machine) throws IOException {
        machine.stop();
        machine.logs("groups").forEach(log -> destroyed.add(log.number()));
    }

    void wipe(Machine machine) throws IOException {
        destroyLogs(machine);
        machine.disk = new MemoryFileSystem();
        machine.ledger = Ledger.EMPTY;
        world.invariants.mayJoin(machine);
    }

    private void discard(Machine machine) throws IOException {
        destroyLogs(machine);
        world.machines.remove(machine);
    }

    /** As {@code cluster recover}, which refuses the directory of a server that was never a member. */
    void request(Machine machine, Recovery recovery) throws IOException {
        machine.stop();
        if (machine.disk.exists(PEER)) {
            byte[] word = (recovery.name().toLowerCase(Locale.ROOT) + "\n").getBytes(UTF_8);
            DurableFile.replace(machine.disk, Machine.RAFT.resolve("RECOVER"), word);
        }
        world.invariants.mayJoin(machine);
    }

    /** As {@code cluster choose --other}. */
    private void chooseOther(Machine machine) throws IOException {
        machine.stop();
        byte[] id = DurableFile.read(machine.disk, PEER).getBytes(UTF_8);
        wipe(machine);
        machine.disk.setContent(PEER, id);
        request(machine, Recovery.REJOIN);
    }

    private void choose(Machine winner) throws IOException {
        for (Machine machine : List.copyOf(world.machines)) {
            if (!machine.equals(winner) && machine.name.equals(winner.name)) {
                discard(machine);
            } else if (!machine.equals(winner)) {
                chooseOther(machine);
                joinThrough(winner, machine);
            }
        }
        request(winner, Recovery.CHOSEN);
        winner.peers = List.of();
        winner.join = false;
        world.invariants.giveUpCluster();
    }

    private void loseSomeBesides(Machine survivor) {
        for (Machine machine : List.copyOf(world.machines)) {
            if (!machine.equals(survivor) && world.random.nextInt(3) == 0) {
                boolean wasMember = machine.serves();
                machine.stop();
                world.machines.remove(machine);
                if (wasMember) {
                    lost.add(machine);
                }
            }
        }
    }

    /** Follows the three steps of the manual, with one directory for each name. */
    void recover(boolean moves) throws IOException {
        Set<String> names = new HashSet<>();
        for (Machine machine : List.copyOf(world.machines)) {
            if (!names.add(machine.name)) {
                discard(machine);
            }
        }
        for (Machine machine : world.machines) {
            request(machine, world.machines.size() == 1 ? Recovery.ALONE : Recovery.TOGETHER);
            if (!DurableFile.read(machine.disk, PEER).startsWith(machine.name) && machine.disk.exists(PEER)) {
                wipe(machine);
            }
            if (moves) {
                machine.move();
            }
        }
        listEachOther();
        world.invariants.giveUpCluster();
        world.invariants.forgiveLosses();
    }

    // ---- Once the faults have ended

    /** Returns when each server is a member that serves, and the cluster has taken a write. */
    void settle() throws IOException {
        for (int cures = 0; !awaitServing(); cures++) {
            world.machines.forEach(machine -> world.trace("  ", machine, machine.peers, "says:", machine.message()));
            Invariants.require(cures < CURES_MAX, "the cures do not help");
            Invariants.require(cureAny(), "a server does not serve, and names no cure");
        }
    }

    /** Returns false if nothing changes any more. */
    private boolean awaitServing() throws IOException {
        List<String> before = List.of();
        for (int turn = 0, quiet = 0; turn < TURNS_MAX && quiet < QUIET_TURNS; turn++) {
            for (Machine machine : world.machines) {
                if (machine.server == null) {
                    machine.start();
                }
            }
            world.letAllAct();
            if (world.machines.stream()
                            .allMatch(machine -> machine.serves() && world.invariants.isVoter(machine.server))
                    && world.machines.stream().anyMatch(world::write)) {
                return true;
            }
            List<String> messages =
                    world.machines.stream().map(Machine::message).toList();
            quiet = messages.equals(before) ? quiet + 1 : 0;
            before = messages;
        }
        return false;
    }

    private boolean cureAny() throws IOException {
        Machine leader = world.machines.stream()
                .filter(machine -> machine.runs() && machine.server.group.leads())
                .findAny()
                .orElse(null);
        for (Machine machine : List.copyOf(world.machines)) {
            if (leader == null ? cureWithoutLeader(machine) : cure(machine, leader)) {
                world.trace("operator: has followed the advice of", machine);
                return true;
            }
        }
        if (leader == null && hasDestroyedMajority()) {
            world.trace("operator: recovers");
            recover(false);
            return true;
        }
        return false;
    }

    private boolean cureWithoutLeader(Machine machine) throws IOException {
        if (machine.message().contains("run 'cluster recover' on each")) {
            recover(false);
            return true;
        }
        if (machine.message().contains("hold two histories")) {
            keepOneHistory();
            return true;
        }
        if (machine.message().contains("under its former address") && !copies.contains(machine)) {
            machine.address = PeerFile.read(machine.disk, Machine.DATA).raftAddress();
            return true;
        }
        return false;
    }

    /** Keeps the longest ledger that has the writes of the clients. */
    private void keepOneHistory() throws IOException {
        Ledger kept = Ledger.EMPTY;
        for (Machine machine : world.machines) {
            if (world.invariants.hasAllWrites(machine) && machine.ledger.size() > kept.size()) {
                kept = machine.ledger;
            }
        }
        for (Machine machine : world.machines) {
            if (!kept.contains(machine.ledger)) {
                chooseOther(machine);
            }
        }
    }

    private boolean cure(Machine machine, Machine leader) throws IOException {
        String message = machine.message();
        Invariants.require(
                !machine.serves() || !message.isEmpty() || world.invariants.isVoter(machine.server),
                "a removed member still serves");
        RaftPeer namesake = leader.server.group.find(machine.name);
        if (message.contains("'cluster add' takes it back") && namesake == null) {
            world.attempt(() -> leader.server.membership.add(machine.name, machine.address));
        } else if (message.contains("delete its directory")
                && namesake != null
                && !namesake.getAddress().equals(machine.address)) {
            discard(machine);
        } else if (message.contains("is a member already") || message.contains("its own --cluster-id")) {
            discard(machine);
        } else if (message.contains("cluster choose")) {
            chooseOther(machine);
            joinThrough(leader, machine);
        } else if (message.contains("--join") && !machine.peers.equals(List.of(leader.address))) {
            joinThrough(leader, machine);
        } else if (message.contains("under its former address")) {
            if (!cureWithoutLeader(machine)) {
                discard(machine);
            }
        } else if (machine.runs() && world.invariants.isGivenUp(machine.server.group.id())) {
            // The health of the new cluster says: if that member is left over, stop it.
            discard(machine);
        } else {
            return false;
        }
        return true;
    }

    /** A recovery cures almost anything. So it counts only if the operator has caused the loss. */
    private boolean hasDestroyedMajority() throws IOException {
        Set<Integer> present = new HashSet<>();
        List<Entry.Members> lists = new ArrayList<>();
        for (Machine machine : world.machines) {
            if (machine.runs() && machine.server.takesPart()) {
                present.add(machine.server.group.log.number());
            }
            machine.logs("groups").forEach(log -> lists.add(log.last().list()));
        }
        return lists.stream()
                .anyMatch(list -> !list.hasMajority(
                                peer -> present.contains(list.logs().get(peer)))
                        && list.logs().entrySet().stream()
                                .anyMatch(voter -> list.has(voter.getKey()) && destroyed.contains(voter.getValue())));
    }
}
