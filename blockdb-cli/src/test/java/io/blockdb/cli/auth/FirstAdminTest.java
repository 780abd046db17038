package io.blockdb.cli.auth;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.cli.fixtures.Site;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A script asks a new server with shards for its first admin, and does not wait until the server is ready. */
@Tag("gate")
final class FirstAdminTest {
    @Test
    void theRequestMayComeBeforeTheFirstBlock(@TempDir Path temp) throws Exception {
        // This is the directory of a server that has only taken its lock so far.
        Path data = Files.createDirectory(temp.resolve("a"));
        Files.createFile(data.resolve("LOCK"));
        Files.createFile(data.resolve("RECOVER_ADMIN"));
        try (Site site = new Site(temp, 2)) {
            site.start(List.of("a"), Map.of("auth.enabled", "true"));
            Path token = data.resolve("admin.token");
            await("the token", () -> Files.exists(token));
            String principals = site.run("--url", site.url("a"), "--token-file", token.toString(), "auth", "list")
                    .out();
            assertTrue(principals.contains("recovery-"), principals);
        }
    }
}
