package io.blockdb.db.index;

import io.blockdb.base.TableName;
import io.blockdb.manifest.IndexVersion;
import io.blockdb.manifest.SstableInfo;
import io.blockdb.sstable.IndexCoding;
import io.blockdb.sstable.SharedSstable;
import io.blockdb.sstable.SstableCoder;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Gives the flushes and compactions of the primary index their {@link SstableCoder}, with which they write SSTables of
 * version 2, and warns before an older index gets its first such file. Secondary indexes have no coder: their keys
 * contain erasable values, so their files keep version 1.
 *
 * <p>Threading: thread-safe.
 */
public final class IndexCompression {
    private static final Logger LOG = LoggerFactory.getLogger(IndexCompression.class);

    private static final String CONSEQUENCE = " After a downgrade, BlockDB 0.6 and older releases must rebuild the"
            + " index from the ledger, when they first open the database for writing. Until they have, their 'verify'"
            + " reports the index, and their read-only access may fail. See docs/operate/upgrade.md";

    private final Supplier<LiveSstables> current;
    private final LevelReader levels;
    private final IndexCoding coding = new IndexCoding();
    private final AtomicBoolean converted = new AtomicBoolean();

    IndexCompression(Supplier<LiveSstables> current, LevelReader levels) {
        this.current = current;
        this.levels = levels;
    }

    /**
     * Creates the coder for a flush or compaction of this many entries. The manifest must already
     * {@linkplain IndexVersion#allowsCodedSstables allow} the files that it writes.
     */
    SstableCoder newCoder(long entries) {
        assert current.get().version().allowsCodedSstables() : "an older release would find corrupt SSTables";
        return coding.newCoder(entries, this::visitNewestFiles);
    }

    /** Visits the files of level 0 that may contain a table, and the newest such file of each deeper level. */
    private void visitNewestFiles(TableName table, IndexCoding.Visitor visitor) throws IOException {
        LiveSstables live = current.get();
        while (!live.acquire()) {
            live = current.get();
        }
        try {
            byte[] first = table.indexKey(new byte[0]);
            byte[] end = table.indexKeyBehindAll();
            List<SstableInfo> files = new ArrayList<>(live.version().overlapping(0, first, end));
            for (int level = 1; level < IndexVersion.LEVELS; level++) {
                live.version().overlapping(level, first, end).stream()
                        .max(Comparator.comparingLong(SstableInfo::largestSequence))
                        .ifPresent(files::add);
            }
            for (SstableInfo file : files) {
                try (SharedSstable shared = levels.acquire(file)) {
                    visitor.accept(shared.table());
                }
            }
        } finally {
            live.release();
        }
    }

    /** Returns whether an earlier release has written all SSTables of a version, and there is at least one. */
    private static boolean isOfEarlierRelease(IndexVersion version) {
        return !version.allowsCodedSstables() && version.totalBytes() > 0;
    }

    /** Logs a warning if the index that was opened for writing is still one that earlier releases can use. */
    static void warnBeforeConversion(IndexVersion opened) {
        if (isOfEarlierRelease(opened)) {
            LOG.warn("the next flush or compaction gives the index a new format.{}", CONSEQUENCE);
        }
    }

    /** Records that the manifest of a version was replaced by one that allows SSTables of version 2. */
    void noteConversion(IndexVersion before) {
        if (isOfEarlierRelease(before)) {
            converted.set(true);
        }
    }

    /** Returns a warning once after the index of an earlier release was converted, for a program that has no log. */
    public Optional<String> takeConversionWarning() {
        return converted.getAndSet(false)
                ? Optional.of("the index now has a new format." + CONSEQUENCE)
                : Optional.empty();
    }

    /** Returns the number of failed trainings, and of values and pages that did not decode to their original. */
    public long failures() {
        return coding.failures();
    }
}
