package io.blockdb.cli.years;

import static io.blockdb.testing.Await.await;
import static java.util.stream.Collectors.joining;

import io.blockdb.client.BlockDbClient;
import io.blockdb.db.BackupEncryption;
import io.blockdb.db.LedgerKey;
import io.blockdb.testing.Directories;
import io.blockdb.testing.Ports;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Runs the machines of one database. Each method follows a recipe of the manual. */
final class Operator {
    private final Deployment database;
    private final Monitoring monitoring;
    private int names;

    Operator(Deployment database) {
        this.database = database;
        this.monitoring = new Monitoring(database);
    }

    /** auth.md, "Switch it on". */
    void installServer() throws Exception {
        makeSecrets();
        Machine machine = newMachine();
        database.offline().run("-d %s auth add-principal root --role admin", machine.data());
        database.setToken("root", database.offline().run("-d %s auth token create root", machine.data()));
        startAll();
        handOutKeys();
    }

    /** shards.md, "Start", and auth.md, "Get a new admin". */
    void installCluster() throws Exception {
        makeSecrets();
        startThreeMembers();
        Files.createFile(database.oldest().data().resolve("RECOVER_ADMIN"));
        Path token = database.oldest().data().resolve("admin.token");
        await("the token of the first admin", () -> Files.exists(token));
        database.setToken("root", Files.readString(token));
        Files.delete(token);
        addPrincipal("root", "admin");
        handOutKeys();
    }

    private void makeSecrets() throws Exception {
        replaceAuthority();
        database.offline().run("backup new-key %s", database.backupKey);
        Path secret = Files.writeString(
                database.serverFiles.resolve("cluster.secret"),
                UUID.randomUUID().toString());
        Files.setPosixFilePermissions(secret, PosixFilePermissions.fromString("rw-------"));
    }

    /** auth.md, "Give a program access". */
    void addPrincipal(String name, String... roles) throws Exception {
        database.admin()
                .run(
                        "auth add-principal %s%s",
                        name, Stream.of(roles).map(role -> " --role " + role).collect(joining()));
        database.setToken(name, database.admin().run("auth token create %s", name));
    }

    /** upgrade.md. */
    void upgrade() throws Exception {
        database.release = Release.CURRENT;
        restartOneByOne();
        handOutKeys();
    }

    /** cluster.md, "Start". */
    void formCluster() throws Exception {
        database.oldest().stop();
        startThreeMembers();
        handOutKeys();
    }

    /** cluster.md, "Add, remove and replace a server". */
    void retireOldestMachine() throws Exception {
        Machine old = database.oldest();
        Machine next = newMachine();
        database.join(next);
        monitoring.awaitReady(next);
        database.admin().run("cluster remove %s", old.name);
        old.stop();
        database.lose(old);
        handOutKeys();
    }

    /** cluster.md, "Replace a server under its name": the machine is lost. */
    void replaceLostMachine() throws Exception {
        database.join(database.add(loseOldest().name, Ports.reserveForMember()));
        handOutKeys();
    }

    /** cluster.md, "Replace a server under its name": the data directory is lost. */
    void replaceLostDisk() throws Exception {
        Machine lost = loseOldest();
        database.start(database.add(lost.name, lost.port));
        handOutKeys();
    }

    private Machine loseOldest() throws IOException {
        Machine lost = database.oldest();
        database.lose(lost);
        monitoring.awaitMissing(lost);
        return lost;
    }

    /** signing-keys.md, "Change the key". The first year does it as in 0.3.0, without preparing a key. */
    void changeSigningKeys() throws Exception {
        for (Machine machine : database.machines) {
            if (database.release == Release.CURRENT) {
                database.admin(machine).run("key prepare");
            }
            database.admin(machine).run("key rotate");
        }
        handOutKeys();
    }

    /** backup.md, "Encrypt it". */
    void changeBackupKey() throws Exception {
        database.offline().run("backup new-key %s --replace", database.backupKey);
        restartOneByOne();
        String id = BackupEncryption.read(database.backupKey).ids().get(0);
        for (Machine machine : database.machines) {
            monitoring.awaitReport(
                    machine,
                    "/health",
                    health -> health.at("/backup/key_id").asText().equals(id));
        }
    }

    /** production.md, "Renew the certificate". */
    void renewCertificate() throws Exception {
        Path renewed = Path.of("renewed");
        database.offline().run("init %s --renew %s", renewed, database.serverFiles);
        installCertificate(renewed);
    }

    /** The end of the same section. It also makes the first certificate. */
    void replaceAuthority() throws Exception {
        Path spare = Path.of("spare");
        Terminal.offline(Release.CURRENT).run("init %s", spare);
        Deployment.copy(spare.resolve("keep"), database.keep, "ca.key", "ca.pem");
        installCertificate(spare);
    }

    private void installCertificate(Path from) throws IOException {
        Deployment.copy(from, database.serverFiles, "tls.key", "tls.pem");
        for (Machine machine : database.machines) {
            Deployment.copy(from, machine.folder, "tls.key", "tls.pem");
        }
        Directories.delete(from);
        database.machines.forEach(monitoring::awaitCertificate);
    }

    /** production.md, "Restore on a new machine" and "A cluster". Only the buckets and {@code keep} survive. */
    void loseAllMachinesAndRestore() throws Exception {
        monitoring.awaitAnchors();
        await("the backup has caught up", monitoring::isBackedUp);
        List<Machine> lost = List.copyOf(database.machines);
        lost.forEach(Machine::kill);
        for (Machine machine : lost) {
            database.lose(machine);
            database.add(machine.name, Ports.reserveForMember());
        }
        Machine first = database.oldest();
        database.offline().run("-d %s restore %s", first.data(), backupWithKeys());
        database.offline().run("-d %s key load %s/signing-keys --member %s", first.data(), database.keep, first.name);
        database.offline().run("-d %s verify", first.data());
        startAll();
        handOutKeys();
        if (database.release != Release.PREVIOUS) {
            database.admin().run("erase --resume --yes");
        }
        awaitTakeoverOfBackup();
    }

    /** restore.md: a restored server must wait three minutes. If the leader changes meanwhile, the next one waits too. */
    private void awaitTakeoverOfBackup() throws Exception {
        Set<Machine> waited = new HashSet<>(await(monitoring::waitingForBackup, waiting -> !waiting.isEmpty()));
        do {
            MovableClock.advance(Duration.ofMinutes(3));
            await(
                    "the backup continues, or another leader waits",
                    () -> waited.addAll(monitoring.waitingForBackup()) || monitoring.isBackedUp());
        } while (!monitoring.isBackedUp());
    }

    /** verify.md, and backup.md, "Is it working?". */
    void verifyDisksAndBackup() throws Exception {
        for (Machine machine : database.machines) {
            database.admin(machine).run("verify");
        }
        await("the backup has caught up", monitoring::isBackedUp);
        database.offline().run("backup verify %s", backupWithKeys());
    }

    private String backupWithKeys() {
        return database.backupUrl + " --backup-key " + database.backupKey + " --key " + database.publicKeys
                + " --threshold " + database.majority();
    }

    /** production.md, "Put the keys in a safe place". First the keys of machines that are gone must be retired. */
    private void handOutKeys() throws Exception {
        for (Machine machine : database.machines) {
            monitoring.awaitReady(machine);
        }
        if (database.release == Release.PREVIOUS) {
            database.admin().save(database.publicKeys, "key");
            return;
        }
        try (BlockDbClient client = database.client("root", database.machines).build()) {
            await(
                    () -> client.admin().signingKeys().stream()
                            .filter(LedgerKey::active)
                            .toList(),
                    keys -> keys.size() == database.machines.size() * database.shards
                            && keys.stream().allMatch(this::isOnAMachine));
        }
        for (Machine machine : database.machines) {
            database.offline().run("-d %s key save %s/signing-keys", machine.data(), database.keep);
        }
        database.admin().save(database.publicKeys, "key list");
    }

    private boolean isOnAMachine(LedgerKey key) {
        return IntStream.range(0, database.shards)
                .mapToObj(shard -> (shard == 0 ? "" : "shards/" + shard + "/") + "keys/"
                        + key.key().keyId() + ".pem")
                .anyMatch(file -> database.machines.stream()
                        .anyMatch(machine -> Files.exists(machine.data().resolve(file))));
    }

    private Machine newMachine() throws IOException {
        names++;
        return database.add("node" + names, Ports.reserveForMember());
    }

    private void startThreeMembers() throws IOException {
        while (database.machines.size() < 3) {
            newMachine();
        }
        startAll();
    }

    private void startAll() throws IOException {
        for (Machine machine : database.machines) {
            database.start(machine);
        }
        for (Machine machine : database.machines) {
            monitoring.awaitReady(machine);
        }
    }

    private void restartOneByOne() throws Exception {
        for (Machine machine : database.machines) {
            machine.stop();
            database.start(machine);
            monitoring.awaitReady(machine);
        }
    }
}
