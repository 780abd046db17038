package io.blockdb.system.cluster;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.client.Batch;
import io.blockdb.client.BlockDbClient;
import io.blockdb.client.Key;
import io.blockdb.client.Revision;
import io.blockdb.client.Table;
import io.blockdb.system.fixtures.ClusterMember;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Three packaged servers suffer faults in a random order. Meanwhile each client counts upwards in two keys of its own,
 * and reads the counters of the others.
 *
 * <p>Each counter has one writer. So the history is linearizable if every read returns a number that was sent, and at
 * least the highest one that was acknowledged or read before.
 */
@Timeout(1800)
@Tag("full")
final class ClusterFaultsIT {

    private static final int MEMBERS = 3;
    private static final String TABLE = "counters";
    private static final long PATIENCE_NANOS = TimeUnit.MINUTES.toNanos(2);

    private enum Fault {
        KILL_LEADER,
        PAUSE_LEADER,
        KILL_ALL,
        ROLLING_RESTART,
        WIPE,
        KILL_WHILE_JOINING,
        STOP_WHILE_JOINING
    }

    @TempDir
    private Path temp;

    private final long seed = Seed.value();
    private final Random random = new Random(seed);
    private final AtomicLongArray sent = new AtomicLongArray(MEMBERS);
    private final AtomicLongArray known = new AtomicLongArray(MEMBERS);
    private final List<Future<?>> clients = new ArrayList<>();
    private List<ClusterMember> members = List.of();
    private volatile boolean enough;

    @Test
    void someFaults() throws Exception {
        run(Integer.getInteger("blockdb.cluster.faults", 2));
    }

    @Test
    @Tag("soak")
    void everyFaultThreeTimes() throws Exception {
        run(3 * Fault.values().length);
    }

    private void run(int count) throws Exception {
        List<Fault> plan = new ArrayList<>();
        while (plan.size() < count) {
            plan.addAll(List.of(Fault.values()));
        }
        Collections.shuffle(plan, random);
        members = ClusterMember.prepare(MEMBERS, temp);
        ExecutorService threads = Executors.newCachedThreadPool();
        List<Fault> begun = new ArrayList<>();
        try {
            start(members);
            try (BlockDbClient client = client(0)) {
                client.createTable(new Table(TABLE, Table.Policy.VERSIONED, false));
            }
            IntStream.range(0, MEMBERS).forEach(number -> clients.add(threads.submit(() -> count(number))));
            awaitWrites();
            for (Fault fault : plan.subList(0, count)) {
                begun.add(fault);
                inject(fault);
                awaitWrites();
            }
            enough = true;
            for (Future<?> client : clients) {
                client.get();
            }
            checkLedgers();
        } catch (Exception | AssertionError e) {
            throw new AssertionError("-Dblockdb.seed=" + seed + ", after " + begun, e);
        } finally {
            enough = true;
            threads.shutdownNow();
            members.forEach(ClusterMember::close);
        }
    }

    // ---- Faults

    private void inject(Fault fault) throws Exception {
        switch (fault) {
            case KILL_LEADER -> killLeader();
            case PAUSE_LEADER -> pauseLeader();
            case KILL_ALL -> {
                members.forEach(ClusterMember::kill);
                start(members);
            }
            case ROLLING_RESTART -> {
                for (ClusterMember member : members) {
                    member.stop();
                    start(List.of(member));
                }
            }
            case WIPE -> start(List.of(wipeOne()));
            case KILL_WHILE_JOINING, STOP_WHILE_JOINING -> interruptJoining(fault == Fault.KILL_WHILE_JOINING);
        }
    }

    private void killLeader() throws Exception {
        ClusterMember killed = leaderOf(members);
        killed.kill();
        awaitWrites();
        List<?> nodes = (List<?>) leaderOf(without(killed)).status().get("nodes");
        Map<?, ?> seen = nodes.stream()
                .map(node -> (Map<?, ?>) node)
                .filter(node -> killed.id().equals(node.get("id")))
                .findFirst()
                .orElseThrow();
        assertEquals("Unreachable", seen.get("state"));
        assertTrue(((Number) seen.get("lag_blocks")).longValue() > 0, seen::toString);
        assertTrue(((Number) seen.get("lag_ms")).longValue() > 0, seen::toString);
        start(List.of(killed));
    }

    /** The old leader finds a read waiting when it wakes up, and must not answer it from what it has. */
    private void pauseLeader() throws Exception {
        ClusterMember paused = leaderOf(members);
        paused.signal("STOP");
        try (BlockDbClient next = leaderOf(without(paused)).client();
                BlockDbClient old = paused.client()) {
            Key key = Key.of("during a pause " + random.nextLong());
            next.put(key, "written");
            CompletableFuture<Optional<Revision>> read = old.getAsync(key);
            next.put(key, "written");
            paused.signal("CONT");
            assertEquals(Optional.of("written"), read.get().map(Revision::text));
        }
    }

    private ClusterMember wipeOne() throws IOException {
        ClusterMember member = members.get(random.nextInt(MEMBERS));
        member.kill();
        Files.move(member.directory(), Files.createTempDirectory(temp, "wiped").resolve("data"));
        return member;
    }

    private void interruptJoining(boolean kill) throws Exception {
        ClusterMember member = wipeOne();
        member.start(members);
        awaitUnderLoad(
                "the first blocks arrive",
                () -> member.status().get("height") instanceof Number height && height.longValue() > 0);
        if (kill) {
            member.kill();
        } else {
            member.stop();
        }
        start(List.of(member));
    }

    private void start(List<ClusterMember> some) throws Exception {
        for (ClusterMember member : some) {
            member.start(members);
        }
        for (ClusterMember member : some) {
            member.awaitServing();
        }
    }

    private List<ClusterMember> without(ClusterMember left) {
        return members.stream().filter(member -> !member.equals(left)).toList();
    }

    private ClusterMember leaderOf(List<ClusterMember> some) throws Exception {
        List<ClusterMember> leaders = new ArrayList<>();
        awaitUnderLoad(
                "there is a leader",
                () -> leaders.addAll(some.stream()
                        .filter(member -> "Leader".equals(member.status().get("state")))
                        .toList()));
        return leaders.get(0);
    }

    // ---- Clients

    /** A client that asks one member first, and the others if that fails. */
    private BlockDbClient client(int first) {
        String[] urls = IntStream.range(first, first + MEMBERS)
                .mapToObj(i -> members.get(i % MEMBERS).url())
                .toArray(String[]::new);
        return BlockDbClient.builder(urls)
                .retryFor(Duration.ofNanos(PATIENCE_NANOS))
                .build();
    }

    private static Key counter(int client, String half) {
        return Key.of(TABLE, client + "/" + half);
    }

    private void count(int own) {
        int other = (own + 1) % MEMBERS;
        try (BlockDbClient client = client(own)) {
            while (!enough) {
                long next = sent.incrementAndGet(own);
                client.write(new Batch().put(counter(own, "left"), "" + next).put(counter(own, "right"), "" + next));
                known.accumulateAndGet(own, next, Math::max);

                long before = known.get(other);
                long read = client.get(counter(other, next % 2 == 0 ? "left" : "right"))
                        .map(revision -> Long.parseLong(revision.text()))
                        .orElse(0L);
                assertTrue(before <= read && read <= sent.get(other), "read " + read + " after " + before);
                known.accumulateAndGet(other, read, Math::max);
                // Leaves processor time to members that start.
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
            }
        }
    }

    private void awaitWrites() throws Exception {
        long[] before = IntStream.range(0, MEMBERS).mapToLong(known::get).toArray();
        awaitUnderLoad(
                "every client writes", () -> IntStream.range(0, MEMBERS).allMatch(i -> known.get(i) >= before[i] + 5));
    }

    private void awaitUnderLoad(String what, BooleanSupplier condition) {
        await(what, Duration.ofMinutes(2), () -> {
            for (Future<?> each : clients) {
                if (each.isDone()) {
                    each.get();
                }
            }
            return condition.getAsBoolean();
        });
    }

    /** Every member has each number once in both keys, the same last block, and a ledger that verifies. */
    private void checkLedgers() throws Exception {
        for (ClusterMember member : members) {
            try (BlockDbClient client = member.client()) {
                for (int i = 0; i < MEMBERS; i++) {
                    List<Long> expected =
                            LongStream.rangeClosed(1, sent.get(i)).boxed().toList();
                    assertEquals(expected, history(client, counter(i, "left")), member.id());
                    assertEquals(expected, history(client, counter(i, "right")), member.id());
                }
                assertTrue(client.verify(Duration.ofMinutes(2)).valid(), member.id());
            }
        }
        awaitUnderLoad(
                "all members have the same head",
                () -> members.stream()
                                .map(member -> Objects.toString(member.status().get("head_hash"), member.id()))
                                .distinct()
                                .count()
                        == 1);
    }

    private static List<Long> history(BlockDbClient client, Key key) {
        List<Long> oldestFirst = new ArrayList<>();
        client.history(key).forEach(revision -> oldestFirst.add(Long.parseLong(revision.text())));

        return oldestFirst;
    }
}
