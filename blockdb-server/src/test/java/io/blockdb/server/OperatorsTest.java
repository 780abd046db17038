package io.blockdb.server;

import static io.blockdb.server.Machines.awaitCause;
import static io.blockdb.testing.Await.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.db.BlockDb;
import io.blockdb.db.MemberFiles;
import io.blockdb.db.MemberFiles.Recovery;
import io.blockdb.db.Options;
import io.blockdb.db.ReadOnlyException;
import io.blockdb.db.Restore;
import io.blockdb.server.Machine.Answer;
import io.blockdb.testing.Directories;
import io.blockdb.testing.Ports;
import io.blockdb.testing.Seed;
import io.blockdb.testing.Together;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * An operator works on a cluster in a random order, while a client writes, cables are cut and values are erased. The
 * operator does one thing at a time, and waits for "ready". In the long run, one or two faults of machines come with
 * each action, and a member is killed whenever the health says that the cluster survives that. A {@link HealthChecker} watches
 * each member then.
 *
 * <p>After each action the cluster is whole again, every member has each acknowledged batch, all replicas of a ledger have
 * the same last block, and no member's directory has the erased value.
 */
@Timeout(7200)
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs a second loopback address")
@Tag("full")
class OperatorsTest {
    private enum Action {
        WIPE,
        RESTORE_OLDER_COPY,
        CLONE,
        NEW_ADDRESS,
        REUSED_ADDRESS,
        START_WITHOUT_FLAGS,
        OFFLINE_WRITE,
        REMOVE_THEN_ADD,
        ADD_THEN_REMOVE,
        FILL_DISK,
        RESTART_ALL,
        RESTORE_BACKUP,
        RECOVER_ONE,
        RECOVER_ONE_UNASKED,
        RECOVER_ALL,
        SET_BACK_MAJORITY,
        SUSPEND,
        WAKE_MINORITY,
        WAKE_MAJORITY,
        SWAP_ADDRESSES
    }

    /** These are refused, or may lose writes, unless the other members work. So their faults hit only the victim. */
    private static final Set<Action> NEED_THE_OTHERS = Set.of(
            Action.RESTORE_OLDER_COPY,
            Action.NEW_ADDRESS,
            Action.RESTORE_BACKUP,
            Action.RECOVER_ONE,
            Action.RECOVER_ONE_UNASKED,
            Action.WAKE_MINORITY,
            Action.WAKE_MAJORITY);

    @TempDir
    private Path root;

    private final ScheduledExecutorService threads = Executors.newScheduledThreadPool(6);

    private Random random;
    private Machines cluster;
    private MachineFaults faults;
    private OperatorClients clients;
    private int shards;

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void someActions(int shards) throws Exception {
        random = Seed.random();
        run("node", shards, plan(List.of(Action.WIPE, Action.NEW_ADDRESS)), false);
    }

    @ParameterizedTest(name = "-Dblockdb.operators.shards={0} -Dblockdb.seed={1}")
    @MethodSource("io.blockdb.server.OperatorSeeds#cases")
    @ExtendWith(OperatorSeeds.class)
    @Tag("soak")
    void everyAction(int shards, long seed) throws Exception {
        random = new Random(new SplittableRandom(seed).nextLong()); // Neighbouring seeds would begin alike.
        List<Action> all = new ArrayList<>(List.of(Action.values()));
        Collections.shuffle(all, random);
        run("seed" + seed + "x" + shards + "-node", shards, plan(all), true);
    }

    private static List<Action> plan(List<Action> usual) {
        String named = System.getProperty("blockdb.operators.actions");
        return named == null
                ? usual
                : Stream.of(named.split(",", -1)).map(Action::valueOf).toList();
    }

    private void run(String prefix, int count, List<Action> plan, boolean faulty) throws Exception {
        shards = count;
        try (Machines machines = new Machines(root, prefix, shards, true)) {
            cluster = machines;
            faults = new MachineFaults(cluster, random);
            clients = new OperatorClients(cluster, random, shards);
            cluster.settings.put("database.backup_dir", root.toString());
            if (faulty) {
                cluster.useCertificates();
            }
            synchronized (OperatorsTest.class) { // Parallel cases would all start at once, in a JVM that is still slow.
                cluster.form();
            }
            await(
                    () -> cluster.members
                            .get(0)
                            .send("POST", "/api/v1/tables", "{'name':'people','policy':'versioned','erasable':true}"),
                    answer -> answer.succeeded() || answer.status() == 409);
            for (Action action : plan) {
                try {
                    step(action, faulty);
                } catch (Exception | AssertionError e) {
                    cluster.printHealth(prefix + "s fail in " + action + " with " + e);
                    throw new AssertionError("in " + action + " of " + plan, e);
                }
            }
        } finally {
            threads.shutdownNow();
        }
    }

    private void step(Action action, boolean faulty) throws Exception {
        long begin = System.nanoTime();
        clients.writing = true;
        List<Future<?>> running = new ArrayList<>(List.of(threads.submit(clients::write)));
        for (int place = 0; faulty && place < cluster.members.size(); place++) {
            HealthChecker checker = new HealthChecker(cluster, place, clients.traffic.readLock());
            running.add(threads.submit(() -> {
                for (; clients.writing; TimeUnit.SECONDS.sleep(1)) {
                    checker.check();
                }
                return checker;
            }));
        }
        clients.putSecret(anyone());
        if (random.nextBoolean()) {
            faults.cutOff(anyone());
        }
        Machine victim = anyone();
        System.out.println(action + " on " + victim.name);
        List<Future<?>> repairs = faulty ? injectFaults(action, victim) : List.of();
        act(action, victim);
        for (Future<?> repair : repairs) {
            repair.get();
        }
        cluster.awaitWhole();
        if (faulty) {
            killIfSurvived(anyone(), anyone());
            cluster.awaitWhole();
        }
        clients.writing = false;
        for (Future<?> client : running) {
            client.get();
        }
        clients.check();
        System.out.println(action + " on " + victim.name + " took "
                + TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - begin) + " s");
    }

    private Machine anyone() {
        return cluster.members.get(random.nextInt(cluster.members.size()));
    }

    // ---- Faults

    /** Returns their repairs, which come at any time of the action. */
    private List<Future<?>> injectFaults(Action action, Machine victim) throws Exception {
        List<Closeable> repairs = faults.injectSome(() -> NEED_THE_OTHERS.contains(action) ? victim : anyone());
        // The health gets ten seconds, after the ten in which a certificate expires.
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(20);
        Machine asked = anyone();
        await(
                () -> asked.get("/cluster/health"),
                health -> health.field("losses_survived").equals("0") || System.nanoTime() - end > 0);
        Machine killed = anyone();
        if (System.nanoTime() - end > 0) {
            killIfSurvived(asked, killed);
        }
        List<Future<?>> due = new ArrayList<>();
        for (Closeable repair : repairs) {
            due.add(threads.schedule(
                    () -> {
                        repair.close();
                        return repair;
                    },
                    random.nextInt(25),
                    TimeUnit.SECONDS));
        }
        return due;
    }

    /** If the health says that a loss is survived, writes must go on after one. */
    private void killIfSurvived(Machine asked, Machine killed) throws Exception {
        if (asked.get("/cluster/health").field("losses_survived").equals("1")) {
            System.out.println("KILL on " + killed.name);
            // It reaches nobody, so it cannot hand over.
            List<Machine> others = cluster.othersThan(killed);
            others.forEach(other -> other.cable().cut());
            killed.close();
            others.forEach(other -> other.cable().mend());
            clients.awaitWrites();
            start(killed);
            await(() -> killed.get("/health/ready"), Answer::succeeded);
        }
    }

    // ---- Actions. Each erases the secret at its worst moment.

    private void act(Action action, Machine victim) throws Exception {
        switch (action) {
            case WIPE -> {
                stop(victim);
                Directories.delete(victim.directory);
                start(victim);
            }
            case RESTORE_OLDER_COPY -> restoreOlderCopy(victim);
            case CLONE -> replaceByClone(victim);
            case NEW_ADDRESS -> {
                stop(victim);
                start(cluster.moved(victim));
            }
            case REUSED_ADDRESS -> reuseAddress(victim);
            case START_WITHOUT_FLAGS -> {
                stop(victim);
                startAlone(victim, 1);
            }
            case OFFLINE_WRITE -> writeOffline(victim);
            case REMOVE_THEN_ADD -> {
                remove(victim);
                add(cluster.create(Ports.reserveForMember()));
                clients.erase(anyone());
            }
            case ADD_THEN_REMOVE -> {
                add(cluster.create(Ports.reserveForMember()));
                clients.erase(victim);
                cluster.awaitWhole();
                remove(victim);
            }
            case FILL_DISK -> fillDisk(victim);
            case RESTART_ALL, RECOVER_ALL -> restartAll(victim, action == Action.RECOVER_ALL);
            case RESTORE_BACKUP -> restoreBackup(victim);
            case RECOVER_ONE -> recoverOne(victim);
            case RECOVER_ONE_UNASKED -> recoverUnasked(victim);
            case SET_BACK_MAJORITY -> setBackMajority(victim);
            case SUSPEND -> suspend(random.nextBoolean() ? List.of(victim) : cluster.othersThan(victim));
            case WAKE_MINORITY, WAKE_MAJORITY -> wakeAfterRecovery(victim, action == Action.WAKE_MAJORITY);
            case SWAP_ADDRESSES -> swapAddresses(victim);
        }
    }

    private void start(Machine machine) throws IOException {
        faults.renewCertificate(machine);
        cluster.start(machine);
    }

    private void startAll() throws IOException {
        for (Machine member : cluster.members) {
            start(member);
        }
    }

    /** Starts a server without the other members. Behind a cable, it must still be told its own address. */
    private void startAlone(Machine machine, int ledgers) throws IOException {
        Map<String, String> settings = new HashMap<>(cluster.settings);
        settings.put("cluster.node_id", machine.name);
        settings.put("cluster.peers", machine.entry());
        settings.put("cluster.shards", Integer.toString(ledgers));
        faults.renewCertificate(machine);
        machine.start(settings);
    }

    /** As 'cluster choose --other', and as its advice about erased values. */
    private static void giveUpHistory(Machine machine) throws IOException {
        machine.close();
        Directories.delete(MemberFiles.giveUpHistory(machine.directory));
    }

    private void restartAll(Machine victim, boolean recovers) throws Exception {
        stop(victim);
        Together.close(cluster.members);
        for (Machine member : recovers ? cluster.members : List.<Machine>of()) {
            MemberFiles.request(member.directory, Recovery.TOGETHER);
        }
        startAll();
    }

    private void restoreBackup(Machine victim) throws Exception {
        Path backup = root.resolve("backup");
        await(() -> cluster.otherThan(victim).send("POST", "/api/v1/backup", "{'name':'backup'}"), Answer::succeeded);
        stop(victim);
        Directories.delete(victim.directory);
        if (shards == 1) {
            Restore.restore(backup, victim.directory, Options.defaults(), null, (done, total) -> {});
            IOException refused = assertThrows(IOException.class, () -> startAlone(victim, 1));
            assertTrue(refused.getMessage().contains("still works"), refused::getMessage);
        } else {
            Restore.restoreShards(backup, victim.directory, Options.defaults(), List.of(), (done, total) -> {});
            startAlone(victim, shards);
            awaitCause(victim, "still works");
        }
        Directories.delete(backup);
        clients.awaitWrites();
        victim.close();
        if (random.nextBoolean()) {
            giveUpHistory(victim);
        }
        start(victim);
    }

    private void recoverOne(Machine victim) throws Exception {
        stop(victim);
        MemberFiles.request(victim.directory, Recovery.ALONE);
        if (random.nextBoolean()) {
            start(victim);
        } else {
            startAlone(victim, shards);
        }
        awaitCause(victim, "still works");
        clients.awaitWrites();
        victim.close();
        MemberFiles.request(victim.directory, Recovery.REJOIN);
        start(victim);
    }

    /** The directory names no members, like that of an older release. So it forms a generation, which must lose. */
    private void recoverUnasked(Machine victim) throws Exception {
        stop(victim);
        Files.delete(victim.directory.resolve("MEMBERS"));
        MemberFiles.request(victim.directory, Recovery.ALONE);
        clients.traffic.writeLock().lock();
        try {
            startAlone(victim, shards);
            awaitCause(victim, "this member has stopped");
        } finally {
            clients.traffic.writeLock().unlock();
        }
        clients.awaitWrites();
        giveUpHistory(victim);
        start(victim);
    }

    /** The victim has the only copy of some writes. All must say so, and the operator chooses its history. */
    private void setBackMajority(Machine victim) throws Exception {
        List<Machine> majority = cluster.othersThan(victim);
        Together.close(majority);
        for (Machine member : majority) {
            Directories.copy(member.directory, root.resolve("copy-" + member.name));
            start(member);
        }
        clients.erase(victim);
        String put = "{'table':'people','key':'contested','value':'v'}";
        await(() -> victim.send("POST", "/api/v1/put", put), Answer::succeeded);
        clients.traffic.writeLock().lock();
        try {
            cluster.awaitWhole();
            clients.check();
            Together.close(cluster.members);
            for (Machine member : majority) {
                Directories.delete(member.directory);
                Files.move(root.resolve("copy-" + member.name), member.directory);
                start(member);
            }
            // Without a write on each side of one ledger, Raft may still join the two histories.
            await(() -> majority.get(0).send("POST", "/api/v1/put", put), Answer::succeeded);
            start(victim);
            for (Machine member : cluster.members) {
                awaitCause(member, "that the other history lacks");
            }
            Together.close(cluster.members);
        } finally {
            clients.traffic.writeLock().unlock();
        }
        MemberFiles.request(victim.directory, Recovery.CHOSEN);
        for (Machine member : majority) {
            giveUpHistory(member);
        }
        startAll();
    }

    /** The machines wake up with clocks that are behind, and a time server corrects them later. */
    private void suspend(List<Machine> sleepers) throws Exception {
        sleepers.forEach(Machine::suspend);
        TimeUnit.SECONDS.sleep(2 + random.nextInt(15));
        sleepers.forEach(Machine::wake);
        clients.erase(anyone());
        sleepers.forEach(Machine::catchUpWithTime);
    }

    /** The survivor is recovered at a new address and takes writes. It must go on when the others return. */
    private void wakeAfterRecovery(Machine victim, boolean together) throws Exception {
        List<Machine> old = cluster.othersThan(victim);
        List<Machine> sleepers = together ? old : old.subList(0, 1);
        clients.erase(victim);
        clients.traffic.writeLock().lock();
        try {
            cluster.awaitWhole();
            clients.check();
            sleepers.forEach(Machine::suspend);
            Together.close(together ? List.of(victim) : List.of(victim, old.get(1)));
            MemberFiles.request(victim.directory, Recovery.ALONE);
            Machine survivor = cluster.moved(victim);
            cluster.issueFirstCertificate(survivor);
            startAlone(survivor, shards);
            clients.writeThrough(survivor);

            sleepers.forEach(Machine::wake);
            if (!together) {
                awaitCause(survivor, "Nothing is decided");
                clients.writeThrough(survivor);
                start(old.get(1));
            }
            for (Machine member : old) {
                // The health of the cluster would also have this text for the other member.
                await(() -> member.get("/health/ready"), own -> own.body().contains("this member has stopped"));
                assertEquals(503, member.get("/api/v1/get/absent").status());
            }
            clients.writeThrough(survivor);
            for (Machine member : old) {
                giveUpHistory(member);
                member.catchUpWithTime();
            }
            for (Machine member : old) {
                start(member);
            }
        } finally {
            clients.traffic.writeLock().unlock();
        }
    }

    private void swapAddresses(Machine victim) throws Exception {
        Runnable correctNames =
                Machines.swapAddresses(random.nextBoolean() ? cluster.members : cluster.othersThan(victim));
        awaitCause(victim, "answers as");
        correctNames.run();
        clients.erase(victim);
    }

    private void stop(Machine victim) throws Exception {
        victim.close();
        clients.erase(cluster.otherThan(victim));
        clients.awaitWrites();
    }

    private void add(Machine machine) throws IOException {
        cluster.members.add(machine);
        start(machine);
    }

    private void remove(Machine victim) throws Exception {
        try (victim) {
            cluster.members.remove(victim);
            await(
                    () -> cluster.members.get(0).send("DELETE", "/cluster/remove/" + victim.name, ""),
                    answer -> answer.succeeded() || answer.body().contains("there is no member"));
        }
    }

    private void restoreOlderCopy(Machine victim) throws Exception {
        Path copy = root.resolve("copy");
        victim.close();
        Directories.copy(victim.directory, copy);
        start(victim);
        cluster.awaitWhole();
        clients.erase(victim);
        clients.awaitWrites();
        victim.close();
        Directories.delete(victim.directory);
        Directories.copy(copy, victim.directory);
        Directories.delete(copy);
        start(victim);
    }

    private void replaceByClone(Machine victim) throws Exception {
        Machine clone = cluster.create(Ports.reserveForMember());
        stop(victim);
        Directories.copy(victim.directory, clone.directory);
        Directories.delete(clone.directory.resolve("raft"));
        start(victim);
        cluster.awaitWhole();
        add(clone);
        cluster.awaitWhole();
        remove(victim);
    }

    private void reuseAddress(Machine victim) throws Exception {
        stop(victim);
        cluster.members.remove(victim);
        Machine successor = cluster.create(victim.port);
        add(successor);
        await(() -> successor.get("/health/ready"), answer -> answer.body().contains("cluster remove " + victim.name));
        remove(victim);
    }

    private void writeOffline(Machine victim) throws Exception {
        stop(victim);
        Path ledger = shards == 1 || random.nextBoolean() ? victim.directory : victim.directory.resolve("shards/1");
        try (BlockDb offline = BlockDb.open(ledger, Options.defaults())) {
            assertThrows(ReadOnlyException.class, () -> offline.put("offline".getBytes(UTF_8), new byte[1]));
        }
        start(victim);
    }

    private void fillDisk(Machine victim) throws Exception {
        Machine other = cluster.otherThan(victim);
        await(
                () -> {
                    victim.disk.setUsable(0); // The repair of a fault may free it meanwhile.
                    return other.get("/cluster/health");
                },
                health -> health.fields("member").contains(victim.name));
        clients.erase(other);
        clients.awaitWrites();
        victim.disk.setUsable(-1);
    }
}
