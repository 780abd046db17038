package io.blockdb.bench.load;

import java.io.File;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The processes of one cluster on the loopback.
 *
 * <p>Threading: {@link #close} and {@link #processorNanos} may be called from any thread, the rest from one.
 */
public final class ClusterMembers implements AutoCloseable {
    private static final long START_NANOS = 180_000_000_000L;
    private static final long STOP_SECONDS = 10;
    private static final long PAUSE_MILLIS = 50;

    /** Processor time in one second of a process that counts as idle. */
    private static final long IDLE_NANOS = 100_000_000;

    private final ClusterKind kind;
    private final int count;
    private final String program;
    private final Path directory;
    private final int firstPort;
    private final List<Process> processes = new ArrayList<>();
    private final HttpClient http =
            HttpClient.newBuilder().connectTimeout(Duration.ofSeconds(1)).build();
    private final List<String> options;
    private boolean closed;

    /** @param count the number of members; one is a server without a cluster */
    public ClusterMembers(ClusterKind kind, int count, String program, Path directory, int firstPort, String... options)
            throws IOException {
        this.options = List.of(options);
        this.kind = kind;
        this.count = count;
        this.program = program;
        this.directory = Directories.fresh(directory.resolve(kind.toString()));
        this.firstPort = firstPort;
    }

    public ClusterKind kind() {
        return kind;
    }

    /** Starts all members and waits until they serve. */
    public void start() throws IOException, InterruptedException {
        for (int i = 0; i < count; i++) {
            Process process = run(i);
            synchronized (this) {
                processes.add(process);
            }
        }
        awaitServing();
    }

    private synchronized Process run(int member) throws IOException {
        if (closed) {
            throw new IOException("the cluster was stopped");
        }
        ProcessBuilder builder = new ProcessBuilder(
                        kind.command(program, directory.resolve("node" + member), firstPort, member, count))
                .redirectErrorStream(true)
                .redirectInput(new File("/dev/null"))
                .redirectOutput(ProcessBuilder.Redirect.appendTo(log(member).toFile()));
        builder.command(
                Stream.concat(builder.command().stream(), options.stream()).toList());
        // The user's settings are meant for another server.
        builder.environment()
                .keySet()
                .removeIf(name ->
                        name.startsWith("ETCD_") || name.startsWith("BLOCKDB_") && !name.startsWith("BLOCKDB_JAVA"));
        return builder.start();
    }

    private Path log(int member) {
        return directory.resolve("node" + member + ".log");
    }

    /** Waits until all members serve and one of them leads. */
    void awaitServing() throws IOException, InterruptedException {
        long deadline = System.nanoTime() + START_NANOS;
        for (int i = 0; i < count; i++) {
            while (get(i, kind.healthPath()).isEmpty()) {
                if (!processes.get(i).isAlive() || System.nanoTime() > deadline) {
                    throw new IOException(kind + " does not serve: "
                            + Files.readString(log(i)).strip());
                }
                TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
            }
        }
        leader();
    }

    /** The member that leads; waits until there is one. */
    public int leader() throws IOException, InterruptedException {
        if (count == 1) {
            return 0;
        }
        long deadline = System.nanoTime() + START_NANOS;
        while (System.nanoTime() < deadline) {
            for (int i = 0; i < count; i++) {
                if (get(i, "/metrics").replace("{shard=\"0\"}", "").contains("\n" + kind.leaderLine())) {
                    return i;
                }
            }
            TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
        }
        throw new IOException(kind + " has no leader");
    }

    /** The body of an answer, or an empty text if the member does not answer 200. */
    private String get(int member, String path) throws InterruptedException {
        try {
            HttpResponse<String> answer = http.send(
                    HttpRequest.newBuilder(URI.create(
                                    "http://" + ClusterKind.HOST + ":" + kind.port(firstPort, member) + path))
                            .version(HttpClient.Version.HTTP_1_1)
                            .timeout(Duration.ofSeconds(2))
                            .build(),
                    HttpResponse.BodyHandlers.ofString());
            return answer.statusCode() == 200 ? answer.body() : "";
        } catch (IOException e) {
            return "";
        }
    }

    /** Waits until BlockDB has no replica or leader left to move. */
    public void awaitBalance() throws IOException, InterruptedException {
        long deadline = System.nanoTime() + START_NANOS;
        while (!get(0, "/cluster/balance").contains("\"moves\":[]")) {
            if (System.nanoTime() > deadline) {
                throw new IOException("the shards do not settle: " + get(0, "/cluster/balance"));
            }
            TimeUnit.MILLISECONDS.sleep(PAUSE_MILLIS);
        }
    }

    /** Waits until the background work of the members is over. */
    public void awaitIdle() throws InterruptedException {
        long used = -1;
        for (long now; (now = Arrays.stream(processorNanos()).sum()) - used > IDLE_NANOS; used = now) {
            TimeUnit.SECONDS.sleep(1);
        }
    }

    public InetSocketAddress address(int member) {
        return new InetSocketAddress(InetAddress.getLoopbackAddress(), kind.port(firstPort, member));
    }

    public List<InetSocketAddress> addresses() {
        return IntStream.range(0, count).mapToObj(this::address).toList();
    }

    /** Processor time of each member since its start, in nanoseconds. */
    synchronized long[] processorNanos() {
        return processes.stream()
                .mapToLong(process ->
                        process.info().totalCpuDuration().map(Duration::toNanos).orElse(0L))
                .toArray();
    }

    /** Ends a member as {@code kill -9} does, and returns when its process is gone. */
    void kill(int member) throws InterruptedException {
        processes.get(member).destroyForcibly().waitFor();
    }

    /** Starts a member that was killed, and waits until all serve. */
    void restart(int member) throws IOException, InterruptedException {
        Process process = run(member);
        synchronized (this) {
            processes.set(member, process);
        }
        awaitServing();
    }

    /** Ends all members and deletes their data. */
    @Override
    public synchronized void close() throws IOException {
        if (closed) {
            return;
        }
        closed = true;
        processes.forEach(Process::destroy);
        for (Process process : processes) {
            try {
                if (!process.waitFor(STOP_SECONDS, TimeUnit.SECONDS)) {
                    process.destroyForcibly().waitFor();
                }
            } catch (InterruptedException e) {
                process.destroyForcibly();
                Thread.currentThread().interrupt();
            }
        }
        Directories.delete(directory);
    }
}
