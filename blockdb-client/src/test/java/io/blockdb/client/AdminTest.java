package io.blockdb.client;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.core.JsonFactory;
import io.blockdb.access.Account;
import io.blockdb.access.Grant;
import io.blockdb.access.Group;
import io.blockdb.access.Principal;
import io.blockdb.access.Role;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Erasure;
import io.blockdb.db.KeyRotation;
import io.blockdb.db.LedgerKey;
import io.blockdb.db.Options;
import io.blockdb.db.RevisionScope;
import io.blockdb.db.VerifyScope;
import io.blockdb.proof.Receipt;
import io.blockdb.server.Server;
import io.blockdb.server.config.ServerConfig;
import java.io.IOException;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** What an operator does with a server that knows its callers. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(120)
@Tag("gate")
class AdminTest {
    private static final Duration MINUTE = Duration.ofMinutes(1);

    private Server server;
    private String token;
    private BlockDbClient client;
    private Admin admin;

    @BeforeAll
    void start(@TempDir Path temp) throws IOException {
        try (BlockDb db = BlockDb.open(temp.resolve("data"), Options.defaults())) {
            Principal root = db.principals().add("root", List.of(Grant.of(Role.ADMIN)), "");
            token = db.principals().createToken(root.id(), "", 0, "").text().reveal();
        }
        server = Server.start(ServerConfig.of(Map.of(
                "database.data_dir",
                temp.resolve("data").toString(),
                "database.backup_dir",
                temp.resolve("backups").toString(),
                "server.port",
                "0",
                "auth.enabled",
                "true")));
        client = clientWith(token);
        admin = client.admin();
    }

    private BlockDbClient clientWith(String secret) {
        return BlockDbClient.builder("http://127.0.0.1:" + server.port())
                .token(secret)
                .build();
    }

    @AfterAll
    void stop() throws IOException {
        client.close();
        server.close();
    }

    @Test
    void aGroupIsListedWithItsGrants() {
        Group group = new Group("https://login.example.org", "roles", "CN=Finanzen Zürich");
        Principal granted = admin.grant(admin.addGroup("Finance", group).id(), Grant.of(Role.READER));
        assertTrue(admin.accounts().contains(new Account(granted, null, group)));
    }

    @Test
    void aPrincipalWritesUnderItsNameUntilItsTokenIsRevoked() {
        Key key = Key.of("signed");
        String id = admin.addPrincipal("ada").id();
        admin.grant(id, Grant.of(Role.WRITER));
        Admin.IssuedToken issued = admin.createToken(id, "test", MINUTE);
        assertFalse(issued.toString().contains(issued.secret()));
        try (BlockDbClient ada = clientWith(issued.secret())) {
            ada.put(key, "v");
            assertEquals(
                    403,
                    assertThrows(RefusedException.class, ada.admin()::principals)
                            .status());
            assertEquals(List.of(), admin.revoke(id, Grant.of(Role.WRITER)).grants());
            admin.revokeToken(issued.token().id());
            assertEquals(
                    401,
                    assertThrows(RefusedException.class, () -> ada.put(key, "v"))
                            .status());
        }
        admin.setPassword(id, "correct horse".toCharArray());
        admin.removePrincipal(id);

        for (Revision revision : List.of(
                client.get(key).orElseThrow(), client.history(key).iterator().next())) {
            assertEquals(id, revision.author());
            assertEquals("ada", revision.authorName());
        }
        assertTrue(admin.tokens().contains(issued.token().revoked()));
        assertTrue(admin.principals().contains(new Principal(id, "ada", false, List.of())));
    }

    @Test
    void aReaderSeesOnlyTheIdOfAnAuthor() {
        Key key = Key.of("by root");
        client.put(key, "v");
        String id = admin.grant(admin.addPrincipal("bob").id(), Grant.of(Role.READER))
                .id();
        try (BlockDbClient bob =
                clientWith(admin.createToken(id, "", Duration.ZERO).secret())) {
            Revision seen = bob.get(key).orElseThrow();
            assertEquals(client.get(key).orElseThrow().author(), seen.author());
            assertNull(seen.authorName());
        }
    }

    @Test
    void dataIsErasedVerifiedAndBackedUp() {
        Key key = Key.of("people", "ada");
        client.createTable(new Table("people", Table.Policy.VERSIONED, true));
        Commit first = client.put(key, "secret");
        client.put(key, "public");
        Instant then = Instant.EPOCH.plus(first.timestamp(), ChronoUnit.MICROS);
        assertEquals("secret", client.getAt(key, then).orElseThrow().text());
        assertEquals(
                "secret",
                client.scan(Scan.of("people").at(then)).iterator().next().text());

        assertEquals(true, admin.erase(key, first.sequence(), "asked", MINUTE).get("carried_out"));

        assertTrue(admin.erasures(false).stream().anyMatch(erasure -> erasure.erasedSequence() == first.sequence()));
        assertEquals(2, admin.tableSizes().get("people").entries());
        VerifyResult part = admin.verify(new VerifyScope(first.height(), false), MINUTE);
        assertTrue(part.valid() && part.blocksVerified() < client.verify(MINUTE).blocksVerified(), part::toString);
        assertEquals(first.ledgerId(), admin.backup("today", MINUTE).ledgerId());
    }

    @Test
    void theRevisionsOfARecordAreErasedAndListedInPages() {
        client.createTable(new Table("revised", Table.Policy.VERSIONED, true));
        Key key = Key.of("revised", "ada");
        List<Long> written = IntStream.range(0, 1_002)
                .mapToObj(i -> client.put(key, "secret").sequence())
                .toList();

        assertEquals(1_001, client.eraseRevisions(key, RevisionScope.OLDER, "asked"));
        Map<String, Object> all = admin.eraseRevisions(key, RevisionScope.ALL, "asked", MINUTE);

        assertEquals(List.of(1L, 0L), List.of(all.get("erased"), all.get("remaining")));
        assertEquals(
                written,
                admin.erasures(false).stream()
                        .filter(erasure -> erasure.table().toString().equals("revised"))
                        .map(Erasure::erasedSequence)
                        .toList());
    }

    @Test
    void theSigningKeyIsRotated() {
        KeyRotation rotation = admin.rotateKey(client.put(Key.of("k"), "v").ledgerId(), false);
        List<LedgerKey> keys = admin.signingKeys();
        assertEquals(rotation.key(), keys.get(keys.size() - 1).key());
        assertFalse(keys.get(0).active());
    }

    @Test
    void aLoneServerReportsItself() {
        assertEquals("healthy", admin.health().get("status"));
        assertEquals("healthy", admin.clusterHealth().get("status"));
        assertEquals(1, ((List<?>) admin.clusterStatus().get("nodes")).size());
        assertEquals(List.of(), admin.clusterBalance().get("moves"));
    }

    @Test
    void leadershipIsTransferredOnlyInACluster() throws IOException {
        RefusedException alone =
                assertThrows(RefusedException.class, () -> admin.transferLeadership(null, null, null, MINUTE));
        assertTrue(alone.getMessage().contains("not a member of a cluster"), alone::getMessage);
        String reply = "{\"success\":true,\"leaders\":[{\"shard\":2,\"former_leader\":\"a\",\"leader\":\"b\"}]}";
        try (Front front = Front.alone((request, self) -> Front.Reply.json(200, reply));
                BlockDbClient member = BlockDbClient.builder(front.url()).build()) {
            assertEquals(
                    List.of(new Admin.ShardLeader(2, "a", "b")),
                    member.admin().transferLeadership("a", "b", 2, MINUTE));
            assertEquals(
                    List.of("{\"from\":\"a\",\"to\":\"b\",\"shard\":2}"),
                    front.requests.stream().map(each -> each.text()).toList());
        }
    }

    @Test
    void membersAreAddedAndRemoved() throws IOException {
        try (Front front = Front.alone((request, self) -> Front.Reply.json(200, "{\"success\":true}"));
                BlockDbClient member = BlockDbClient.builder(front.url()).build()) {
            member.admin().addMember("n4", "four:8080", "four:9090", MINUTE);
            member.admin().removeMember("n4", MINUTE);
            assertEquals(
                    List.of(
                            "POST /cluster/add {\"node_id\":\"n4\",\"address\":\"four:8080\",\"raft_address\":\"four:9090\"}",
                            "DELETE /cluster/remove/n4 "),
                    front.requests.stream()
                            .map(each -> each.method() + " " + each.path() + " " + each.text())
                            .toList());
        }
    }

    /** A program that lists its jars by hand needs none of the engine's libraries for the client. */
    @Test
    void theClientNeedsOnlyJacksonsCore() throws Exception {
        URL[] path = Stream.of(BlockDbClient.class, BlockDb.class, Receipt.class, JsonFactory.class, Program.class)
                .map(type -> type.getProtectionDomain().getCodeSource().getLocation())
                .toArray(URL[]::new);
        try (URLClassLoader loader = new URLClassLoader(path, ClassLoader.getPlatformClassLoader())) {
            Method run = loader.loadClass(Program.class.getName()).getMethod("run", int.class, String.class);
            assertEquals("v", run.invoke(null, server.port(), token));
        }
    }

    /** Uses the calls that return types of the engine. */
    public static final class Program {
        private Program() {}

        public static String run(int port, String token) {
            try (BlockDbClient client = BlockDbClient.builder("http://127.0.0.1:" + port)
                    .token(token)
                    .build()) {
                Key key = Key.of("alone", "k");
                client.put(key, "v");
                client.createIndex("alone", "by_a", "a");
                client.indexes();
                client.count(Find.in("alone").where("a = 1"));
                client.transact(tx -> tx.scan(Scan.of("alone")).iterator().next());
                client.get(Key.of("absent"));
                client.verify(Duration.ofMinutes(1));
                client.verifierKeys();
                client.admin().principals();
                client.admin().erasures(false);
                client.admin().tableSizes();
                client.admin().backup("alone", Duration.ofMinutes(1));
                return client.history(key).iterator().next().text();
            }
        }
    }
}
