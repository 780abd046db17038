package io.blockdb.raft.simulation;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.db.Options;
import io.blockdb.io.Environment;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.io.MemoryFileSystem.Operation;
import io.blockdb.io.MemoryFileSystem.UnsyncedPolicy;
import io.blockdb.raft.calls.ReleasedTexts;
import io.blockdb.raft.calls.Voter;
import io.blockdb.raft.group.MemberCalls;
import io.blockdb.raft.group.MemberConfig;
import io.blockdb.raft.group.MemberConfigs;
import io.blockdb.raft.group.MemberInfo;
import io.blockdb.raft.group.MembershipChange;
import io.blockdb.raft.group.PeerDirectory;
import io.blockdb.raft.membership.LifecycleRunner;
import io.blockdb.raft.membership.MemberState;
import io.blockdb.raft.membership.Membership;
import io.blockdb.raft.membership.RaftDirectory;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.protocol.RaftPeer;

/** One process of a machine, which joins the real classes and the models. After its crash, all that it still tries fails. */
final class Server {
    static final String NO_LEADER = "the cluster has no leader";

    private static final Options OPTIONS = Options.defaults();

    final World world;
    final Machine machine;
    final MemoryFileSystem disk;
    final ModelCalls calls;
    final ModelGroup group;
    final RaftDirectory files;
    boolean alive = true;

    // Null until it has started.
    RaftPeer self;
    ModelReplica replica;
    Membership membership;
    LifecycleRunner lifecycle;

    private final MemberConfig config;
    private boolean inRound;

    /** The directory that a log has left, until that is synced. */
    private Path movedFrom;

    Server(Machine machine) {
        this.world = machine.world;
        this.machine = machine;
        this.disk = machine.disk;
        Environment environment =
                new Environment(world.regression.on(disk), () -> world.micros, world.random::nextBytes);
        this.config = MemberConfigs.of(
                machine.name,
                "",
                0,
                machine.address,
                machine.address,
                machine.peers,
                machine.join,
                Duration.ofSeconds(1),
                Machine.DATA,
                OPTIONS.withEnvironment(environment));
        this.calls = new ModelCalls(this);
        this.files = new RaftDirectory(config, calls);
        this.group = new ModelGroup(this);
        disk.failWhen((operation, path, number) -> fails(operation, path));
    }

    /** As the constructor of {@code RaftMember}. */
    void open() throws IOException {
        files.open(0);
        self = files.self();
        replica = new ModelReplica(this);
        group.start();
        PeerDirectory peers = new PeerDirectory(group, null, Runnable::run, config.clock(), this::info, null) {
            @Override
            public MemberInfo infoAt(String address) {
                try {
                    return calls.info(address, MemberCalls.ANSWER_MILLIS);
                } catch (IOException silent) {
                    return null;
                }
            }
        };
        membership =
                new Membership(group, calls, peers, newcomer -> {}, config, peer -> true, this::current, name -> {});
        lifecycle = new LifecycleRunner(files, replica, group, peers, 1);
        world.trace(this, "starts as", self);
    }

    private CompletableFuture<Void> current() {
        return group.becomeCurrent()
                ? CompletableFuture.completedFuture(null)
                : CompletableFuture.failedFuture(new World.Fault(NO_LEADER));
    }

    boolean takesPart() {
        return alive && group.id() != null && !(lifecycle.state() instanceof MemberState.Stopped);
    }

    /** Does nothing while the round before waits further up the stack. */
    void round() {
        if (inRound) {
            return;
        }
        inRound = true;
        MemberState before = lifecycle.state();
        lifecycle.round();
        MemberState after = lifecycle.state();
        if (alive && !after.waitingFor().equals(before.waitingFor())) {
            world.trace(this, after);
        }
        // A server that forms a group keeps its last reason, which nobody reads once it has the group.
        if (alive && !(after instanceof MemberState.Forming)) {
            assertEquals(after.intent(), ReleasedTexts.intentOf(after.waitingFor()), "what a member of 0.4.0 reads");
        }
        if (alive && lifecycle.serves()) {
            world.attempt(replica::recordMembers);
        }
        inRound = false;
    }

    /** A request would wait for the lock of a change that is under way. Here it times out instead. */
    boolean change(MembershipChange change, boolean replaces) throws IOException {
        if (Thread.holdsLock(membership)) {
            throw new World.Fault("the leader is busy");
        }
        if (replaces) {
            return membership.replace(change);
        }
        membership.change(change);
        return true;
    }

    /** As {@code MemberRequestHandler.info}. */
    MemberInfo info() {
        List<Voter> voters = new ArrayList<>();
        StringJoiner ids = new StringJoiner(" ");
        for (RaftPeer voter : group.peers()) {
            voters.add(Voter.of(voter));
            ids.add(voter.getId().toString());
        }
        group.members().vacancies().forEach(vacancy -> voters.add(Voter.of(vacancy)));
        boolean superseded = group.id() != null && !takesPart();
        MemberInfo.Details details = new MemberInfo.Details(
                files.peerId(),
                lifecycle.state().waitingFor(),
                true,
                true,
                voters,
                0,
                0,
                0,
                superseded ? 1 : -1,
                replica.formerEnd());
        RaftPeer leader = takesPart() ? group.leader() : null;
        String role = group.isElected() ? "LEADER" : "FOLLOWER";
        return new MemberInfo(
                config.nodeId(),
                config.raftAddress(),
                config.httpAddress(),
                group.id() == null ? null : group.id().getUuid(),
                takesPart() ? role : "",
                leader == null ? "" : leader.getAddress(),
                0,
                ids.toString(),
                machine.ledger.id(),
                machine.ledger.size(),
                machine.ledger.blocks(),
                world.micros,
                false,
                0,
                details,
                List.of(),
                0,
                MemberInfo.ServerState.UNKNOWN,
                "",
                lifecycle.state().intent());
    }

    // ---- Faults

    private boolean fails(Operation operation, Path path) {
        if (alive && operation.mutates() && world.crashesNow()) {
            world.trace(this, "crashes before", operation, path);
            crash();
        }
        if (operation == Operation.RENAME && !path.toString().endsWith(".tmp")) {
            movedFrom = path.getParent();
        } else if (operation == Operation.SYNC_DIRECTORY && path.equals(movedFrom)) {
            movedFrom = null;
        }
        boolean diskIsFull =
                (operation == Operation.WRITE || operation == Operation.CREATE_DIRECTORY) && world.strikes(40);
        return !alive || diskIsFull;
    }

    /** A place between two actions. */
    void mayCrash() throws IOException {
        if (alive && world.crashesNow()) {
            crash();
        }
        if (!alive) {
            throw new World.Fault("the server has crashed");
        }
    }

    /** A place at which a real thread waits, so that anything may happen. */
    void waitForOthers() throws IOException {
        if (alive) {
            world.interleave();
        }
        mayCrash();
    }

    /**
     * Kills the process, or cuts the power. {@code MemoryFileSystem} could leave a directory that is being moved under both names
     * or under none. A real move is atomic, and the crash before it covers the case that it is lost.
     */
    void crash() {
        if (alive) {
            alive = false;
            machine.server = null;
            boolean powerFails = movedFrom != null || world.random.nextInt(3) > 0;
            UnsyncedPolicy policy = movedFrom != null
                    ? UnsyncedPolicy.DROP_NONE
                    : world.any(List.of(UnsyncedPolicy.DROP_ALL, UnsyncedPolicy.DROP_RANDOM));
            machine.disk = powerFails ? disk.crashClone(policy, world.random) : disk.processCrashClone();
            world.trace(this, "ends:", powerFails ? policy : "killed");
        }
    }

    @Override
    public String toString() {
        return config.raftAddress();
    }
}
