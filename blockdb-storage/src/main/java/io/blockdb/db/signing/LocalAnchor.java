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
 * The anchor, which remembers the newest signed checkpoint. It is in {@code keys/ANCHOR}, and in a second file outside
 * the data directory if one is configured. The newer of the two counts. A checkpoint is written to the anchor and
 * synced before any caller receives it.
 *
 * <p>A new ledger starts with an anchor that records that nothing was signed. So a missing anchor was lost, and it is
 * unknown what was signed. Nothing is signed then until the anchor is restored. The second file is created by the first
 * signature after it was configured. Its directory must exist; otherwise an unmounted disk would look like a new
 * configuration.
 *
 * <p>Threading: one thread at a time, except for {@link #leavePlain}.
 */
public final class LocalAnchor {
    /** The remedies for a lost anchor. */
    private static final String WAY_ON = "Put the newest checkpoint of this ledger that anybody has in its place."
            + " The older file of a backup is safe only if the ledger has lost no block: otherwise a second history is signed."
            + " If nobody has a checkpoint, 'key rotate --lost' continues with a new key.";

    private final FileSystem fileSystem;
    private final Path inside;
    private final @Nullable Path outside;

    /** The second file comes first. It is the one that may be unavailable, and then no checkpoint must be returned. */
    private final Map<Path, AnchorWriter> writers = new LinkedHashMap<>();

    LocalAnchor(FileSystem fileSystem, Path keys, @Nullable Path outside) {
        this.fileSystem = fileSystem;
        this.inside = keys.resolve(AnchorFormat.FILE_NAME);
        this.outside = outside;
        if (outside != null) {
            writers.put(outside, new AnchorWriter(fileSystem, outside));
        }
        writers.put(inside, new AnchorWriter(fileSystem, inside));
    }

    public static LocalAnchor of(DataDirectory directory, Options options) {
        return new LocalAnchor(options.environment().fileSystem(), directory.keys(), options.anchorPath());
    }

    /** Writes the anchor of a new ledger, which records that nothing was signed, and syncs it. */
    public static void begin(FileSystem fileSystem, Path keys, Origin origin) throws IOException {
        new AnchorWriter(fileSystem, keys.resolve(AnchorFormat.FILE_NAME)).replace(AnchorFormat.nothingSigned(origin));
    }

    /** As {@link #begin}, but only where nothing is remembered. */
    void beginIfMissing(Origin origin) throws IOException {
        if (each().isEmpty()) {
            writer(inside).replace(AnchorFormat.nothingSigned(origin));
        }
    }

    /**
     * The newest recorded checkpoint, with its signature checked. Null if nothing was signed.
     *
     * @throws CannotSignException if the anchor is lost, damaged, belongs to another ledger, or contradicts the second
     *     one
     */
    @Nullable
    Checkpoint newest(LedgerKeys keys) throws IOException {
        Checkpoint newest = null;
        List<StoredCheckpoint> all = each();
        for (StoredCheckpoint one : all) {
            Checkpoint there = checked(one, keys);
            if (there != null && newest != null && there.treeSize() == newest.treeSize()) {
                requireSameRoot(there, newest);
            }
            if (there != null && (newest == null || there.treeSize() > newest.treeSize())) {
                newest = there;
            }
        }
        if (all.isEmpty()) {
            throw new CannotSignException(inside
                    + ", which records the newest signed checkpoint, is missing, so nothing is signed. " + WAY_ON);
        }
        return newest;
    }

    /**
     * The content of one anchor file.
     *
     * @param file the file
     * @param anchored its content, without checking the signature; null if it cannot be read
     * @param problem why it cannot be read, or null
     * @param invalidPages as {@link AnchorSlots#invalidPages}, if it can be read without them
     */
    public record StoredCheckpoint(
            Path file,
            @Nullable AnchorContent anchored,
            @Nullable String problem,
            List<Integer> invalidPages) {}

    /**
     * Reads the existing anchor files. Checks nothing.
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

    /** @throws CannotSignException if the directory of the second file is missing */
    void requireReachable() throws IOException {
        files();
    }

    private List<Path> files() throws IOException {
        List<Path> files = new ArrayList<>();
        files.add(inside);
        Path second = outside;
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
                    + one.problem() + ". " + WAY_ON);
        }
        if (!anchored.origin().equals(keys.origin())) {
            throw new CannotSignException(one.file() + " belongs to ledger " + anchored.origin()
                    + ", but this is ledger " + keys.origin() + "; each database needs its own anchor");
        }
        Checkpoint newest = anchored.newest();
        String problem = newest == null ? null : keys.problemOf(newest);
        if (problem != null) {
            throw new CannotSignException(one.file()
                    + ", which records the newest signed checkpoint, cannot be trusted: " + problem + ". " + WAY_ON);
        }
        return newest;
    }

    private void requireSameRoot(Checkpoint one, Checkpoint other) throws CannotSignException {
        if (!one.root().equals(other.root())) {
            throw new CannotSignException(inside + " and " + outside + " contain checkpoints of the same size "
                    + one.treeSize() + " with different roots, each signed by a key of this ledger: two histories were"
                    + " signed. Keep both files as evidence. 'key rotate --lost' continues with a new key.");
        }
    }

    private byte[] bytes(Path path) throws IOException, MalformedException {
        return AnchorFormat.read(fileSystem, path);
    }

    /** The tree size that the anchor in the data directory states, without checking it; 0 if there is none. */
    long statedSize() throws IOException {
        try {
            return fileSystem.exists(inside) ? AnchorFormat.statedSize(AnchorFormat.note(bytes(inside))) : 0;
        } catch (MalformedException e) {
            return 0;
        }
    }

    /** Writes a checkpoint to each anchor file that does not contain it yet, and syncs it. */
    void remember(Checkpoint signed) throws IOException {
        requireReachable();
        for (AnchorWriter writer : writers.values()) {
            writer.recordPlain(AnchorFormat.signed(signed));
        }
    }

    /** As {@link #remember}, for a checkpoint that was just signed. No file can contain it, so none is read. */
    void rememberNew(Checkpoint signed) throws IOException {
        requireReachable();
        for (AnchorWriter writer : writers.values()) {
            writer.recordNew(AnchorFormat.signed(signed));
        }
    }

    /** As {@link AnchorWriter#leavePlain}. Returns false if a file still has slots, which a crash has left. */
    boolean leavePlain() throws IOException {
        boolean plain = true;
        for (AnchorWriter writer : writers.values()) {
            writer.leavePlain();
            plain &= !writer.hasSlots();
        }
        return plain;
    }

    /**
     * Starts a new anchor, because the previous key no longer signs. The old files are kept beside the new ones as
     * evidence.
     *
     * @param keyId id of the new key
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
