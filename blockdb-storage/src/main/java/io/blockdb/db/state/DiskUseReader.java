package io.blockdb.db.state;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerPoint;
import io.blockdb.db.DiskUse;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.io.FileSystem;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.LedgerFileStats;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Computes {@link DiskUse}. The share of the values takes longer than reading file sizes, so it is kept until the
 * ledger has grown by a sixteenth.
 *
 * <p>Threading: any thread.
 */
final class DiskUseReader {
    private static final Logger LOG = LoggerFactory.getLogger(DiskUseReader.class);
    private static final long MICROS_PER_DAY = 24L * 60 * 60 * 1_000_000;

    /**
     * Growth is measured over the last day. If that day was uneven, it is measured over more days, since many databases
     * are filled once a day.
     */
    private static final int[] DAYS = {1, 8};

    /** Growth counts as even if each half of the period has at least this part of the writes. */
    private static final double LEAST_PART = 0.1;

    private final DataDirectory directory;
    private final FileSystem fileSystem;
    private final LedgerState state;

    private volatile ValueShare share = new ValueShare(0, 0);

    /** The share of the values, and the size that the ledger had when it was computed. */
    private record ValueShare(long ledgerBytes, double share) {}

    DiskUseReader(DataDirectory directory, FileSystem fileSystem, LedgerState state) {
        this.directory = directory;
        this.fileSystem = fileSystem;
        this.state = state;
    }

    /** @param nowMicros in microseconds since the Unix epoch */
    DiskUse read(long indexBytes, long nowMicros) throws IOException {
        LedgerFileStats survey = state.ledger().fileStats();
        long ledger = survey.bytes();
        long tree = bytesIn(directory.tree());
        long values = -1;
        long since = 0;
        long perDay = 0;
        try {
            values = Math.round(ledger * valueShare(survey, ledger));
            LedgerFileStats.Growth growth = steadyGrowth(survey, nowMicros);
            if (growth != null) {
                since = growth.sinceMicros();
                double withIndex = (double) (ledger + indexBytes + tree) / ledger;
                perDay = Math.round(growth.bytes() * withIndex * MICROS_PER_DAY / (nowMicros - since));
            }
        } catch (CorruptionException e) {
            // The other figures of a damaged ledger are still useful. Reads that need the damaged part report it, and
            // so does verify.
            LOG.debug("the growth of the ledger is unknown: {}", e.toString());
        }
        return new DiskUse(
                ledger,
                values,
                indexBytes,
                tree,
                bytesIn(directory.quarantine()),
                fileSystem.usableSpace(directory.root()),
                state.writableBytes(),
                since,
                perDay);
    }

    /**
     * The recent growth of the ledger. Null if there is no steady rate: the ledger is younger than a day, or a single
     * import filled it.
     */
    private LedgerFileStats.@Nullable Growth steadyGrowth(LedgerFileStats survey, long nowMicros) throws IOException {
        for (int days : DAYS) {
            long begin = nowMicros - days * MICROS_PER_DAY;
            LedgerFileStats.Growth growth = survey.growthSince(begin);
            if (growth == null || nowMicros - growth.sinceMicros() < MICROS_PER_DAY) {
                return null;
            }
            long since = Math.max(begin, growth.sinceMicros());
            long before = entriesBefore(since);
            double written = entriesBefore(Long.MAX_VALUE) - before;
            double early = (entriesBefore(since + (nowMicros - since) / 2) - before) / written;
            if (early >= LEAST_PART && early <= 1 - LEAST_PART) {
                return growth;
            }
        }
        return null;
    }

    /** Number of entries written before a time. */
    private long entriesBefore(long micros) throws IOException {
        Ledger ledger = state.ledger();
        LedgerPoint head = ledger.head();
        long low = 0;
        long high = head == null ? 0 : head.entries();
        while (low < high && micros != Long.MAX_VALUE) {
            LedgerBlock block = ledger.bodyOfSequence((low + high) >>> 1);
            if (block.header().timestamp() < micros) {
                low = block.header().firstSequence() + block.entryCount();
            } else {
                high = block.header().firstSequence();
            }
        }
        return high;
    }

    private double valueShare(LedgerFileStats survey, long ledgerBytes) throws IOException {
        ValueShare known = share;
        if (known.ledgerBytes() == 0 || ledgerBytes - known.ledgerBytes() > known.ledgerBytes() / 16) {
            known = new ValueShare(ledgerBytes, survey.valueShare());
            share = known;
        }
        return known.share();
    }

    /** Total size of all files below a directory. Files that disappear meanwhile do not count. */
    private long bytesIn(Path path) throws IOException {
        long sum = 0;
        try {
            if (!fileSystem.exists(path)) {
                return 0;
            }
            for (String name : fileSystem.list(path)) {
                Path child = path.resolve(name);
                sum += fileSystem.isDirectory(child) ? bytesIn(child) : sizeOf(child);
            }
        } catch (NoSuchFileException goneMeanwhile) {
            LOG.trace("{} is gone", path);
        }
        return sum;
    }

    private long sizeOf(Path file) throws IOException {
        try {
            return fileSystem.size(file);
        } catch (NoSuchFileException goneMeanwhile) {
            return 0;
        }
    }
}
