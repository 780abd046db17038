package io.blockdb.server.http.openapi;

import io.blockdb.server.http.fixtures.ShardedServers;
import io.blockdb.server.http.shards.ShardReportsTest;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/** Provokes the answers and fields of the API description that need shards. */
final class AskingWithShards {
    private final Asking asking;

    AskingWithShards(Asking asking) {
        this.asking = asking;
    }

    private Asking.Request ask(String id) {
        return asking.request(id);
    }

    void everything(Path directory) throws Exception {
        try (ShardedServers cluster = new ShardedServers(
                directory,
                2,
                Map.of("database.backup_dir", directory.resolve("backups").toString()))) {
            asking.of(cluster.member(0).port(), null);
            ask("createTable").body("{\"name\":\"t\",\"erasable\":true}").expect(201);
            String key = cluster.key("t", "k", 1);
            ask("batch")
                    .body(ShardReportsTest.batch(List.of(cluster.key("t", "k", 0), key)))
                    .expect(201);
            ask("watch").with("table", "t").with("from", 0).expectEvents(key);
            ask("backup").expect(200);
            ask("erase").body(ShardReportsTest.erasure(key)).expect(200);
            ask("scan").with("at", ask("scan").expect(200).field("cut")).expect(200);
            for (String id :
                    List.of("find", "listTables", "listHolds", "erasures", "health", "stats", "clusterStatus")) {
                ask(id).expect(200);
            }
            ask("metrics").header("Accept: application/json").expect(200);
            ShardReportsTest.flipBit(cluster.directory(0), 1);
            ask("verify").body("{}").expect(200);
        }
    }
}
