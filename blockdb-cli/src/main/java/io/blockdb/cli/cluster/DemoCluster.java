package io.blockdb.cli.cluster;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.URISyntaxException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Three servers on this machine that form a cluster, with their data in a temporary directory.
 *
 * <p>Threading: {@link #close} may be called from any thread, the rest from one.
 */
final class DemoCluster implements AutoCloseable {
    private static final String HOST = "127.0.0.1";
    private static final int MEMBERS = 3;
    private static final int RAFT_PORT_DISTANCE = 1000;
    private static final long STOP_SECONDS = 10;
    private static final int HEAP_MB = 256;

    /** Each replica needs direct memory, whose limit is that of the heap. */
    private static final int SHARD_MB = 32;

    /** The highest first port that leaves room for all others. */
    static final int PORT_MAX = 65_535 - RAFT_PORT_DISTANCE - MEMBERS + 1;

    /** What a server prints once it takes requests. */
    private static final String LISTENING = "BlockDB server listening on ";

    /** A server that runs. */
    record Member(String id, String url, Process process, Path log) {
        long pid() {
            return process.pid();
        }
    }

    private final int firstPort;
    private final int shards;
    private final Path directory;
    private final List<Member> members = new ArrayList<>();
    private boolean closed;

    DemoCluster(int firstPort, int shards) throws IOException {
        this.firstPort = firstPort;
        this.shards = shards;
        this.directory = Files.createTempDirectory("blockdb-demo-");
    }

    Path directory() {
        return directory;
    }

    List<Member> members() {
        return List.copyOf(members);
    }

    /**
     * Starts the servers and returns before they serve.
     *
     * @throws IOException if a port is taken, or there is no server beside this program
     */
    synchronized void start() throws IOException {
        Path server = server();
        for (int i = 0; i < MEMBERS; i++) {
            checkFree(firstPort + i);
            checkFree(firstPort + i + RAFT_PORT_DISTANCE);
        }
        for (int i = 0; i < MEMBERS && !closed; i++) {
            members.add(start(server, i));
        }
    }

    /** The program blockdb-server of the installation that this program belongs to. */
    private static Path server() throws IOException {
        try {
            Path jar = Path.of(DemoCluster.class
                    .getProtectionDomain()
                    .getCodeSource()
                    .getLocation()
                    .toURI());
            Path server = jar.resolveSibling("../bin/blockdb-server").normalize();
            if (Files.isExecutable(server)) {
                return server;
            }
            throw new IOException("there is no server to start: " + server + " is missing");
        } catch (URISyntaxException e) {
            throw new IOException("the folder of this program is not known", e);
        }
    }

    private static void checkFree(int port) throws IOException {
        try (ServerSocket socket = new ServerSocket()) {
            socket.setReuseAddress(true);
            socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
        } catch (IOException e) {
            throw new IOException("port " + port + " is taken; choose others with --port", e);
        }
    }

    private Member start(Path server, int index) throws IOException {
        String id = id(index);
        int port = firstPort + index;
        List<String> peers = new ArrayList<>();
        for (int i = 0; i < MEMBERS; i++) {
            peers.add(id(i) + ":" + HOST + ":" + (firstPort + i));
        }
        Path log = directory.resolve(id + ".log");
        ProcessBuilder builder = new ProcessBuilder(
                        server.toString(),
                        "--host",
                        HOST,
                        "--port",
                        Integer.toString(port),
                        "--data-dir",
                        directory.resolve(id).toString(),
                        "--cluster-id",
                        id,
                        "--shards",
                        Integer.toString(shards),
                        "--peers",
                        String.join(",", peers))
                .redirectErrorStream(true)
                .redirectInput(new File("/dev/null"))
                .redirectOutput(log.toFile());
        // The user's settings are meant for another server.
        builder.environment()
                .keySet()
                .removeIf(name -> name.startsWith("BLOCKDB_") && !name.startsWith("BLOCKDB_JAVA"));
        builder.environment().putIfAbsent("BLOCKDB_JAVA_OPTS", "-Xmx" + (HEAP_MB + SHARD_MB * (shards - 1)) + "m");
        return new Member(id, "http://" + HOST + ":" + port, builder.start(), log);
    }

    private static String id(int index) {
        return "node" + (index + 1);
    }

    /**
     * Whether all members take requests.
     *
     * @throws IOException if one has ended, with what it said
     */
    boolean isServing() throws IOException {
        boolean serving = true;
        for (Member member : members) {
            String said = Files.readString(member.log());
            if (!member.process().isAlive()) {
                throw new IOException(member.id() + " has ended: " + said.strip());
            }
            serving &= said.contains(LISTENING);
        }
        return serving;
    }

    /** Whether any member runs. */
    boolean isRunning() {
        return members.stream().anyMatch(member -> member.process().isAlive());
    }

    /** Ends the members and deletes their data. */
    @Override
    public synchronized void close() {
        if (closed) {
            return;
        }
        closed = true;
        members.forEach(member -> member.process().destroy());
        for (Member member : members) {
            try {
                if (!member.process().waitFor(STOP_SECONDS, TimeUnit.SECONDS)) {
                    member.process().destroyForcibly().waitFor();
                }
            } catch (InterruptedException e) {
                member.process().destroyForcibly();
                Thread.currentThread().interrupt();
            }
        }
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
                Files.delete(file);
            }
        } catch (IOException e) {
            throw new UncheckedIOException("the data of the demo could not be deleted: " + directory, e);
        }
    }
}
