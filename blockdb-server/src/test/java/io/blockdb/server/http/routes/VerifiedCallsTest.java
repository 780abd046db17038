package io.blockdb.server.http.routes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.access.Grant;
import io.blockdb.access.Role;
import io.blockdb.base.TableName;
import io.blockdb.base.TimeText;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.TablePolicy;
import io.blockdb.db.WriteBatch;
import io.blockdb.proof.Bundle;
import io.blockdb.proof.BundleVerifier;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.Keyring;
import io.blockdb.proof.ProofException;
import io.blockdb.proof.ProvedTransaction;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.evidence.AttachedEvidence;
import io.blockdb.proof.evidence.MomentProof;
import io.blockdb.proof.evidence.ProvedMoment;
import io.blockdb.proof.evidence.ProvedWrite;
import io.blockdb.proof.evidence.SentWrites;
import io.blockdb.proof.evidence.SentWrites.Write;
import io.blockdb.proof.evidence.WriteProof;
import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.server.http.fixtures.RunningServer.Answer;
import io.blockdb.server.http.fixtures.ShardedServers;
import io.blockdb.server.http.fixtures.TrialServer;
import io.blockdb.server.http.shards.ShardProofsTest;
import java.io.IOException;
import java.net.URLEncoder;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.FutureTask;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** The evidence of writes, moments and erasures: who gets it, and what it is compared with. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class VerifiedCallsTest {
    private static final TableName TABLE = TableName.of("t");
    private static final TableName OTHER = TableName.of("other");
    private static final String NONCE = "0123456789abcdef";

    private TrialServer server;
    private RunningServer http;
    private BlockDb db;
    private Keyring keys;
    private String writer;
    private String reader;
    private String auditor;

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        server = new TrialServer(directory, Map.of("auth.enabled", "true", "server.request_timeout", "600"));
        http = RunningServer.at(server.port());
        db = server.node().database();
        db.createTable(TABLE, TablePolicy.VERSIONED, true);
        db.createTable(OTHER, TablePolicy.VERSIONED, true);
        writer = bearer("writer", Grant.of(Role.WRITER, TABLE));
        reader = bearer("reader", Grant.of(Role.READER, TABLE));
        auditor = bearer("auditor", Grant.of(Role.AUDITOR));
        keys = ShardProofsTest.keys(http, 1, reader);
    }

    @AfterAll
    void stop() throws IOException {
        server.close();
    }

    private String bearer(String name, Grant... grants) throws IOException {
        String id = db.principals().add(name, List.of(grants), "").id();
        return "Authorization: Bearer "
                + db.principals().createToken(id, "", 0, "").text().reveal();
    }

    private static Answer good(Answer answer) {
        assertTrue(answer.status() < 300, answer::toString);
        return answer;
    }

    private static byte[] bytes(String text) {
        return text.getBytes(UTF_8);
    }

    private static Write write(String key, @Nullable String value) {
        return new Write(TABLE, bytes(key), value == null ? null : bytes(value), 0, null);
    }

    private static SentWrites batch(String id, Write... writes) {
        return new SentWrites(id, false, List.of(writes), Duration.ZERO);
    }

    private static @Nullable WriteProof written(RunningServer from, String query, String body, String... headers)
            throws Exception {
        return WriteProof.parse(bytes(
                good(from.post("/api/v1/ledger/written" + query, body, headers)).body()));
    }

    private WriteProof send(String id, String operations) throws Exception {
        good(http.post(
                "/api/v1/batch",
                "{\"table\":\"t\",\"operations\":" + operations + "}",
                writer,
                "Idempotency-Key: " + id));
        return Objects.requireNonNull(written(http, "", "{\"request_id\":\"" + id + "\"}", writer));
    }

    private void assertRefused(String reason, WriteProof proof, SentWrites sent) {
        String message = String.valueOf(assertThrows(ProofException.class, () -> proof.verify(keys, sent))
                .getMessage());
        assertTrue(message.contains(reason), message);
    }

    @Test
    void aWriterWhoMayNotReadProvesExactlyWhatItHasSent() throws Exception {
        long before = db.put(TABLE, bytes("b"), bytes("old")).sequence();
        WriteProof proof = send("r1", "[{\"key\":\"a\",\"value\":\"1\"},{\"type\":\"delete\",\"key\":\"b\"}]");
        Write put = write("a", "1");
        Write delete = write("b", null);

        ProvedWrite proved = proof.verify(keys, batch("r1", put, delete));

        assertEquals(
                List.of(before + 1, before + 2),
                proved.entries().stream().map(ProvedWrite.Place::sequence).toList());
        assertRefused("does not belong to request r2", proof, batch("r2", put, delete));
        assertRefused("another value", proof, batch("r1", write("a", "2"), delete));
        assertRefused("a put was sent", proof, batch("r1", put, write("b", "")));
        assertRefused("a delete was sent", proof, batch("r1", write("a", null), delete));
        assertRefused("was not sent", proof, batch("r1", put));
        assertRefused("has no entry", proof, batch("r1", put, delete, write("c", "")));
        assertRefused("another expiry", proof, batch("r1", new Write(TABLE, bytes("a"), bytes("1"), 9, null), delete));
        assertNull(written(http, "", "{\"request_id\":\"r1\"}", auditor));
        assertNull(written(http, "", "{}", writer));
    }

    @Test
    void theAnswerToAWriteHasItsEvidenceAndContinuesTheCallersCheckpoint() throws Exception {
        Checkpoint before = db.checkpoint();
        String route = "/api/v1/put?table=t&_signatures=1&_since=";
        String put = "{\"key\":\"attached\",\"value\":\"1\"}";
        String id = "Idempotency-Key: attached";
        assertEquals(400, http.post(route + 1, put, writer).status());
        assertEquals(400, http.post(route + "-1", put, writer, id).status());
        assertEquals(403, http.post(route + 1, put, reader, id).status());
        assertNull(db.receipt(TABLE, bytes("attached")));

        // The second header takes the way through Javalin.
        for (String header : List.of("X-Way: fast", "X-HTTP-Method-Override: POST")) {
            Answer answer = good(http.post(route + before.treeSize(), put, writer, id, header));
            AttachedEvidence evidence = AttachedEvidence.parse(bytes(answer.body()));
            ProvedWrite proved =
                    Objects.requireNonNull(evidence.written()).verify(keys, batch("attached", write("attached", "1")));
            evidence.consistency().get(0).verify(before, proved.checkpoints().get(0));
        }
        assertTrue(http.post(route + Long.MAX_VALUE, put, writer, id).body().endsWith("\"consistency\":[]}"));
    }

    @Test
    void aWriteThatCannotBeSignedIsAnsweredWithItsCommit(@TempDir Path directory) throws Exception {
        try (TrialServer keyless = new TrialServer(directory);
                Stream<Path> files = Files.list(directory.resolve("keys"))) {
            Files.delete(files.filter(file -> file.toString().endsWith(".pem"))
                    .findAny()
                    .orElseThrow());
            Answer answer = RunningServer.at(keyless.port())
                    .post("/api/v1/put?_signatures=1", "{\"key\":\"k\",\"value\":\"v\"}", "Idempotency-Key: r");
            assertEquals(201, answer.status(), answer::toString);
            assertNull(WriteProof.parse(bytes(answer.body())));
        }
    }

    @Test
    void aLifetimeIsComparedWithTheTimeOfTheBlock() throws Exception {
        WriteProof proof = send("ttl", "[{\"key\":\"c\",\"value\":\"\",\"ttl_seconds\":36000}]");

        Write sent = new Write(TABLE, bytes("c"), bytes(""), 0, Duration.ofHours(10));
        assertEquals(1, proof.verify(keys, batch("ttl", sent)).entries().size());
        assertRefused("expiry", proof, batch("ttl", new Write(TABLE, bytes("c"), bytes(""), 0, Duration.ofHours(9))));
        assertRefused("expiry", proof, batch("ttl", write("c", "")));
    }

    @Test
    void anErasureTakesTheSaltFromTheAuthorAndIsShownToReadersWithoutItsReason() throws Exception {
        SentWrites sent = batch("gone", write("d", "secret"));
        long sequence = send("gone", "[{\"key\":\"d\",\"value\":\"secret\"}]")
                .verify(keys, sent)
                .entries()
                .get(0)
                .sequence();
        long foreign = db.put(OTHER, bytes("d"), bytes("")).sequence();
        assertEquals(403, erasure(sequence, reader).status());

        db.erase(TABLE, bytes("d"), sequence, "asked", "");
        long foreignErasure = db.erase(OTHER, bytes("d"), foreign, "asked", "").sequence();

        assertRefused("salt", Objects.requireNonNull(written(http, "", "{\"request_id\":\"gone\"}", writer)), sent);
        assertNull(Receipt.parse(good(erasure(sequence, reader)).body()).value());
        assertNotNull(Receipt.parse(good(erasure(sequence, auditor)).body()).value());
        assertEquals(403, erasure(sequence, writer).status());
        assertEquals(403, erasure(foreign, reader).status());
        assertEquals(
                403,
                http.get("/api/v1/ledger/receipt?sequence=" + foreignErasure, reader)
                        .status());
        assertNotNull(Receipt.parse(good(http.get("/api/v1/receipt/t?table=_tables", reader))
                        .body())
                .value());
        assertEquals(
                403, http.get("/api/v1/receipt/other?table=_tables", reader).status());
    }

    private Answer erasure(long sequence, String caller) throws IOException {
        String key = Base64.getEncoder()
                .encodeToString(ByteBuffer.allocate(8).putLong(sequence).array());
        return http.get(
                "/api/v1/receipt/" + URLEncoder.encode(key, UTF_8) + "?table=_erasures&encoding=base64", caller);
    }

    @Test
    void aTransactionIsProvedToItsAuthorWithItsLastWrites() throws Exception {
        String author = bearer("both", Grant.of(Role.WRITER, TABLE), Grant.of(Role.READER, TABLE));
        assertEquals(400, http.post("/api/v1/tx", "{\"nonce\":\"x\"}", author).status());
        String id = good(http.post("/api/v1/tx", "{\"nonce\":\"" + NONCE + "\"}", author))
                .field("tx_id");
        String path = "/api/v1/tx/" + id;
        String asked = "{\"tx_id\":\"" + id + "\"}";
        good(http.post(path + "/put", "{\"table\":\"t\",\"key\":\"e\",\"value\":\"1\"}", author));
        good(http.post(path + "/put", "{\"table\":\"t\",\"key\":\"e\",\"value\":\"2\"}", author));
        good(http.post(path + "/put", "{\"table\":\"t\",\"key\":\"f\",\"value\":\"\"}", author));
        good(http.post(path + "/delete", "{\"table\":\"t\",\"key\":\"f\"}", author));
        assertNull(written(http, "", asked, author));
        good(http.post(path + "/commit", "", author));
        List<Write> writes = List.of(write("e", "1"), write("e", "2"), write("f", ""), write("f", null));

        WriteProof proof = Objects.requireNonNull(written(http, "", asked, author));

        assertTrue(id.endsWith(NONCE), id);
        ProvedWrite proved = proof.verify(keys, new SentWrites(id, true, writes, Duration.ZERO));
        assertEquals(
                List.of(writes.get(1)),
                proved.entries().stream().map(ProvedWrite.Place::write).toList());
        List<Write> more = writes.subList(0, 3);
        assertEquals(
                List.of(writes.get(2)),
                proof.verify(keys, new SentWrites(id, true, more, Duration.ZERO))
                        .missing());
        assertRefused(
                "has no entry", proof, new SentWrites(id, true, List.of(writes.get(1), writes.get(3)), Duration.ZERO));
        assertRefused("does not belong", proof, new SentWrites(id + "0", true, writes, Duration.ZERO));
        assertNull(written(http, "", asked, writer));
    }

    @Test
    void theEntryBeforeABatchIsShownOnlyToThoseWhoMaySeeIt() throws Exception {
        String id = http.get("/api/v1/auth/whoami", writer).field("principal");
        CountDownLatch queued = new CountDownLatch(1);
        CountDownLatch leading = new CountDownLatch(1);
        List<CompletableFuture<Commit>> writes = new ArrayList<>();
        // While the thread that commits gives this answer, the next batches gather for one block.
        writes.add(db.writeAsync(new WriteBatch().put(OTHER, bytes("first"), bytes("")), answer -> {
            leading.countDown();
            assertDoesNotThrow(() -> queued.await());
            answer.run();
        }));
        leading.await();
        writes.add(db.writeAsync(new WriteBatch().put(OTHER, bytes("secret"), bytes("")), Runnable::run));
        for (int i = 0; i < 9; i++) {
            WriteBatch own = new WriteBatch().author(id).requestId("s" + i).put(TABLE, bytes("s"), bytes(""));
            writes.add(db.writeAsync(i % 3 == 0 ? own.put(TABLE, bytes("t"), bytes("")) : own, Runnable::run));
        }
        queued.countDown();
        writes.forEach(CompletableFuture::join);

        for (int i = 0; i < 9; i++) {
            WriteProof proof = Objects.requireNonNull(written(http, "", "{\"request_id\":\"s" + i + "\"}", writer));
            proof.verify(
                    keys, i % 3 == 0 ? batch("s" + i, write("s", ""), write("t", "")) : batch("s" + i, write("s", "")));
            assertEquals(i > 0, proof.showsStart(), "batch " + i);
            assertEquals(i > 0, proof.parts().get(0).previous() != null, "batch " + i);
        }
    }

    @Test
    @Tag("full")
    void aVerifiedTransactionShowsItsStartWhileOthersWrite() throws Exception {
        String author = bearer("tenant", Grant.of(Role.WRITER, TABLE), Grant.of(Role.READER, TABLE));
        for (int i = 0; i < 5; i++) {
            String id = good(http.post("/api/v1/tx", "{\"nonce\":\"" + NONCE + "\"}", author))
                    .field("tx_id");
            good(http.post("/api/v1/tx/" + id + "/put", "{\"table\":\"t\",\"key\":\"g\",\"value\":\"\"}", author));
            FutureTask<Answer> commit = new FutureTask<>(() -> http.post("/api/v1/tx/" + id + "/commit", "", author));
            new Thread(commit, "commit").start();
            CompletableFuture<Commit> foreign;
            do {
                foreign = db.writeAsync(new WriteBatch().put(OTHER, bytes("busy"), bytes("")), Runnable::run);
            } while (!commit.isDone());
            foreign.join();
            good(commit.get());

            assertTrue(Objects.requireNonNull(written(http, "", "{\"tx_id\":\"" + id + "\"}", author))
                    .showsStart());
        }
    }

    private static MomentProof moment(RunningServer from, String query, String... headers) throws Exception {
        return MomentProof.parse(bytes(
                good(from.get("/api/v1/ledger/moment?table=t" + query, headers)).body()));
    }

    /** Writes a block that is later than all before it. */
    private Commit later(TableName table) throws IOException {
        long before = db.block(db.snapshot().height()).timestamp();
        Commit commit;
        do {
            commit = db.put(table, bytes("clock"), bytes(""));
        } while (commit.timestamp() == before);
        return commit;
    }

    @Test
    void twoHeadersProveATimeAndShowNoForeignEntry() throws Exception {
        Commit first = later(TABLE);
        Commit second = later(TABLE);
        Commit hidden = later(OTHER);
        Commit last = later(TABLE);

        MomentProof proof = moment(http, "&at=" + TimeText.of(first.timestamp()), reader);

        ProvedMoment.Ledger proved =
                proof.verify(keys, first.timestamp()).ledgers().get(0);
        assertEquals(first.height(), proved.height());
        assertTrue(proved.timeProved());
        assertNull(Objects.requireNonNull(proof.ledgers().get(0).block()).value());
        assertThrows(ProofException.class, () -> proof.verify(keys, first.timestamp() - 1));
        assertThrows(ProofException.class, () -> proof.verify(keys, second.timestamp()));
        assertTrue(provesTime(second, reader));
        assertTrue(provesTime(hidden, reader));
        for (String at : List.of(TimeText.of(hidden.timestamp()), Long.toString(hidden.height()))) {
            MomentProof foreign = moment(http, "&at=" + at, reader);
            assertNull(foreign.ledgers().get(0).block());
            assertEquals(
                    hidden.timestamp(),
                    foreign.verify(keys, null).ledgers().get(0).timestamp());
        }
        assertTrue(provesTime(hidden, auditor));
        assertTrue(provesTime(last, reader));
        for (String missing : List.of("ledger/moment?table=t&at=2999-01-01", "get/clock?table=t&at=1000000")) {
            assertEquals(
                    "NO_SUCH_MOMENT", http.get("/api/v1/" + missing, reader).field("reason"));
        }
    }

    private boolean provesTime(Commit commit, String caller) throws Exception {
        return moment(http, "&at=" + TimeText.of(commit.timestamp()), caller)
                .verify(keys, commit.timestamp())
                .ledgers()
                .get(0)
                .timeProved();
    }

    @Test
    @Tag("gate")
    void aCutBetweenACommitAndItsFinishNamesTheTransaction(@TempDir Path directory) throws Exception {
        try (ShardedServers cluster = new ShardedServers(directory, 2, Map.of("server.request_timeout", "600"))) {
            overShards(cluster.member(0), 1);
            Keyring ofShards = ShardProofsTest.keys(cluster.member(0), 1);
            for (String key : List.of("a", "b", "c", "d")) {
                String put = "{\"table\":\"t\",\"key\":\"" + key + "\",\"value\":\"v\"}";
                Answer answer =
                        cluster.member(0).post("/api/v1/put?_signatures=1&_since=1", put, "Idempotency-Key: " + key);
                WriteProof proof = Objects.requireNonNull(
                        WriteProof.parse(bytes(good(answer).body())));
                assertEquals(
                        1,
                        proof.verify(ofShards, batch(key, write(key, "v")))
                                .entries()
                                .size());
            }
        }
    }

    @Test
    @Tag("full")
    void aMajorityProvesShardsThatTheAskedMemberDoesNotHold(@TempDir Path directory) throws Exception {
        try (ShardedServers cluster = new ShardedServers(directory, 2, Map.of())) {
            cluster.growTo(4);
            int member = IntStream.range(0, 4)
                    .filter(each -> !cluster.holds(each, 1))
                    .findAny()
                    .orElseThrow();
            overShards(cluster.member(member), 2);
        }
    }

    private static void overShards(RunningServer member, int threshold) throws Exception {
        Write[] writes =
                IntStream.range(0, 20).mapToObj(i -> write("k" + i, "v")).toArray(Write[]::new);
        String body = IntStream.range(0, writes.length)
                .mapToObj(i -> "{\"key\":\"k" + i + "\",\"value\":\"v\"}")
                .collect(Collectors.joining(",", "{\"table\":\"t\",\"operations\":[", "]}"));
        Answer answer = good(member.post("/api/v1/batch", body, "Idempotency-Key: r"));
        String id = answer.field("tx_id");
        Keyring keys = ShardProofsTest.keys(member, threshold);

        String asked = "{\"request_id\":\"r\",\"ledger\":\"" + answer.field("ledger_id") + "\"}";
        WriteProof proof = Objects.requireNonNull(written(member, "?cosigned=true", asked));

        assertEquals(20, proof.verify(keys, batch("r", writes)).entries().size());
        WriteProof withoutId = new WriteProof(proof.parts(), null, proof.salts());
        assertThrows(ProofException.class, () -> withoutId.verify(keys, batch("r", writes)));
        ProvedTransaction bundle = BundleVerifier.verify(new Bundle(proof.parts()), keys);
        ProvedTransaction.Part home = bundle.parts().get(0);
        ProvedTransaction.Part part = bundle.parts().get(1);
        ProvedMoment now = moment(member, "&cosigned=true").verify(keys, null);
        assertEquals(List.of(), now.late());
        boolean homeFirst = now.ledgers().get(0).id().equals(home.ledger());
        long committed = home.outcome().height();
        long prepared = part.outcome().height() - 1;

        ProvedMoment between = moment(member, "&cosigned=true&at=" + cut(homeFirst, committed, prepared))
                .verify(keys, null);
        assertEquals(List.of(id), between.late());
        assertEquals(part.entries().size(), between.lateEntries(id, bundle).size());
        ProvedMoment before = moment(member, "&cosigned=true&at=" + cut(homeFirst, committed - 1, prepared))
                .verify(keys, null);
        assertEquals(List.of(), before.late());
        assertThrows(ProofException.class, () -> before.lateEntries(id, bundle));
        long time = home.outcome().timestamp();
        assertTrue(moment(member, "&cosigned=true&at=" + TimeText.of(time)).verify(keys, time).ledgers().stream()
                .allMatch(ProvedMoment.Ledger::timeProved));
        assertEquals(
                "NO_SUCH_MOMENT",
                member.get("/api/v1/ledger/moment?table=t&at=1.1000000").field("reason"));
    }

    private static String cut(boolean homeFirst, long home, long other) {
        return homeFirst ? home + "." + other : other + "." + home;
    }
}
