package io.blockdb.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.Author;
import io.blockdb.base.TableName;
import io.blockdb.client.Verdict.Caveat;
import io.blockdb.db.DiffQuery;
import io.blockdb.proof.ProvedRevision;
import io.blockdb.proof.ProvedRevision.State;
import io.blockdb.proof.StateQuestion;
import io.blockdb.server.Server;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

/** Verified writes and reads, and their verdicts. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class VerifiedCallsTest {
    private Server server;
    private Front front;
    private BlockDbClient client;
    private VerifiedCalls verified;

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
        client.createTable(new Table("t", Table.Policy.VERSIONED, true));
        client.setProved("t", true);
        verified = client.verified();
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

    private static List<String> values(Answer answer) {
        List<String> values = new ArrayList<>();
        answer.forEach(row -> values.add(row.value() == null ? row.state().name() : new String(row.value(), UTF_8)));
        return values;
    }

    @Test
    void writesHaveTheirPlacesAndKeys() {
        Key key = Key.of("t", "w/1");
        ProvedCommit batch = verified.write(
                new Batch().put(key, "1").put(Key.of("t", "w/2"), new byte[] {'2'}, Duration.ofHours(1)));
        Revision stored = client.get(key).orElseThrow();
        assertEquals(stored.sequence(), batch.entries().get(0).sequence());
        assertEquals(stored.blockHash(), batch.entries().get(1).blockHash());
        assertEquals(client.verifierKeys().toString(), batch.verdict().keys().toString());
        ProvedCommit moved = verified.transact(tx -> {
                    tx.delete(key);
                    tx.put(Key.of("t", "w/3"), "old");
                    tx.put(Key.of("t", "w/3"), "3");
                })
                .orElseThrow();
        assertEquals(2, moved.entries().size());
        assertEquals(Set.of(Caveat.CONDITIONS), moved.verdict().unproved());
        assertEquals(List.of("2", "3"), values(verified.scan("t", "w/")));
        assertEquals(List.of("1", "DELETED"), values(verified.history(key)));
        assertFalse(verified.put(Key.of("once"), "v").existing());
        assertTrue(verified.put(Key.of("once"), "v").existing());
    }

    private List<String> routesOf(Runnable calls) {
        front.requests.clear();
        calls.run();
        return front.requests.stream()
                .map(request -> request.path().replaceAll("/api/v1/(ledger/)?(\\w+).*", "$2"))
                .toList();
    }

    @Test
    void aWriteTakesOneRequestUnlessTheAnswerLacksItsProofs() {
        Key key = Key.of("t", "requests");
        verified.put(key, "first");
        assertEquals(List.of("put", "keys", "batch"), routesOf(() -> {
            verified.put(key, "1");
            verified.delete(key);
            verified.write(new Batch().put(key, "2"));
        }));

        front.doing((request, self) -> self.passOn(new Front.Request(
                request.method(), request.path().replace("_signatures", "_x"), request.headers(), request.body())));
        assertEquals(List.of("put", "written", "consistency"), routesOf(() -> verified.put(key, "3")));
    }

    @Test
    void aFalseConsistencyProofInTheAnswerProvesNothing() {
        Key key = Key.of("t", "unconnected");
        verified.put(key, "1");
        front.doing((request, self) -> {
            Front.Reply reply = self.passOn(request);
            return reply.withText(reply.text().replaceAll("(?<=\"proof\":\\[\").{8}", "AAAAAAAA"));
        });
        OutcomeUnknownException unknown = assertThrows(OutcomeUnknownException.class, () -> verified.put(key, "2"));
        assertEquals(LedgerConflictException.class, unknown.getCause().getClass());
    }

    @Test
    void writesThatOvertakeEachOtherNeedNoFurtherRequest() {
        Key key = Key.of("t", "overtaken");
        verified.put(key, "first");
        for (boolean onTheWayBack : List.of(false, true)) {
            front.doing((request, self) -> {
                beHonest();
                Front.Reply early = onTheWayBack ? self.passOn(request) : null;
                verified.put(key, "fast");
                return onTheWayBack ? early : self.passOn(request);
            });
            assertEquals(List.of("put", "put"), routesOf(() -> verified.put(key, "slow")));
        }
    }

    @Test
    void evidenceWithoutTrustedSignaturesIsFetchedAgainFromAllMembers() {
        Key key = Key.of("t", "unsigned");
        front.doing((request, self) -> {
            Front.Reply reply = self.passOn(request);
            return request.path().contains("_signatures=1")
                    ? reply.withText(reply.text().replace("— ", "— x"))
                    : reply;
        });
        verified.put(key, "1");
        assertEquals(List.of("put"), routesOf(() -> verified.put(key, "2")));
        assertTrue(front.requests.get(0).path().contains("_signatures=64"));
    }

    @Test
    @Tag("gate")
    void writesNameTheirEndUser() {
        Key key = Key.of("t", "invoice");
        Author bob = Author.onBehalfOf("bob", null);
        client.write(new Batch().put(key, "1").onBehalfOf("ann", "T-17"));
        verified.write(new Batch().delete(key).onBehalfOf("ann", null));
        boolean unused = client.transact(bob, tx -> {
            tx.put(key, "2");
            return true;
        });
        ProvedCommit last = verified.transact(bob, tx -> tx.put(key, "3")).orElseThrow();
        long erasure = client.erase(key, last.entries().get(0).sequence(), "asked", bob);

        List<String> authors = new ArrayList<>();
        verified.history(key).forEach(revision -> authors.add(revision.author()));
        assertEquals(List.of("/ann#T-17", "/ann", "/bob", "/bob"), authors);
        assertEquals("/bob", client.receipt(erasure).entry().author());
        List<String> found = new ArrayList<>();
        verified.diff(
                null,
                AsOf.NOW,
                DiffQuery.of(TableName.of("t")).by("ann"),
                change -> found.add(new String(change.key(), UTF_8)));
        assertEquals(List.of("invoice"), found);
    }

    @Test
    void aWriteWithAnotherEndUserIsNotProved() {
        Key key = Key.of("t", "framed");
        for (List<String> lie : List.of(
                List.of("\"ann\"", "\"eve\""),
                List.of("T-17", "T-18"),
                List.of(",?\"(on_behalf_of|reference)\":\"[^\"]*\"", ""))) {
            front.doing((request, self) -> {
                String body = new String(request.body(), UTF_8)
                        .replaceAll(lie.get(0), lie.get(1))
                        .replace("{,", "{");
                return self.passOn(
                        new Front.Request(request.method(), request.path(), request.headers(), body.getBytes(UTF_8)));
            });
            for (Runnable write : List.<Runnable>of(
                    () -> verified.write(new Batch().put(key, "v").onBehalfOf("ann", "T-17")),
                    () -> verified.transact(Author.onBehalfOf("ann", "T-17"), tx -> tx.put(key, "v")))) {
                String why = assertThrows(OutcomeUnknownException.class, write::run)
                        .getCause()
                        .getMessage();
                assertTrue(why.contains("another end user or reference"), why);
            }
        }
    }

    @Test
    void aDroppedWriteIsNotProvedByAnEqualEarlierOne() {
        Key key = Key.of("t", "dropped");
        Front.Reply[] earlier = new Front.Reply[1];
        front.doing((request, self) -> !request.path().startsWith("/api/v1/put")
                ? self.passOn(request)
                : earlier[0] == null ? (earlier[0] = self.passOn(request)) : earlier[0]);
        verified.put(key, "v");
        OutcomeUnknownException unknown = assertThrows(OutcomeUnknownException.class, () -> verified.put(key, "v"));
        assertEquals(UnprovedException.class, unknown.getCause().getClass());
    }

    @Test
    void aPointInTimeReadIsVerifiedAgainstTheRequestedPoint() {
        Key key = Key.of("t", "price");
        ProvedCommit.Place first = verified.put(key, "10").entries().get(0);
        verified.put(key, "99");
        AsOf then = AsOf.time(Instant.EPOCH.plus(first.timestamp(), ChronoUnit.MICROS));
        for (AsOf past : List.of(AsOf.height(first.height()), then)) {
            assertEquals(List.of("10"), values(verified.get(key, past)));
            assertEquals(List.of("10"), values(verified.history(key, past)));
            assertEquals(List.of("10"), values(client.proved().answer(question(key), past)));
        }
        assertEquals(Set.of(Caveat.NEWEST), verified.get(key, then).verdict().unproved());
        for (AsOf missing : List.of(AsOf.height(9999), AsOf.time(Instant.now().plusSeconds(3600)))) {
            assertTrue(assertThrows(RefusedException.class, () -> verified.get(key, missing))
                    .isMissingMoment());
        }
        front.doing((request, self) -> self.passOn(new Front.Request(
                request.method(), request.path().replaceFirst("&at=\\d+", ""), request.headers(), request.body())));
        assertThrows(UnprovedException.class, () -> verified.get(key, AsOf.height(first.height())));
    }

    @Test
    void theAnswerAboutAnotherKeyIsRefusedWithItsEvidence() {
        client.put(Key.of("abc"), "v");
        front.doing((request, self) -> self.passOn(new Front.Request(
                request.method(), request.path().replace("/eHl6", "/YWJj"), request.headers(), request.body())));
        String evidence = assertThrows(UnprovedException.class, () -> client.getVerified(Key.of("xyz")))
                .evidence();
        assertTrue(evidence.contains("\"key\":\"YWJj\""), evidence);
        assertThrows(MalformedAnswerException.class, () -> client.get(Key.of("xyz")));
    }

    private static StateQuestion question(Key key) {
        return StateQuestion.key(TableName.of(key.table()), key.bytes());
    }

    @Test
    void onlyAReceiptMakesAMissingValueErased() {
        Key key = Key.of("t", "secret");
        long erasure = client.erase(key, verified.put(key, "v").entries().get(0).sequence(), "asked");
        ProvedRevision erased = verified.get(key).first().orElseThrow();
        assertEquals(erasure, erased.erasureSequence());
        assertEquals(State.ERASED, client.proved().get(key).orElseThrow().state());
        assertEquals(
                State.ERASED,
                assertThrows(UnprovedException.class, () -> client.getVerified(key))
                        .state());
        front.doing((request, self) ->
                request.path().contains("_erasures") ? Front.Reply.problem(404, "NotFound", "") : self.passOn(request));
        assertEquals(
                State.WITHHELD,
                assertThrows(UnprovedException.class, () -> verified.get(key)).state());
        assertThrows(UnprovedException.class, () -> client.proved().answer(question(key), AsOf.NOW));
        assertTrue(verified.scan("t", "secret").verdict().unproved().contains(Caveat.WITHHELD_VALUES));
    }
}
