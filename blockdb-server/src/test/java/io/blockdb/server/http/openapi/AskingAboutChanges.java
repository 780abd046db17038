package io.blockdb.server.http.openapi;

import static io.blockdb.testing.Await.await;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.base.TimeText;
import io.blockdb.server.http.fixtures.RunningServer.Answer;
import io.blockdb.service.Bookkeeping;
import java.io.IOException;
import java.time.Instant;

/** Asks for lists of changes with changed fields, changed arrays, and values that a condition cannot compare. */
record AskingAboutChanges(Asking asking) {
    void everything() throws IOException {
        asking.request("createTable")
                .body("{\"name\":\"books\",\"policy\":\"versioned\"}")
                .expect(201);
        String put = "{\"table\":\"books\",\"key\":\"k\",\"value\":\"{\\\"n\\\":1}\"}";
        Answer first = asking.request("put").body(put).expect(201);
        asking.request("put").body(put.replace('1', '2')).expect(201);
        asking.request("diff")
                .with("table", "books")
                .with("from", first.field("height"))
                .expect(200);
        asking.request("put").body(put.replace("1", "true")).expect(201);
        asking.request("diff").with("table", "books").with("where", "n > 0").expect(200);
        Answer totals = asking.request("diff")
                .with("table", "books")
                .with("kind", "changed")
                .with("sum", "n")
                .expect(200);
        assertEquals("net effect of matching and other changes", totals.field("totals_scope"));
        asking.request("activity").with("where", "n > 0").with("limit", 2).expect(200);
        asking.request("createTable")
                .body("{\"name\":\"shop_position\",\"policy\":\"versioned\"}")
                .expect(201);
        asking.request("put")
                .body("{\"table\":\"shop_position\",\"key\":\"table/shop.bills\",\"value\":\"{}\"}")
                .expect(201);
        asking.request("put").body(put.replace("books", "shop.bills")).expect(201);
        asking.request("history").with("key", "k").with("table", "shop.bills").expect(200);
        asking.request("diff").with("table", "shop.bills").expect(200);
        asking.request("activity").with("table", "shop.bills").expect(200);
        String past = Instant.now().toString();
        asking.request("get")
                .with("key", "k")
                .with("table", "shop.bills")
                .with("at", past)
                .expect(200);
        asking.request("scan").with("table", "shop.bills").with("at", past).expect(200);
        asking.request("find").with("table", "shop.bills").with("at", past).expect(200);
        asking.request("lookup").with("table", "shop.bills").with("at", past).expect(200);
        asking.request("get")
                .with("table", "shop.bills")
                .with("key", "lost")
                .with("at", past)
                .expect(404);
        String visits = "{\"name\":\"visits\",\"erasable\":true,%s}";
        asking.request("createTable")
                .body(visits.formatted("\"erase_after\":\"90d\""))
                .expect(201);
        asking.request("createTable")
                .body(visits.formatted("\"keep\":\"1y\",\"erase_after\":\"2y\""))
                .expect(200);
        asking.request("breaks").with("table", "shop.bills").with("key", "k").expect(200);
        byte[] tagged = Bookkeeping.tag(Bookkeeping.SOURCE_KEY.getBytes(UTF_8), null, "{\"n\":1}".getBytes(UTF_8));
        asking.request("put")
                .body("{\"table\":\"shop_position\",\"key\":\"source\",\"value\":\"%s\"}"
                        .formatted(new String(tagged, UTF_8).replace("\"", "\\\"")))
                .expect(201);
        asking.request("activity").with("hide_bookkeeping", true).expect(200);
        Answer list = asking.request("put").body(put.replace("1", "[1,2]")).expect(201);
        asking.request("put").body(put.replace("1", "[2,3]")).expect(201);
        asking.request("diff")
                .with("table", "books")
                .with("from", list.field("height"))
                .expect(200);
        expiredSince();
    }

    private void expiredSince() throws IOException {
        Answer put = asking.request("put")
                .body("{\"table\":\"books\",\"key\":\"short\",\"value\":\"{}\",\"ttl_seconds\":3}")
                .expect(201);
        String past = TimeText.of(Long.parseLong(put.field("timestamp")));
        await(
                () -> asking.request("lookup")
                        .with("table", "books")
                        .with("at", past)
                        .body("[\"short\"]")
                        .expect(200),
                answer -> answer.body().contains("have expired"));
        asking.request("scan").with("table", "books").with("at", past).expect(200);
        asking.request("find").with("table", "books").with("at", past).expect(200);
        asking.request("get")
                .with("table", "books")
                .with("key", "short")
                .with("at", past)
                .expect(404);
    }
}
