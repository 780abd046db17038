package io.blockdb.db.signing;

import io.blockdb.db.CannotSignException;
import io.blockdb.db.Options;
import io.blockdb.db.format.AnchorFormat;
import io.blockdb.db.format.AnchorFormat.AnchorContent;
import io.blockdb.db.format.AnchorSlots;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.io.FileSystem;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.Origin;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Durably stores the newest signed checkpoint, so that the database never signs a history that does not extend it. The
 * <i>anchor file</i> is {@code keys/ANCHOR}. A second one outside the data directory can be configured, and the newer
 * of the two counts. A new checkpoint is synced to both before any caller receives it. These files are unrelated to
 * external anchors, such as witnesses.
 *
 * <p>A new ledger starts with an anchor file which states that nothing was signed. So if no anchor file exists, it was
 * lost, and nothing is signed until it is restored. The second file is created by the first signature after it is
 * configured. Its directory must exist, because otherwise an unmounted disk would look like first use.
 *
 * <p>Threading: not thread-safe, except for {@link #leavePlain}.
 */
public final class LocalAnchor {
    /** The advice in error messages about a missing or invalid anchor file. */
    private static final String REMEDY = "Put the newest checkpoint of this ledger that anybody has in its place."
            + " The older file of a backup is safe only if the ledger has lost no block: otherwise a second history is signed."
            + " If nobody has a checkpoint, 'key rotate --lost' continues with a new key.";

    private final FileSystem fileSystem;
    private final Path internalFile;
    private final @Nullable Path externalFile;

    /**
     * The writer of each anchor file, in the order of writing. The external file comes first, because it may be
     * unavailable. If its write fails, {@code keys/ANCHOR} stays unchanged, and no caller receives the checkpoint.
     */
    private final Map<Path, AnchorWriter> writers = new LinkedHashMap<>();

    LocalAnchor(FileSystem fileSystem, Path keys, @Nullable Path externalFile) {
        this.fileSystem = fileSystem;
        this.internalFile = keys.resolve(AnchorFormat.FILE_NAME);
        this.externalFile = externalFile;
        if (externalFile != null) {
            writers.put(externalFile, new AnchorWriter(fileSystem, externalFile));
        }
        writers.put(internalFile, new AnchorWriter(fileSystem, internalFile));
    }

    public static LocalAnchor of(DataDirectory directory, Options options) {
        return new LocalAnchor(options.environment().fileSystem(), directory.keys(), options.anchorPath());
    }

    /** Durably writes the anchor file of a new ledger, which states that nothing was signed. */
    public static void begin(FileSystem fileSystem, Path keys, Origin origin) throws IOException {
        new AnchorWriter(fileSystem, keys.resolve(AnchorFormat.FILE_NAME)).replace(AnchorFormat.nothingSigned(origin));
    }

    /** Writes an anchor file which states that nothing was signed, unless either anchor file exists. */
    void beginIfMissing(Origin origin) throws IOException {
        if (each().isEmpty()) {
            writer(internalFile).replace(AnchorFormat.nothingSigned(origin));
        }
    }

    /**
     * Reads the anchor files, verifies their signatures, and returns the checkpoint with the largest tree. Returns null
     * if nothing was signed.
     *
     * @throws CannotSignException if no anchor file exists, one is corrupt or belongs to another ledger, or the two
     *     contradict each other
     */
    @Nullable
    Checkpoint newest(LedgerKeys keys) throws IOException {
        Checkpoint newest = null;
        List<StoredCheckpoint> all = each();
        for (StoredCheckpoint one : all) {
            Checkpoint candidate = checked(one, keys);
            if (candidate != null && newest != null && candidate.treeSize() == newest.treeSize()) {
                requireSameRoot(candidate, newest);
            }
            if (candidate != null && (newest == null || candidate.treeSize() > newest.treeSize())) {
                newest = candidate;
            }
        }
        if (all.isEmpty()) {
            throw new CannotSignException(internalFile
                    + ", which records the newest signed checkpoint, is missing, so nothing is signed. " + REMEDY);
        }
        return newest;
    }

    /**
     * The content of one anchor file.
     *
     * @param file the file's path
     * @param anchored the parsed content, with its signature unverified; null if the file is malformed
     * @param problem why the file is malformed, or null
     * @param invalidPages the numbers of the corrupt or torn pages in a two-slot file that is still readable
     *     ({@link AnchorSlots#invalidPages})
     */
    public record StoredCheckpoint(
            Path file,
            @Nullable AnchorContent anchored,
            @Nullable String problem,
            List<Integer> invalidPages) {}

    /**
     * Reads and parses each anchor file that exists, without verifying signatures.
     *
     * @throws CannotSignException if the directory of the second file is missing
     */
    public List<StoredCheckpoint> each() throws IOException {
        List<StoredCheckpoint> all = new ArrayList<>();
        for (Path file : files()) {
            if (fileSystem.exists(file)) {
                try {
                    byte[] bytes = bytes(file);
                    all.add(new StoredCheckpoint(
                            file, AnchorFormat.parse(bytes), null, AnchorSlots.invalidPages(bytes)));
                } catch (MalformedException e) {
                    all.add(new StoredCheckpoint(file, null, String.valueOf(e.getMessage()), List.of()));
                }
            }
        }
        return all;
    }

    /**
     * Checks that the directory of the second anchor file exists, if one is configured.
     *
     * @throws CannotSignException if it is missing
     */
    void requireReachable() throws IOException {
        files();
    }

    private List<Path> files() throws IOException {
        List<Path> files = new ArrayList<>();
        files.add(internalFile);
        Path second = externalFile;
        if (second != null) {
            Path parent = second.toAbsolutePath().getParent();
            if (parent == null || !fileSystem.isDirectory(parent)) {
                throw new CannotSignException("the directory of anchor_path " + second
                        + ", which records the newest signed checkpoint, does not exist; mount its disk or create it");
            }
            files.add(second);
        }
        return files;
    }

    private static @Nullable Checkpoint checked(StoredCheckpoint one, LedgerKeys keys) throws IOException {
        AnchorContent anchored = one.anchored();
        if (anchored == null) {
            throw new CannotSignException(one.file() + ", which records the newest signed checkpoint, cannot be read: "
                    + one.problem() + ". " + REMEDY);
        }
        if (!anchored.origin().equals(keys.origin())) {
            throw new CannotSignException(one.file() + " belongs to ledger " + anchored.origin()
                    + ", but this is ledger " + keys.origin() + "; each database needs its own anchor");
        }
        Checkpoint newest = anchored.newest();
        String problem = newest == null ? null : keys.problemOf(newest);
        if (problem != null) {
            throw new CannotSignException(one.file()
                    + ", which records the newest signed checkpoint, cannot be trusted: " + problem + ". " + REMEDY);
        }
        return newest;
    }

    private void requireSameRoot(Checkpoint one, Checkpoint other) throws CannotSignException {
        if (!one.root().equals(other.root())) {
            throw new CannotSignException(internalFile + " and " + externalFile
                    + " contain checkpoints of the same size "
                    + one.treeSize() + " with different roots, each signed by a key of this ledger: two histories were"
                    + " signed. Keep both files as evidence. 'key rotate --lost' continues with a new key.");
        }
    }

    private byte[] bytes(Path path) throws IOException, MalformedException {
        return AnchorFormat.read(fileSystem, path);
    }

    /**
     * Returns the tree size in {@code keys/ANCHOR}, without verifying the signature; 0 if the file is missing or
     * malformed.
     */
    long statedSize() throws IOException {
        try {
            return fileSystem.exists(internalFile)
                    ? AnchorFormat.statedSize(AnchorFormat.note(bytes(internalFile)))
                    : 0;
        } catch (MalformedException e) {
            return 0;
        }
    }

    /** Durably writes a checkpoint, as a plain note, to each anchor file that does not already consist of that note. */
    void remember(Checkpoint signed) throws IOException {
        requireReachable();
        for (AnchorWriter writer : writers.values()) {
            writer.recordPlain(AnchorFormat.signed(signed));
        }
    }

    /**
     * Durably writes a newly signed checkpoint to each anchor file. Unlike {@link #remember}, it does not read the
     * files first, and may overwrite a slot in place.
     */
    void rememberNew(Checkpoint signed) throws IOException {
        requireReachable();
        for (AnchorWriter writer : writers.values()) {
            writer.recordNew(AnchorFormat.signed(signed));
        }
    }

    /**
     * Converts the anchor files that this object has written from the two-slot format to plain notes. Returns false if
     * a file still has slots, left by a crash of an earlier process.
     */
    boolean leavePlain() throws IOException {
        boolean plain = true;
        for (AnchorWriter writer : writers.values()) {
            writer.leavePlain();
            plain &= !writer.hasSlots();
        }
        return plain;
    }

    /**
     * Resets each anchor file to "nothing was signed", after the previous key was retired. The old content is kept as
     * evidence, in a file with the suffix {@code .before-KEYID}.
     *
     * @param keyId the id of the new key
     */
    void startAnew(Origin origin, String keyId) throws IOException {
        for (Path file : files()) {
            if (fileSystem.exists(file)) {
                byte[] before;
                try {
                    before = bytes(file);
                } catch (MalformedException e) {
                    throw new CannotSignException(file + " is not an anchor: " + e.getMessage() + ". Move it away.", e);
                }
                new AnchorWriter(fileSystem, file.resolveSibling(file.getFileName() + ".before-" + keyId))
                        .replace(before);
            }
            writer(file).replace(AnchorFormat.nothingSigned(origin));
        }
    }

    private AnchorWriter writer(Path file) {
        return Objects.requireNonNull(writers.get(file));
    }
}
