package io.blockdb.server.http.shards;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.server.http.fixtures.RunningServer.Answer;
import io.blockdb.server.http.fixtures.ShardedServers;
import io.blockdb.server.http.fixtures.WatchStream;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The live feed of a cluster with shards, over HTTP. */
@Timeout(400)
@Tag("gate")
class ShardWatchTest {
    private static final int SHARDS = 4;
    private static final String WATCH = "/api/v1/watch";

    @TempDir
    private Path directory;

    private static Answer next(WatchStream stream) throws IOException {
        return new Answer(200, "", String.valueOf(stream.next()));
    }

    /** Writes one key to each shard in one transaction. Returns the keys by ledger. */
    private static Map<String, String> write(ShardedServers cluster, String prefix) throws Exception {
        Map<String, String> keys = new HashMap<>();
        List<String> puts = new ArrayList<>();
        for (int shard = 0; shard < SHARDS; shard++) {
            String key = cluster.key("default", prefix, shard);
            keys.put(cluster.layout().ledger(shard).toString(), key);
            puts.add("{\"type\":\"put\",\"key\":\"" + key + "\",\"value\":\"v\"}");
        }
        await(
                "the batch is written",
                () -> cluster.member(0)
                                .post("/api/v1/batch", "{\"operations\":" + puts + "}")
                                .status()
                        < 300);
        return keys;
    }

    private static Map<String, String> read(WatchStream stream) throws IOException {
        Map<String, String> keys = new HashMap<>();
        for (int shard = 0; shard < SHARDS; shard++) {
            Answer event = next(stream);
            keys.put(event.field("ledger_id"), event.field("key"));
        }
        return keys;
    }

    @Test
    void theQuerySelectsTheLedgers() throws Exception {
        try (ShardedServers cluster = new ShardedServers(directory, SHARDS, Map.of())) {
            RunningServer server = cluster.member(0);
            String first = cluster.layout().ledger(0).toString();
            String ledger = cluster.layout().ledger(2).toString();
            String key = cluster.key("default", "a", 2);
            try (WatchStream subscribed = new WatchStream(server, "/default/subscribe/" + key, null);
                    WatchStream one = new WatchStream(server, WATCH + "?from=1&ledger=" + ledger, null);
                    WatchStream parts =
                            new WatchStream(server, WATCH + "?table=_parts&values=true&ledger=" + ledger, null);
                    WatchStream system = new WatchStream(server, WATCH + "?table=_shards&from=0", null)) {
                write(cluster, "a");
                assertEquals("v", next(subscribed).field("value"));
                assertTrue(String.valueOf(subscribed.lastId).startsWith(ledger));
                assertEquals(key, next(one).field("key"));
                Answer part = next(parts);
                assertEquals("_parts", part.field("table"));
                assertFalse(part.body().contains("\"value\""), part::body);
                assertEquals(first, next(system).field("ledger_id"));
                assertTrue(String.valueOf(system.lastId).startsWith(first));
                assertEquals(
                        409, server.get(WATCH, "Last-Event-ID: " + one.lastId).status());
            }
            assertEquals(400, server.get(WATCH + "?from=1").status());
            assertEquals(
                    400, server.get(WATCH + "?key=" + key + "&ledger=" + first).status());
            assertEquals(404, server.get(WATCH + "?ledger=other").status());
            assertEquals(409, server.get(WATCH + "?from=9999&key=" + key).status());
        }
    }

    @Test
    @Tag("full")
    void streamsAndIdsSurviveMoves() throws Exception {
        try (ShardedServers cluster = new ShardedServers(directory, SHARDS, Map.of());
                WatchStream open = new WatchStream(cluster.member(0), WATCH, null)) {
            assertEquals(write(cluster, "before"), read(open));
            String id = open.lastId;
            cluster.growTo(4);
            assertFalse(IntStream.range(0, SHARDS).allMatch(shard -> cluster.holds(0, shard)));
            Map<String, String> missed = write(cluster, "after");
            assertEquals(missed, read(open));
            for (int member = 0; member < 4; member++) {
                try (WatchStream resumed = new WatchStream(cluster.member(member), WATCH, id)) {
                    assertEquals(missed, read(resumed));
                    id = resumed.lastId;
                    missed = write(cluster, "live" + member);
                    assertEquals(missed, read(resumed));
                    assertEquals(missed, read(open));
                }
            }
        }
    }
}
