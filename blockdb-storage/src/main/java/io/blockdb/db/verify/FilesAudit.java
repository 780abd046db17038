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
 * Checks the small files of a database: the record of the last clean close, the manifest, the signing keys, the
 * anchors, the lists of backups and members, pending recording gaps, and the description of a snapshot backup.
 *
 * <p>Threading: one thread at a time.
 */
final class FilesAudit {
    static final String MANIFEST = "index/" + Manifest.FILE_NAME;
    private static final String HEAD = "ledger/HEAD";
    private static final String PEM = ".pem";
    /** The longest possible key file. */
    private static final int PEM_LENGTH_MAX = 64 << 10;

    private final FileSystem fileSystem;
    private final DataDirectory directory;
    private final CorruptionCollector damages;

    FilesAudit(FileSystem fileSystem, DataDirectory directory, CorruptionCollector damages) {
        this.fileSystem = fileSystem;
        this.directory = directory;
        this.damages = damages;
    }

    /** The newest signed checkpoints that the anchors record. */
    List<RootClaim> remembered(Options options, @Nullable LedgerId ledgerId) throws IOException {
        List<RootClaim> claims = new ArrayList<>();
        List<LocalAnchor.StoredCheckpoint> all;
        try {
            all = LocalAnchor.of(directory, options).each();
        } catch (CannotSignException e) {
            damages.note("The newest signed checkpoint could not be compared: " + e.getMessage() + ".");
            return claims;
        }
        for (LocalAnchor.StoredCheckpoint one : all) {
            boolean inside = directory.keys().equals(one.file().getParent());
            String file =
                    inside ? "keys/" + one.file().getFileName() : one.file().toString();
            AnchorFormat.AnchorContent anchored = one.anchored();
            if (anchored == null) {
                damages.add(new Failure(file, 0, -1, String.valueOf(one.problem())));
                continue;
            }
            for (int page : one.invalidPages()) {
                damages.note("Page " + page + " of " + file + " is damaged or half written, so its copy was used.");
            }
            LedgerId of = anchored.origin().ledgerId();
            Checkpoint newest = anchored.newest();
            if (newest != null) {
                claims.add(new RootClaim(file, newest, List.of()));
            } else if (ledgerId != null && !of.equals(ledgerId)) {
                damages.add(new Failure(
                        file, 0, -1, "the anchor belongs to another ledger: expected " + ledgerId + ", found " + of));
            }
        }
        if (all.isEmpty() && fileSystem.exists(directory.keys())) {
            damages.note("keys/ANCHOR is missing, so the newest signed checkpoint is unknown.");
        }
        return claims;
    }

    /**
     * Checks the two files that a restore needs in a snapshot backup. Returns the backup's checkpoint, for a comparison
     * with the ledger; nothing if the directory is not a backup, or has no usable checkpoint.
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
            damages.add(failure(BackupFormat.FILE_NAME, e));
            return List.of();
        }
        String name = BackupFormat.CHECKPOINT_NAME;
        try {
            byte[] note = AnchorFormat.read(fileSystem, root.resolve(name));
            return List.of(new RootClaim(name, Checkpoint.parse(new String(note, UTF_8)), List.of()));
        } catch (NoSuchFileException e) {
            damages.add(new Failure(name, 0, -1, "the backup's checkpoint is missing"));
        } catch (MalformedException e) {
            damages.add(failure(name, e));
        }
        return List.of();
    }

    /** The end of the ledger at the last clean close, or null if unknown. */
    @Nullable
    LedgerPoint recordedHead() throws IOException {
        try {
            return LedgerScanner.recordedHead(fileSystem, directory.ledger());
        } catch (CorruptionException | UnsupportedFormatException e) {
            damages.add(failure(HEAD, e));
            return null;
        }
    }

    /** The manifest, or null if there is no usable one. */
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
                // A concurrent writer may just have created the index. It writes the manifest first, and replaces it
                // atomically.
                version = Manifest.readUncached(fileSystem, directory.index());
            }
            if (version == null && stray != null) {
                damages.add(new Failure(
                        MANIFEST,
                        0,
                        -1,
                        "the manifest is missing, but there is an SSTable that it must name: " + stray));
            }
        } catch (CorruptionException | UnsupportedFormatException e) {
            damages.add(failure(MANIFEST, e));
            return null;
        }
        if (version == null) {
            return null;
        }
        if (ledgerId != null && version.ledgerId() != null && !ledgerId.equals(version.ledgerId())) {
            damages.add(new Failure(
                    MANIFEST,
                    0,
                    -1,
                    "the index belongs to another ledger: expected " + ledgerId + ", found " + version.ledgerId()));
            return null;
        }
        LedgerPoint reached = version.reached();
        long held = version.files().stream().mapToLong(SstableInfo::entries).sum();
        if (version.files().isEmpty() && reached != null && !reached.isGenesis()) {
            damages.note("The index was damaged and discarded; the next open for writing rebuilds it.");
        } else if (held != (reached == null ? 0 : reached.entries())) {
            damages.add(new Failure(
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

    /** Reads the spans of the tables, and returns the check of their content. */
    SpansCheck spans(Ledger ledger) throws IOException {
        try {
            return new SpansCheck(TableSpansFile.read(fileSystem, directory.index(), ledger, Ledger.GENESIS));
        } catch (CorruptionException e) {
            damages.add(failure(TableSpansFile.PATH, e));
            return new SpansCheck(null);
        }
    }

    /** Checks the lists of known backups, which erasures rely on. */
    void checkBackups() throws IOException {
        try {
            KnownBackups.read(fileSystem, directory.root());
        } catch (CorruptionException e) {
            damages.add(failure(KnownBackups.FILE_NAME, e));
        }
        try {
            new CopyListFile(fileSystem, directory.root()).check();
        } catch (CorruptionException e) {
            damages.add(failure(KnownBackups.ALL_NAME, e));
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
     * Reads a file. If that is corrupt, it throws an exception with advice, whose cause is a {@link
     * CorruptionException}.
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
            damages.note(file + " cannot be read by this user and was not checked.");
        } catch (IOException e) {
            if (!(e.getCause() instanceof CorruptionException)) {
                throw e;
            }
            damages.add(failure(file, e));
        }
    }

    /** Checks the hint for space reclamation. The writer measures the segments again if it is corrupt. */
    void checkErasedSpace() throws IOException {
        if (ErasedSpace.isCorrupt(fileSystem, directory.ledger())) {
            damages.note("ledger/ERASED is corrupt. It is only a hint, and space reclamation rebuilds it.");
        }
    }

    /**
     * Compares the key files with the keys in the ledger.
     *
     * @param all whether {@code keys} is complete. If not, an unknown key is no damage, because its entry may be
     *     unreadable
     */
    void checkKeys(Map<String, SystemTableHistory.Key> keys, boolean all) throws IOException {
        if (keys.isEmpty() && all) {
            return; // The ledger was not founded yet. The next founding renames a key that an interrupted one left.
        }
        List<String> names = fileSystem.exists(directory.keys()) ? fileSystem.list(directory.keys()) : List.of();
        for (String name : names) {
            if (name.endsWith(PEM)) {
                checkKey(name, keys, all);
            }
        }
        for (Map.Entry<String, SystemTableHistory.Key> key : keys.entrySet()) {
            if (key.getValue().active() && !names.contains(key.getKey() + PEM)) {
                damages.note(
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
            damages.note(file + " cannot be read by this user and was not checked.");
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
            damages.add(new Failure(file, 0, -1, problem));
        } else if (known != null) {
            String expected = known.key().toString();
            String found = key.verifierKey(known.key().origin()).toString();
            if (!expected.equals(found)) {
                damages.add(
                        new Failure(file, 0, -1, "is not the key in _keys: expected " + expected + ", found " + found));
            }
        }
    }

    /**
     * A rotation first writes the key file. If it is in progress or was interrupted, the ledger has no entry for the
     * key.
     */
    private void checkUnknown(String file, String id, @Nullable SigningKey key, Origin origin) {
        if (key != null && key.verifierKey(origin).keyId().equals(id)) {
            damages.note(
                    file + " is a key of this ledger without an entry in _keys: a key rotation is in progress or was"
                            + " interrupted, and the next one uses it.");
        } else {
            damages.add(new Failure(
                    file, 0, -1, "this key has no entry in _keys: expected a key of the ledger, found " + id));
        }
    }

    private static Failure failure(String file, Exception e) {
        return e instanceof CorruptionException damage
                ? new Failure(file, damage.offset(), -1, damage.reason())
                : new Failure(file, 0, -1, String.valueOf(e.getMessage()));
    }
}
