package io.blockdb.server.http.shards;

import static io.blockdb.testing.Await.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.access.Grant;
import io.blockdb.access.Role;
import io.blockdb.base.LedgerId;
import io.blockdb.base.Position;
import io.blockdb.base.TableName;
import io.blockdb.db.Batch;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Operation;
import io.blockdb.db.Options;
import io.blockdb.db.Proposal;
import io.blockdb.proof.Bundle;
import io.blockdb.proof.BundleVerifier;
import io.blockdb.proof.Keyring;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.ProvedTransaction;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.ShardLayout;
import io.blockdb.proof.Signer;
import io.blockdb.proof.StateProof;
import io.blockdb.proof.StateQuestion;
import io.blockdb.proof.StateVerifier;
import io.blockdb.proof.VerifierKey;
import io.blockdb.proof.evidence.TailVerifier;
import io.blockdb.proof.evidence.TailedProof;
import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.server.http.fixtures.ShardedServers;
import io.blockdb.server.http.routes.EvidenceRouteTest;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Bundles and the checkpoints of all ledgers, from running servers. */
@Tag("gate")
public class ShardProofsTest {
    private static final String CHECKPOINTS = "/api/v1/ledger/checkpoints";
    private static final TableName TABLE = TableName.of("t");
    private static final Map<String, String> AUTH = Map.of("auth.enabled", "true");

    @TempDir
    private Path temp;

    private static RunningServer.Answer good(RunningServer.Answer answer) {
        assertTrue(answer.status() < 300, answer::toString);
        return answer;
    }

    private static String batch(RunningServer server, int count, String... headers) throws IOException {
        String body = IntStream.range(0, count)
                .mapToObj(i -> "{\"type\":\"put\",\"table\":\"t\",\"key\":\"k" + i + "\",\"value\":\"v\"}")
                .collect(Collectors.joining(",", "{\"operations\":[", "]}"));
        return good(server.post("/api/v1/batch", body, headers)).field("tx_id");
    }

    private static String receipt(String id) {
        return "/api/v1/tx/" + id + "/receipt";
    }

    /** Checks a bundle with the keys that the server lists, each as a signer. */
    private static ProvedTransaction proved(RunningServer server, String path, int threshold, String... headers)
            throws Exception {
        Bundle bundle = Bundle.parse(good(server.get(path, headers)).body().getBytes(UTF_8));
        return BundleVerifier.verify(bundle, keys(server, threshold, headers));
    }

    public static Keyring keys(RunningServer server, int threshold, String... headers) throws Exception {
        List<Signer> signers = new ArrayList<>();
        Matcher key = Pattern.compile("blockdb/\\w+\\+[^\"]+")
                .matcher(good(server.get(CHECKPOINTS, headers)).body());
        while (key.find()) {
            signers.add(Signer.of(VerifierKey.parse(key.group())));
        }
        return new Keyring(signers, threshold);
    }

    private static int entries(ProvedTransaction proved) {
        return proved.parts().stream().mapToInt(part -> part.entries().size()).sum();
    }

    private static Map<String, String> bearers(BlockDb db) throws IOException {
        Map<String, Grant> grants = Map.of(
                "admin",
                Grant.of(Role.ADMIN),
                "auditor",
                Grant.of(Role.AUDITOR),
                "author",
                Grant.of(Role.WRITER, TABLE),
                "writer",
                Grant.of(Role.WRITER, TABLE),
                "reader",
                Grant.of(Role.READER, TABLE),
                "stranger",
                Grant.of(Role.READER, TableName.DEFAULT));
        Map<String, String> bearers = new HashMap<>();
        for (Map.Entry<String, Grant> each : grants.entrySet()) {
            String id = db.principals()
                    .add(each.getKey(), List.of(each.getValue()), "")
                    .id();
            bearers.put(
                    each.getKey(),
                    "Authorization: Bearer "
                            + db.principals()
                                    .createToken(id, "test", 0, "")
                                    .text()
                                    .reveal());
        }
        return bearers;
    }

    private static void askingAbortsNothing(RunningServer server, String author) throws Exception {
        String id = good(server.post("/api/v1/tx", "{}", author)).field("tx_id");
        good(server.post("/api/v1/tx/" + id + "/put", "{\"table\":\"t\",\"key\":\"open\",\"value\":\"\"}", author));
        assertEquals(404, server.get(receipt(id), author).status());
        good(server.post("/api/v1/tx/" + id + "/commit", "", author));
        assertEquals(1, entries(proved(server, receipt(id), 1, author)));
        assertEquals(404, server.get(receipt("x".repeat(129)), author).status());
    }

    @Test
    @Tag("full")
    void theLargestBatchIsProvedToThoseWhoMaySeeItAlsoAfterAnErasure() throws Exception {
        Map<String, String> as;
        try (BlockDb db = BlockDb.open(temp.resolve("node0"), Options.defaults())) {
            as = bearers(db);
        }
        try (ShardedServers cluster = new ShardedServers(temp, 3, AUTH)) {
            RunningServer server = cluster.member(0);
            good(server.post(
                    "/api/v1/tables", "{\"name\":\"t\",\"policy\":\"versioned\",\"erasable\":true}", as.get("admin")));
            String path = receipt(batch(server, 10_000, as.get("author")));
            assertTrue(good(server.get(path, as.get("author"))).body().length() < 1_200_000);
            good(server.post("/api/v1/erase", "{\"table\":\"t\",\"key\":\"k1\",\"reason\":\"\"}", as.get("admin")));
            for (String caller : List.of("author", "reader", "auditor")) {
                assertEquals(10_000, entries(proved(server, path, 1, as.get(caller))));
            }
            assertEquals(403, server.get(path, as.get("writer")).status());
            assertEquals(403, server.get(path, as.get("stranger")).status());
            Receipt layout = Receipt.parse(good(server.get("/api/v1/receipt/layout?table=_shards", as.get("stranger")))
                    .body());
            assertEquals(3, ShardLayout.of(layout).count());
            askingAbortsNothing(server, as.get("author"));
            readersGetValuesAndAuditorsDoNot(server, as);
        }
    }

    @Test
    void oneLedgerShowsThePreviousEntryOnlyToThoseWhoMaySeeIt() throws Exception {
        Map<String, String> as;
        try (BlockDb db = BlockDb.open(temp, Options.defaults())) {
            as = bearers(db);
            db.transactions().abort("aborted", "");
            commitAfterAnotherBatch(db, "shared");
        }
        try (RunningServer server = new RunningServer(temp, AUTH)) {
            assertEquals(1, entries(proved(server, receipt("shared"), 1, as.get("auditor"))));
            assertEquals(403, server.get(receipt("shared"), as.get("reader")).status());
            assertEquals(404, server.get(receipt("aborted"), as.get("auditor")).status());
            askingAbortsNothing(server, as.get("author"));
        }
    }

    /** Writes one block with a put to another table, and then a transaction. */
    private static void commitAfterAnotherBatch(BlockDb db, String id) throws IOException {
        byte[] key = {1};
        byte[] none = {};
        Batch other = new Batch("", List.of(new Operation.Put(TableName.DEFAULT, key, none, 0)), List.of(none), null);
        Batch own = new Batch(
                "",
                List.of(new Operation.Put(TABLE, key, none, 0), new Operation.EndTransaction(id, true, "")),
                List.of(none, none),
                null);
        db.engine().apply(new Proposal(Position.NONE, db.block(0).timestamp(), null, List.of(other, own)));
        db.engine().sync();
    }

    @Test
    @Tag("full")
    void membersProveShardsThatTheyDoNotHold() throws Exception {
        try (ShardedServers cluster = new ShardedServers(temp, 2, Map.of("database.checkpoint_interval", "0"))) {
            cluster.growTo(4);
            RunningServer lacking = cluster.member(IntStream.range(0, 4)
                    .filter(member -> !cluster.holds(member, 1))
                    .findFirst()
                    .orElseThrow());
            // A new member signs from the next block on. A new table adds a block to every shard.
            AtomicInteger tables = new AtomicInteger();
            await("all members sign", () -> {
                lacking.post(
                        "/api/v1/tables", "{\"name\":\"t" + tables.incrementAndGet() + "\",\"policy\":\"versioned\"}");
                return lacking.get(CHECKPOINTS + "?cosigned=true").body().split("—", -1).length > 4 + 3;
            });
            String path = receipt(batch(lacking, 20));
            EvidenceRouteTest.hasAllShards(lacking, "t", 20, 2);
            assertEquals(20, entries(proved(lacking, path + "?cosigned=true", 2)));
            assertThrows(ProofException.class, () -> proved(lacking, path, 2));
            assertTrue(lacking.get(CHECKPOINTS)
                    .body()
                    .contains("\"shard\":1,\"ledger_id\":\"" + cluster.layout().ledger(1)));

            good(lacking.post("/api/v1/tables/t", "{\"proved\":true}"));
            String key = cluster.key("t", "k", 1);
            StateQuestion question = StateQuestion.key(TABLE, key.getBytes(UTF_8));
            String state = "/api/v1/state/key/" + key + "?table=t";
            assertEquals(
                    1,
                    StateVerifier.verify(state(lacking, state + "&cosigned=true"), question, keys(lacking, 2))
                            .revisions()
                            .size());
            assertThrows(
                    ProofException.class,
                    () -> StateVerifier.verify(state(lacking, state), question, keys(lacking, 2)));
            rootAndCountEachHaveTheThreshold(lacking, cluster.key("t", "later", 1));
        }
    }

    /** With at_least, the answer has a tail however old the root is. */
    private static void rootAndCountEachHaveTheThreshold(RunningServer server, String key) throws Exception {
        String put = "{\"table\":\"t\",\"key\":\"" + key + "\",\"value\":\"new\"}";
        long blocks = Long.parseLong(good(server.post("/api/v1/put", put)).field("height")) + 1;
        StateQuestion question = StateQuestion.key(TABLE, key.getBytes(UTF_8)).atLeast(blocks);
        String path = "/api/v1/state/key/" + key + "?table=t&_tail=0.0&at_least=" + blocks;
        TailedProof all = TailedProof.parse(
                good(server.get(path + "&cosigned=true")).body().getBytes(UTF_8));
        Keyring two = keys(server, 2);
        TailVerifier.Result result = TailVerifier.verify(all, question, two, null);
        assertEquals("new", new String(result.newest().value(), UTF_8));
        assertEquals(1, result.tail().entries().size());

        TailedProof one = TailedProof.parse(good(server.get(path)).body().getBytes(UTF_8));
        for (TailedProof half :
                List.of(new TailedProof(all.page(), one.tail()), new TailedProof(one.page(), all.tail()))) {
            assertEquals(
                    ProofException.Step.CHECKPOINT,
                    assertThrows(ProofException.class, () -> TailVerifier.verify(half, question, two, null))
                            .step());
        }
        assertEquals(400, server.get(path.replace("0.0", "yes")).status());
    }

    private static StateProof state(RunningServer server, String path, String... headers) throws Exception {
        return StateProof.parse(good(server.get(path, headers)).body().getBytes(UTF_8));
    }

    private static void readersGetValuesAndAuditorsDoNot(RunningServer server, Map<String, String> as)
            throws Exception {
        good(server.post("/api/v1/tables/t", "{\"proved\":true}", as.get("admin")));
        for (LedgerId ledger : keys(server, 1, as.get("reader")).ledgers()) {
            String path = "/api/v1/state/scan?table=t&from=k2&limit=1&ledger=" + ledger;
            assertNotNull(state(server, path, as.get("reader")).entries().get(0).value());
            assertNull(state(server, path, as.get("auditor")).entries().get(0).value());
            assertEquals(403, server.get(path, as.get("writer")).status());
        }
    }
}
