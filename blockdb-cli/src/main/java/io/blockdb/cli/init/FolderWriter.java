package io.blockdb.cli.init;

import static io.blockdb.cli.init.StagedFolder.createPrivate;
import static io.blockdb.cli.init.StagedFolder.write;
import static io.blockdb.cli.init.StagedFolder.writeSecret;

import io.blockdb.access.Grant;
import io.blockdb.access.Principal;
import io.blockdb.access.Role;
import io.blockdb.base.LedgerId;
import io.blockdb.cli.backend.Accounts;
import io.blockdb.cli.backend.EmbeddedAccounts;
import io.blockdb.db.BackupEncryption;
import io.blockdb.db.BlockDb;
import io.blockdb.db.LedgerKey;
import io.blockdb.db.Options;
import io.blockdb.proof.CheckpointVerifier.KeyEnd;
import io.blockdb.service.SavedCompromisedKeys;
import io.blockdb.service.SavedKeys;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;

/**
 * Writes everything that a {@link Plan} describes into an empty directory: secrets, certificates, the ledger and the
 * configuration files.
 */
final class FolderWriter {
    static final String ADMIN = "root";

    private static final int SECRET_BYTES = 32;

    private final Plan plan;
    private final Path top;
    private final Path keep;

    FolderWriter(Plan plan, Path top) {
        this.plan = plan;
        this.top = top;
        this.keep = top.resolve(Layout.KEEP);
    }

    void writeAll(Instant now) throws IOException, GeneralSecurityException {
        createPrivate(keep);
        Map<String, String> secrets = sharedSecrets();
        for (Plan.Server server : plan.servers()) {
            for (Path folder : folderAndCopy(server)) {
                if (!folder.equals(top)) {
                    createPrivate(folder);
                }
                for (Map.Entry<String, String> secret : secrets.entrySet()) {
                    writeSecret(folder.resolve(secret.getKey()), secret.getValue());
                }
            }
        }
        if (plan.given() == null) {
            issueCertificates(now);
        }
        Plan.Server first = plan.servers().get(0);
        ExistingDatabase existing = plan.existing();
        LedgerId ledger = existing == null ? createLedger(first, now) : link(first, existing);
        for (Plan.Server server : plan.servers()) {
            for (Path folder : folderAndCopy(server)) {
                write(folder.resolve(Layout.SETTINGS), SettingsText.of(plan, server, ledger));
            }
        }
    }

    private List<Path> folderAndCopy(Plan.Server server) {
        return List.of(plan.folder(top, server), keep.resolve(server.peer().id()));
    }

    /** Generates the secrets that all servers share, and returns them by file name. */
    private Map<String, String> sharedSecrets() throws IOException {
        Map<String, String> secrets = new HashMap<>();
        if (plan.backupUrl() != null) {
            Path file = keep.resolve(Layout.BACKUP_KEY);
            BackupEncryption.generate(file, false);
            secrets.put(Layout.BACKUP_KEY, Files.readString(file));
            Files.delete(file); // Each server's copy in keep/ will contain the key.
        }
        if (plan.usesRaft()) {
            byte[] secret = new byte[SECRET_BYTES];
            new SecureRandom().nextBytes(secret);
            secrets.put(Layout.CLUSTER_SECRET, HexFormat.of().formatHex(secret) + "\n");
        }
        return secrets;
    }

    /**
     * Creates a CA, and issues a certificate for each server. The CA's private key is stored only in {@code keep/}, so
     * that a compromised server cannot issue certificates.
     */
    private void issueCertificates(Instant now) throws IOException, GeneralSecurityException {
        CertificateAuthority authority = CertificateAuthority.create(now);
        write(keep.resolve(Layout.AUTHORITY), authority.root().certificatePem());
        writeSecret(keep.resolve(Layout.AUTHORITY_KEY), authority.root().keyPem());
        for (Plan.Server server : plan.servers()) {
            CertifiedKey issued = authority.issue(server.hosts(), now);
            for (Path folder : folderAndCopy(server)) {
                write(folder.resolve(Layout.AUTHORITY), authority.root().certificatePem());
                writeCertificate(folder, issued);
            }
        }
    }

    static void writeCertificate(Path folder, CertifiedKey issued) throws IOException, GeneralSecurityException {
        write(folder.resolve(Layout.CERTIFICATE), issued.certificatePem());
        writeSecret(folder.resolve(Layout.KEY), issued.keyPem());
    }

    /**
     * Links the first server's data directory to an existing database, saves that database's keys in {@code keep/}, and
     * returns the ledger id. Thanks to the link, the configuration file names no path on this machine, so the file's
     * copy in {@code keep/} also works after a restore.
     */
    private LedgerId link(Plan.Server first, ExistingDatabase existing) throws IOException {
        Files.createSymbolicLink(plan.folder(top, first).resolve(Layout.DATA), existing.directory());
        for (LedgerKey key : existing.keys()) {
            KeyEnd stolen = existing.stolen().get(key.key().keyId());
            if (stolen != null) {
                SavedCompromisedKeys.saveTo(keep.resolve(Layout.SIGNING_KEYS), key.key(), stolen);
            } else if (existing.privateKeys().has(key)) {
                existing.privateKeys().saveTo(keep.resolve(Layout.SIGNING_KEYS), key);
            }
        }
        return ledgerOf(existing.keys());
    }

    /**
     * Creates the first server's ledger with an admin, saves the admin's token and the signing key in {@code keep/},
     * and returns the ledger id. The other members copy this ledger when they first start, and then generate their own
     * signing keys. With shards, the first start makes this ledger shard 0, and creates the other shards.
     */
    private LedgerId createLedger(Plan.Server first, Instant now) throws IOException {
        Path data = createPrivate(plan.folder(top, first).resolve(Layout.DATA));
        try (BlockDb db = BlockDb.open(
                data,
                Options.defaults()
                        .withLedgerName(plan.name())
                        .withNodeName(first.peer().id()))) {
            Accounts accounts = new EmbeddedAccounts(db.principals(), InstantSource.fixed(now));
            Principal admin = accounts.add(ADMIN, List.of(Grant.of(Role.ADMIN)));
            // The token never expires, because a restore may need it years later.
            String token = accounts.createToken(admin.id(), "init", 0).secret();
            writeSecret(keep.resolve(Layout.ADMIN_TOKEN), token + "\n");
            List<LedgerKey> keys = db.keys();
            SavedKeys.inLedger(data, keys).saveTo(keep.resolve(Layout.SIGNING_KEYS), keys.get(0));
            return ledgerOf(keys);
        }
    }

    private static LedgerId ledgerOf(List<LedgerKey> keys) {
        return keys.get(0).key().origin().ledgerId();
    }
}
