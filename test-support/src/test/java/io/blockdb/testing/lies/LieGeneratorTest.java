package io.blockdb.testing.lies;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.testing.Seed;
import io.blockdb.testing.lies.LieGenerator.Means;
import io.blockdb.testing.lies.RoundTrip.Reply;
import io.blockdb.testing.lies.RoundTrip.Request;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

/** A lie that changed nothing would let every verifier pass. */
class LieGeneratorTest {
    private static final Request ASKED = new Request("GET", "/api/v1/get/a?at=5", Map.of(), "");
    private static final String SIGNED = "\"note\":\"n\\n\\n\u00e2\u0080\u0094 key ";

    private static Reply ok(String body) {
        return new Reply(200, Map.of(), body);
    }

    private static List<Lie> liesAbout(Responder honest, Responder fork, int times) throws IOException {
        try (LyingProxy proxy = new LyingProxy(honest)) {
            List<RoundTrip> recorded = proxy.answerWith(honest);
            Responder client = Responder.at(Integer.parseInt(proxy.url().replaceFirst(".*:", "")));
            for (int i = 0; i < times; i++) {
                assertEquals(honest.answer(ASKED), client.answer(ASKED));
            }
            return LieGenerator.of(
                    recorded, honest, new Means(Map.of("fork", fork), Map.of("a", List.of("b")), List.of()));
        }
    }

    private static void assertTold(List<Lie> lies, String... bodies) throws IOException {
        List<String> told = new ArrayList<>();
        for (Lie lie : lies) {
            told.add(lie.teller().get().answer(ASKED).body());
        }
        for (String body : bodies) {
            assertTrue(told.contains(body.replace('\'', '"')), body);
        }
    }

    @Test
    void fieldsAndRows() throws IOException {
        assertTold(
                liesAbout(
                        request -> ok("{\"v\":\"x,]\",\"rows\":[1,2]}"),
                        request -> ok("{\"v\":\"y\",\"rows\":[7]}"),
                        1),
                "{'rows':[1,2]}",
                "{'v':null,'rows':[1,2]}",
                "{'v':null,'rows':null}",
                "{'v':'y','rows':[1,2]}",
                "{'v':'x,]','rows':[1,3]}",
                "{'v':'x,]','rows':[2]}",
                "{'v':'x,]','rows':[1,1,2]}",
                "{'v':'x,]','rows':[2,1]}",
                "{'v':'x,]','rows':[1,2,7]}");
    }

    @Test
    void otherQuestions() throws IOException {
        assertTold(
                liesAbout(request -> ok(request.target()), request -> ok(""), 1),
                "/api/v1/get/b?at=5",
                "/api/v1/get/a?at=4",
                "/api/v1/get/a");
    }

    @Test
    void anotherHistoryWithTrueParts() throws IOException {
        assertTold(
                liesAbout(
                        request -> ok("{\"v\":1,\"hash\":1," + SIGNED + "true\\n\"}"),
                        request -> ok("{\"v\":8,\"hash\":8," + SIGNED + "false\\n\"}"),
                        1),
                "{'v':8,'hash':8," + SIGNED + "false\\n'}",
                "{'v':1,'hash':1," + SIGNED + "false\\n'}",
                "{'v':8,'hash':8," + SIGNED + "true\\n'}");
    }

    @Test
    void aRepeatedRequestMayGetALieOnlyTheSecondTime() throws IOException {
        Responder lie = liesAbout(request -> ok("true"), request -> ok("false"), 2).stream()
                .filter(each -> each.name().endsWith("(from request 2 on): fork answers"))
                .findAny()
                .orElseThrow()
                .teller()
                .get();
        assertEquals("true", lie.answer(ASKED).body());
        assertEquals("false", lie.answer(ASKED).body());
    }

    @Test
    void anotherAnswerWithoutItsReceipts() throws IOException {
        Responder honest = request -> ok("{\"at\":" + request.target().replaceAll(".*=|^\\D*1\\D*$", "0")
                + ",\"block\":{\"block_path\":[]},\"headers\":[{\"block_path\":[]},{\"block_path\":[]}]}");
        assertTold(liesAbout(honest, request -> ok(""), 1), "{'at':04,'block':null,'headers':[]}");
    }

    @Test
    void thePastAnswersOnlyReads() throws IOException {
        Request write = new Request("POST", "/api/v1/put", Map.of(), "");
        List<RoundTrip> earlier = List.of(new RoundTrip(write, ok("then")), new RoundTrip(ASKED, ok("then")));
        Responder lie = LieGenerator.fromThePast(earlier, request -> ok("now"))
                .get(0)
                .teller()
                .get();
        assertEquals("now", lie.answer(write).body());
        assertEquals("then", lie.answer(ASKED).body());
    }

    @Test
    void anAnswerIsFetchedOnceUntilTheLedgerGrows() throws IOException {
        AtomicInteger fetched = new AtomicInteger();
        AtomicInteger blocks = new AtomicInteger();
        AnswerCache cache = new AnswerCache(
                request -> ok(
                        request.target().endsWith("/checkpoints")
                                ? blocks.toString()
                                : request.target().endsWith("/grows")
                                        ? "" + blocks.incrementAndGet()
                                        : "" + fetched.incrementAndGet()),
                Map.of());
        cache.hasGrown();
        Reply kept = cache.answer(ASKED);
        assertEquals(kept, cache.answer(ASKED));
        assertNotEquals(kept, cache.answer(new Request("GET", ASKED.target(), Map.of("authorization", "x"), "")));
        assertEquals(kept, cache.answer(ASKED));
        cache.answer(ASKED.withTarget("/api/v1/grows"));
        Reply newer = cache.answer(ASKED);
        assertNotEquals(kept, newer);
        blocks.incrementAndGet();
        assertTrue(cache.hasGrown());
        assertNotEquals(newer, cache.answer(ASKED));
    }

    @Test
    void aShapeKeepsTheRouteTheFieldAndTheChange() {
        String lie = "GET /api/v1/history/a?table=t&at=* (from request 2 on): /rows/0/path row 1 dropped";
        assertEquals(shape(lie), shape(lie.replace("/a?table=t", "/b?table=u")));
        assertEquals(shape(lie), shape(lie.replace("/0/", "/7/").replace("request 2", "request 3")));
        Map.of(
                        "history", "get",
                        "at=*", "at=noon",
                        " (from request 2 on)", "",
                        "path", "salts",
                        "row 1", "row 2",
                        "dropped", "doubled")
                .forEach((one, other) -> assertNotEquals(shape(lie), shape(lie.replace(one, other))));
    }

    private static String shape(String name) {
        return new Lie(Lie.Kind.ROW, name, () -> request -> ok("")).shape();
    }

    @Test
    void onlyTheSameAnswersToAllRequestsHaveAKnownOutcome() throws IOException {
        Request second = ASKED.withTarget("/api/v1/get/b");
        OutcomeCache<String> outcomes = new OutcomeCache<>();
        outcomes.add(List.of(new RoundTrip(ASKED, ok("1")), new RoundTrip(second, ok("1"))), "passed");
        outcomes.add(List.of(new RoundTrip(ASKED, ok("1"))), "ended early");
        outcomes.add(List.of(new RoundTrip(ASKED, ok("2"))), "refused");
        outcomes.add(
                List.of(new RoundTrip(ASKED, ok("3")), new RoundTrip(new Request("POST", "/", Map.of(), ""), ok("3"))),
                "wrote");
        assertEquals("passed", outcomes.find(request -> ok("1")));
        assertEquals("refused", outcomes.find(request -> ok("2")));
        assertNull(outcomes.find(request -> ok("3")));
        assertNull(outcomes.find(request -> ok(request.equals(second) ? "2" : "1")));
        assertNull(outcomes.find(request -> new Reply(404, Map.of(), "1")));
    }

    @Test
    void aSmallSampleHasEveryKind() throws IOException {
        List<Lie> all = liesAbout(
                request -> ok("{\"rows\":[" + request.target().length() + "]," + SIGNED + "true\\n\"}"),
                request -> ok("{}"),
                1);
        int kinds = (int) all.stream().map(Lie::kind).distinct().count();
        assertEquals(8, kinds);
        assertEquals(
                kinds,
                Lie.sample(all, kinds, Seed.random()).stream()
                        .map(Lie::kind)
                        .distinct()
                        .count());
        assertEquals(
                all.size(), Lie.sample(all, Integer.MAX_VALUE, Seed.random()).size());
    }
}
