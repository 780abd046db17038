package io.blockdb.cli.years;

import io.blockdb.client.BlockDbClient;
import io.blockdb.client.BlockDbClientBuilder;
import io.blockdb.testing.Directories;
import io.blockdb.testing.S3Server;
import io.blockdb.tls.TlsStores;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLContext;

/** One database with its machines, its buckets, and the folder {@code keep} of docs/production.md. */
final class Deployment implements AutoCloseable {
    private static final String SETTINGS = """
            [auth]
            enabled = true
            [tls]
            certificate = "tls.pem"
            key = "tls.key"
            [database]
            data_dir = "data"
            # Small sizes give a small database several files of each kind.
            memtable_size_limit = "4MB"
            segment_size = "4MB"
            [backup]
            url = "%s"
            key_file = "backup.key"
            lock = "365d"
            interval = "1s"
            [anchors]
            bucket = "%s"
            interval = "1s"
            [cluster]
            """;

    /** The oldest comes first. */
    final List<Machine> machines = new ArrayList<>();

    final Path folder;
    final Path keep;

    /** The copy in {@code keep} of the certificate and the secrets, which all machines share. */
    final Path serverFiles;

    final Path backupKey;

    /** The public keys that the operator has last handed out. */
    final Path publicKeys;

    final String backupUrl;
    final String anchorUrl;
    final int shards;
    Release release;

    private final Map<String, String> tokens = new HashMap<>();

    Deployment(String name, Release release, int shards, S3Server s3) throws IOException {
        this.release = release;
        this.shards = shards;
        folder = Path.of(name);
        keep = folder.resolve("keep");
        serverFiles = Files.createDirectories(keep.resolve("server"));
        backupKey = serverFiles.resolve("backup.key");
        publicKeys = keep.resolve("blockdb.vkey");
        backupUrl = s3.url(s3.newBucket(true), name);
        anchorUrl = s3.url(s3.newBucket(true), name);
    }

    Machine add(String name, int port) throws IOException {
        Machine machine = new Machine(folder, name, port);
        machines.add(machine);
        return machine;
    }

    /** Cuts the power of a machine, and destroys its disk. */
    void lose(Machine machine) throws IOException {
        machine.kill();
        machines.remove(machine);
        Directories.delete(machine.folder);
    }

    Machine oldest() {
        return machines.get(0);
    }

    boolean isCluster() {
        return machines.size() > 1;
    }

    int majority() {
        return machines.size() / 2 + 1;
    }

    /** Starts a server, alone or with all present machines as its peers. */
    void start(Machine machine) throws IOException {
        start(
                machine,
                "peers = "
                        + machines.stream()
                                .map(peer -> '"' + peer.name + ":" + peer.address() + '"')
                                .toList());
    }

    private void start(Machine machine, String members) throws IOException {
        copy(serverFiles, machine.folder, "tls.key", "tls.pem", "backup.key", "cluster.secret");
        String cluster = members + "\nsecret_file = \"cluster.secret\"\nshards = " + shards + "\n";
        machine.start(release, SETTINGS.formatted(backupUrl, anchorUrl) + (isCluster() ? cluster : ""));
    }

    void join(Machine machine) throws IOException {
        start(machine, "join = \"" + oldest().address() + '"');
    }

    static void copy(Path from, Path to, String... names) throws IOException {
        for (String name : names) {
            Files.copy(from.resolve(name), to.resolve(name), StandardCopyOption.REPLACE_EXISTING);
        }
    }

    void setToken(String principal, String token) {
        tokens.put(principal, token.strip());
    }

    Terminal offline() {
        return Terminal.offline(release);
    }

    /** The terminal of a principal, with the addresses of all machines. */
    Terminal terminal(String principal) {
        return offline()
                .with("BLOCKDB_URL", String.join(",", urls(machines)))
                .with("BLOCKDB_TLS_CA", keep.resolve("ca.pem"))
                .with("BLOCKDB_TOKEN", tokens.get(principal));
    }

    Terminal admin() {
        return terminal("root");
    }

    Terminal admin(Machine machine) {
        return admin().with("BLOCKDB_URL", machine.url());
    }

    BlockDbClientBuilder client(String principal, List<Machine> asked) throws IOException {
        return BlockDbClient.builder(urls(asked)).tls(tls()).token(() -> tokens.get(principal));
    }

    /** A client that trusts the keys that were last handed out. */
    BlockDbClientBuilder verifyingClient(String principal) throws IOException {
        return client(principal, machines).verifierKeys(Files.readString(publicKeys));
    }

    SSLContext tls() throws IOException {
        return TlsStores.trusting(keep.resolve("ca.pem"));
    }

    private static String[] urls(List<Machine> machines) {
        return machines.stream().map(Machine::url).toArray(String[]::new);
    }

    @Override
    public void close() {
        machines.forEach(Machine::kill);
    }
}
