package io.blockdb.server.http;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.access.Grant;
import io.blockdb.access.Role;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Options;
import io.blockdb.db.Principals;
import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.server.http.fixtures.RunningServer.Answer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests what a web page of another origin can do with the browser of somebody who opens it. */
@Timeout(120)
class PagesTest {
    private static final String PUT = "{\"key\":\"a\",\"value\":\"1\"}";
    private static final String ELSEWHERE = "Origin: https://elsewhere.example";
    private static final String APP = "Origin: https://app.example";
    private static final String PASSWORD = "correct horse";

    /** The headers with which old and new browsers identify a page of another origin. */
    private static final List<String> FOREIGN = List.of(
            ELSEWHERE,
            "Origin: null",
            "Origin: http://localhost:1",
            "Sec-Fetch-Site: cross-site",
            "Sec-Fetch-Site: same-site",
            "Origin: http://test\r\nSec-Fetch-Site: cross-site",
            "Referer: https://elsewhere.example/page");

    @TempDir
    private Path directory;

    private String basic;
    private String bearer;

    private RunningServer closed(Map<String, String> more) throws IOException {
        try (BlockDb db = BlockDb.open(directory.resolve("closed"), Options.defaults())) {
            Principals principals = db.principals();
            String root = principals
                    .add("root", List.of(Grant.of(Role.ADMIN)), PASSWORD.toCharArray(), 1000, "")
                    .id();
            bearer = "Authorization: Bearer "
                    + principals.createToken(root, "", 0, "").text().reveal();
        }
        basic = "Authorization: Basic "
                + Base64.getEncoder().encodeToString(("root:" + PASSWORD).getBytes(StandardCharsets.UTF_8));
        Map<String, String> settings = new HashMap<>(more);
        settings.put("auth.enabled", "true");
        return new RunningServer(directory.resolve("closed"), settings);
    }

    private static void forbidden(Answer answer, String named) {
        assertEquals(403, answer.status(), answer::toString);
        assertEquals("Forbidden", answer.field("error"), answer::toString);
        assertTrue(answer.field("message").contains(named), answer::toString);
    }

    @Test
    @Tag("gate")
    void crossOriginRequestsCannotUseBasicAuthentication() throws IOException {
        try (RunningServer server = closed(Map.of())) {
            for (String page : FOREIGN) {
                forbidden(server.post("/api/v1/ledger/keys/rotate", "", page, basic), "server.cors_origins");
                forbidden(server.get("/api/v1/scan", page, basic), "server.cors_origins");
                forbidden(server.get("/api/v1/watch", page, basic), "server.cors_origins");
                assertEquals(200, server.get("/api/v1/scan", page, bearer).status(), page);
            }
            assertEquals(
                    1, server.get("/api/v1/ledger/keys", bearer).body().lines().count(), "none was rotated");
            for (String own : List.of(
                    "X-None: ", "Origin: http://test", "Referer: http://test/docs", "Sec-Fetch-Site: same-origin")) {
                assertEquals(200, server.get("/api/v1/scan", own, basic).status(), own);
            }
            Answer withToken = server.post("/api/v1/put", PUT, ELSEWHERE, bearer);
            assertEquals(201, withToken.status(), withToken::toString);
            assertEquals("*", withToken.header("Access-Control-Allow-Origin"));
            assertEquals("", withToken.header("Access-Control-Allow-Credentials"));
        }
    }

    @Test
    void browserIsAskedForAPasswordIfItMayUseIt() throws IOException {
        String basicIsOffered = "WWW-Authenticate: Basic ";
        try (RunningServer server = closed(Map.of("server.cors_origins", "https://app.example"))) {
            assertTrue(server.get("/stats", APP, "Sec-Fetch-Site: cross-site")
                    .head()
                    .contains(basicIsOffered));
            assertTrue(server.get("/stats").head().contains(basicIsOffered));
            assertTrue(
                    server.get("/stats", "Sec-Fetch-Site: same-origin").head().contains(basicIsOffered));
            assertFalse(server.get("/stats", ELSEWHERE).head().contains(basicIsOffered));
            assertFalse(server.get("/stats", bearer + "x").head().contains(basicIsOffered));
        }
    }

    @Test
    void configuredOriginIsAllowed() throws IOException {
        try (RunningServer server = closed(Map.of("server.cors_origins", "*,https://app.example"))) {
            Answer known = server.post("/api/v1/put", PUT, APP, "Sec-Fetch-Site: cross-site", basic);
            assertEquals(201, known.status(), known::toString);
            assertEquals("https://app.example", known.header("Access-Control-Allow-Origin"));
            assertEquals("true", known.header("Access-Control-Allow-Credentials"));
            forbidden(server.post("/api/v1/put", PUT, ELSEWHERE, basic), "server.cors_origins");
        }
    }

    @Test
    void otherOriginsAreRefusedWithoutAuthentication() throws IOException {
        try (RunningServer server = new RunningServer(directory)) {
            for (String page : FOREIGN) {
                forbidden(server.post("/api/v1/put", PUT, page), "server.cors_origins");
                forbidden(server.post("/api/v1/put", PUT, page, "Authorization: Bearer made-up"), "API token");
                forbidden(server.get("/api/v1/watch", page), "server.cors_origins");
                Answer read = server.get("/api/v1/scan", page, "Authorization: Bearer made-up");
                assertEquals(200, read.status(), read::toString);
                assertEquals("", read.header("Access-Control-Allow-Origin"), "so the browser withholds it");
            }
            assertEquals("*", server.get("/health", ELSEWHERE).header("Access-Control-Allow-Origin"));
            assertEquals(201, server.post("/api/v1/put", PUT).status());
            assertEquals(
                    200, server.post("/api/v1/put", PUT, "Origin: http://test").status());
        }
    }

    @Test
    void pagesMustSendAContentType() throws IOException {
        try (RunningServer server = new RunningServer(directory)) {
            String put = "POST /api/v1/put HTTP/1.1\r\nHost: test\r\nConnection: close\r\nContent-Length: "
                    + PUT.length() + "\r\n";
            Answer refused = server.raw(put + "Origin: http://test\r\n\r\n" + PUT);
            assertEquals(415, refused.status(), refused::toString);
            assertEquals(201, server.raw(put + "\r\n" + PUT).status(), "a program may leave it out");
            String empty = "POST /verify HTTP/1.1\r\nHost: test\r\nConnection: close\r\nOrigin: http://test\r\n";
            assertEquals(200, server.raw(empty + "\r\n").status());
            assertEquals(200, server.raw(empty + "Content-Length: 0\r\n\r\n").status());
        }
    }

    private static Answer asked(RunningServer server, String host) throws IOException {
        return server.raw("GET /api/v1/scan HTTP/1.1\r\nHost: " + host + "\r\nConnection: close\r\n\r\n");
    }

    @Test
    void loopbackServerRefusesPublicHostNames() throws IOException {
        try (RunningServer server = new RunningServer(directory)) {
            for (String name : List.of("elsewhere.example", "elsewhere.example:8080", "127.0.0.1.elsewhere.example")) {
                forbidden(asked(server, name), "server.allowed_hosts");
            }
            for (String name : List.of(
                    "localhost", "LOCALHOST:8080", "127.0.0.1:1", "127.8.8.8", "[::1]:8080", "db.localhost", "db:80")) {
                assertEquals(200, asked(server, name).status(), name);
            }
            String live = "GET /health/live HTTP/1.1\r\nHost: elsewhere.example\r\nConnection: close\r\n\r\n";
            assertEquals(200, server.raw(live).status());
        }
    }

    @Test
    @Tag("gate")
    void proxyHostIsAcceptedIfConfiguredOrWithALogin() throws IOException {
        try (RunningServer server =
                new RunningServer(directory.resolve("named"), Map.of("server.allowed_hosts", "DB.example"))) {
            assertEquals(200, asked(server, "db.Example:443").status());
            forbidden(asked(server, "elsewhere.example"), "server.allowed_hosts");
        }
        try (RunningServer server = new RunningServer(directory.resolve("all"), Map.of("server.host", "0.0.0.0"))) {
            assertEquals(200, asked(server, "db.example").status());
        }
        try (RunningServer server = closed(Map.of())) {
            assertEquals(200, asked(server, "db.example\r\n" + bearer).status());
        }
    }
}
