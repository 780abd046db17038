package io.blockdb.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertIterableEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.ShardLayout;
import io.blockdb.proof.SigningKey;
import io.blockdb.proof.StateQuestion;
import io.blockdb.proof.VerifierKey;
import io.blockdb.server.Server;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.testing.Ports;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** The client with two shards on two members. It knows only the founder's key of shard 0, and asks the other member. */
@Timeout(300)
@Tag("gate")
class ShardedClientTest {
    @TempDir
    private static Path temp;

    private static Server founder;
    private static Server joined;
    private static ShardLayout layout;

    private Front front;
    private BlockDbClient client;

    private static Server member(String id, Map<String, String> more) throws IOException {
        Map<String, String> settings = new HashMap<>(more);
        settings.putAll(Map.of(
                "database.data_dir",
                temp.resolve(id).toString(),
                "server.port",
                Integer.toString(Ports.reserveForMember()),
                "cluster.node_id",
                id,
                "cluster.shards",
                "2",
                "cluster.election_timeout",
                "2000"));
        return Server.start(ServerConfig.of(settings));
    }

    private static Front.Reply get(Front front, String path) throws Exception {
        return front.passOn(new Front.Request("GET", path, Map.of(), new byte[0]));
    }

    @BeforeAll
    @Timeout(300)
    static void start() throws Exception {
        founder = member("a", Map.of());
        joined = member("b", Map.of("cluster.join", "127.0.0.1:" + founder.port()));
        try (Front front = Front.of(joined.port());
                BlockDbClient writer = BlockDbClient.builder(front.url()).build()) {
            // A new member signs from the next block on. A new table adds a block to every shard.
            String cosigned = "/api/v1/ledger/checkpoints?cosigned=true";
            for (int i = 0; get(front, cosigned).text().split("—", -1).length <= 4; i++) {
                TimeUnit.MILLISECONDS.sleep(200);
                writer.createTable(new Table("start" + i, Table.Policy.VERSIONED, false));
            }
            // The cluster gives the lead of one shard to the new member. That must not happen during a test.
            while (!List.of().equals(writer.admin().clusterBalance().get("moves"))) {
                TimeUnit.MILLISECONDS.sleep(50);
            }
            layout = ShardLayout.parse(
                    get(front, "/api/v1/get/layout?table=_shards&raw=true").body());
        }
    }

    @AfterAll
    static void stop() throws Exception {
        joined.close();
        founder.close();
    }

    @BeforeEach
    void connect() throws Exception {
        front = Front.of(joined.port());
        client = pinning().build();
    }

    @AfterEach
    void close() {
        client.close();
        front.close();
    }

    private BlockDbClientBuilder pinning() {
        return BlockDbClient.builder(front.url())
                .verifierKeys(layout.firstKeys().get(0).toString());
    }

    private static Key key(String table, int shard) {
        return IntStream.iterate(0, i -> i + 1)
                .mapToObj(i -> Key.of(table, "k" + i))
                .filter(key -> layout.shardOf(TableName.of(table), key.bytes()) == shard)
                .findFirst()
                .orElseThrow();
    }

    private Commit writeBoth(String table) {
        return client.write(new Batch().put(key(table, 1), "{\"n\":1}").put(key(table, 0), "{\"n\":0}"));
    }

    /** The members do not know the addresses of the proxies. */
    @Test
    void writesToOneShardFollowItsLeaderUntilItFails() throws Exception {
        client.createTable(new Table("followed", Table.Policy.VERSIONED, false));
        Key key = Key.of("followed", "k");
        byte[] put = "{\"table\":\"followed\",\"key\":\"k\",\"value\":\"v\"}".getBytes(StandardCharsets.UTF_8);
        Front.Request request =
                new Front.Request("POST", "/api/v1/put", Map.of("Content-Type", "application/json"), put);
        try (Front other = Front.of(founder.port())) {
            String byA = other.passOn(request).headers().get("X-BlockDB-Leader");
            String byB = front.passOn(request).headers().get("X-BlockDB-Leader");
            assertTrue(List.of("b null", "null a").contains(byA + " " + byB), byA + " " + byB);
            Front follower = byA == null ? front : other;
            Front leader = byA == null ? other : front;
            try (BlockDbClient writer =
                    BlockDbClient.builder(follower.url(), leader.url()).build()) {
                while (leader.count("POST", "/api/v1/put") == 0) {
                    writer.put(key, "v");
                }
                long before = follower.count("POST", "/api/v1/put");
                writer.put(key, "at the leader");
                assertEquals(before, follower.count("POST", "/api/v1/put"));

                leader.doing((asked, proxy) -> null);
                writer.put(key, "back at the follower");
                assertEquals(before + 1, follower.count("POST", "/api/v1/put"));
            }
        }
    }

    @Test
    void provesTheStateOfAllShardsWithTheConfirmationOfBothMembers() throws Exception {
        client.createTable(new Table("whole", Table.Policy.VERSIONED, false));
        client.setProved("whole", true);
        writeBoth("whole");
        List<ProvedPage> pages = new ArrayList<>();
        client.proved()
                .pages(StateQuestion.prefix(TableName.of("whole"), new byte[0]))
                .forEach(pages::add);
        assertEquals(
                List.of(1, 1),
                pages.stream().map(page -> page.state().revisions().size()).toList());
        assertEquals(3, pages.get(1).state().checkpoint().note().split("—", -1).length);

        // Shard 0 truly lacks the key of shard 1.
        Front.Reply other = Front.Reply.json(200, pages.get(0).proof().toJson());
        front.doing((request, self) -> request.path().contains("/state/") ? other : self.passOn(request));
        assertThrows(UnprovedException.class, () -> client.proved().get(key("whole", 1)));
        assertThrows(
                UnprovedException.class, () -> client.proved().scan("whole", "").forEach(revision -> {}));
    }

    @Test
    void refusesARootFromBeforeAnEarlierTransaction() throws Exception {
        client.createTable(new Table("stale", Table.Policy.VERSIONED, false));
        client.setProved("stale", true);
        List<ProvedPage> before = new ArrayList<>();
        client.proved()
                .pages(StateQuestion.prefix(TableName.of("stale"), new byte[0]))
                .forEach(before::add);
        int home = writeBoth("stale").ledgerId().equals(layout.ledger(0)) ? 0 : 1;
        try (Transaction later = client.begin()) {
            later.put(key("stale", home), "{}");
            assertNotNull(later.commit().orElseThrow().transaction());
        }

        Front.Reply old = Front.Reply.json(200, before.get(1 - home).proof().toJson());
        front.doing((request, self) -> request.path().contains("/state/") ? old : self.passOn(request));
        assertUnproved("too old", () -> client.proved().get(key("stale", 1 - home)));
    }

    @Test
    void aLongBacklogOfTransactionsIsShortenedInTheBackgroundWithoutForgettingOne() throws Exception {
        client.createTable(new Table("backlog", Table.Policy.VERSIONED, false));
        client.setProved("backlog", true);
        List<ProvedPage> before = new ArrayList<>();
        client.proved()
                .pages(StateQuestion.prefix(TableName.of("backlog"), new byte[0]))
                .forEach(before::add);
        CountDownLatch requested = new CountDownLatch(1);
        CountDownLatch available = new CountDownLatch(1);
        AtomicBoolean withheld = new AtomicBoolean(true);
        front.doing((request, self) -> {
            if (request.method().equals("GET") && request.path().startsWith("/api/v1/tx/")) {
                requested.countDown();
                withheld.compareAndSet(true, available.await(10, TimeUnit.SECONDS));
            }
            return self.passOn(request);
        });
        int home = writeBoth("backlog").ledgerId().equals(layout.ledger(0)) ? 0 : 1;
        for (int i = 0; i < 100; i++) {
            try (Transaction later = client.begin()) {
                later.put(key("backlog", home), "{}");
                assertNotNull(later.commit().orElseThrow().transaction());
            }
        }
        assertTrue(requested.await(1, TimeUnit.MINUTES), "the last write requests a bundle");
        assertTrue(withheld.get(), "the last write returns without that bundle");
        available.countDown();

        Front.Reply old = Front.Reply.json(200, before.get(1 - home).proof().toJson());
        front.doing((request, self) -> request.path().contains("/state/") ? old : self.passOn(request));
        assertUnproved("too old", () -> client.proved().get(key("backlog", 1 - home)));
    }

    @Test
    void provesKeysAndBatchesOfAllShards() throws Exception {
        Commit commit = writeBoth("all");
        assertEquals(layout.ledger(1), commit.ledgerId());
        assertEquals(
                2, client.bundle(commit.transaction()).transaction().parts().size());
        for (int shard = 0; shard < 2; shard++) {
            Key key = key("all", shard);
            Revision read = client.get(key).orElseThrow();
            assertArrayEquals(
                    read.value(), client.getVerified(key).orElseThrow().value());
            assertTrue(client.receipt(key, read.sequence()).isPresent());
            assertArrayEquals(
                    key.bytes(),
                    client.receipt(layout.ledger(shard), read.sequence())
                            .entry()
                            .key());
        }
        assertThrows(IllegalStateException.class, () -> client.receipt(commit.sequence()));
        Checkpoint older = client.rememberedCheckpoint(layout.ledger(1));
        writeBoth("later");
        Checkpoint newer = client.receipt(key("later", 1)).orElseThrow().entry().checkpoint();
        client.consistency(layout.ledger(1), older.treeSize(), newer.treeSize()).verify(older, newer);
    }

    @Test
    void allKeysNeedNoCosigning() {
        writeBoth("keys");
        try (BlockDbClient all = pinning()
                .verifierKeys(client.verifierKeys().toArray(String[]::new))
                .build()) {
            assertTrue(all.getVerified(key("keys", 1)).isPresent());
        }
        assertTrue(front.requests.stream().noneMatch(request -> request.path().contains("cosigned")));
    }

    @Test
    void remembersEachLedgerInItsOwnFile() throws Exception {
        CheckpointStore store = CheckpointStore.inFile(temp.resolve("seen"));
        String transaction = writeBoth("seen").transaction();
        try (BlockDbClient keeping = pinning().checkpointStore(store).build()) {
            List<Checkpoint> all = keeping.checkpoints();
            Path second = temp.resolve("seen." + layout.ledger(1));
            assertEquals(all.get(0).root(), store.load().root());
            assertEquals(all.get(1).note(), Files.readString(second));
            Files.writeString(
                    second,
                    Checkpoint.sign(all.get(1).origin(), 1, all.get(0).root(), List.of(SigningKey.of(new byte[32])))
                            .note());
            assertThrows(LedgerConflictException.class, () -> keeping.getVerified(key("seen", 1)));
            assertThrows(LedgerConflictException.class, () -> keeping.bundle(transaction));
        }
    }

    @Test
    void refusesAChangedLayoutAndTheBundleOfAnotherTransaction() throws Exception {
        String transaction = writeBoth("forged").transaction();
        String changed =
                Base64.getEncoder().encodeToString(new ShardLayout(layout.replicas() + 1, layout.firstKeys()).encode());
        front.doing((request, self) -> {
            Front.Reply reply = self.passOn(request);
            return reply.withText(reply.text().replace(Base64.getEncoder().encodeToString(layout.encode()), changed));
        });
        assertUnproved("not the value that was written", () -> client.receipt(key("forged", 1)));
        front.doing((request, self) -> get(self, request.path().replace("/tx/other/", "/tx/" + transaction + "/")));
        assertUnproved("different transaction", () -> client.bundle("other"));
    }

    /** The signer of shard 0 writes a key of shard 1 into its own ledger. */
    @Test
    void refusesAReceiptFromTheWrongShard() throws Exception {
        Key key = key("wrong", 1);
        try (BlockDb db = BlockDb.open(temp.resolve("liar"), Options.defaults())) {
            VerifierKey own = db.keys().get(0).key();
            db.shard()
                    .declare(new ShardLayout(1, List.of(own, layout.firstKeys().get(1))));
            long sequence =
                    db.put(TableName.of(key.table()), key.bytes(), new byte[0]).sequence();
            String entry = db.receipt(sequence).toJson();
            String shards = db.receipt(ShardLayout.TABLE, ShardLayout.KEY.getBytes(UTF_8))
                    .toJson();
            front.doing((request, self) -> Front.Reply.json(200, request.path().contains("_shards") ? shards : entry));
            try (BlockDbClient told = pinning().verifierKeys(own.toString()).build()) {
                assertUnproved("it belongs to ledger '" + own.origin(), () -> told.receipt(key));
                assertUnproved(
                        "belongs to ledger " + layout.ledger(1),
                        () -> told.receipt(own.origin().ledgerId(), sequence));
            }
            assertUnproved("another database", () -> client.receipt(key));
        }
    }

    private static void assertUnproved(String reason, Executable call) {
        String message = assertThrows(UnprovedException.class, call).getMessage();
        assertTrue(message.contains(reason), message);
    }

    @Test
    void scansAndFindsAtACut() {
        writeBoth("cut");
        Scan scan = Scan.of("cut");
        String cut = client.scanPage(scan, null).cut();
        client.put(Key.of("cut", "later"), "{\"n\":2}");
        assertEquals(3, client.count(scan));
        assertEquals(2, client.count(scan.at(cut).pageSize(1)));
        assertIterableEquals(
                List.of(key("cut", 1), key("cut", 0)),
                client.keys(Find.in("cut")
                        .where("n >= 0")
                        .order("n:desc")
                        .pageSize(1)
                        .at(cut)));
        assertTrue(client.getAt(Key.of("cut", "later"), cut).isEmpty());
        List<String> groups = new ArrayList<>();
        client.groups(Find.in("cut").groupBy("n").sum("n").pageSize(1).at(cut))
                .forEach(group -> groups.add(group.values().toString()));
        assertEquals(List.of("{n=0, sum(n)=0}", "{n=1, sum(n)=1}"), groups);
        assertEquals(
                3,
                client.findPage(Find.in("cut").where("n = 'x'").withoutIndex(), null)
                        .gaps()
                        .get(0)
                        .unreadable());
        assertEquals(
                "{n=2}",
                client.find(Find.in("cut").where("n > 1"))
                        .iterator()
                        .next()
                        .fields("n")
                        .toString());
    }
}
