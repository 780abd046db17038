package io.blockdb.server.http.routes;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.server.http.fixtures.JsonTree;
import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.server.http.fixtures.RunningServer.Answer;
import io.blockdb.server.http.fixtures.ShardedServers;
import io.blockdb.testing.Directories;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The routes that erase the revisions of a record, and that list erasures in pages. */
@Timeout(180)
@Tag("gate")
public class ErasureRoutesTest {
    @TempDir
    private Path root;

    private static Answer post(RunningServer server, int status, String route, String json) throws IOException {
        Answer answer = server.post("/api/v1/" + route, json.replace('\'', '"'));
        assertEquals(status, answer.status(), answer::toString);
        return answer;
    }

    private static Answer erase(RunningServer server, int status, String key, String revisions) throws IOException {
        return post(
                server,
                status,
                "erase/revisions",
                "{'table':'t','key':'%s','revisions':'%s','reason':'asked'}".formatted(key, revisions));
    }

    private static Map<String, @Nullable Object> list(RunningServer server, String query) throws IOException {
        Answer answer = server.get("/api/v1/erasures?" + query);
        assertEquals(200, answer.status(), answer::toString);
        return JsonTree.object(JsonTree.parse(answer.body()));
    }

    private static List<@Nullable Object> inPages(RunningServer server, String query, int limit) throws IOException {
        List<@Nullable Object> all = new ArrayList<>();
        Map<String, @Nullable Object> page = list(server, query);
        while (true) {
            assertTrue(JsonTree.array(page.get("erasures")).size() <= limit, page::toString);
            all.addAll(JsonTree.array(page.get("erasures")));
            assertTrue(page.containsKey("cursor"));
            if (page.get("cursor") == null) {
                return all;
            }
            page = list(server, query + "&cursor=" + page.get("cursor"));
        }
    }

    /** The keys of all erasures, read one at a time. */
    public static List<String> keysOneByOne(RunningServer server) throws IOException {
        return inPages(server, "limit=1", 1).stream()
                .map(each -> String.valueOf(JsonTree.object(each).get("key")))
                .toList();
    }

    @Test
    void oneLedgerErasesAllOrNothingAndHasPages() throws Exception {
        try (RunningServer server = new RunningServer(root, Map.of("limits.page_entries", "3"))) {
            post(server, 201, "tables", "{'name':'t','policy':'versioned','erasable':true}");
            for (int i = 0; i < 8; i++) {
                post(server, 201, "put", "{'table':'t','key':'k','value':'secret'}");
            }
            erase(server, 400, "k", "newest");
            post(server, 400, "erase/revisions", "{'table':'t','key':'k','reason':'asked'}");
            post(
                    server,
                    400,
                    "erase/revisions",
                    "{'table':'t','key':'k','revisions':'all','reason':'','sequence_number':3}");
            erase(server, 404, "other", "all");
            post(server, 201, "holds", "{'name':'case','table':'t','reason':'court order'}");
            assertEquals("RETAINED", erase(server, 409, "k", "all").field("reason"));
            post(server, 200, "holds/case/release", "{}");
            assertEquals(List.of(), list(server, "").get("erasures"));

            Answer older = erase(server, 200, "k", "older");
            assertEquals(List.of("7", "1"), List.of(older.field("erased"), older.field("remaining")));
            assertEquals("secret", server.get("/api/v1/get/k?table=t").field("value"));
            assertEquals("1", erase(server, 200, "k", "all").field("erased"));
            assertEquals("true", erase(server, 200, "k", "all").field("existing"));

            Map<String, @Nullable Object> whole = list(server, "");
            assertEquals(Set.of("success", "erasures"), whole.keySet());
            assertEquals(8, JsonTree.array(whole.get("erasures")).size());
            assertEquals(whole.get("erasures"), inPages(server, "limit=2", 2));
            assertEquals(whole.get("erasures"), inPages(server, "limit=1000", 3));
            assertEquals(List.of(), inPages(server, "limit=2&pending=true", 2));
            String ofHistory = server.get("/api/v1/history/k?table=t&limit=1").field("cursor");
            for (String bad : List.of("limit=0", "limit=1001", "cursor=x", "cursor=" + ofHistory)) {
                assertEquals(400, server.get("/api/v1/erasures?" + bad).status(), bad);
            }
        }
        assertEquals(List.of(), Directories.filesWith(root, "secret"));
    }

    @Test
    void shardsAlsoEraseTheCopiesOfTransactionsAndShareThePages() throws Exception {
        try (ShardedServers cluster = new ShardedServers(root, 3, Map.of())) {
            RunningServer server = cluster.member(0);
            List<String> keys = List.of(cluster.key("t", "k", 0), cluster.key("t", "k", 2));
            post(server, 201, "tables", "{'name':'t','policy':'versioned','erasable':true}");
            String batch = "{'table':'t','operations':[{'key':'%s','value':'secret'},{'key':'%s','value':'secret'}]}"
                    .formatted(keys.get(0), keys.get(1));
            for (int i = 0; i < 4; i++) {
                post(server, 201, "batch", batch);
            }
            for (String key : keys) {
                Answer all = erase(server, 200, key, "all");
                assertEquals(List.of("4", "0"), List.of(all.field("erased"), all.field("remaining")));
                await(
                        "it is gone",
                        () -> erase(server, 200, key, "all")
                                .field("erased_everywhere")
                                .equals("true"));
                // Its erasure, and that of its copy, are now part of a larger batch.
                String oldest = server.get("/api/v1/history/" + key + "?table=t&limit=1")
                        .field("sequence_number");
                String one = "{'table':'t','key':'%s','sequence_number':%s,'reason':'again'}".formatted(key, oldest);
                assertEquals("true", post(server, 200, "erase", one).field("existing"));
            }

            Object whole = list(server, "").get("erasures");
            assertTrue(JsonTree.array(whole).size() > 8, "the list also has the copies");
            for (int limit : new int[] {1, 4, 5}) {
                assertEquals(whole, inPages(server, "limit=" + limit, limit));
            }
            assertEquals(whole, list(server, "limit=1000").get("erasures"));
            String last = "ledger=" + cluster.layout().ledger(2);
            assertEquals(list(server, last).get("erasures"), inPages(server, last + "&limit=3", 3));
            Object inLastShard =
                    list(server, "limit=" + (JsonTree.array(whole).size() - 1)).get("cursor");
            String first = "/api/v1/erasures?ledger=" + cluster.layout().ledger(0);
            assertEquals(400, server.get(first + "&cursor=" + inLastShard).status());
        }
        assertEquals(List.of(), Directories.filesWith(root, "secret"));
    }
}
