package io.blockdb.server.grpc;

import static io.blockdb.server.grpc.GrpcClient.batch;
import static io.blockdb.server.grpc.GrpcClient.get;
import static io.blockdb.server.grpc.GrpcClient.put;
import static io.blockdb.server.grpc.GrpcClient.refusal;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.access.Grant;
import io.blockdb.access.Role;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.server.grpc.GrpcClient.Exchange;
import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.server.security.RecordedReads;
import io.blockdb.server.security.tls.Identity;
import io.blockdb.testing.Nginx;
import io.blockdb.v1.StreamWriteRequest;
import io.blockdb.v1.StreamWriteResponse;
import io.grpc.Status.Code;
import io.grpc.TlsChannelCredentials;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** HTTP and gRPC behind a proxy. The addresses of Ann and Bob are only text in a header. */
@Tag("gate")
class ProxyFacesTest {
    private static final String ANN = "192.0.2.5";
    private static final String BOB = "192.0.2.6";
    private static final String FOR = "X-Forwarded-For: ";
    private static final String WRONG = "Bearer undefined";

    @TempDir
    private Path temp;

    private String addAdmin() throws IOException {
        try (BlockDb db = BlockDb.open(temp.resolve("db"), Options.defaults())) {
            String id = db.principals()
                    .add("ada", List.of(Grant.of(Role.ADMIN)), "")
                    .id();
            return "Bearer "
                    + db.principals().createToken(id, "test", 0, "").text().reveal();
        }
    }

    private RunningServer start(String trusted, Map<String, String> more) throws IOException {
        Map<String, String> settings = new HashMap<>(more);
        settings.put("server.trusted_proxies", trusted);
        settings.put("server.shutdown_timeout", "0s");
        return new RunningServer(temp.resolve("db"), settings);
    }

    @ParameterizedTest
    @CsvSource({"127.0.0.1, 401, UNAUTHENTICATED", "'', 429, RESOURCE_EXHAUSTED"})
    void aLockOutSparesOthersOnlyBehindATrustedProxy(String trusted, int statusOfBob, Code codeOfBob) throws Exception {
        addAdmin();
        try (RunningServer server = start(trusted, Map.of("auth.enabled", "true"));
                GrpcClient grpc = new GrpcClient(server.port()).as(WRONG)) {
            String wrong = "Authorization: " + WRONG;
            for (int i = 0; i < 25; i++) {
                server.get("/api/v1/get/k", wrong, FOR + "198.51.100." + i + ", " + ANN);
            }

            assertEquals(429, server.get("/api/v1/tables", wrong, FOR + ANN).status());
            assertEquals(
                    statusOfBob, server.get("/api/v1/tables", wrong, FOR + BOB).status());
            refusal(Code.RESOURCE_EXHAUSTED, () -> grpc.forwardedFor(ANN).call(get("", "k")));
            refusal(codeOfBob, () -> grpc.forwardedFor(BOB).call(get("", "k")));
        }
    }

    @Test
    void requestsCountForEachClientOfOneConnection() throws Exception {
        try (RunningServer server = start("127.0.0.1", Map.of("limits.requests_per_address", "1"));
                GrpcClient grpc = new GrpcClient(server.port());
                Exchange<StreamWriteResponse> writes = grpc.forwardedFor("2001:db8::1")
                        .open(GrpcClient.SERVICE + "StreamWrite", StreamWriteResponse.parser())) {
            assertTrue(writes.send(StreamWriteRequest.newBuilder().setBatch(batch("", 0, 1, "v")))
                    .next()
                    .hasCommit());

            assertEquals(
                    429, server.get("/api/v1/get/k00000", FOR + "2001:db8::2").status(), "the same /64");
            assertEquals(200, server.get("/api/v1/get/k00000", FOR + ANN).status());
            grpc.forwardedFor(BOB).call(get("", "k00000"));
        }
    }

    @Test
    void liveFeedsCountForEachClient() throws Exception {
        try (RunningServer server = start("127.0.0.1", Map.of("limits.watchers_per_address", "1"))) {
            HttpClient http = HttpClient.newHttpClient();
            HttpRequest.Builder watch =
                    HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + server.port() + "/api/v1/watch"));
            for (String client : List.of(ANN, BOB)) {
                HttpRequest request = watch.setHeader("X-Forwarded-For", client).build();
                assertEquals(
                        200, http.send(request, BodyHandlers.ofInputStream()).statusCode(), client);
                assertEquals(
                        429, http.send(request, BodyHandlers.ofInputStream()).statusCode(), client);
            }
        }
    }

    /** nginx calls from 127.0.0.2, and the clients from 127.0.0.1. They claim to be Ann. */
    @ParameterizedTest
    @CsvSource({"'', false", "/db, true"})
    @EnabledOnOs(value = OS.LINUX, disabledReason = "needs a second loopback address")
    void theManualsConfigurationOfNginxWorks(String subPath, boolean serverHasTls) throws Exception {
        String token = addAdmin();
        Identity identity = Identity.make(temp, "EC", "server");
        Path certificate = identity.writeCertificate(temp.resolve("cert.pem"));
        Path key = identity.writeKey(temp.resolve("key.pem"));
        Files.copy(certificate, temp.resolve("ca.pem"));
        Map<String, String> settings =
                new HashMap<>(Map.of("auth.enabled", "true", "auth.require_auth_for_reads", "true"));
        if (serverHasTls) {
            settings.putAll(Map.of("tls.certificate", certificate.toString(), "tls.key", key.toString()));
        }
        try (RecordedReads reads = new RecordedReads("default");
                RunningServer server = start("127.0.0.2", reads.settings(settings));
                Nginx nginx = new Nginx(temp.resolve("nginx"), siteOfManual(server.port(), subPath, serverHasTls));
                GrpcClient grpc = new GrpcClient(
                                nginx.port(),
                                TlsChannelCredentials.newBuilder()
                                        .trustManager(certificate.toFile())
                                        .build())
                        .as(token)
                        .forwardedFor(ANN)) {
            HttpClient http = HttpClient.newBuilder()
                    .sslContext(Identity.client(null, List.of(identity)))
                    .build();
            String origin = "https://127.0.0.1:" + nginx.port();
            String api = origin + subPath + "/api/v1/";
            HttpRequest.Builder request = HttpRequest.newBuilder()
                    .headers("Authorization", token, "X-Forwarded-For", ANN, "Content-Type", "application/json");

            for (String name :
                    List.of("a/b", "/a/b", "a//b", "a/./b", "c/../a/b", "a%2Fb", "a?b#c+ü", "k".repeat(60_000))) {
                grpc.call(put("", name, name));
                URI uri = URI.create(api + "get/" + URLEncoder.encode(name, UTF_8) + "?raw=true");
                assertEquals(
                        name,
                        http.send(request.uri(uri).build(), BodyHandlers.ofString())
                                .body(),
                        nginx.log());
            }
            assertEquals(Set.of("127.0.0.1"), reads.sources());
            reads.clear();
            grpc.call(get("", "a/b"));
            assertEquals(Set.of("127.0.0.1"), reads.sources());

            try (Stream<String> feed = http.send(
                            request.uri(URI.create(api + "watch")).build(), BodyHandlers.ofLines())
                    .body()) {
                request.uri(URI.create(api + "put"))
                        .POST(BodyPublishers.ofString("{\"key\":\"large\",\"value\":\"" + "v".repeat(2 << 20) + "\"}"));
                assertEquals(
                        201,
                        http.send(request.build(), BodyHandlers.discarding()).statusCode());
                assertTrue(feed.anyMatch(line -> line.contains("\"key\":\"large\"")));
            }
        }
    }

    /** Follows the manual's instructions, and changes only addresses and files. */
    private String siteOfManual(int port, String subPath, boolean serverHasTls) throws IOException {
        List<String> blocks = Pattern.compile("(?s)```nginx\n(.*?)```")
                .matcher(Files.readString(Path.of("../docs/operate/proxy.md")))
                .results()
                .map(block -> block.group(1))
                .toList();
        assertEquals(3, blocks.size());
        String site = blocks.get(0);
        if (!subPath.isEmpty()) {
            site = site.replaceFirst("location / \\{[^}]*}", Matcher.quoteReplacement(blocks.get(2)));
        }
        if (serverHasTls) {
            site = site.replace("://", "s://").replace("server {", "server {\n" + blocks.get(1));
        }
        return "proxy_bind 127.0.0.2; grpc_bind 127.0.0.2;\n"
                + site.replace(":8080", ":" + port).replace("/etc/nginx/tls", temp.toString());
    }
}
