package io.blockdb.cli.init;

import io.blockdb.access.Principal;
import io.blockdb.db.BlockDb;
import io.blockdb.db.LedgerKey;
import io.blockdb.db.MemberFiles;
import io.blockdb.db.Options;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.proof.CheckpointVerifier.KeyEnd;
import io.blockdb.service.SavedKeys;
import io.blockdb.text.UsageException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * The existing database that {@code init --database} names. {@code init} only reads it and links to it, so a failure of
 * {@code init} cannot harm it, and its server may keep running.
 *
 * @param directory the data directory, as an absolute path without symbolic links
 * @param keys all public keys of the ledger
 * @param stolen for each compromised key, by key id, the point at which its validity ends
 * @param privateKeys the private keys that are stored in the data directory
 * @param admin the name of the admin whose token is to be stored in {@code keep/}
 * @param hasAdmin whether that admin already exists
 */
record ExistingDatabase(
        Path directory,
        List<LedgerKey> keys,
        Map<String, KeyEnd> stolen,
        SavedKeys privateKeys,
        String admin,
        boolean hasAdmin) {
    /**
     * Opens a database read-only, and collects its keys and the name of its admin.
     *
     * @throws UsageException if the database belongs to a cluster, has shards, is a backup, or was restored as a
     *     detached copy or to an earlier time
     */
    static ExistingDatabase read(Path given) throws IOException {
        try (BlockDb db = BlockDb.open(given, Options.defaults().withReadOnly(true))) {
            Path directory = given.toRealPath();
            requireSingleServer(directory, db);
            // If "root" exists but is not an admin, try "root2" and so on rather than promote it.
            String admin = FolderWriter.ADMIN;
            Principal namesake = db.principals().named(admin);
            for (int number = 2; namesake != null && !namesake.isAdmin(); number++) {
                admin = FolderWriter.ADMIN + number;
                namesake = db.principals().named(admin);
            }
            List<LedgerKey> keys = db.keys();
            return new ExistingDatabase(
                    directory, keys, db.stolenKeys(), SavedKeys.inLedger(directory, keys), admin, namesake != null);
        }
    }

    private static void requireSingleServer(Path directory, BlockDb db) throws IOException {
        String expected = "--database: expected the database of a single server, but " + directory;
        if (Files.exists(DataDirectory.memberMarkIn(directory)) || db.shard().layout() != null) {
            throw new UsageException(
                    expected + " belongs to a cluster or has shards. Add [tls] and [auth] to its configuration file;"
                            + " see docs/reference/settings.md and docs/operate/auth.md");
        }
        if (Files.exists(DataDirectory.backupMarkIn(directory))) {
            throw new UsageException(expected + " is a backup. Run 'restore', and name the restored directory");
        }
        if (MemberFiles.isDetached(directory) || Files.exists(DataDirectory.pastMarkIn(directory))) {
            throw new UsageException(
                    expected + " was restored as a test copy or to an earlier point in time. Specify the original, or"
                            + " restore the whole backup without --detached");
        }
    }

    /**
     * Returns whether the data directory holds the private key of an active signing key. The result is false if an
     * external signer or a file elsewhere holds that private key.
     */
    boolean hasSigningKey() {
        return keys.stream().anyMatch(key -> key.active() && privateKeys.has(key));
    }

    /**
     * Throws if a directory is inside the database's directory or contains it, because deleting one would delete the
     * other.
     */
    void requireApart(String what, Path absolute) throws IOException {
        Path existing = absolute;
        for (Path above = absolute.getParent(); above != null && !Files.exists(existing); above = above.getParent()) {
            existing = above;
        }
        Path real = existing.toRealPath().resolve(existing.relativize(absolute));
        if (real.startsWith(directory) || directory.startsWith(real)) {
            throw new UsageException(
                    what + ": expected a directory separate from the database " + directory + ", found " + real);
        }
    }

    /**
     * Throws if a member other than the first has the same name as the database's signing key. The first member
     * inherits that key, so two members would sign under one name, and count as one signer.
     */
    void requireKeysOfFirst(List<Plan.Server> servers) {
        for (Plan.Server other : servers.subList(1, servers.size())) {
            String id = other.peer().id();
            if (keys.stream()
                    .anyMatch(key ->
                            key.active() && privateKeys.has(key) && key.node().equals(id))) {
                throw new UsageException("--peers: the first member gets the database, whose signing key has the name "
                        + id + ". Give that name to the first member");
            }
        }
    }
}
