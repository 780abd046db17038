package io.blockdb.db.state;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.base.CorruptionException;
import io.blockdb.db.DiskUse;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.io.DirectorySize;
import io.blockdb.io.FileSystem;
import io.blockdb.io.Volumes;
import io.blockdb.ledger.LedgerFileStats;
import java.io.IOException;
import java.util.Arrays;
import java.util.Set;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Computes {@link DiskUse}. Measuring the fraction of the ledger that values occupy is slower than reading file sizes,
 * so that fraction is cached until the ledger has grown by a sixteenth. The growth rate is cached for ten minutes.
 *
 * <p>The growth rate is the median over eight equal slices of a period. An import or a load test fills only a few
 * slices, and so does not distort the median.
 *
 * <p>Threading: thread-safe.
 */
final class DiskUseReader {
    private static final Logger LOG = LoggerFactory.getLogger(DiskUseReader.class);
    private static final long MICROS_PER_DAY = 24L * 60 * 60 * 1_000_000;

    /**
     * The periods, in days, over which growth is measured. The higher rate is used. The longer period is needed because
     * many databases are filled once a day.
     */
    private static final int[] DAYS = {1, 8};

    /**
     * The number of files above which directory sizes are cached for {@link #SIZES_KEPT_MICROS}, because every health
     * check requests them.
     */
    private static final int FEW_FILES = 500;

    private static final long SIZES_KEPT_MICROS = 10L * 1_000_000;

    /**
     * The subdirectories that are excluded from the size of the remaining files, because each is measured separately.
     */
    private static final Set<String> MEASURED_SEPARATELY = Set.of("ledger", "index", "tree", "quarantine", "shards");

    private static final int SLICES = 8;
    private static final long GROWTH_KEPT_MICROS = 10L * 60 * 1_000_000;

    private final DataDirectory directory;
    private final FileSystem fileSystem;
    private final LedgerState state;

    private volatile ValueShare share = new ValueShare(0, 0);

    @GuardedBy("this")
    private @Nullable Growth growth;

    private volatile @Nullable Sizes cachedSizes;

    /**
     * The sizes of the data directory's contents other than the ledger.
     *
     * @param measuredAt when they were measured, in microseconds since the epoch
     * @param rest the keys, anchors and Raft log, which do not grow with the ledger
     */
    private record Sizes(
            long measuredAt, DirectorySize index, DirectorySize tree, DirectorySize quarantine, DirectorySize rest) {}

    /**
     * The rate at which the ledger grows.
     *
     * @param measuredAt when it was measured, in microseconds since the Unix epoch
     * @param since the start of the measured period, in the same unit; 0 if no rate is known
     */
    private record Growth(long measuredAt, long since, double bytesPerDay) {}

    /** The fraction of the ledger's bytes that values occupy, and the ledger's size when that was computed. */
    private record ValueShare(long ledgerBytes, double share) {}

    DiskUseReader(DataDirectory directory, FileSystem fileSystem, LedgerState state) {
        this.directory = directory;
        this.fileSystem = fileSystem;
        this.state = state;
    }

    /**
     * Returns the current disk usage and growth rate.
     *
     * @param nowMicros the current time, in microseconds since the Unix epoch
     */
    DiskUse read(long nowMicros) throws IOException {
        LedgerFileStats fileStats = state.ledger().fileStats();
        long ledger = fileStats.bytes();
        Sizes now = sizes(nowMicros);
        long growing = now.index().bytes() + now.tree().bytes();
        long values = -1;
        long since = 0;
        long perDay = 0;
        try {
            values = Math.round(ledger * valueShare(fileStats, ledger));
            Growth steady = growth(fileStats, nowMicros);
            since = steady.since();
            long settled = fileStats.settledBytes(ledger);
            perDay = Math.round(steady.bytesPerDay() * (settled + growing) / Math.max(1, settled));
        } catch (CorruptionException e) {
            // The other figures are still useful for a corrupt ledger. The corruption is reported by verify, and by
            // reads that need the affected blocks.
            LOG.debug("the growth of the ledger is unknown: {}", e.toString());
        }
        Volumes volumes = Volumes.of(fileSystem, directory.root());
        long writable = state.writableBytes();
        if (writable > 0 && volumes.areTwo()) {
            long reservedBytes = volumes.fullest().usable() - writable;
            writable = volumes.growthLeft(ledger, growing, reservedBytes);
        }
        return new DiskUse(
                ledger,
                values,
                now.index().bytes() + now.rest().bytes(),
                now.tree().bytes(),
                now.quarantine().bytes(),
                volumes.usable(),
                writable,
                since,
                perDay);
    }

    private synchronized Growth growth(LedgerFileStats fileStats, long nowMicros) throws IOException {
        Growth cached = growth;
        if (cached == null || Math.abs(nowMicros - cached.measuredAt()) >= GROWTH_KEPT_MICROS) {
            cached = measureGrowth(fileStats, nowMicros);
            growth = cached;
        }
        return cached;
    }

    /**
     * Measures the ledger's growth rate. The rate is 0, meaning unknown, if the ledger is less than a day old or was
     * written to only in a few bursts.
     */
    private static Growth measureGrowth(LedgerFileStats fileStats, long nowMicros) throws IOException {
        Growth highest = new Growth(nowMicros, 0, 0);
        long begun = fileStats.begunAt();
        if (begun > nowMicros - MICROS_PER_DAY) {
            return highest;
        }
        for (int days : DAYS) {
            long since = Math.max(begun, nowMicros - days * MICROS_PER_DAY);
            long slice = (nowMicros - since) / SLICES;
            long[] bytes = fileStats.bytesBetween(LongStream.rangeClosed(0, SLICES)
                    .map(i -> since + i * slice)
                    .toArray());
            Arrays.sort(bytes);
            double perDay = (bytes[SLICES / 2 - 1] + bytes[SLICES / 2]) / 2.0 * MICROS_PER_DAY / slice;
            if (perDay > highest.bytesPerDay()) {
                highest = new Growth(nowMicros, since, perDay);
            }
        }
        return highest;
    }

    private double valueShare(LedgerFileStats fileStats, long ledgerBytes) throws IOException {
        ValueShare cached = share;
        if (cached.ledgerBytes() == 0 || ledgerBytes - cached.ledgerBytes() > cached.ledgerBytes() / 16) {
            cached = new ValueShare(ledgerBytes, fileStats.valueShare());
            share = cached;
        }
        return cached.share();
    }

    private Sizes sizes(long nowMicros) throws IOException {
        Sizes cached = cachedSizes;
        if (cached == null || Math.abs(nowMicros - cached.measuredAt()) >= SIZES_KEPT_MICROS) {
            cached = new Sizes(
                    nowMicros,
                    DirectorySize.of(fileSystem, directory.index()),
                    DirectorySize.of(fileSystem, directory.tree()),
                    DirectorySize.of(fileSystem, directory.quarantine()),
                    DirectorySize.of(fileSystem, directory.root(), MEASURED_SEPARATELY));
            cachedSizes = cached.index().plus(cached.rest()).files() > FEW_FILES ? cached : null;
        }
        return cached;
    }
}
