package io.blockdb.bench.servers;

import io.blockdb.bench.load.Protocol;
import io.blockdb.bench.run.Directories;
import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import javax.net.ssl.SSLContext;

/**
 * The processes of one cluster on the loopback, or a single server.
 *
 * <p>Threading: one thread. Another one may restart a member meanwhile.
 */
final class Members implements AutoCloseable {
    private static final long START_NANOS = 120_000_000_000L;
    private static final long LEADER_NANOS = 15_000_000_000L;
    private static final long PAUSE_MILLIS = 100;

    /** For a single server, whose start is measured. */
    private static final long SHORT_PAUSE_MILLIS = 10;

    private final Product product;
    private final int count;
    private final List<String> program;
    private final Path directory;
    private final int firstPort;
    private final List<Process> processes = new CopyOnWriteArrayList<>();
    private HttpClient http = httpClient().build();
    private IntFunction<String> urls;
    private IntFunction<List<String>> commands = this::command;

    /** @param program the program, and options besides the usual ones */
    Members(Product product, int count, Path directory, int firstPort, String... program) {
        this.product = product;
        this.count = count;
        this.program = List.of(program);
        this.directory = directory;
        this.firstPort = firstPort;
        this.urls = member -> Product.url(firstPort + member);
    }

    private static HttpClient.Builder httpClient() {
        return HttpClient.newBuilder().connectTimeout(Duration.ofSeconds(1));
    }

    /** Asks the members over HTTPS from now on, at consecutive ports. */
    void useTls(SSLContext tls, int firstHttpsPort) {
        http = httpClient().sslContext(tls).build();
        urls = member -> "https://" + Product.HOST + ":" + (firstHttpsPort + member);
    }

    Product product() {
        return product;
    }

    /** Starts all members and waits until they serve. */
    void start() throws IOException, InterruptedException {
        launch(this::command);
        for (int i = 0; i < count; i++) {
            awaitServing(i);
        }
    }

    /** Starts each member with its command, and does not wait. */
    void launch(IntFunction<List<String>> commands) throws IOException {
        this.commands = commands;
        Directories.fresh(directory);
        for (int i = 0; i < count; i++) {
            requireFree(firstPort + i);
            requireFree(firstPort + i + Product.SECOND_PORT);
        }
        for (int i = 0; i < count; i++) {
            processes.add(run(i));
        }
    }

    /** The load must never reach somebody else's server. */
    private static void requireFree(int port) throws IOException {
        try (ServerSocket socket = new ServerSocket()) {
            socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
        } catch (IOException e) {
            throw new IOException("port " + port + " is in use; choose other ports with --port", e);
        }
    }

    private List<String> command(int member) {
        List<String> command = new ArrayList<>(program);
        command.addAll(product.arguments(directory.resolve("node" + member), firstPort, member, count));
        return command;
    }

    private Process run(int member) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(commands.apply(member))
                .redirectErrorStream(true)
                .redirectInput(new File("/dev/null"))
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log(member).toFile()));
        // The user's settings are meant for another server.
        builder.environment()
                .keySet()
                .removeIf(name ->
                        name.startsWith("ETCD_") || (name.startsWith("BLOCKDB_") && !name.startsWith("BLOCKDB_JAVA")));
        return builder.start();
    }

    private Path log(int member) {
        return directory.resolve("node" + member + ".log");
    }

    private interface Condition {
        boolean holds() throws InterruptedException;
    }

    private void await(int member, String what, Condition condition) throws IOException, InterruptedException {
        long deadline = System.nanoTime() + START_NANOS;
        while (!condition.holds()) {
            if (!processes.get(member).isAlive() || System.nanoTime() > deadline) {
                List<String> lines = Files.readAllLines(log(member));
                throw new IOException("%s does not %s. Its log ends with: %s"
                        .formatted(program.get(0), what, lines.isEmpty() ? "" : lines.get(lines.size() - 1)));
            }
            Thread.sleep(count == 1 ? SHORT_PAUSE_MILLIS : PAUSE_MILLIS);
        }
    }

    /** Waits until a member's port is open. */
    void awaitListening(int member) throws IOException, InterruptedException {
        await(member, "listen", () -> {
            try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), firstPort + member)) {
                return socket.isConnected();
            } catch (IOException e) {
                return false;
            }
        });
    }

    /** Waits until a member serves. One of BlockDB has then caught up. */
    void awaitServing(int member) throws IOException, InterruptedException {
        awaitListening(member);
        if (product != Product.REDIS) {
            await(member, "serve", () -> !get(member, product.healthPath()).isEmpty());
        }
    }

    /** Waits until BlockDB has no replica or leader left to move. */
    void awaitBalance() throws IOException, InterruptedException {
        await(0, "balance its shards", () -> get(0, "/cluster/balance").contains("\"moves\":[]"));
    }

    /** The member that leads the only ledger, or shard 0. Waits until there is one. */
    int leader() throws IOException, InterruptedException {
        if (count == 1) {
            return 0;
        }
        long deadline = System.nanoTime() + LEADER_NANOS;
        while (System.nanoTime() < deadline) {
            for (int i = 0; i < count; i++) {
                if (get(i, "/metrics").replace("{shard=\"0\"}", "").contains("\n" + product.leaderLine())) {
                    return i;
                }
            }
            Thread.sleep(PAUSE_MILLIS);
        }
        throw new IOException(program.get(0) + " has no leader");
    }

    /** The body of an answer, or an empty text if the member does not answer 200. */
    private String get(int member, String path) throws InterruptedException {
        try {
            HttpResponse<String> answer = http.send(
                    HttpRequest.newBuilder(URI.create(urls.apply(member) + path))
                            .version(HttpClient.Version.HTTP_1_1)
                            .timeout(Duration.ofSeconds(2))
                            .build(),
                    HttpResponse.BodyHandlers.ofString());
            return answer.statusCode() == 200 ? answer.body() : "";
        } catch (IOException e) {
            return "";
        }
    }

    /** Where each member speaks a protocol. */
    List<InetSocketAddress> addresses(Protocol protocol) {
        int first = firstPort + (product == Product.BLOCKDB && protocol == Protocol.RESP ? Product.SECOND_PORT : 0);
        return IntStream.range(0, count)
                .mapToObj(member -> new InetSocketAddress(InetAddress.getLoopbackAddress(), first + member))
                .toList();
    }

    List<ProcessHandle> processes() {
        return processes.stream().map(Process::toHandle).toList();
    }

    /** Ends a member as {@code kill -9} does, and returns when its process is gone. */
    void kill(int member) {
        processes.get(member).destroyForcibly().onExit().join();
    }

    /** Sends a member SIGTERM, and returns when its process is gone. */
    void stop(int member) throws IOException, InterruptedException {
        Process process = processes.get(member);
        process.destroy();
        if (!process.waitFor(START_NANOS, TimeUnit.NANOSECONDS)) {
            throw new IOException(program.get(0) + " still runs two minutes after SIGTERM");
        }
    }

    /** Stops a member of BlockDB cleanly, and returns the bytes of its database on disk, without the log of Raft. */
    long stopAndMeasure(int member) throws IOException, InterruptedException {
        stop(member);
        long bytes = 0;
        for (String part : List.of("ledger", "index", "tree")) {
            bytes += Directories.diskBytes(directory.resolve("node" + member).resolve(part));
        }
        return bytes;
    }

    /** Starts a member that has ended, and does not wait for it. */
    void restart(int member) throws IOException {
        processes.set(member, run(member));
    }

    /** Ends all members and deletes their data. */
    @Override
    public void close() throws IOException {
        processes.forEach(Process::destroyForcibly);
        processes.forEach(process -> process.onExit().join());
        Directories.delete(directory);
    }
}
