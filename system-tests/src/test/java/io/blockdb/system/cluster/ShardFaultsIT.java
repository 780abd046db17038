package io.blockdb.system.cluster;

import static io.blockdb.testing.Await.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.client.Batch;
import io.blockdb.client.BlockDbClient;
import io.blockdb.client.Key;
import io.blockdb.client.Table;
import io.blockdb.client.wire.JsonTree;
import io.blockdb.proof.Bundle;
import io.blockdb.proof.BundleVerifier;
import io.blockdb.proof.VerifierKey;
import io.blockdb.system.fixtures.ClusterMember;
import io.blockdb.system.fixtures.Launched;
import io.blockdb.testing.Cable;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Packaged servers with shards suffer faults in a random order. Meanwhile {@link TransactionClients} move money between
 * shards, and other clients count upwards with batches over several shards. No request of those may fail.
 */
@Timeout(3600)
@EnabledOnOs(value = OS.LINUX, disabledReason = "needs a second loopback address")
@Tag("full")
final class ShardFaultsIT {
    private static final int FOUNDERS = 3;
    private static final int COUNTERS = 4;
    private static final int KEYS_OF_A_COUNTER = 3;
    private static final String TABLE = "counters";
    private static final Duration PATIENCE = Duration.ofMinutes(3);

    private enum Fault {
        KILL,
        PAUSE,
        CUT_OFF,
        MOVE,
        KILL_ALL,
        WIPE,
        GROW_AND_SHRINK
    }

    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    private Path temp;

    private final long seed = Seed.value();
    private final Random random = new Random(seed);
    private final HttpClient http = HttpClient.newHttpClient();
    private final Map<ClusterMember, Cable> cables = new LinkedHashMap<>();
    private final List<ClusterMember> members = new ArrayList<>();
    private final Deque<ClusterMember> spare = new ArrayDeque<>();
    private final List<Future<Long>> counters = new ArrayList<>();
    private final Queue<String> batches = new ConcurrentLinkedQueue<>();
    private TransactionClients transfers;
    private int shards;
    private volatile boolean enough;
    private volatile int pauseMillis = 200;

    @Test
    void someFaults() throws Exception {
        List<Fault> plan = Arrays.stream(
                        System.getProperty("blockdb.shards.faults", "KILL").split(",", -1))
                .map(Fault::valueOf)
                .toList();
        run(Integer.getInteger("blockdb.shards", 3), plan, Integer.getInteger("blockdb.shards.bundles", 20));
    }

    @Test
    @Tag("soak")
    void everyFault() throws Exception {
        run(8, List.of(Fault.values()), 1000);
    }

    private void run(int count, List<Fault> faults, int bundles) throws Exception {
        shards = count;
        List<Fault> plan = new ArrayList<>(faults);
        Collections.shuffle(plan, random);
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            found(FOUNDERS
                    + Collections.frequency(plan, Fault.MOVE)
                    + 2 * Collections.frequency(plan, Fault.GROW_AND_SHRINK));
            IntStream.range(0, COUNTERS).forEach(number -> counters.add(threads.submit(() -> count(number))));
            transfers.start(seed);
            for (Fault fault : plan) {
                transfers.awaitCommits(10);
                System.out.println(Instant.now() + " " + fault);
                inject(fault, members.get(random.nextInt(members.size())));
            }
            transfers.awaitCommits(10);
            pauseMillis = 0;
            awaitUnderLoad(
                    "there are enough transactions",
                    () -> batches.size() + transfers.ids().size() >= bundles);
            enough = true;
            assertNull(transfers.end());
            checkCounters();
            checkLedgers();
            checkBundles(bundles);
            System.out.println(Instant.now() + " checked " + transfers.ids().size() + " transfers and " + batches.size()
                    + " batches");
        } catch (Exception | AssertionError e) {
            throw new AssertionError("-Dblockdb.seed=" + seed + ", " + plan + ", logs in " + temp, e);
        } finally {
            enough = true;
            threads.shutdownNow();
            stopAll();
        }
    }

    private void found(int servers) throws Exception {
        for (ClusterMember server : ClusterMember.prepare(servers, temp)) {
            cables.put(server, new Cable(server.raftPort()));
            (members.size() < FOUNDERS ? members : spare).add(server);
        }
        start(members);
        awaitBalance();
        try (BlockDbClient client = members.get(0).client()) {
            client.createTable(new Table(TABLE, Table.Policy.VERSIONED, false));
        }
        transfers = new TransactionClients(urls(members));
        transfers.withShards();
    }

    private void stopAll() throws IOException {
        if (transfers != null) {
            transfers.close();
        }
        cables.keySet().forEach(ClusterMember::close);
        for (Cable cable : cables.values()) {
            cable.close();
        }
    }

    // ---- Faults. Every member leads some shards and coordinates some transactions.

    private void inject(Fault fault, ClusterMember victim) throws Exception {
        switch (fault) {
            case KILL -> {
                victim.kill();
                awaitCommitsWithout(victim);
                start(List.of(victim));
            }
            case PAUSE -> {
                victim.signal("STOP");
                awaitNewLeaders(victim);
                victim.signal("CONT");
            }
            case CUT_OFF -> {
                // A cable holds up the calls to its member. With two, one member can reach nobody.
                members.stream()
                        .filter(member -> !member.equals(victim))
                        .forEach(member -> cables.get(member).cut());
                TimeUnit.MILLISECONDS.sleep(1000 + random.nextInt(2000));
                cables.values().forEach(Cable::mend);
                cables.get(victim).cut();
                TimeUnit.MILLISECONDS.sleep(1000 + random.nextInt(3000));
                cables.get(victim).mend();
            }
            case KILL_ALL -> {
                members.forEach(ClusterMember::kill);
                start(members);
            }
            case WIPE -> {
                victim.kill();
                Files.move(
                        victim.directory(),
                        Files.createTempDirectory(temp, "wiped").resolve("data"));
                start(List.of(victim));
                awaitBalance();
            }
            case MOVE -> replace(1);
            case GROW_AND_SHRINK -> replace(2);
        }
        transfers.use(urls(members));
    }

    private void awaitCommitsWithout(ClusterMember victim) throws Exception {
        transfers.use(
                urls(members.stream().filter(member -> !member.equals(victim)).toList()));
        transfers.awaitCommits(5);
    }

    private void awaitNewLeaders(ClusterMember victim) throws Exception {
        ClusterMember other = members.get(members.get(0).equals(victim) ? 1 : 0);
        awaitUnderLoad(
                "others lead",
                () -> items(other.status(), "shards")
                                .filter(shard -> shard.get("leader") instanceof String id
                                        && !id.isEmpty()
                                        && !id.equals(victim.id()))
                                .count()
                        == shards);
        TimeUnit.MILLISECONDS.sleep(random.nextInt(3000));
    }

    /** Adds members, and then removes as many of the old ones. */
    private void replace(int count) throws Exception {
        List<ClusterMember> added = Stream.generate(spare::remove).limit(count).toList();
        start(added);
        members.addAll(added);
        transfers.use(urls(members));
        awaitBalance();
        for (int i = 0; i < count; i++) {
            ClusterMember old = members.remove(random.nextInt(FOUNDERS - i));
            transfers.use(urls(members));
            Launched.Outcome removed = Launched.cli("--url", members.get(0).url(), "cluster", "remove", old.id());
            assertEquals(0, removed.exit(), removed::toString);
            old.stop();
        }
    }

    private void start(List<ClusterMember> some) throws Exception {
        for (ClusterMember member : some) {
            member.startBehind(Cable.HOST, members, shards);
        }
        for (ClusterMember member : some) {
            member.awaitServing();
        }
    }

    private void awaitBalance() throws Exception {
        awaitUnderLoad(
                "no replica is left to move",
                () -> items(JsonTree.parse(get("/cluster/balance")), "moves")
                        .allMatch(move -> "lead".equals(move.get("action"))));
    }

    // ---- Clients

    private static List<String> urls(Collection<ClusterMember> some) {
        return some.stream().map(ClusterMember::url).toList();
    }

    private static Key counter(int number, long key) {
        return Key.of(TABLE, number + "/" + key % KEYS_OF_A_COUNTER);
    }

    private long count(int number) throws InterruptedException {
        List<String> urls = new ArrayList<>(urls(cables.keySet()));
        Collections.rotate(urls, -number);
        long count = 0;
        try (BlockDbClient client = BlockDbClient.builder(urls.toArray(String[]::new))
                .retryFor(PATIENCE)
                .build()) {
            while (!enough) {
                String value = Long.toString(++count);
                Batch batch = new Batch();
                IntStream.range(0, KEYS_OF_A_COUNTER).forEach(key -> batch.put(counter(number, key), value));
                Optional.ofNullable(client.write(batch).transaction()).ifPresent(batches::add);
                assertEquals(
                        value, client.get(counter(number, count)).orElseThrow().text());
                // Leaves processor time to members that start.
                TimeUnit.MILLISECONDS.sleep(pauseMillis);
            }
        }
        return count;
    }

    private void awaitUnderLoad(String what, Callable<Boolean> condition) {
        await(what, PATIENCE, () -> {
            for (Future<?> each : counters) {
                if (each.isDone()) {
                    each.get();
                }
            }
            return condition.call();
        });
    }

    /** Repeats the request while it answers 503, because the cluster may be moving a leader. */
    private byte[] get(String path) throws Exception {
        HttpRequest request =
                HttpRequest.newBuilder(URI.create(members.get(0).url() + path)).build();
        AtomicReference<HttpResponse<byte[]>> last = new AtomicReference<>();
        awaitUnderLoad(path + " is answered", () -> {
            last.set(http.send(request, BodyHandlers.ofByteArray()));
            return last.get().statusCode() != 503;
        });
        HttpResponse<byte[]> answer = last.get();
        assertEquals(200, answer.statusCode(), () -> new String(answer.body(), UTF_8));
        return answer.body();
    }

    private static Stream<Map<?, ?>> items(Map<?, ?> object, String field) {
        return object.get(field) instanceof List<?> list ? list.stream().map(item -> (Map<?, ?>) item) : Stream.empty();
    }

    // ---- Checks

    /** Every batch was written once, in all its shards. */
    private void checkCounters() throws Exception {
        try (BlockDbClient client = members.get(0).client()) {
            for (int number = 0; number < COUNTERS; number++) {
                List<String> expected = LongStream.rangeClosed(
                                1, counters.get(number).get())
                        .mapToObj(Long::toString)
                        .toList();
                for (int key = 0; key < KEYS_OF_A_COUNTER; key++) {
                    List<String> found = new ArrayList<>();
                    client.history(counter(number, key)).forEach(revision -> found.add(revision.text()));
                    assertEquals(expected, found);
                }
            }
        }
    }

    private void checkLedgers() throws Exception {
        awaitUnderLoad(
                "nothing is open, and all replicas are equal",
                () -> items(members.get(0).status(), "shards")
                                .filter(ShardFaultsIT::isAtRest)
                                .count()
                        == shards);
        awaitUnderLoad(
                "nothing is locked",
                () -> List.of().equals(JsonTree.parse(get("/cluster/locks")).get("locks")));
        for (ClusterMember member : members) {
            try (BlockDbClient client = member.client()) {
                assertTrue(client.verify(PATIENCE).valid(), member.id());
            }
        }
    }

    private static boolean isAtRest(Map<?, ?> shard) {
        List<?> heads = items(shard, "replicas")
                .map(replica -> replica.get("head_hash"))
                .toList();
        return ((Number) shard.get("open_parts")).intValue() == 0
                && heads.size() == FOUNDERS
                && new HashSet<>(heads).size() == 1;
    }

    private void checkBundles(int count) throws Exception {
        List<String> ids = new ArrayList<>(batches);
        ids.addAll(transfers.ids());
        Collections.shuffle(ids, random);
        List<VerifierKey> keys = new ArrayList<>();
        for (String line : Launched.cli("--url", members.get(0).url(), "key")
                .out()
                .lines()
                .filter(each -> !each.isEmpty())
                .toList()) {
            keys.add(VerifierKey.parse(line));
        }
        for (String id : ids.subList(0, count)) {
            assertEquals(
                    id,
                    BundleVerifier.verify(Bundle.parse(get("/api/v1/tx/" + id + "/receipt")), keys)
                            .id());
        }
    }
}
