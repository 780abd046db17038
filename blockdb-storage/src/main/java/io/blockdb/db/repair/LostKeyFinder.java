package io.blockdb.db.repair;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.EntryCursor;
import io.blockdb.base.TableName;
import io.blockdb.base.UnsupportedFormatException;
import io.blockdb.db.RepairReport;
import io.blockdb.io.FileSystem;
import io.blockdb.manifest.IndexVersion;
import io.blockdb.manifest.Manifest;
import io.blockdb.manifest.SstableInfo;
import io.blockdb.sstable.PageCache;
import io.blockdb.sstable.Sstable;
import io.blockdb.sstable.SstableEntries;
import io.blockdb.sstable.SstableFormat;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Looks up the keys of lost ledger entries in the index's SSTables, for the repair report. It finds only entries that
 * were flushed, and skips corrupt or missing files.
 */
final class LostKeyFinder {
    private static final Logger LOG = LoggerFactory.getLogger(LostKeyFinder.class);
    private static final int CACHE_BYTES = 1 << 20;

    private final FileSystem fileSystem;
    private final Path root;
    private final List<RepairReport.LostKey> found = new ArrayList<>();

    LostKeyFinder(FileSystem fileSystem, Path root) {
        this.fileSystem = fileSystem;
        this.root = root;
    }

    /**
     * Returns the keys of the entries from sequence {@code from} (inclusive) to {@code to} (exclusive), ordered by
     * sequence, and limited to the number that a report lists.
     */
    List<RepairReport.LostKey> find(long from, long to) throws IOException {
        IndexVersion version;
        try {
            version = Manifest.read(fileSystem, root.resolve("index"));
        } catch (CorruptionException | UnsupportedFormatException e) {
            LOG.warn("the lost keys are unknown: {}", e.getMessage());
            return List.of();
        }
        if (version != null) {
            for (SstableInfo file : version.files()) {
                if (file.smallestSequence() < to && file.largestSequence() >= from) {
                    read(file, from, to);
                }
            }
        }
        found.sort(Comparator.comparingLong(RepairReport.LostKey::sequence));
        return List.copyOf(found.subList(0, Math.min(RepairReport.Loss.KEYS_MAX, found.size())));
    }

    private void read(SstableInfo file, long from, long to) throws IOException {
        Path path = SstableFormat.path(root, file.fileNumber());
        if (!fileSystem.exists(path)) {
            LOG.warn("some lost keys are unknown: {} is missing", path);
            return;
        }
        try (Sstable table = Sstable.open(fileSystem, path, file.fileNumber(), new PageCache(CACHE_BYTES));
                EntryCursor cursor = table.cursor()) {
            for (boolean valid = cursor.first(); valid; valid = cursor.next()) {
                if (cursor.sequence() >= from && cursor.sequence() < to) {
                    add(cursor);
                }
            }
        } catch (CorruptionException | UnsupportedFormatException e) {
            LOG.warn("some lost keys are unknown: {}", e.getMessage());
        }
    }

    private void add(EntryCursor cursor) throws CorruptionException {
        TableName table = SstableEntries.table(cursor);
        byte[] key = Arrays.copyOfRange(
                cursor.keyArray(),
                cursor.keyOffset() + table.indexPrefixLength(),
                cursor.keyOffset() + cursor.keyLength());
        found.add(new RepairReport.LostKey(table.toString(), key, cursor.sequence()));
    }
}
