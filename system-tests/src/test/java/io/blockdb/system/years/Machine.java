package io.blockdb.system.years;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.system.fixtures.Launched;
import io.blockdb.testing.S3Server;
import java.io.File;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;

/** A machine with one server. It has a folder as in docs/operate/production.md, and its log lies beside that. */
final class Machine {
    final String name;
    final int port;
    final Path folder;
    private Process server;
    private int logRead;

    Machine(Path parent, String name, int port) throws IOException {
        this.name = name;
        this.port = port;
        this.folder = Files.createTempDirectory(parent, name + "-");
    }

    Path data() {
        return folder.resolve("data");
    }

    String address() {
        return "127.0.0.1:" + port;
    }

    String url() {
        return "https://" + address();
    }

    void start(Release release, String settings) throws IOException {
        Files.writeString(folder.resolve("blockdb.toml"), settings);
        ProcessBuilder builder = Launched.prepare(
                release.program("blockdb-server"),
                "--config",
                "blockdb.toml",
                "--cluster-id",
                name,
                "--port",
                Integer.toString(port));
        builder.environment().putAll(S3Server.VARIABLES);
        builder.environment().put("BLOCKDB_JAVA_OPTS", "-Xmx512m -XX:+UseSerialGC " + Launched.SHORT_LIFE);
        server = builder.directory(folder.toFile())
                .redirectErrorStream(true)
                .redirectOutput(ProcessBuilder.Redirect.appendTo(new File(folder + ".log")))
                .start();
    }

    Printout wholeLog() throws IOException {
        return new Printout(Files.readString(Path.of(folder + ".log"), StandardCharsets.ISO_8859_1));
    }

    /** What the server has logged since the last call, in whole lines. */
    Printout readLog() throws IOException {
        String log = wholeLog().text();
        int from = logRead;
        logRead = log.lastIndexOf('\n') + 1;
        return new Printout(log.substring(from, logRead));
    }

    void assertRunning() {
        assertTrue(server.isAlive(), "the server has ended, see " + folder + ".log");
    }

    void stop() throws InterruptedException {
        server.destroy();
        assertEquals(0, server.waitFor(), "the exit code of the server, see " + folder + ".log");
    }

    /** The server exits with code 3 if it has acknowledged one of the writes that the backup lacks. */
    void stopWithIncompleteBackup() throws InterruptedException, IOException {
        server.destroy();
        int code = server.waitFor();
        int expected = wholeLog().says("the final upload has not succeeded") ? 3 : 0;
        assertEquals(expected, code, "the exit code of the server, see " + folder + ".log");
    }

    /** Cuts the power, and does not wait until the process is gone. */
    void beginToKill() {
        if (server != null) {
            server.destroyForcibly();
        }
    }

    void kill() {
        if (server != null) {
            server.destroyForcibly().onExit().join();
        }
    }

    @Override
    public String toString() {
        return folder.toString();
    }
}
