package io.blockdb.db.index;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerId;
import io.blockdb.base.LedgerPoint;
import io.blockdb.base.UnsupportedFormatException;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.io.FileSystem;
import io.blockdb.ledger.Ledger;
import io.blockdb.manifest.IndexVersion;
import io.blockdb.manifest.Manifest;
import io.blockdb.manifest.SstableInfo;
import io.blockdb.sstable.SstableFormat;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/**
 * The result of reading the primary index's manifest and checking it against the files on disk. The content of the
 * SSTables is not read.
 *
 * @param version the usable SSTables; the empty version if there is a problem
 * @param reached the ledger point that the manifest covers, even if its SSTables are unusable. It proves that the
 *     ledger was synced up to there. Null if unknown
 * @param problem the reason why the index must be rebuilt from the ledger, or null
 */
public record StoredIndex(
        IndexVersion version,
        @Nullable LedgerPoint reached,
        @Nullable String problem) {
    /**
     * Reads the stored index while another process may be writing. A compaction can delete an SSTable between the read
     * of the manifest and the check of that file. So a problem counts only if the next read shows it again.
     */
    public static StoredIndex readBesideWriter(FileSystem fileSystem, DataDirectory directory) throws IOException {
        StoredIndex found = read(fileSystem, directory);
        for (String problem = null; found.problem != null && !found.problem.equals(problem); ) {
            problem = found.problem;
            found = read(fileSystem, directory);
        }
        return found;
    }

    public static StoredIndex read(FileSystem fileSystem, DataDirectory directory) throws IOException {
        IndexVersion version;
        try {
            version = fileSystem.exists(directory.index()) ? Manifest.read(fileSystem, directory.index()) : null;
        } catch (CorruptionException | UnsupportedFormatException e) {
            return new StoredIndex(IndexVersion.empty(), null, String.valueOf(e.getMessage()));
        }
        if (version == null) {
            return new StoredIndex(IndexVersion.empty(), null, null);
        }
        LedgerId ledgerId = Ledger.idOf(fileSystem, directory.ledger());
        if (ledgerId != null && version.ledgerId() != null && !ledgerId.equals(version.ledgerId())) {
            return new StoredIndex(
                    IndexVersion.empty(), null, "it belongs to ledger " + version.ledgerId() + ", not to " + ledgerId);
        }
        String problem = problem(fileSystem, directory.root(), version);
        return new StoredIndex(problem == null ? version : IndexVersion.empty(), version.reached(), problem);
    }

    private static @Nullable String problem(FileSystem fileSystem, Path root, IndexVersion version) throws IOException {
        long entryCount = 0;
        for (SstableInfo file : version.files()) {
            if (size(fileSystem, SstableFormat.path(root, file.fileNumber())) != file.fileSize()) {
                return "SSTable " + file.fileNumber() + " is missing or has another length";
            }
            entryCount += file.entries();
        }
        LedgerPoint reached = version.reached();
        long expected = reached == null ? 0 : reached.entries();
        if (version.files().isEmpty() && expected > 0) {
            return "it was discarded when an SSTable was found to be damaged"; // See IndexVersion.givenUp.
        }
        return entryCount == expected ? null : "its SSTables hold " + entryCount + " entries, expected " + expected;
    }

    /** Returns the length of a file in bytes, or -1 if it is missing. */
    static long size(FileSystem fileSystem, Path path) throws IOException {
        try {
            return fileSystem.exists(path) ? fileSystem.size(path) : -1;
        } catch (NoSuchFileException deletedNow) {
            return -1;
        }
    }
}
