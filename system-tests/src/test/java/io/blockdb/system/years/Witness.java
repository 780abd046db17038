package io.blockdb.system.years;

import static io.blockdb.testing.Await.await;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.testing.Ports;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** Another company's server, which cosigns checkpoints as witnesses.md says. */
final class Witness {
    private static final String SETTINGS = """
            [database]
            data_dir = "data"
            [witness]
            name = "%s"
            directory = "witness"
            logs = %s
            """;

    private final Machine machine;

    /** The file with its key. */
    final Path key;

    /** @param logs the submission keys of the ledgers */
    Witness(Path parent, String name, List<String> logs) throws IOException {
        machine = new Machine(parent, name, Ports.reserve());
        machine.start(
                Release.CURRENT,
                SETTINGS.formatted(
                        name, logs.stream().map(log -> '"' + log + '"').toList()));
        key = Files.writeString(machine.folder.resolve("witness.key"), await(this::askForKey, text -> !text.isEmpty()));
    }

    private String askForKey() throws IOException {
        machine.assertRunning();
        try (InputStream body = URI.create(url() + "/key").toURL().openStream()) {
            return new String(body.readAllBytes(), UTF_8).strip();
        } catch (IOException stillStarting) {
            return "";
        }
    }

    private String url() {
        return "http://" + machine.address() + "/api/v1/witness";
    }

    /** Its item in {@code anchors.witnesses}. */
    String setting() throws IOException {
        return '"' + Files.readString(key) + " " + url() + '"';
    }

    /** The options with which {@code audit} asks it. */
    String auditOptions() {
        return "--witnesses " + key + " --ask " + url();
    }

    void close() {
        machine.kill();
    }
}
