package io.blockdb.server;

import static io.blockdb.server.Machines.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.ReadOnlyException;
import io.blockdb.server.Machine.Answer;
import io.blockdb.testing.Directories;
import io.blockdb.testing.Ports;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * An operator works on a cluster in a random order, while a client writes, cables are cut and values are erased. The
 * operator does one thing at a time, and waits for "ready".
 *
 * <p>After each action the cluster is whole again, every member has each acknowledged batch, all replicas of a ledger have
 * the same last block, and no member's directory has the erased value.
 */
@Timeout(3600)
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
        FILL_DISK
    }

    @TempDir
    private Path root;

    private final Random random = Seed.random();
    private final Set<String> acknowledged = ConcurrentHashMap.newKeySet();

    private Machines cluster;
    private int shards;
    private int batches;
    private volatile boolean writing;

    /** The value that is erased during the current action, and the request that erases it. */
    private String secret = "";

    private String erasure = "";

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void someActions(int shards) throws Exception {
        String named = System.getProperty("blockdb.operators.actions", "WIPE,NEW_ADDRESS");
        run(shards, Arrays.stream(named.split(",", -1)).map(Action::valueOf).toList());
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    @Tag("soak")
    void everyAction(int shards) throws Exception {
        List<Action> plan = new ArrayList<>(List.of(Action.values()));
        Collections.shuffle(plan, random);
        run(shards, plan);
    }

    private void run(int count, List<Action> plan) throws Exception {
        shards = count;
        ExecutorService client = Executors.newSingleThreadExecutor();
        try (Machines machines = new Machines(root, shards, true)) {
            cluster = machines;
            cluster.form();
            await(
                    () -> anyone().send(
                                    "POST", "/api/v1/tables", "{'name':'people','policy':'versioned','erasable':true}"),
                    answer -> answer.succeeded() || answer.status() == 409);
            for (Action action : plan) {
                long begin = System.nanoTime();
                writing = true;
                Future<?> writes = client.submit(this::write);
                putSecret();
                if (random.nextBoolean()) {
                    cutOff(anyone());
                }
                act(action, anyone());
                cluster.awaitWhole();
                writing = false;
                writes.get();
                check();
                System.out.println(action + " with " + shards + " ledgers took "
                        + TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - begin) + " s");
            }
        } catch (Exception | AssertionError e) {
            throw new AssertionError("in " + plan, e);
        } finally {
            client.shutdownNow();
        }
    }

    private Machine anyone() {
        return cluster.members.get(random.nextInt(cluster.members.size()));
    }

    // ---- Actions. Each erases the secret at its worst moment.

    private void act(Action action, Machine victim) throws Exception {
        switch (action) {
            case WIPE -> {
                stop(victim);
                Directories.delete(victim.directory);
                cluster.start(victim);
            }
            case RESTORE_OLDER_COPY -> restoreOlderCopy(victim);
            case CLONE -> replaceByClone(victim);
            case NEW_ADDRESS -> {
                stop(victim);
                cluster.start(cluster.moved(victim));
            }
            case REUSED_ADDRESS -> reuseAddress(victim);
            case START_WITHOUT_FLAGS -> startWithoutFlags(victim);
            case OFFLINE_WRITE -> writeOffline(victim);
            case REMOVE_THEN_ADD -> {
                remove(victim);
                add(cluster.create(Ports.reserveForMember()));
                erase(anyone());
            }
            case ADD_THEN_REMOVE -> {
                add(cluster.create(Ports.reserveForMember()));
                erase(victim);
                cluster.awaitWhole();
                remove(victim);
            }
            case FILL_DISK -> fillDisk(victim);
        }
    }

    private void stop(Machine victim) throws Exception {
        victim.close();
        erase(cluster.otherThan(victim));
        awaitWrites();
    }

    private void add(Machine machine) throws IOException {
        cluster.members.add(machine);
        cluster.start(machine);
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
        cluster.start(victim);
        cluster.awaitWhole();
        erase(victim);
        awaitWrites();
        victim.close();
        Directories.delete(victim.directory);
        Directories.copy(copy, victim.directory);
        Directories.delete(copy);
        cluster.start(victim);
    }

    private void replaceByClone(Machine victim) throws Exception {
        Machine clone = cluster.create(Ports.reserveForMember());
        stop(victim);
        Directories.copy(victim.directory, clone.directory);
        Directories.delete(clone.directory.resolve("raft"));
        cluster.start(victim);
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

    /** Behind a cable, a server must still be told its own address. */
    private void startWithoutFlags(Machine victim) throws Exception {
        stop(victim);
        Map<String, String> settings = new HashMap<>(Machines.SMALL);
        settings.put("cluster.node_id", victim.name);
        settings.put("cluster.peers", victim.entry());
        victim.start(settings);
    }

    private void writeOffline(Machine victim) throws Exception {
        stop(victim);
        Path ledger = shards == 1 || random.nextBoolean() ? victim.directory : victim.directory.resolve("shards/1");
        try (BlockDb offline = BlockDb.open(ledger, Options.defaults())) {
            assertThrows(ReadOnlyException.class, () -> offline.put("offline".getBytes(UTF_8), new byte[1]));
        }
        cluster.start(victim);
    }

    private void fillDisk(Machine victim) throws Exception {
        Machine other = cluster.otherThan(victim);
        victim.disk.setUsable(0);
        await(
                () -> other.get("/cluster/health"),
                health -> health.fields("member").contains(victim.name));
        erase(other);
        awaitWrites();
        victim.disk.setUsable(-1);
    }

    private void cutOff(Machine victim) throws InterruptedException {
        victim.cable().cut();
        TimeUnit.MILLISECONDS.sleep(random.nextInt(2500));
        victim.cable().mend();
    }

    // ---- Clients

    /** Writes pairs of keys through each member in turn. */
    private Object write() throws InterruptedException {
        while (writing) {
            List<Machine> members = List.copyOf(cluster.members);
            String key = "pair-" + batches;
            String body =
                    "{'operations':[{'type':'put','key':'%s-a','value':'v'},{'type':'put','key':'%s-b','value':'v'}]}"
                            .formatted(key, key);
            if (members.get(batches++ % members.size())
                    .send("POST", "/api/v1/batch", body)
                    .succeeded()) {
                acknowledged.add(key);
            }
            TimeUnit.MILLISECONDS.sleep(100);
        }
        return batches;
    }

    private void awaitWrites() throws Exception {
        int before = acknowledged.size();
        await(() -> cluster.members.get(0).get("/health"), unused -> acknowledged.size() >= before + 2);
    }

    private void putSecret() throws Exception {
        String key = "person-" + random.nextInt(Integer.MAX_VALUE);
        Machine asked = anyone();
        // A request without an answer may have written its value, so each one has another.
        Answer put = await(
                () -> {
                    secret = HexFormat.of().toHexDigits(System.nanoTime()) + key;
                    return asked.send(
                            "POST", "/api/v1/put", "{'table':'people','key':'" + key + "','value':'" + secret + "'}");
                },
                Answer::succeeded);
        erasure = "{'table':'people','key':'" + key + "','sequence_number':" + put.field("sequence_number")
                + ",'reason':'asked','wait_ms':200}";
    }

    private void erase(Machine asked) throws Exception {
        await(() -> asked.send("POST", "/api/v1/erase", erasure), Answer::succeeded);
    }

    // ---- Checks

    private void check() throws Exception {
        for (Machine member : cluster.members) {
            Set<String> keys = keys(member);
            for (String pair : acknowledged) {
                assertTrue(keys.contains(pair + "-a"), () -> member.name + " lacks " + pair);
            }
            for (String key : keys) {
                String pair = key.substring(0, key.length() - 2);
                assertTrue(keys.containsAll(List.of(pair + "-a", pair + "-b")), () -> "half of " + pair);
            }
        }
        Machine first = cluster.members.get(0);
        await(
                () -> first.get("/cluster/status"),
                status -> Set.copyOf(status.fields(shards == 1 ? "match_hash" : "head_hash"))
                                .size()
                        == shards);
        await(
                () -> first.send("POST", "/api/v1/erase", erasure),
                answer -> answer.field("erased_everywhere").equals("true"));
        for (Machine member : cluster.members) {
            assertEquals(List.of(), Directories.filesWith(member.directory, secret));
        }
    }

    private static Set<String> keys(Machine member) throws Exception {
        Set<String> keys = new TreeSet<>();
        String cursor = "";
        do {
            String path = "/api/v1/scan?prefix=pair-&limit=1000" + (cursor.isEmpty() ? "" : "&cursor=" + cursor);
            Answer page = await(() -> member.get(path), Answer::succeeded);
            keys.addAll(page.fields("key"));
            cursor = page.field("cursor").replace("null", "");
        } while (!cursor.isEmpty());
        return keys;
    }
}
