package io.blockdb.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.client.BlockDbClient;
import io.blockdb.client.BlockDbClientBuilder;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * A process of the packaged server with a small heap, on a free port of the loopback, for tests with bad requests and
 * kills.
 */
final class ServerProcess implements AutoCloseable {
    private static final String SERVER =
            Path.of(Launched.CLI).resolveSibling("blockdb-server").toString();

    private final Process process;
    private final Path err;
    private final int port;

    private ServerProcess(Process process, Path err, int port) {
        this.process = process;
        this.err = err;
        this.port = port;
    }

    /** Like {@link #startWithHeap}, with a heap of 256 MB. */
    static ServerProcess start(Path folder, String... more) throws IOException {
        return startWithHeap("256m", folder, more);
    }

    /** As {@link #start(Path, String...)}, with more environment variables. */
    static ServerProcess start(Path folder, Map<String, String> variables) throws IOException {
        return launch("256m", folder, variables);
    }

    /**
     * Starts a server, and waits until it listens.
     *
     * @param heap the size of the heap, as the JVM accepts it
     * @param folder the folder for its output; the database is in its folder {@code data}
     */
    static ServerProcess startWithHeap(String heap, Path folder, String... more) throws IOException {
        return launch(heap, folder, Map.of(), more);
    }

    private static ServerProcess launch(String heap, Path folder, Map<String, String> variables, String... more)
            throws IOException {
        List<String> command = new ArrayList<>(
                List.of(SERVER, "--data-dir", folder.resolve("data").toString(), "--memtable-size", "8MB"));
        command.addAll(Arrays.asList(more));
        if (!command.contains("--port")) {
            command.addAll(List.of("--port", "0"));
        }
        Path err = folder.resolve("err");
        ProcessBuilder builder = Launched.prepare(command.toArray(String[]::new))
                .directory(folder.toFile())
                .redirectError(ProcessBuilder.Redirect.appendTo(err.toFile()));
        builder.environment().put("BLOCKDB_JAVA_OPTS", "-Xmx" + heap + " " + Launched.SHORT_LIFE);
        builder.environment().putAll(variables);
        Process process = builder.start();
        BufferedReader out = process.inputReader(StandardCharsets.UTF_8);
        for (String line = out.readLine(); line != null; line = out.readLine()) {
            if (line.startsWith("BlockDB server listening on ")) {
                Thread reader = new Thread(() -> readOut(out), "server's output");
                reader.setDaemon(true);
                reader.start();
                return new ServerProcess(process, err, Integer.parseInt(line.substring(line.lastIndexOf(':') + 1)));
            }
        }
        throw new AssertionError("the server ended: " + Files.readString(err));
    }

    /** Reads and discards the output, because a full pipe would block the server. */
    private static void readOut(BufferedReader out) {
        try (out) {
            out.transferTo(Writer.nullWriter());
        } catch (IOException killed) {
            return; // expected
        }
    }

    int port() {
        return port;
    }

    BlockDbClientBuilder client() {
        return BlockDbClient.builder("http://127.0.0.1:" + port);
    }

    /** Kills it with SIGKILL, and waits until it has ended. */
    void kill() {
        process.toHandle().destroyForcibly(); // Process.destroyForcibly would close the pipe, which is still being read
        process.onExit().join();
    }

    /** Asserts that it runs and reports that it is healthy, and that it did not run out of memory. */
    void checkHealthy() throws IOException {
        assertTrue(process.isAlive(), () -> "it ended with code " + process.exitValue() + ": " + saidOrNothing());
        try (BlockDbClient client = client().build()) {
            client.tables();
        }
        assertEquals(200, RawHttp.get(port, "/health").status());
        assertTrue(process.isAlive(), "it is there");
        assertFalse(said().contains("OutOfMemory"), this::saidOrNothing);
    }

    /** Returns its standard error. */
    String said() throws IOException {
        return Files.readString(err);
    }

    private String saidOrNothing() {
        try {
            return said();
        } catch (IOException e) {
            return "nothing that can be read: " + e;
        }
    }

    /** Ends it as an administrator does, and asserts that this succeeds. */
    void stop() throws Exception {
        process.toHandle().destroy();
        assertTrue(process.waitFor(1, TimeUnit.MINUTES), "it ends");
        assertEquals(0, process.exitValue(), this::saidOrNothing);
    }

    @Override
    public void close() {
        kill();
    }

    /** Sends a signal, such as {@code STOP}. */
    void signal(String name) throws IOException {
        assertTrue(Launched.signal(process, name));
    }
}
