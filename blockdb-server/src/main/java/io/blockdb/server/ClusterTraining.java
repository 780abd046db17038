package io.blockdb.server;

import com.google.protobuf.ByteString;
import io.blockdb.base.DaemonThreads;
import io.blockdb.server.config.ConfigException;
import io.blockdb.server.config.ConfigReader;
import io.blockdb.v1.GetRequest;
import io.blockdb.v1.PutRequest;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/**
 * The cluster workload of the training run for the server's class data sharing (CDS) archive; see
 * {@link StartTraining}. It runs the three members that {@code blockdb-cli init} has prepared, in this process and on
 * free loopback ports. They therefore use TLS, authentication and a cluster secret, as in production.
 *
 * <p>Each member receives writes and reads through HTTP and gRPC, and the two followers forward their writes. The third
 * member starts twice: first it joins, and then it restarts, as after an upgrade.
 */
final class ClusterTraining {
    private static final String HOST = "127.0.0.1";
    private static final List<String> PROTOCOLS = List.of("http/1.1", "h2");
    private static final String VALUE = "a value of some length, ".repeat(4);
    private static final int PUTS_FOR_A_GET = 4;
    private static final int FIRST_PUTS = 2;
    private static final Duration RETRY_PAUSE = Duration.ofMillis(50);

    /** The time limit of one round of load. A slow machine makes fewer puts instead of taking longer. */
    private static final Duration LOAD_TIME = Duration.ofSeconds(20);

    private final Path folder;
    private final SSLContext tls;
    private final String token;
    private final List<Member> members = new ArrayList<>();

    /**
     * One member of the training cluster.
     *
     * @param reservations bound sockets that keep other programs off the member's ports until it starts
     */
    private record Member(String id, int port, int raftPort, List<Socket> reservations) {}

    /**
     * Prepares a training run in the directory that {@code blockdb-cli init} has created for the members node1, node2
     * and node3.
     */
    ClusterTraining(Path folder) throws IOException, GeneralSecurityException {
        this.folder = folder;
        tls = trusting(folder.resolve("keep/ca.pem"));
        token = Files.readString(folder.resolve("keep/admin.token")).strip();
        for (String id : List.of("node1", "node2", "node3")) {
            Socket clients = reservePort();
            Socket peers = reservePort();
            members.add(new Member(id, clients.getLocalPort(), peers.getLocalPort(), List.of(clients, peers)));
        }
    }

    private static SSLContext trusting(Path authority) throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
        store.load(null, null);
        try (InputStream in = Files.newInputStream(authority)) {
            store.setCertificateEntry(
                    "authority", CertificateFactory.getInstance("X.509").generateCertificate(in));
        }
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(store);
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(null, trust.getTrustManagers(), null);
        return context;
    }

    private static Socket reservePort() throws IOException {
        Socket socket = new Socket();
        socket.bind(new InetSocketAddress(StartTraining.loopback(), 0));
        return socket;
    }

    /**
     * Starts the members, makes about {@code puts} puts in total, and stops the members. A rejected request is retried.
     */
    void run(int puts) throws IOException, ConfigException {
        try (Server first = listen(members.get(0));
                Server second = listen(members.get(1))) {
            serve(members.get(2), () -> load(FIRST_PUTS));
            first.node().awaitOpen();
            second.node().awaitOpen();
            serve(members.get(2), () -> load(puts / (members.size() * PROTOCOLS.size())));
        }
    }

    private Server listen(Member member) throws IOException, ConfigException {
        ConfigReader reader = new ConfigReader(Map.of(), variables(member), settingsFile(member));
        release(member);
        return Server.listen(reader.read().config());
    }

    /**
     * Runs a member through the full {@link ServerCommand} until {@code work} has finished. Only one member at a time
     * can run this way, because the command configures the process's logging.
     */
    private void serve(Member member, Runnable work) throws IOException {
        ServerCommand command = new ServerCommand(System.out, System.err, variables(member));
        command.stopAfter(port -> work.run());
        release(member);
        int code = command.run("--config", settingsFile(member).toString());
        if (code != ServerExitCode.DONE) {
            throw new IOException(member.id() + " ended with exit code " + code);
        }
    }

    private static void release(Member member) throws IOException {
        for (Socket reservation : member.reservations()) {
            reservation.close();
        }
    }

    private Path settingsFile(Member member) {
        return folder.resolve(member.id()).resolve("blockdb.toml");
    }

    /**
     * Returns the environment variables that override a member's settings file: loopback addresses, and paths resolved
     * against the member's directory.
     */
    private Map<String, String> variables(Member member) {
        Path own = folder.resolve(member.id());
        String peers = members.stream()
                .map(peer -> peer.id() + ":" + HOST + ":" + peer.port() + ":" + peer.raftPort())
                .collect(Collectors.joining(","));
        return Map.ofEntries(
                Map.entry("BLOCKDB_HOST", HOST),
                Map.entry("BLOCKDB_PORT", String.valueOf(member.port())),
                Map.entry("BLOCKDB_CLUSTER_RAFT_PORT", String.valueOf(member.raftPort())),
                Map.entry("BLOCKDB_PEERS", peers),
                Map.entry("BLOCKDB_DATA_DIR", own.resolve("data").toString()),
                Map.entry("BLOCKDB_TLS_CERTIFICATE", own.resolve("tls.pem").toString()),
                Map.entry("BLOCKDB_TLS_KEY", own.resolve("tls.key").toString()),
                Map.entry(
                        "BLOCKDB_CLUSTER_SECRET_FILE",
                        own.resolve("cluster.secret").toString()));
    }

    /**
     * Makes up to {@code puts} puts with each protocol at each member, using one concurrent client for each
     * combination.
     */
    private void load(int puts) {
        long end = System.nanoTime() + LOAD_TIME.toNanos();
        List<CompletableFuture<Void>> clients = new ArrayList<>();
        for (Member member : members) {
            for (String protocol : PROTOCOLS) {
                clients.add(CompletableFuture.runAsync(
                        () -> call(member, protocol, puts, end),
                        client -> DaemonThreads.start("blockdb-training", client)));
            }
        }
        clients.forEach(CompletableFuture::join);
    }

    private void call(Member member, String protocol, int puts, long end) {
        boolean grpc = protocol.equals("h2");
        try (TrainingConnection connection = new TrainingConnection(tls, member.port(), protocol, token)) {
            int done = 0;
            do {
                String key = UUID.randomUUID().toString();
                boolean succeeded = put(connection, grpc, key)
                        && (done % PUTS_FOR_A_GET != 0 || get(connection, grpc, key))
                        && (done > 0 || grpc || connection.http("GET /health/ready", ""));
                if (succeeded) {
                    done++;
                } else {
                    LockSupport.parkNanos(RETRY_PAUSE.toNanos());
                }
            } while (done == 0 || (done < puts && System.nanoTime() - end < 0));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static boolean put(TrainingConnection connection, boolean grpc, String key) throws IOException {
        if (!grpc) {
            return connection.http("POST /api/v1/put", "{\"key\":\"" + key + "\",\"value\":\"" + VALUE + "\"}");
        }
        PutRequest.Builder request =
                PutRequest.newBuilder().setKey(ByteString.copyFromUtf8(key)).setValue(ByteString.copyFromUtf8(VALUE));
        return connection.grpc("Put", request.build().toByteArray());
    }

    private static boolean get(TrainingConnection connection, boolean grpc, String key) throws IOException {
        if (!grpc) {
            return connection.http("GET /api/v1/get/" + key, "");
        }
        GetRequest.Builder request = GetRequest.newBuilder().setKey(ByteString.copyFromUtf8(key));
        return connection.grpc("Get", request.build().toByteArray());
    }
}
