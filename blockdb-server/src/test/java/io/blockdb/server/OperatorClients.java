package io.blockdb.server;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.server.Machine.Answer;
import io.blockdb.testing.Directories;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;

/** The clients of {@link OperatorsTest}. They write and erase, and check what the members have kept. */
final class OperatorClients {
    /** Clients share it. The operator takes it while a history serves that will be given up. */
    final ReadWriteLock traffic = new ReentrantReadWriteLock(true);

    volatile boolean writing;

    private final Machines cluster;
    private final Random random;
    private final int shards;
    private final Set<String> acknowledged = ConcurrentHashMap.newKeySet();
    private int batches;

    /** The value that is erased during the current action, and the request that erases it. */
    private String secret = "";

    private String erasure = "";

    OperatorClients(Machines cluster, Random random, int shards) {
        this.cluster = cluster;
        this.random = random;
        this.shards = shards;
    }

    /** Writes pairs of keys through each member in turn. */
    Object write() throws InterruptedException {
        while (writing) {
            traffic.readLock().lockInterruptibly();
            try {
                List<Machine> members = List.copyOf(cluster.members);
                writePair(members.get(batches % members.size()));
            } finally {
                traffic.readLock().unlock();
            }
            TimeUnit.MILLISECONDS.sleep(200);
        }
        return batches;
    }

    /** Writes one pair through a member, also while the operator has the lock. */
    void writeThrough(Machine member) throws Exception {
        await(() -> writePair(member), Answer::succeeded);
    }

    private Answer writePair(Machine member) throws InterruptedException {
        String key = "pair-" + batches++;
        String body = "{'operations':[{'type':'put','key':'%s-a','value':'v'},{'type':'put','key':'%s-b','value':'v'}]}"
                .formatted(key, key);
        Answer answer = member.send("POST", "/api/v1/batch", body);
        if (answer.succeeded()) {
            acknowledged.add(key);
        }
        return answer;
    }

    void awaitWrites() throws Exception {
        int before = acknowledged.size();
        await(() -> cluster.members.get(0).get("/health"), unused -> acknowledged.size() >= before + 2);
    }

    void putSecret(Machine asked) throws Exception {
        String key = "person-" + random.nextInt(Integer.MAX_VALUE);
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

    void erase(Machine asked) throws Exception {
        await(() -> asked.send("POST", "/api/v1/erase", erasure), Answer::succeeded);
    }

    // ---- Checks

    void check() throws Exception {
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
