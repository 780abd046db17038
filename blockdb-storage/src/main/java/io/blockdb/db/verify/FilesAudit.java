package io.blockdb.db.verify;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerId;
import io.blockdb.base.LedgerPoint;
import io.blockdb.base.UnsupportedFormatException;
import io.blockdb.db.CannotSignException;
import io.blockdb.db.Options;
import io.blockdb.db.RootClaim;
import io.blockdb.db.VerifyReport.Failure;
import io.blockdb.db.copies.CopyListFile;
import io.blockdb.db.format.AnchorFormat;
import io.blockdb.db.format.BackupFormat;
import io.blockdb.db.format.BreaksFile;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.db.format.KnownBackups;
import io.blockdb.db.format.MemberList;
import io.blockdb.db.index.TableSpansFile;
import io.blockdb.db.rules.SystemTableHistory;
import io.blockdb.db.signing.KeyFiles;
import io.blockdb.db.signing.LocalAnchor;
import io.blockdb.io.FileSystem;
import io.blockdb.io.UncachedFile;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerScanner;
import io.blockdb.manifest.IndexVersion;
import io.blockdb.manifest.Manifest;
import io.blockdb.manifest.SstableInfo;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.Origin;
import io.blockdb.proof.SigningKey;
import io.blockdb.segments.ErasedSpace;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Checks the small files of a database: {@code ledger/HEAD}, the manifest, the signing keys, the anchor files, the
 * lists of backups and members, pending recording gaps, and the description of a snapshot backup.
 *
 * <p>Threading: not thread-safe.
 */
final class FilesAudit {
    static final String MANIFEST = "index/" + Manifest.FILE_NAME;
    private static final String HEAD = "ledger/HEAD";
    private static final String PEM = ".pem";
    /** The maximum number of bytes read from a key file. */
    private static final int PEM_LENGTH_MAX = 64 << 10;

    private final FileSystem fileSystem;
    private final DataDirectory directory;
    private final CorruptionCollector findings;

    FilesAudit(FileSystem fileSystem, DataDirectory directory, CorruptionCollector findings) {
        this.fileSystem = fileSystem;
        this.directory = directory;
        this.findings = findings;
    }

    /**
     * Reads the anchor files, reports the malformed ones, and returns their checkpoints for comparison with the ledger.
     */
    List<RootClaim> remembered(Options options, @Nullable LedgerId ledgerId) throws IOException {
        List<RootClaim> claims = new ArrayList<>();
        List<LocalAnchor.StoredCheckpoint> all;
        try {
            all = LocalAnchor.of(directory, options).each();
        } catch (CannotSignException e) {
            findings.note("The newest signed checkpoint could not be compared: " + e.getMessage() + ".");
            return claims;
        }
        for (LocalAnchor.StoredCheckpoint one : all) {
            boolean inside = directory.keys().equals(one.file().getParent());
            String file =
                    inside ? "keys/" + one.file().getFileName() : one.file().toString();
            AnchorFormat.AnchorContent anchored = one.anchored();
            if (anchored == null) {
                findings.add(new Failure(file, 0, -1, String.valueOf(one.problem())));
                continue;
            }
            for (int page : one.invalidPages()) {
                findings.note("Page " + page + " of " + file + " is damaged or half written, so its copy was used.");
            }
            LedgerId of = anchored.origin().ledgerId();
            Checkpoint newest = anchored.newest();
            if (newest != null) {
                claims.add(new RootClaim(file, newest, List.of()));
            } else if (ledgerId != null && !of.equals(ledgerId)) {
                findings.add(new Failure(
                        file, 0, -1, "the anchor belongs to another ledger: expected " + ledgerId + ", found " + of));
            }
        }
        if (all.isEmpty() && fileSystem.exists(directory.keys())) {
            findings.note("keys/ANCHOR is missing, so the newest signed checkpoint is unknown.");
        }
        return claims;
    }

    /**
     * Checks the two files of a snapshot backup that a restore needs, and returns the backup's checkpoint for
     * comparison with the ledger. The list is empty if the directory is not a backup, or has no usable checkpoint.
     */
    List<RootClaim> backupCheckpoint() throws IOException {
        Path root = directory.root();
        try {
            if (!fileSystem.exists(root.resolve(BackupFormat.FILE_NAME))
                    || !BackupFormat.read(fileSystem, root, BackupFormat.FILE_NAME)
                            .checkpoint()) {
                return List.of();
            }
        } catch (CorruptionException | UnsupportedFormatException e) {
            findings.add(failure(BackupFormat.FILE_NAME, e));
            return List.of();
        }
        String name = BackupFormat.CHECKPOINT_NAME;
        try {
            byte[] note = AnchorFormat.read(fileSystem, root.resolve(name));
            return List.of(new RootClaim(name, Checkpoint.parse(new String(note, UTF_8)), List.of()));
        } catch (NoSuchFileException e) {
            findings.add(new Failure(name, 0, -1, "the backup's checkpoint is missing"));
        } catch (MalformedException e) {
            findings.add(failure(name, e));
        }
        return List.of();
    }

    /**
     * Returns the end of the ledger as recorded in {@code ledger/HEAD}, or null if it is unknown. A corrupt file is
     * reported.
     */
    @Nullable
    LedgerPoint recordedHead() throws IOException {
        try {
            return LedgerScanner.recordedHead(fileSystem, directory.ledger());
        } catch (CorruptionException | UnsupportedFormatException e) {
            findings.add(failure(HEAD, e));
            return null;
        }
    }

    /** Reads and checks the index manifest. Returns null if it is missing or unusable. */
    @Nullable
    IndexVersion manifest(@Nullable LedgerId ledgerId) throws IOException {
        if (!fileSystem.exists(directory.index())) {
            return null;
        }
        IndexVersion version;
        try {
            version = Manifest.readUncached(fileSystem, directory.index());
            String stray = version == null ? anySstable() : null;
            if (stray != null) {
                // Read the manifest again: a concurrent writer may just have created the index. A writer creates the
                // manifest before any SSTable, and replaces it atomically.
                version = Manifest.readUncached(fileSystem, directory.index());
            }
            if (version == null && stray != null) {
                findings.add(new Failure(
                        MANIFEST,
                        0,
                        -1,
                        "the manifest is missing, but there is an SSTable that it must name: " + stray));
            }
        } catch (CorruptionException | UnsupportedFormatException e) {
            findings.add(failure(MANIFEST, e));
            return null;
        }
        if (version == null) {
            return null;
        }
        if (ledgerId != null && version.ledgerId() != null && !ledgerId.equals(version.ledgerId())) {
            findings.add(new Failure(
                    MANIFEST,
                    0,
                    -1,
                    "the index belongs to another ledger: expected " + ledgerId + ", found " + version.ledgerId()));
            return null;
        }
        LedgerPoint reached = version.reached();
        long held = version.files().stream().mapToLong(SstableInfo::entries).sum();
        if (version.files().isEmpty() && reached != null && !reached.isGenesis()) {
            findings.note("The index was damaged and discarded; the next open for writing rebuilds it.");
        } else if (held != (reached == null ? 0 : reached.entries())) {
            findings.add(new Failure(
                    MANIFEST,
                    0,
                    -1,
                    "number of entries in its SSTables: expected " + (reached == null ? 0 : reached.entries())
                            + ", found " + held));
        }
        return version;
    }

    private @Nullable String anySstable() throws IOException {
        return fileSystem.list(directory.index()).stream()
                .filter(name -> name.endsWith(".sst"))
                .findFirst()
                .orElse(null);
    }

    /**
     * Reads {@code index/SPANS}, which records where in the ledger each table has entries, and returns a checker for
     * its content.
     */
    SpansCheck spans(Ledger ledger) throws IOException {
        try {
            return new SpansCheck(TableSpansFile.read(fileSystem, directory.index(), ledger, Ledger.GENESIS));
        } catch (CorruptionException e) {
            findings.add(failure(TableSpansFile.PATH, e));
            return new SpansCheck(null);
        }
    }

    /** Checks the lists of known backups, which erasures use to report remaining copies. */
    void checkBackups() throws IOException {
        try {
            KnownBackups.read(fileSystem, directory.root());
        } catch (CorruptionException e) {
            findings.add(failure(KnownBackups.FILE_NAME, e));
        }
        try {
            new CopyListFile(fileSystem, directory.root()).check();
        } catch (CorruptionException e) {
            findings.add(failure(KnownBackups.ALL_NAME, e));
        }
    }

    /** Checks the pending recording gaps and the list of members, in the data directory and in {@code raft/}. */
    void checkGapsAndMembers() throws IOException {
        for (String folder : List.of("", "raft/")) {
            Path parent = directory.root().resolve(folder);
            check(folder + BreaksFile.NAME, () -> BreaksFile.read(fileSystem, parent));
            check(folder + MemberList.FILE_NAME, () -> MemberList.read(fileSystem, parent));
        }
    }

    /**
     * Reads one file. If the file is corrupt, it throws an exception with advice, whose cause is a
     * {@link CorruptionException}.
     */
    @FunctionalInterface
    private interface FileReader {
        void read() throws IOException;
    }

    private void check(String file, FileReader reader) throws IOException {
        try {
            reader.read();
        } catch (NoSuchFileException deletedMeanwhile) {
            // These files are optional.
        } catch (AccessDeniedException e) {
            findings.note(file + " cannot be read by this user and was not checked.");
        } catch (IOException e) {
            if (!(e.getCause() instanceof CorruptionException)) {
                throw e;
            }
            findings.add(failure(file, e));
        }
    }

    /**
     * Checks {@code ledger/ERASED}, the estimates for space reclamation. Corruption is only a note, because the writer
     * then measures the segments again.
     */
    void checkErasedSpace() throws IOException {
        if (ErasedSpace.isCorrupt(fileSystem, directory.ledger())) {
            findings.note("ledger/ERASED is corrupt. It is only a hint, and space reclamation rebuilds it.");
        }
    }

    /**
     * Compares the private key files with the keys in the ledger.
     *
     * @param all whether {@code keys} is complete. If not, an unknown key is not a failure, because its entry may be
     *     unreadable
     */
    void checkKeys(Map<String, SystemTableHistory.Key> keys, boolean all) throws IOException {
        // Without any key, the ledger has no block 0 yet. Creating that block will rename any key file that an
        // interrupted attempt has left.
        if (keys.isEmpty() && all) {
            return;
        }
        List<String> names = fileSystem.exists(directory.keys()) ? fileSystem.list(directory.keys()) : List.of();
        for (String name : names) {
            if (name.endsWith(PEM)) {
                checkKey(name, keys, all);
            }
        }
        for (Map.Entry<String, SystemTableHistory.Key> key : keys.entrySet()) {
            if (key.getValue().active() && !names.contains(key.getKey() + PEM)) {
                findings.note(
                        "keys/" + key.getKey() + PEM
                                + " is missing: this copy of the database cannot sign with key " + key.getKey()
                                + ", unless its settings name a signer or another file that has it. In a cluster, each member has only its own key.");
            }
        }
    }

    private void checkKey(String name, Map<String, SystemTableHistory.Key> keys, boolean all) throws IOException {
        String file = "keys/" + name;
        String id = name.substring(0, name.length() - PEM.length());
        byte[] bytes = new byte[PEM_LENGTH_MAX];
        int length;
        try (UncachedFile opened = fileSystem.openUncached(directory.keys().resolve(name))) {
            length = opened.read(0, bytes, 0, bytes.length);
        } catch (AccessDeniedException e) {
            findings.note(file + " cannot be read by this user and was not checked.");
            return;
        }
        SigningKey key = null;
        String problem = "";
        try {
            key = SigningKey.parsePem(KeyFiles.pem(Arrays.copyOf(bytes, Math.max(0, length))));
        } catch (MalformedException e) {
            problem = String.valueOf(e.getMessage());
        }
        SystemTableHistory.Key known = keys.get(id);
        if (known == null && all) {
            checkUnknown(file, id, key, keys.values().iterator().next().key().origin());
        } else if (key == null) {
            findings.add(new Failure(file, 0, -1, problem));
        } else if (known != null) {
            String expected = known.key().toString();
            String found = key.verifierKey(known.key().origin()).toString();
            if (!expected.equals(found)) {
                findings.add(
                        new Failure(file, 0, -1, "is not the key in _keys: expected " + expected + ", found " + found));
            }
        }
    }

    /**
     * Checks a key file that has no entry in {@code _keys}. A valid key of this ledger is only noted, because a
     * rotation writes the file before the entry, and may be in progress or interrupted.
     */
    private void checkUnknown(String file, String id, @Nullable SigningKey key, Origin origin) {
        if (key != null && key.verifierKey(origin).keyId().equals(id)) {
            findings.note(
                    file + " is a key of this ledger without an entry in _keys: a key rotation is in progress or was"
                            + " interrupted, and the next one uses it.");
        } else {
            findings.add(new Failure(
                    file, 0, -1, "this key has no entry in _keys: expected a key of the ledger, found " + id));
        }
    }

    private static Failure failure(String file, Exception e) {
        return e instanceof CorruptionException damage
                ? new Failure(file, damage.offset(), -1, damage.reason())
                : new Failure(file, 0, -1, String.valueOf(e.getMessage()));
    }
}
