package io.blockdb.client.junit;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.client.BlockDbClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A {@code blockdb-server} process for tests, with an empty database in a temporary directory, listening on a free
 * loopback port. The executable is taken from the distribution in {@code BLOCKDB_HOME}, or else from the {@code PATH}.
 * The server ignores this machine's BlockDB settings.
 */
public final class TestServer implements AutoCloseable {
    private static final Pattern LISTENING = Pattern.compile("listening on (127\\.0\\.0\\.1:[0-9]+)\\R");
    private static final long START_SECONDS = 120;

    private final Process process;
    private final Path directory;
    private final String url;
    private final BlockDbClient client;

    private TestServer(Process process, Path directory) throws IOException {
        this.process = process;
        this.directory = directory;
        this.url = awaitUrl(process, directory.resolve("log"));
        this.client = BlockDbClient.builder(url).build();
    }

    /**
     * Starts a server, and waits until it accepts requests.
     *
     * @throws UncheckedIOException if {@code blockdb-server} is not installed, or does not start within two minutes
     */
    public static TestServer start() {
        String home = System.getenv().getOrDefault("BLOCKDB_HOME", "");
        ProcessBuilder builder = new ProcessBuilder(
                home.isEmpty()
                        ? "blockdb-server"
                        : Path.of(home, "bin", "blockdb-server")
                                .toAbsolutePath()
                                .toString(),
                "--port=0",
                "--stop-at-eof");
        builder.environment().keySet().removeIf(name -> name.matches("BLOCKDB_(?!JAVA_|CDS).*"));
        try {
            Path directory = Files.createTempDirectory("blockdb");
            Process process = null;
            try {
                process = builder.directory(directory.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(directory.resolve("log").toFile())
                        .start();
                return new TestServer(process, directory);
            } catch (IOException | RuntimeException e) {
                if (process != null) {
                    process.destroyForcibly().onExit().join();
                }
                delete(directory);
                throw e;
            }
        } catch (IOException e) {
            throw new UncheckedIOException(
                    "blockdb-server, from BLOCKDB_HOME or else the PATH, did not start: " + e.getMessage(), e);
        }
    }

    private static String awaitUrl(Process process, Path log) throws IOException {
        long begin = System.nanoTime();
        try {
            for (; ; ) {
                boolean ended = process.waitFor(20, TimeUnit.MILLISECONDS);
                String output = new String(Files.readAllBytes(log), UTF_8);
                Matcher listening = LISTENING.matcher(output);
                if (ended || System.nanoTime() - begin > TimeUnit.SECONDS.toNanos(START_SECONDS)) {
                    throw new IOException(output);
                }
                if (listening.find()) {
                    return "http://" + listening.group(1);
                }
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("the thread was interrupted", e);
        }
    }

    /** Returns the server's base URL, to pass to the application under test. */
    public String url() {
        return url;
    }

    /** Returns a client of this server, which is closed together with the server. */
    public BlockDbClient client() {
        return client;
    }

    /** Closes the client, kills the server, and deletes its data. */
    @Override
    public void close() throws IOException {
        client.close();
        process.destroyForcibly().onExit().join();
        delete(directory);
    }

    private static void delete(Path directory) throws IOException {
        try (Stream<Path> files = Files.exists(directory) ? Files.walk(directory) : Stream.empty()) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }
}
