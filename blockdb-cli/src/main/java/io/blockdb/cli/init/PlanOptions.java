package io.blockdb.cli.init;

import io.blockdb.bucket.Buckets;
import io.blockdb.db.ContinuousBackup;
import io.blockdb.io.UserPath;
import io.blockdb.proof.Origin;
import io.blockdb.proof.ShardLayout;
import io.blockdb.settings.Peer;
import io.blockdb.text.Text;
import io.blockdb.text.UsageException;
import io.blockdb.tls.CertificateHosts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The options of {@code init} that describe the servers. They are validated without network access, before anything is
 * written.
 */
final class PlanOptions {
    // The server's default port and node id
    private static final int DEFAULT_PORT = 8080;
    private static final String DEFAULT_NODE_ID = "node1";

    /** Matches the ledger names that the server accepts in the setting {@code cluster.name}. */
    private static final Pattern LEDGER_NAME = Pattern.compile("[!-*,-~]{1,200}");

    @Option(
            names = "--host",
            paramLabel = "NAME",
            split = ",",
            description = "The host names or addresses that clients connect to. Default: local connections only. With"
                    + " --peers: additional names shared by all members, such as a load balancer's.")
    private List<String> hosts = new ArrayList<>();

    @Option(names = "--port", paramLabel = "PORT", description = "The client port. Default: 8080.")
    private @Nullable Integer port;

    @Option(
            names = "--peers",
            paramLabel = "ID:HOST:PORT",
            split = ",",
            description = "All cluster members, in the format of the server's --peers option. The ledger is placed on"
                    + " the first member.")
    private @Nullable List<String> peers;

    @Option(
            names = "--backup-url",
            paramLabel = "URL",
            description = "Set up an encrypted backup in s3://BUCKET/PREFIX, or in a directory on another disk.")
    private @Nullable String backupUrl;

    @Option(names = "--certificate", paramLabel = "FILE", description = "Your own certificate, with its chain (PEM).")
    private @Nullable Path certificate;

    @Option(names = "--key", paramLabel = "FILE", description = "The private key of that certificate (PEM).")
    private @Nullable Path key;

    @Option(
            names = "--name",
            paramLabel = "NAME",
            description = "The ledger name that appears in checkpoints. Cannot be changed later. Default: blockdb.")
    private @Nullable String name;

    @Option(
            names = "--shards",
            paramLabel = "N",
            description = "Number of shards. Cannot be changed later. Default: 1.")
    private int shards = 1;

    @Option(
            names = "--database",
            paramLabel = "DATA_DIR",
            description = "Use the existing database of a standalone server instead of creating a ledger. The database"
                    + " is not moved or modified.")
    private @Nullable Path database;

    /**
     * Validates the options, and returns the plan that they describe.
     *
     * @param top the absolute path of the directory to generate
     * @param password the password of an encrypted {@code --key} file, or null
     */
    Plan plan(Path top, @Nullable String password, Instant now) throws IOException, GeneralSecurityException {
        List<Plan.Server> servers = peers == null ? List.of(singleServer()) : members(peers);
        if (name != null && !LEDGER_NAME.matcher(name).matches()) {
            throw new UsageException("--name: expected 1 to 200 characters of printable ASCII without space and '+',"
                    + " found '" + Text.printable(name) + "'");
        }
        if (shards < 1 || shards > ShardLayout.SHARDS_MAX) {
            throw new UsageException("--shards: expected 1 to " + ShardLayout.SHARDS_MAX + ", found " + shards);
        }
        ExistingDatabase existing = existingDatabase(top, servers);
        return new Plan(
                servers,
                givenCertificate(servers, password, now),
                backup(top, existing),
                name == null ? Origin.DEFAULT_NAME : name,
                shards,
                existing);
    }

    private @Nullable ExistingDatabase existingDatabase(Path top, List<Plan.Server> servers) throws IOException {
        if (database == null) {
            return null;
        }
        if (name != null || shards > 1) {
            throw new UsageException(
                    "the name and shard count of an existing database cannot be changed: omit --name and"
                            + " --shards. docs/operate/new-database.md describes how to move the records to a new"
                            + " database");
        }
        ExistingDatabase existing = ExistingDatabase.read(database);
        existing.requireApart("DIR", top);
        existing.requireKeysOfFirst(servers);
        return existing;
    }

    /** Returns the hosts given with {@code --host}, in a new list that the caller may modify. */
    List<Host> hosts() throws IOException {
        List<Host> parsed = new ArrayList<>();
        for (String host : hosts) {
            parsed.add(Host.parse("--host", host));
        }
        return parsed;
    }

    private Plan.Server singleServer() throws IOException {
        int number = port == null ? DEFAULT_PORT : port;
        int highest = shards > 1 ? 64_535 : 65_535; // The Raft port is 1000 higher.
        if (number < 1 || number > highest) {
            throw new UsageException("--port: expected 1 to " + highest + ", found " + number);
        }
        List<Host> names = hosts.isEmpty() ? List.of(Host.LOCALHOST) : hosts();
        return new Plan.Server(new Peer(DEFAULT_NODE_ID, names.get(0).inUrl(), number, Peer.raftPort(number)), names);
    }

    private List<Plan.Server> members(List<String> texts) throws IOException {
        if (port != null) {
            throw new UsageException("--peers has the port of each member: leave out --port");
        }
        if (texts.size() < 2) {
            throw new UsageException("--peers: expected all members, usually three. For one server, use --host");
        }
        // Compare member names in lower case, because they become directory names and some file systems ignore case.
        Set<String> folders = new HashSet<>(Layout.RESERVED);
        Set<String> addresses = new HashSet<>();
        List<Plan.Server> members = new ArrayList<>();
        for (String text : texts) {
            Peer peer = Peer.parse(text.strip())
                    .orElseThrow(() -> new UsageException("--peers: expected id:host:port or id:host:port:raftport,"
                            + " found '" + Text.printable(text) + "'"));
            if (!folders.add(peer.id().toLowerCase(Locale.ROOT))) {
                throw new UsageException(
                        "--peers: another member or a file has the name " + peer.id() + ". Choose another");
            }
            Host host = Host.parse("--peers", peer.host());
            for (int used : List.of(peer.port(), peer.raftPort())) {
                if (!addresses.add(host.inUrl() + ":" + used)) {
                    throw new UsageException("--peers: " + host.inUrl() + ":" + used
                            + " is used twice. Each member needs a client port and a Raft port, which is 1000 higher"
                            + " by default");
                }
            }
            List<Host> names = hosts();
            names.add(0, host);
            members.add(new Plan.Server(peer, names));
        }
        return members;
    }

    private Plan.@Nullable GivenCertificate givenCertificate(
            List<Plan.Server> servers, @Nullable String password, Instant now)
            throws IOException, GeneralSecurityException {
        if (certificate == null && key == null) {
            return null;
        }
        if (certificate == null || key == null) {
            throw new UsageException("give both --certificate and --key, or neither");
        }
        CertifiedKey given = CertifiedKey.read(certificate, key, password);
        if (given.end().isBefore(now)) {
            throw new UsageException(certificate + " expired on " + NextSteps.day(given.end()) + ". Renew it first");
        }
        for (Plan.Server server : servers) {
            for (Host host : server.hosts()) {
                if (!CertificateHosts.names(given.certificate(), host.inUrl())) {
                    throw new UsageException(certificate + " is valid for " + Host.namesIn(given.certificate())
                            + ", but not for " + host.name() + ". Give its names with --host or --peers");
                }
            }
        }
        return new Plan.GivenCertificate(certificate.toAbsolutePath(), key.toAbsolutePath());
    }

    private @Nullable String backup(Path top, @Nullable ExistingDatabase existing) throws IOException {
        if (backupUrl == null) {
            return null;
        }
        try {
            Buckets.check(backupUrl);
        } catch (IllegalArgumentException wrong) {
            throw new UsageException("--backup-url: " + wrong.getMessage());
        }
        if (Buckets.isUrl(backupUrl)) {
            return backupUrl;
        }
        Path directory = UserPath.of(backupUrl).toAbsolutePath().normalize();
        if (directory.startsWith(top) || top.startsWith(directory) || Files.isRegularFile(directory)) {
            throw new UsageException("--backup-url: expected a directory separate from " + top
                    + ", on another disk, found " + directory);
        }
        if (existing != null) {
            existing.requireApart("--backup-url", directory);
        }
        if (ContinuousBackup.isIn(Buckets.open(directory.toString(), Map.of()))) {
            throw new UsageException("--backup-url: " + directory
                    + (existing == null
                            ? " has the backup of another database. Name an empty directory, or get that database back with 'restore'"
                            : " has a backup already. To continue it, leave out this option, and copy [backup] from"
                                    + " the previous configuration file"));
        }
        return directory.toString();
    }
}
