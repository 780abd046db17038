package io.blockdb.system.years;

import io.blockdb.client.BlockDbClient;
import io.blockdb.client.BlockDbClientBuilder;
import io.blockdb.testing.Directories;
import io.blockdb.testing.FakeS3;
import io.blockdb.tls.TlsStores;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/** One database with its machines, its buckets, and the folder {@code keep} of docs/operate/production.md. */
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
            segment_size = "64KB"
            %s
            [backup]
            url = "%s"
            key_file = "backup.key"
            lock = "365d"
            interval = "1s"
            [anchors]
            bucket = "%s"
            interval = "1s"
            submission_secret_file = "submission.secret"
            witnesses = [%s]
            [cluster]
            """;

    /** The oldest comes first. The {@link Till} reads the list in its own thread. */
    final List<Machine> machines = new CopyOnWriteArrayList<>();

    final Path folder;
    final Path keep;

    /** The copy in {@code keep} of the certificate and the secrets, which all machines share. */
    final Path serverFiles;

    final Path backupKey;

    /** The public keys that the operator has last handed out. */
    final Path publicKeys;

    final int shards;
    Release release;
    String backupUrl;
    String anchorUrl;

    /** The backups that it no longer writes to. */
    final List<String> formerBackupUrls = new ArrayList<>();

    /** When the anchors got a prefix that lacks the earlier checkpoints. */
    Instant anchorsReset = Instant.MIN;

    @Nullable
    Witness witness;

    /** A further line for the table {@code [database]}. */
    String setting = "";

    private final FakeS3 s3;
    private final String backupBucket;
    private final String anchorBucket;
    private int prefixes;
    private final Map<String, String> tokens = new ConcurrentHashMap<>();

    Deployment(String name, Release release, int shards, FakeS3 s3) throws IOException {
        this.s3 = s3;
        this.release = release;
        this.shards = shards;
        folder = Path.of(name);
        keep = folder.resolve("keep");
        serverFiles = Files.createDirectories(keep.resolve("server"));
        backupKey = serverFiles.resolve("backup.key");
        publicKeys = keep.resolve("blockdb.vkey");
        backupBucket = s3.newBucket(true);
        anchorBucket = s3.newBucket(true);
        backupUrl = newBackupUrl();
        chooseNewAnchorUrl();
    }

    void chooseNewBackupUrl() {
        formerBackupUrls.add(backupUrl);
        backupUrl = newBackupUrl();
    }

    private String newBackupUrl() {
        return s3.url(backupBucket, folder + "-backup-" + ++prefixes);
    }

    void chooseNewAnchorUrl() {
        anchorUrl = s3.url(anchorBucket, folder + "-anchors-" + ++prefixes);
    }

    /** The backup's bucket refuses all uploads until {@link #repairBackup}. */
    void failBackup() {
        s3.deny("PutObject", folder + "-backup-");
    }

    void repairBackup() {
        s3.allowAll();
    }

    Machine add(String name, int port) throws IOException {
        Machine machine = new Machine(folder, name, port);
        machines.add(machine);
        return machine;
    }

    /** Cuts the power of some machines at once, and destroys their disks. */
    void lose(List<Machine> lost) throws IOException {
        lost.forEach(Machine::beginToKill);
        for (Machine machine : lost) {
            machine.kill();
            machines.remove(machine);
            Directories.delete(machine.folder);
        }
    }

    /** Returns the names that the machines had. */
    List<String> loseAll() throws IOException {
        List<Machine> lost = List.copyOf(machines);
        lose(lost);
        return lost.stream().map(machine -> machine.name).toList();
    }

    Machine named(String name) {
        return machines.stream()
                .filter(machine -> machine.name.equals(name))
                .findAny()
                .orElseThrow();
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
        copy(serverFiles, machine.folder, "tls.key", "tls.pem", "backup.key", "cluster.secret", "submission.secret");
        String cluster = members + "\nsecret_file = \"cluster.secret\"\nshards = " + shards + "\n";
        String witnesses = witness == null ? "" : witness.setting();
        machine.start(
                release, SETTINGS.formatted(setting, backupUrl, anchorUrl, witnesses) + (isCluster() ? cluster : ""));
    }

    void join(Machine machine) throws IOException {
        start(machine, "join = \"" + oldest().address() + '"');
    }

    static void copy(Path from, Path to, String... names) throws IOException {
        for (String name : names) {
            Path next = Files.copy(from.resolve(name), to.resolve(name + ".new"));
            Files.move(next, to.resolve(name), StandardCopyOption.ATOMIC_MOVE);
        }
    }

    /** Writes a file so that nobody reads half of it, and returns that file. */
    static Path replace(Path file, String text) throws IOException {
        return Files.move(Files.writeString(Path.of(file + ".new"), text), file, StandardCopyOption.ATOMIC_MOVE);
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

    String token(String principal) {
        return tokens.get(principal);
    }

    BlockDbClientBuilder client(String principal) throws IOException {
        return client(principal, machines);
    }

    BlockDbClientBuilder client(String principal, List<Machine> asked) throws IOException {
        return BlockDbClient.builder(urls(asked)).tls(tls()).token(() -> tokens.get(principal));
    }

    /** A client that trusts the keys that were last handed out. */
    BlockDbClientBuilder verifyingClient(String principal) throws IOException {
        return client(principal).verifierKeys(Files.readString(publicKeys));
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
        if (witness != null) {
            witness.close();
        }
    }
}
