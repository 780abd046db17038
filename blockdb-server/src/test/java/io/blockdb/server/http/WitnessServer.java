package io.blockdb.server.http;

import io.blockdb.testing.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/** A server that is a witness. It keeps its port when it starts again. */
public final class WitnessServer implements AutoCloseable {
    private final Path directory;
    private final int port;
    private final String key;
    private RunningServer server;

    /** Starts it without logs. */
    public WitnessServer(Path directory) throws IOException {
        this.directory = Files.createDirectories(directory);
        this.port = Ports.reserve();
        this.server = start("");
        this.key = server.get("/api/v1/witness/key").body().strip();
    }

    private RunningServer start(String logs) throws IOException {
        return new RunningServer(
                directory.resolve("db"),
                Map.of(
                        "server.port",
                        Integer.toString(port),
                        "witness.name",
                        "example.com/" + directory.getFileName(),
                        "witness.directory",
                        directory.resolve("state").toString(),
                        "witness.logs",
                        logs));
    }

    /** Starts it again for some logs, with a key in each line. */
    public void register(String keys) throws IOException {
        server.close();
        server = start(keys.strip().replace('\n', ','));
    }

    public String key() {
        return key;
    }

    public RunningServer server() {
        return server;
    }

    /** The settings of a server that submits to this witness. */
    public Map<String, String> settingsOfALog() throws IOException {
        return new HashMap<>(Map.of(
                "anchors.interval",
                "100ms",
                "anchors.witnesses",
                key + " http://127.0.0.1:" + port + "/api/v1/witness",
                "anchors.submission_secret_file",
                Files.writeString(directory.resolve("secret"), "0123456789abcdef".repeat(4) + "\n")
                        .toString()));
    }

    @Override
    public void close() throws IOException {
        server.close();
    }
}
