package io.blockdb.system.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.client.BlockDbClient;
import io.blockdb.client.Key;
import io.blockdb.client.Table;
import io.blockdb.client.wire.JsonTree;
import io.blockdb.system.cluster.TransactionHistory.Committed;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Clients that move money between accounts in transactions over HTTP, while servers come and go. If an answer to a commit is
 * lost, they ask for the outcome.
 */
final class TransactionClients implements AutoCloseable {
    private static final String TABLE = "accounts";
    private static final int CLIENTS = 6;
    private static final int ACCOUNTS = 5;
    private static final int BALANCE = 100;
    private static final long PATIENCE_NANOS = TimeUnit.MINUTES.toNanos(2);

    private final HttpClient http =
            HttpClient.newBuilder().connectTimeout(Duration.ofSeconds(5)).build();
    private final ExecutorService threads = Executors.newFixedThreadPool(CLIENTS);
    private final List<Future<?>> running = new ArrayList<>();
    private final TransactionHistory history = new TransactionHistory(accounts());
    private volatile List<String> servers;
    private volatile boolean ending;
    private final Queue<String> ids = new ConcurrentLinkedQueue<>();
    private volatile boolean sharded;

    /** Creates the accounts. */
    TransactionClients(List<String> servers) {
        this.servers = servers;
        // This client repeats a write that meets a change of the leader.
        try (BlockDbClient client = BlockDbClient.builder(servers.toArray(String[]::new))
                .retryFor(Duration.ofNanos(PATIENCE_NANOS))
                .build()) {
            client.createTable(new Table(TABLE, Table.Policy.VERSIONED, false));
            accounts().forEach((account, balance) -> client.put(Key.of(TABLE, account), balance));
        }
    }

    private static Map<String, String> accounts() {
        Map<String, String> accounts = new HashMap<>();
        for (int i = 0; i < ACCOUNTS; i++) {
            accounts.put("account-" + i, Integer.toString(BALANCE));
        }
        return accounts;
    }

    /** Names the servers that can be asked from now on. */
    void use(List<String> now) {
        servers = now;
    }

    /** The cluster has shards: the clients also read all accounts in one request, and no ledger gives the order. */
    void withShards() {
        sharded = true;
    }

    /** The ids of the transactions that were committed. */
    List<String> ids() {
        return List.copyOf(ids);
    }

    /** A value is a balance, and then something that makes it unique. */
    private static long balance(Object value) {
        return Long.parseLong(String.valueOf(value).split(" ", -1)[0]);
    }

    private Answer readAll(Random random) throws IOException {
        long begun = System.nanoTime();
        Answer all = send(
                random,
                "POST",
                "/" + TABLE + "/keys",
                accounts().keySet().stream()
                        .collect(Collectors.joining("\",\"", "[\"", "\"]"))
                        .getBytes(UTF_8));
        if (all.status() == 200) {
            history.add(new Committed(
                    -1,
                    begun,
                    System.nanoTime(),
                    accounts().keySet().stream().collect(Collectors.toMap(key -> key, all::text)),
                    Map.of()));
        }
        return all;
    }

    void start(long seed) {
        for (int i = 0; i < CLIENTS; i++) {
            Random random = new Random(seed + i);
            running.add(threads.submit(() -> {
                while (!ending) {
                    run(random);
                    // Leaves processor time to members that start.
                    TimeUnit.MILLISECONDS.sleep(sharded ? 150 : 0);
                }
                return null;
            }));
        }
    }

    /** Waits until this many more transactions were committed. */
    void awaitCommits(int more) throws InterruptedException, ExecutionException {
        int enough = ids.size() + more;
        CountDownLatch never = new CountDownLatch(1);
        long begin = System.nanoTime();
        while (ids.size() < enough) {
            for (Future<?> each : running) {
                if (each.isDone()) {
                    each.get();
                }
            }
            if (System.nanoTime() - begin > PATIENCE_NANOS) {
                throw new AssertionError("the clients do not get on: " + history.size() + " commits");
            }
            boolean unused = never.await(10, TimeUnit.MILLISECONDS);
        }
    }

    /** Ends the clients, and returns what is wrong with what they saw, or null. */
    @Nullable
    String end() throws Exception {
        ending = true;
        for (Future<?> each : running) {
            each.get();
        }
        if (sharded) {
            require(200, readAll(new Random()));
            return history.problemInAnyOrder();
        }
        return history.problem();
    }

    private record Answer(int status, Map<String, @Nullable Object> fields) {
        String text(String name) {
            return String.valueOf(fields.get(name));
        }
    }

    private static Answer require(int status, Answer answer) {
        if (answer.status() != status) {
            throw new AssertionError("expected " + status + ", found " + answer);
        }
        return answer;
    }

    private Answer ask(Random random, String method, String path, Map<String, Object> body) throws IOException {

        byte[] json = JsonTree.write(out -> {
            for (Map.Entry<String, Object> field : body.entrySet()) {
                out.writeObjectField(field.getKey(), field.getValue());
            }
        });
        return send(random, method, path, json);
    }

    private Answer send(Random random, String method, String path, byte[] json) throws IOException {
        List<String> there = servers;
        HttpRequest request = HttpRequest.newBuilder(
                        URI.create(there.get(random.nextInt(there.size())) + path.replace("~", "%7E")))
                .timeout(Duration.ofSeconds(20))
                .header("Content-Type", "application/json")
                .method(method, method.equals("GET") ? BodyPublishers.noBody() : BodyPublishers.ofByteArray(json))
                .build();
        try {
            HttpResponse<byte[]> response = http.send(request, BodyHandlers.ofByteArray());
            return new Answer(response.statusCode(), JsonTree.parse(response.body()));
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException(e);
        }
    }

    /** One transaction: moves money from one account to another, or adds up all of them. */
    private void run(Random random) throws IOException {
        long begun = System.nanoTime();
        String path = null;
        Map<String, String> reads = new HashMap<>();
        Map<String, String> writes = new HashMap<>();
        boolean adds = random.nextInt(8) == 0;
        try {
            if (sharded && random.nextInt(8) == 0) {
                readAll(random);
                return;
            }
            Answer begin = ask(random, "POST", "/api/v1/tx", adds ? Map.of("read_only", true) : Map.of());
            if (begin.status() != 201) {
                return;
            }
            path = "/api/v1/tx/" + begin.text("tx_id");
            if (adds) {
                addUp(random, path);
                return;
            }
            int from = random.nextInt(ACCOUNTS);
            int to = (from + 1 + random.nextInt(ACCOUNTS - 1)) % ACCOUNTS;
            int amount = 1 + random.nextInt(20);
            if (change(random, path, "account-" + from, -amount, reads, writes)
                    && change(random, path, "account-" + to, amount, reads, writes)) {
                Answer commit = ask(random, "POST", path + "/commit", Map.of());
                if (commit.status() == 200) {
                    committed(commit, begun, reads, writes);
                } else if (commit.status() >= 500) {
                    settle(random, path, begun, reads, writes);
                }
            } else {
                giveUp(random, path);
            }
        } catch (IOException e) {
            if (path != null && writes.size() == 2) {
                settle(random, path, begun, reads, writes);
            } else if (path != null) {
                giveUp(random, path);
            }
        }
    }

    /** Releases the locks. Otherwise the others would wait until the server aborts the transaction. */
    private void giveUp(Random random, String path) {
        for (int attempt = 0; attempt < 10; attempt++) {
            try {
                if (ask(random, "POST", path + "/rollback", Map.of()).status() < 500) {
                    return;
                }
            } catch (IOException away) {
                Thread.onSpinWait(); // another server may have its locks
            }
        }
    }

    private void addUp(Random random, String path) throws IOException {
        Answer scan = ask(random, "POST", path + "/scan", Map.of("table", TABLE));
        if (scan.status() == 200 && scan.fields().get("entries") instanceof List<?> entries) {
            long total = entries.stream()
                    .mapToLong(entry -> balance(((Map<?, ?>) entry).get("value")))
                    .sum();
            if (total != ACCOUNTS * BALANCE) {
                throw new AssertionError("a transaction saw a total of " + total + ": " + entries);
            }
        }
    }

    /** Reads an account, half of the time with a lock, and changes it. Returns false if the transaction has to give up. */
    private boolean change(
            Random random,
            String path,
            String account,
            int amount,
            Map<String, String> reads,
            Map<String, String> writes)
            throws IOException {
        Answer get = ask(
                random,
                "POST",
                path + "/get",
                Map.of("table", TABLE, "key", account, "for_update", random.nextBoolean()));
        if (get.status() != 200) {
            return false;
        }
        reads.put(account, get.text("value"));
        writes.put(account, (balance(get.text("value")) + amount) + " " + random.nextLong());
        Answer put = ask(
                random, "POST", path + "/put", Map.of("table", TABLE, "key", account, "value", writes.get(account)));
        return put.status() == 200;
    }

    private void committed(Answer answer, long begun, Map<String, String> reads, Map<String, String> writes) {
        ids.add(answer.text("tx_id"));
        long sequence = Long.parseLong(answer.text("sequence_number"));
        history.add(new Committed(sequence, begun, System.nanoTime(), reads, writes));
    }

    /** Asks until it is certain how a transaction has ended. */
    private void settle(Random random, String path, long begun, Map<String, String> reads, Map<String, String> writes) {
        for (long end = System.nanoTime() + PATIENCE_NANOS; System.nanoTime() < end; ) {
            try {
                Answer outcome = ask(random, "GET", path, Map.of());
                if (outcome.status() == 200 && outcome.text("state").equals("committed")) {
                    committed(outcome, begun, reads, writes);
                    return;
                }
                if (outcome.status() == 200 && outcome.text("state").equals("aborted")) {
                    return;
                }
                if (outcome.status() == 200) {
                    Answer unused = ask(random, "POST", path + "/rollback", Map.of());
                }
            } catch (IOException away) {
                Thread.onSpinWait(); // the server is being started again
            }
        }
        throw new AssertionError("nobody says how " + path + " has ended");
    }

    @Override
    public void close() {
        threads.shutdownNow();
    }
}
