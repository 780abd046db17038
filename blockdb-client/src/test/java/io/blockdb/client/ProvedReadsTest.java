package io.blockdb.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.proof.ProvedRevision;
import io.blockdb.proof.StateProof;
import io.blockdb.proof.StateQuestion;
import io.blockdb.server.Server;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Proved reads from a real server, and from one that lies with that server's signatures. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class ProvedReadsTest {
    private static final String TABLE = "titles";
    private static final Key PARCEL = Key.of(TABLE, "parcel");
    private static final Key NOBODY = Key.of(TABLE, "nobody");

    private Server server;
    private Front front;
    private BlockDbClient client;
    private long first;

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        server = Servers.start(directory);
        front = Front.of(server.port());
        try (BlockDbClient plain = BlockDbClient.builder(front.url()).build()) {
            client = BlockDbClient.builder(front.url())
                    .verifierKeys(plain.verifierKeys().toArray(String[]::new))
                    .timing(new TestTiming())
                    .build();
        }
        client.createTable(new Table(TABLE, Table.Policy.VERSIONED, false));
        first = client.put(PARCEL, "Ada").height();
        client.write(
                new Batch().put(PARCEL, "Bob").put(Key.of(TABLE, "m/1"), "").put(Key.of(TABLE, "m/2"), ""));
        client.write(new Batch().delete(Key.of(TABLE, "m/2")).put(Key.of(TABLE, "m/3"), ""));
        client.setProved(TABLE, true);
    }

    @AfterEach
    void beHonest() {
        front.doing((request, self) -> self.passOn(request));
    }

    @AfterAll
    void stop() throws Exception {
        client.close();
        front.close();
        server.close();
    }

    private static List<String> keys(Iterable<ProvedRevision> revisions) {
        List<String> keys = new ArrayList<>();
        revisions.forEach(revision -> keys.add(new String(revision.key(), UTF_8)));
        return keys;
    }

    private Front.Reply honest(String path) throws Exception {
        return front.passOn(new Front.Request("GET", "/api/v1/" + path, Map.of(), new byte[0]));
    }

    private StateProof proof(String path) throws Exception {
        return StateProof.parse(honest("state/" + path).body());
    }

    /** Answers each question for a proof of state with the answer to another one. */
    private void asking(UnaryOperator<String> other) {
        front.doing((request, self) -> self.passOn(
                request.path().contains("/state/")
                        ? new Front.Request("GET", other.apply(request.path()), request.headers(), request.body())
                        : request));
    }

    private void refused(String answer, Executable read) {
        front.doing((request, self) ->
                request.path().contains("/state/") ? Front.Reply.json(200, answer) : self.passOn(request));
        assertThrows(UnprovedException.class, read);
    }

    private static String with(StateProof proof, List<StateProof.Entry> entries) {
        return new StateProof(proof.receipt(), null, proof.runs(), entries).toJson();
    }

    @Test
    @Tag("gate")
    void aGetThatAcceptsAnAgeIsNoOlderThanTheLastOneOfThePresent() throws Exception {
        client.createTable(new Table("aged", Table.Policy.VERSIONED, false));
        client.setProved("aged", true);
        Key key = Key.of("aged", "k");
        Duration day = Duration.ofDays(1);
        client.put(key, "1");
        String old = proof("key/k?table=aged").toJson();
        client.put(key, "2");
        assertArrayEquals(
                "2".getBytes(UTF_8), client.proved().get(key, day).orElseThrow().value());
        client.put(key, "3");
        assertArrayEquals(
                "2".getBytes(UTF_8), client.proved().get(key, day).orElseThrow().value());
        assertArrayEquals(
                "3".getBytes(UTF_8),
                client.proved().get(key, Duration.ZERO).orElseThrow().value());
        refused(old, () -> client.proved().get(key, day));
        assertThrows(IllegalArgumentException.class, () -> client.proved().get(key, day.negated()));
    }

    @Test
    void provesTheNewestTheAbsentAndTheComplete() {
        ProvedReads proved = client.proved();
        assertEquals("Bob", new String(proved.get(PARCEL).orElseThrow().value(), UTF_8));
        assertEquals("Ada", new String(proved.getAt(PARCEL, first).orElseThrow().value(), UTF_8));
        assertTrue(proved.get(NOBODY).isEmpty());
        assertTrue(proved.get(Key.of(TABLE, "m/2")).isEmpty());
        assertEquals(List.of("m/2", "m/2"), keys(proved.history(Key.of(TABLE, "m/2"))));
        asking(path -> path.replace("limit=1000", "limit=1"));
        assertEquals(List.of("m/1", "m/3"), keys(proved.scan(TABLE, "m/")));
        List<ProvedPage> pages = new ArrayList<>();
        proved.pages(StateQuestion.range(TableName.of(TABLE), new byte[0], new byte[] {'n'}))
                .forEach(pages::add);
        assertEquals(3, pages.size());
    }

    @Test
    void refusesAnOldRevisionAHiddenKeyAnInventedKeyAndAShortList() throws Exception {
        ProvedReads proved = client.proved();
        StateProof newest = proof("key/parcel?table=titles");
        StateProof old = proof("key/parcel?table=titles&at=" + (first + 1));
        refused(old.toJson(), () -> proved.get(PARCEL));
        refused(with(newest, old.entries()), () -> proved.get(PARCEL));
        refused(with(newest, List.of()), () -> proved.get(PARCEL));
        refused(proof("key/a?table=titles").toJson(), () -> proved.get(PARCEL));
        refused(with(proof("key/nobody?table=titles"), newest.entries()), () -> proved.get(NOBODY));
        StateProof page = proof("scan?table=titles&prefix=m/&limit=1");
        refused(with(page, page.entries()), () -> keys(proved.scan(TABLE, "m/")));
        refused(page.toJson(), () -> keys(proved.scan(TABLE, "m/")));
    }

    @Test
    void refusesPagesAboutDifferentBlocks() {
        asking(path -> path.replace("limit=1000", "limit=1").replaceFirst("at=\\d+", "at=" + (first + 1)));
        assertThrows(UnprovedException.class, () -> keys(client.proved().scan(TABLE, "m/")));
    }

    @Test
    void refusesARootFromBeforeItsOwnWrite() throws Exception {
        String before = proof("key/late?table=titles").toJson();
        Key late = Key.of(TABLE, "z-late");
        String absent = proof("key/z-late?table=titles").toJson();
        client.put(late, "written");
        refused(absent, () -> client.proved().get(late));
        refused(before, () -> client.proved().get(Key.of(TABLE, "late")));
        beHonest();
        assertTrue(client.proved().get(late).isPresent());
    }

    @Test
    void neverFallsBack() throws Exception {
        assertThrows(RefusedException.class, () -> client.proved().get(Key.of("not proved")));
        Front.Reply receipt = honest("receipt/parcel?table=titles");
        front.doing((request, self) -> request.path().contains("/state/") ? receipt : self.passOn(request));
        assertThrows(MalformedAnswerException.class, () -> client.proved().get(PARCEL));
        front.doing((request, self) ->
                request.path().contains("/state/") ? Front.Reply.problem(404, "NotFound", "") : self.passOn(request));
        assertThrows(RefusedException.class, () -> client.proved().get(PARCEL));
    }
}
