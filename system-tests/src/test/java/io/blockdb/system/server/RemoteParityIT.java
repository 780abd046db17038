package io.blockdb.system.server;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.system.fixtures.Launched;
import io.blockdb.system.fixtures.LaunchedServer;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The packaged command line answers the same from a directory and from the packaged server. See {@code RemoteParityTest}. */
@Tag("full")
final class RemoteParityIT {
    @TempDir
    private Path temp;

    @Test
    void theLauncherPassesTheSameArguments() throws Exception {
        try (LaunchedServer server = LaunchedServer.start(temp.resolve("served"), "")) {
            for (List<String> command : List.of(
                    List.of("put", "ключ", "grüße"),
                    List.of("get", "ключ"),
                    List.of("put", "ключ", "another"),
                    List.of("get", "none"),
                    List.of("scan", "--limit", "x"))) {
                assertEquals(
                        run(command, "-d", temp.resolve("embedded").toString()), run(command, "--url", server.url()));
            }
        }
    }

    private static Launched.Outcome run(List<String> command, String... where) throws Exception {
        return Launched.cli(Stream.concat(Stream.of(where), command.stream()).toArray(String[]::new));
    }
}
