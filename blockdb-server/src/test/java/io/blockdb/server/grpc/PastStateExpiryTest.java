package io.blockdb.server.grpc;

import static io.blockdb.server.grpc.GrpcClient.get;
import static io.blockdb.server.grpc.GrpcClient.put;
import static io.blockdb.server.grpc.GrpcClient.refusal;
import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TimeText;
import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.testing.Ports;
import io.blockdb.v1.FindRequest;
import io.blockdb.v1.FindResponse;
import io.blockdb.v1.ReadOptions;
import io.blockdb.v1.ScanRequest;
import io.blockdb.v1.ScanResponse;
import io.grpc.Status.Code;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Over HTTP and gRPC, a read of a past time says that it leaves out the records that have expired since. */
@Tag("gate")
final class PastStateExpiryTest {
    private static final String TABLE = "sessions";
    private static final String ADVICE = "since_expired includes";
    private static final String OF_KEY = "The record existed then, but has expired since: " + ADVICE + " it.";
    private static final String OF_LIST =
            "Some records have expired since then, and are left out: " + ADVICE + " them.";

    @ParameterizedTest
    @ValueSource(ints = {1, 2})
    void onlyAReadThatLeavesOutARecordWarns(int shards, @TempDir Path directory) throws Exception {
        Map<String, String> settings =
                Map.of("cluster.shards", "" + shards, "server.port", "" + Ports.reserveForMember());
        try (RunningServer server = new RunningServer(directory, settings);
                GrpcClient client = new GrpcClient(server.port())) {
            await(() -> server.get("/health/ready").status(), status -> status == 200);
            server.post("/api/v1/tables", "{\"name\":\"sessions\",\"policy\":\"versioned\"}");
            client.call(put(TABLE, "lasting", "{}"));
            String written = server.post(
                            "/api/v1/put",
                            "{\"table\":\"sessions\",\"key\":\"short\",\"value\":\"{}\",\"ttl_seconds\":5}")
                    .field("timestamp");
            String past = TimeText.of(Long.parseLong(written));
            await(() -> server.get("/api/v1/get/short?table=sessions").status(), status -> status == 404);
            checkHttp(server, "table=sessions&at=" + past);
            checkGrpc(client, ReadOptions.newBuilder().setAt(past).build());
        }
    }

    private static void checkHttp(RunningServer server, String query) throws Exception {
        assertContains(OF_KEY, server.get("/api/v1/get/short?" + query).body());
        for (String route : List.of("scan?", "scan?count=true&", "find?", "find?count=true&")) {
            assertContains(OF_LIST, server.get("/api/v1/" + route + query).body());
        }
        for (String route : List.of("get/short", "scan", "find")) {
            String advised = server.get("/api/v1/" + route + "?since_expired=true&" + query)
                    .body();
            assertContains("\"short\"", advised);
            assertFalse(advised.contains(ADVICE), advised);
        }
        String lookup = "/api/v1/lookup?" + query;
        assertContains(OF_LIST, server.post(lookup, "[\"never\",\"short\"]").body());
        assertContains(
                "\"short\"",
                server.post(lookup + "&since_expired=true", "[\"short\"]").body());
        assertFalse(server.post(lookup, "[\"never\",\"lasting\"]").body().contains(ADVICE));
        for (String route : List.of("get/never?", "scan?prefix=last&", "scan?expired=true&")) {
            String whole = server.get("/api/v1/" + route + query).body();
            assertContains(route.startsWith("get") ? "not found" : "\"lasting\"", whole);
            assertFalse(whole.contains(ADVICE), whole);
        }
    }

    private static void checkGrpc(GrpcClient client, ReadOptions at) throws Exception {
        assertContains(
                OF_KEY,
                refusal(Code.NOT_FOUND, () -> client.call(get(TABLE, "short").setOptions(at)))
                        .getMessage());
        FindRequest.Builder find = FindRequest.newBuilder().setTable(TABLE).setOptions(at);
        assertEquals(List.of(OF_LIST), client.call(find, FindResponse.parser()).getWarningsList());
        ScanRequest.Builder scan = ScanRequest.newBuilder().setTable(TABLE).setOptions(at);
        assertEquals(List.of(OF_LIST), client.call(scan, ScanResponse.parser()).getWarningsList());
        assertEquals(
                List.of(),
                client.call(scan.setExpired(true), ScanResponse.parser()).getWarningsList());
    }

    private static void assertContains(String expected, String answer) {
        assertTrue(answer.contains(expected), answer);
    }
}
