package io.blockdb.server.grpc;

import static io.blockdb.server.grpc.GrpcClient.get;
import static io.blockdb.server.grpc.GrpcClient.put;
import static io.blockdb.server.grpc.GrpcClient.refusal;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.format.Break;
import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.v1.FindRequest;
import io.blockdb.v1.FindResponse;
import io.blockdb.v1.GetResponse;
import io.blockdb.v1.ReadOptions;
import io.blockdb.v1.ScanRequest;
import io.blockdb.v1.ScanResponse;
import io.grpc.Status.Code;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Over HTTP and gRPC, the state of a time after a restore comes with the warning of that break. */
@Tag("gate")
final class PastStateBreaksTest {
    private static final String WARNING = "the ledger was restored from a backup";

    @Test
    void everyReadOfAPastTimeWarns(@TempDir Path directory) throws IOException {
        try (BlockDb db = BlockDb.open(directory, Options.defaults())) {
            db.shard()
                    .breaks()
                    .add(List.of(
                            new Break(Break.Kind.RESTORED, 1, 1, db.snapshot().timeMicros(), "", "", "")));
        }
        try (RunningServer server = new RunningServer(directory, Map.of());
                GrpcClient client = new GrpcClient(server.port())) {
            client.call(put("", "k", "{}"));
            String past = Instant.now().toString();
            for (String route : List.of("get/k", "get/lost", "scan", "find")) {
                assertWarns(server.get("/api/v1/" + route + "?at=" + past).body());
                assertFalse(server.get("/api/v1/" + route).body().contains(WARNING), route);
            }
            assertEquals("1", server.get("/api/v1/get/k?raw=true&at=" + past).header("X-BlockDB-Breaks"));
            assertWarns(server.post("/api/v1/lookup?at=" + past, "[\"lost\"]").body());
            ReadOptions at = ReadOptions.newBuilder().setAt(past).build();
            assertWarns(client.call(get("", "k").setOptions(at), GetResponse.parser())
                    .getBreaks(0));
            assertWarns(refusal(
                            Code.NOT_FOUND, () -> client.call(get("", "lost").setOptions(at)))
                    .getMessage());
            assertWarns(client.call(ScanRequest.newBuilder().setOptions(at), ScanResponse.parser())
                    .getBreaks(0));
            assertWarns(client.call(FindRequest.newBuilder().setOptions(at), FindResponse.parser())
                    .getBreaks(0));
        }
    }

    private static void assertWarns(String answer) {
        assertTrue(answer.contains(WARNING), answer);
    }
}
