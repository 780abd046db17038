package io.blockdb.server.grpc;

import static io.blockdb.server.grpc.GrpcClient.get;
import static io.blockdb.server.grpc.GrpcClient.put;
import static io.blockdb.server.grpc.GrpcClient.refusal;
import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.google.protobuf.ByteString;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import io.blockdb.server.grpc.GrpcClient.Exchange;
import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.StoreException;
import io.blockdb.v1.BatchResponse;
import io.blockdb.v1.BlockDbProto;
import io.blockdb.v1.CreateTableRequest;
import io.blockdb.v1.Entry;
import io.blockdb.v1.FindRequest;
import io.blockdb.v1.FindResponse;
import io.blockdb.v1.GetResponse;
import io.blockdb.v1.PutResponse;
import io.blockdb.v1.ReadOptions;
import io.blockdb.v1.ScanRequest;
import io.blockdb.v1.ScanResponse;
import io.blockdb.v1.standard.HealthCheckRequest;
import io.blockdb.v1.standard.HealthCheckResponse;
import io.blockdb.v1.standard.HealthCheckResponse.ServingStatus;
import io.blockdb.v1.standard.ServerReflectionRequest;
import io.blockdb.v1.standard.ServerReflectionResponse;
import io.grpc.CallOptions;
import io.grpc.Status.Code;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** gRPC on a single server, and the protocol itself. */
final class GrpcTest extends GrpcContract {
    private RunningServer server;

    @BeforeAll
    void start(@TempDir Path directory) throws IOException {
        server = new RunningServer(directory, Map.of());
        client = new GrpcClient(server.port());
    }

    @AfterAll
    void stop() throws IOException {
        client.close();
        server.close();
    }

    private Exchange<PutResponse> putting() {
        return client.open(GrpcClient.SERVICE + "Put", PutResponse.parser());
    }

    @Test
    void aRequestThatIsNotUnderstoodWritesNothing() throws IOException {
        byte[] put = put("", "unclear", "v").build().toByteArray();
        byte[] newer = ByteString.copyFrom(put)
                .concat(ByteString.copyFrom(new byte[] {15 << 3, 1}))
                .toByteArray();

        assertTrue(
                refusal(Code.INVALID_ARGUMENT, () -> putting().send(newer).end().next())
                        .getMessage()
                        .contains("field 15 of blockdb.v1.PutRequest"));
        refusal(
                Code.INVALID_ARGUMENT,
                () -> putting().send(Arrays.copyOf(put, put.length - 1)).end().next());
        refusal(Code.UNIMPLEMENTED, () -> putting().send(put).send(put).end().next());
        refusal(Code.UNIMPLEMENTED, () -> putting().end().next());
        refusal(
                Code.UNIMPLEMENTED,
                () -> client.open(GrpcClient.SERVICE + "Drop", PutResponse.parser())
                        .send(put)
                        .end()
                        .next());

        refusal(Code.NOT_FOUND, () -> client.call(get("", "unclear")));
    }

    @Test
    @Tag("gate")
    void aCompressedRequestHasTheSameLimit() throws IOException {
        GrpcClient packing = client.with(CallOptions.DEFAULT.withCompression("gzip"));
        packing.call(put("", "packed", "v".repeat(100_000)));

        assertEquals(
                100_000,
                client.call(get("", "packed"), GetResponse.parser())
                        .getEntry()
                        .getValue()
                        .size());
        for (GrpcClient each : List.of(client, packing)) {
            assertTrue(refusal(Code.RESOURCE_EXHAUSTED, () -> each.call(put("", "bomb", "v".repeat(13 << 20))))
                    .getMessage()
                    .contains("limits.body_size"));
        }
    }

    @Test
    void millionsOfEmptyOperationsAreNotParsed() throws IOException {
        byte[] empty = new byte[8 << 20];
        for (int i = 0; i < empty.length; i += 2) {
            empty[i] = 1 << 3 | 2;
        }

        io.blockdb.v1.Error error = refusal(
                Code.RESOURCE_EXHAUSTED,
                () -> client.open(GrpcClient.SERVICE + "Batch", BatchResponse.parser())
                        .send(empty)
                        .end()
                        .next());

        assertTrue(error.getMessage().contains("too many operations"), error::toString);
    }

    @Test
    void aLongMessageFitsIntoTheTrailers() throws IOException {
        refusal(
                Code.INVALID_ARGUMENT,
                () -> client.call(
                        get("", "k").setOptions(ReadOptions.newBuilder().setAt("😀".repeat(5_000)))));
    }

    @Test
    @Tag("gate")
    void anErasedValueIsNotAnAbsentKey() throws IOException {
        client.call(CreateTableRequest.newBuilder().setName("erasable").setErasable(true));
        long sequence = client.call(put("erasable", "k", "secret"), PutResponse.parser())
                .getCommit()
                .getSequence();
        assertEquals(
                200,
                server.post(
                                "/api/v1/erase",
                                "{\"table\":\"erasable\",\"key\":\"k\",\"reason\":\"asked\",\"sequence_number\":"
                                        + sequence + "}")
                        .status());

        io.blockdb.v1.Error error = refusal(Code.FAILED_PRECONDITION, () -> client.call(get("erasable", "k")));

        Entry listed = client.call(ScanRequest.newBuilder().setTable("erasable"), ScanResponse.parser())
                .getEntries(0);
        assertEquals(
                List.of("ERASED", false, error.getErasureSequence()),
                List.of(error.getCode(), listed.hasValue(), listed.getErasureSequence()));
        assertTrue(error.getErasureSequence() > sequence);
    }

    private Exchange<HealthCheckResponse> health(String method, String service) {
        return client.open("grpc.health.v1.Health/" + method, HealthCheckResponse.parser())
                .send(HealthCheckRequest.newBuilder().setService(service))
                .end();
    }

    @Test
    void healthIsReported() throws IOException {
        for (String service : List.of("", "liveness", "readable", "blockdb.v1.BlockDbService")) {
            assertEquals(ServingStatus.SERVING, health("Check", service).next().getStatus());
        }
        refusal(Code.NOT_FOUND, () -> health("Check", "other").next());
        try (Exchange<HealthCheckResponse> watch = health("Watch", "other")) {
            assertEquals(ServingStatus.SERVICE_UNKNOWN, watch.next().getStatus());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"v1", "v1alpha"})
    void reflectionDescribesTheService(String version) throws IOException {
        List<ServerReflectionResponse> answers = client.open(
                        "grpc.reflection." + version + ".ServerReflection/ServerReflectionInfo",
                        ServerReflectionResponse.parser())
                .send(ServerReflectionRequest.newBuilder().setListServices(""))
                .send(ServerReflectionRequest.newBuilder().setFileContainingSymbol("blockdb.v1.BlockDbService.Put"))
                .send(ServerReflectionRequest.newBuilder().setFileContainingSymbol("blockdb.v1.BlockDb"))
                .end()
                .rest();

        assertEquals(
                "blockdb.v1.BlockDbService",
                answers.get(0).getListServicesResponse().getService(0).getName());
        assertEquals(
                BlockDbProto.getDescriptor().toProto(),
                FileDescriptorProto.parseFrom(
                        answers.get(1).getFileDescriptorResponse().getFileDescriptorProto(0)));
        assertEquals(Code.NOT_FOUND.value(), answers.get(2).getErrorResponse().getErrorCode());
    }

    @Test
    void callsAreInTheMetricsOfHttp() throws Exception {
        refusal(Code.NOT_FOUND, () -> client.call(get("", "counted")));

        await(
                "the call is counted",
                () -> server.get("/metrics")
                        .body()
                        .contains("method=\"POST\",route=\"/blockdb.v1.BlockDbService/Get\",status=\"404\""));
    }

    @Test
    void aClientThatOnlyOffersHttp2StaysOnHttp1() throws IOException {
        assertEquals(200, server.get("/health/live", "Connection: Upgrade").status());
        assertEquals(
                200,
                server.get(
                                "/health/live",
                                "Connection: Upgrade, HTTP2-Settings",
                                "Upgrade: h2c",
                                "HTTP2-Settings: AAMAAABk")
                        .status());
    }

    @Test
    void theManualNamesEveryErrorCode() throws IOException {
        String manual = Files.readString(Path.of("../docs/develop/grpc.md"));
        for (ErrorCode code : ErrorCode.values()) {
            String status = io.blockdb.server.grpc.GrpcStatus.of(new StoreException(code, "only a test"), false, "-")
                    .code()
                    .name();
            assertTrue(
                    manual.lines()
                            .anyMatch(line -> line.startsWith("| `" + status + "`") && line.contains("`" + code + "`")),
                    code::name);
        }
    }

    @Test
    void aSumWarnsOfMixedCurrencies() throws IOException {
        client.call(GrpcClient.batch("paid", 0, 1, "{\"ccy\":\"EUR\",\"n\":1}"));
        client.call(GrpcClient.batch("paid", 1, 2, "{\"ccy\":\"USD\",\"n\":1}"));
        FindResponse sum = client.call(FindRequest.newBuilder().setTable("paid").setSum("n"), FindResponse.parser());
        assertEquals(
                List.of("EUR", "USD"), sum.getGroups(0).getMixedCurrencies(0).getValuesList());
    }
}
