package io.blockdb.server.http.openapi;

import io.blockdb.db.LockTimeoutException;
import io.blockdb.db.OutcomeUnknownException;
import io.blockdb.ledger.DiskFullException;
import io.blockdb.server.http.fixtures.RunningServer.Answer;
import io.blockdb.server.http.fixtures.TrialServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.reflect.Constructor;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** Provokes every response to requests for transactions that is in the API description. */
final class AskingInTransactions {
    private final Asking asking;

    AskingInTransactions(Asking asking) {
        this.asking = asking;
    }

    private Asking.Request ask(String id) {
        return asking.request(id);
    }

    private static final List<String> IN_TRANSACTIONS =
            List.of("transactionGet", "transactionScan", "transactionPut", "transactionDelete");

    /** Sends a body to the routes that take none. */
    void surplusBodies() throws IOException {
        for (String id : List.of("commit", "rollback", "logout")) {
            ask(id).body("{\"no-such-field\":1}").expect(400);
            ask(id).expectTooLarge();
        }
    }

    /** Reads an entry with its author in every way, and an erased one. The caller must be a principal. */
    void authors() throws IOException {
        String key = "\"table\":\"signed\",\"key\":\"k\"";
        ask("createTable").body("{\"name\":\"signed\",\"erasable\":true}").expect(201);
        ask("put").body("{" + key + ",\"value\":\"v\"}").expect(201);
        ask("get").with("table", "signed").with("key", "k").expect(200);
        ask("history").with("table", "signed").with("key", "k").expect(200);
        ask("scan")
                .with("table", "signed")
                .without("prefix")
                .with("authors", true)
                .expect(200);
        String id = ask("begin").expect(201).field("tx_id");
        ask("transactionGet")
                .with("tx_id", id)
                .body("{" + key + ",\"authors\":true}")
                .expect(200);
        ask("erase").body("{" + key + ",\"reason\":\"asked\"}").expect(200);
        ask("transactionScan")
                .with("tx_id", id)
                .body("{\"table\":\"signed\",\"authors\":true}")
                .expect(200);
        ask("rollback").with("tx_id", id).expect(200);
    }

    /** Commits a transaction, and returns its id. */
    private String committed() throws IOException {
        String id = ask("begin").expect(201).field("tx_id");
        ask("transactionPut").with("tx_id", id).expect(200);
        ask("commit").with("tx_id", id).expect(200);
        return id;
    }

    void withoutKey() throws IOException {
        String id = committed();
        ask("bundle").with("tx_id", id).expect(409);
        ask("checkpoints").expect(409);
        ask("moment").expect(409);
        ask("written").body("{\"tx_id\":\"" + id + "\"}").expect(409);
    }

    /** Commits a transaction, and goes on as a caller without rights. */
    void changeToStranger(TrialServer server, String stranger) throws IOException {
        String id = committed();
        asking.of(server.port(), stranger);
        ask("bundle").with("tx_id", id).expect(403);
    }

    void everything(TrialServer server) throws Exception {
        ask("createTable")
                .body("{\"name\":\"accounts\",\"policy\":\"versioned\"}")
                .expect(201);
        ask("put")
                .body("{\"table\":\"accounts\",\"key\":\"ada\",\"value\":\"100\",\"ttl_seconds\":100000}")
                .expect(201);
        String id = ask("begin").expect(201).field("tx_id");
        ask("transactionGet").with("tx_id", id).expect(200);
        ask("transaction").with("tx_id", id).expect(200);
        ask("locks").expect(200);
        ask("transactionScan").with("tx_id", id).expect(200);
        ask("transactionPut").with("tx_id", id).expect(200);
        ask("transactionDelete").with("tx_id", id).expect(200);
        ask("transactionDelete").with("tx_id", id).expect(404);
        ask("transactionGet").with("tx_id", id).expect(404);
        ask("commit").with("tx_id", id).expect(200);
        ask("transaction").with("tx_id", id).expect(200);
        ask("bundle").with("tx_id", id).expect(200);
        ask("bundle").expect(404);
        ask("checkpoints").expect(200);
        ask("rollback").with("tx_id", id).expect(410);
        ask("commit").expect(410);
        ask("rollback").expect(200);
        for (String operation : IN_TRANSACTIONS) {
            ask(operation).expect(410);
        }
        for (String operation : List.of("transaction", "transactionScan", "transactionPut", "commit", "rollback")) {
            ask(operation).with("tx_id", "none").expect(404);
        }
        meetOthers(server);
        server.fail(new OutcomeUnknownException("the sync failed", null), true);
        id = ask("begin").expect(201).field("tx_id");
        ask("commit").with("tx_id", id).expect(504);
        server.fail(new DiskFullException("/var/lib/blockdb", 1, 2, 3), true);
        ask("commit").with("tx_id", id).expect(507);
        server.fail(null, false);
    }

    private void meetOthers(TrialServer server) throws Exception {
        String id = ask("begin").expect(201).field("tx_id");
        ask("transactionPut").with("tx_id", id).expect(200);
        ask("transactionScan").with("tx_id", id).expect(200);
        ask("put")
                .body("{\"table\":\"accounts\",\"key\":\"bob\",\"value\":\"1\"}")
                .expect(201);
        ask("commit").with("tx_id", id).expect(409);
        ask("put")
                .body("{\"table\":\"accounts\",\"key\":\"ada\",\"value\":\"100\"}")
                .expect(201);
        String holder = ask("begin").expect(201).field("tx_id");
        ask("transactionGet").with("tx_id", holder).expect(200);
        String waiting = ask("begin").expect(201).field("tx_id");
        CompletableFuture<Answer> get = CompletableFuture.supplyAsync(() -> {
            try {
                return ask("transactionGet").with("tx_id", waiting).expect(200);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
        while (!ask("locks").expect(200).body().contains("\"waiting\"")) {
            Thread.onSpinWait();
        }
        for (String operation : IN_TRANSACTIONS) {
            ask(operation).with("tx_id", waiting).expect(409);
        }
        ask("rollback").with("tx_id", holder).expect(200);
        rollBackDuringACommit();
        get.get();
        Constructor<LockTimeoutException> late = LockTimeoutException.class.getDeclaredConstructor(
                String.class, String.class, List.class, Duration.class);
        late.setAccessible(true);
        server.fail(late.newInstance(waiting, "a key", List.of(holder), Duration.ofSeconds(10)), false);
        ask("transactionGet").with("tx_id", waiting).expect(423);
        server.fail(null, false);
    }

    /** A commit that waits for a lock may still succeed, so nobody may say that the transaction was aborted. */
    private void rollBackDuringACommit() throws Exception {
        String holder = ask("begin").expect(201).field("tx_id");
        ask("transactionGet")
                .with("tx_id", holder)
                .body("{\"table\":\"accounts\",\"key\":\"bob\",\"for_update\":true}")
                .expect(200);
        String committing = ask("begin").expect(201).field("tx_id");
        ask("transactionPut")
                .with("tx_id", committing)
                .body("{\"table\":\"accounts\",\"key\":\"bob\",\"value\":\"2\"}")
                .expect(200);
        CompletableFuture<Answer> commit = CompletableFuture.supplyAsync(() -> {
            try {
                return ask("commit").with("tx_id", committing).expect(200);
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        });
        while (!ask("locks").expect(200).body().contains("\"" + committing + "\",\"state\":\"waiting\"")) {
            Thread.onSpinWait();
        }
        ask("rollback").with("tx_id", committing).expect(409);
        ask("rollback").with("tx_id", holder).expect(200);
        commit.get();
        ask("transaction").with("tx_id", committing).expect(200);
    }

    void whereThereAreNone(Path directory) throws IOException {
        Map<String, String> settings = Map.of("cluster.enable_transactions", "false");
        try (TrialServer server = new TrialServer(directory, settings)) {
            asking.of(server.port(), null);
            for (String operation : List.of("begin", "transaction", "commit", "rollback", "locks")) {
                ask(operation).expect(403);
            }
            for (String operation : IN_TRANSACTIONS) {
                ask(operation).expect(403);
            }
        }
    }
}
