package io.blockdb.server.http.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.server.http.fixtures.JsonTree;
import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.testing.Nginx;
import java.net.URLEncoder;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The console works under a sub-path, behind an nginx that merges slashes. */
@Tag("full")
class NginxConsoleTest {
    /** In base64: a/b, and two keys that become a/b if their slashes are merged, as text or as base64. */
    private static final List<String> KEYS = List.of("YS9i", "L2EvYg==", "////YS9i");

    @Test
    void showsTheRecordThatWasAskedFor(@TempDir Path temp) throws Exception {
        try (RunningServer server = new RunningServer(temp.resolve("db"));
                Nginx nginx = new Nginx(
                        temp.resolve("nginx"),
                        "server { listen 80; location /db/ { proxy_pass http://127.0.0.1:" + server.port() + "/; } }");
                Browser browser = new Browser(temp.resolve("browser"))) {
            for (String key : KEYS) {
                String value = "the value of " + key;
                String put = JsonTree.text(Map.of(
                        "encoding",
                        "base64",
                        "key",
                        key,
                        "value",
                        Base64.getEncoder().encodeToString(value.getBytes(UTF_8))));
                assertEquals(201, server.post("/api/v1/put", put).status());

                browser.open("http://127.0.0.1:" + nginx.port() + "/db/console#/record?table=default&key64="
                        + URLEncoder.encode(key, UTF_8));
                browser.awaitText(value);
            }
        }
    }
}
