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
 * Computes {@link DiskUse}. The share of the values takes longer than reading file sizes, so it is kept until the
 * ledger has grown by a sixteenth. The rate of growth is kept for ten minutes.
 *
 * <p>The rate is the median of the eighths of a period. So an import or a load test, which fills few of them, is no
 * rate.
 *
 * <p>Threading: any thread.
 */
final class DiskUseReader {
    private static final Logger LOG = LoggerFactory.getLogger(DiskUseReader.class);
    private static final long MICROS_PER_DAY = 24L * 60 * 60 * 1_000_000;

    /**
     * Growth is measured over each of these numbers of days, since many databases are filled once a day. The higher
     * rate counts.
     */
    private static final int[] DAYS = {1, 8};

    /** The sizes of more files than this are kept for a while, because each check of health asks for them. */
    private static final int FEW_FILES = 500;

    private static final long SIZES_KEPT_MICROS = 10L * 1_000_000;

    /** These have figures of their own, and so has each shard. */
    private static final Set<String> COUNTED_APART = Set.of("ledger", "index", "tree", "quarantine", "shards");

    private static final int SLICES = 8;
    private static final long GROWTH_KEPT_MICROS = 10L * 60 * 1_000_000;

    private final DataDirectory directory;
    private final FileSystem fileSystem;
    private final LedgerState state;

    private volatile ValueShare share = new ValueShare(0, 0);

    @GuardedBy("this")
    private @Nullable Growth growth;

    private volatile @Nullable Sizes keptSizes;

    /** @param rest keys, anchors and the Raft log, which do not grow with the ledger */
    private record Sizes(
            long measuredAt, DirectorySize index, DirectorySize tree, DirectorySize quarantine, DirectorySize rest) {}

    /**
     * The rate at which the ledger grows.
     *
     * @param measuredAt in microseconds since the Unix epoch, as {@code since}
     * @param since begin of the period; 0 if no rate is known
     */
    private record Growth(long measuredAt, long since, double bytesPerDay) {}

    /** The share of the values, and the size that the ledger had when it was computed. */
    private record ValueShare(long ledgerBytes, double share) {}

    DiskUseReader(DataDirectory directory, FileSystem fileSystem, LedgerState state) {
        this.directory = directory;
        this.fileSystem = fileSystem;
        this.state = state;
    }

    /** @param nowMicros in microseconds since the Unix epoch */
    DiskUse read(long nowMicros) throws IOException {
        LedgerFileStats survey = state.ledger().fileStats();
        long ledger = survey.bytes();
        Sizes now = sizes(nowMicros);
        long growing = now.index().bytes() + now.tree().bytes();
        long values = -1;
        long since = 0;
        long perDay = 0;
        try {
            values = Math.round(ledger * valueShare(survey, ledger));
            Growth steady = growth(survey, nowMicros);
            since = steady.since();
            long settled = survey.settledBytes(ledger);
            perDay = Math.round(steady.bytesPerDay() * (settled + growing) / Math.max(1, settled));
        } catch (CorruptionException e) {
            // The other figures of a damaged ledger are still useful. Reads that need the damaged part report it, and
            // so does verify.
            LOG.debug("the growth of the ledger is unknown: {}", e.toString());
        }
        Volumes volumes = Volumes.of(fileSystem, directory.root());
        long writable = state.writableBytes();
        if (writable > 0 && volumes.areTwo()) {
            long kept = volumes.fullest().usable() - writable;
            writable = volumes.growthLeft(ledger, growing, kept);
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

    private synchronized Growth growth(LedgerFileStats survey, long nowMicros) throws IOException {
        Growth known = growth;
        if (known == null || Math.abs(nowMicros - known.measuredAt()) >= GROWTH_KEPT_MICROS) {
            known = measureGrowth(survey, nowMicros);
            growth = known;
        }
        return known;
    }

    /** No rate is known while the ledger is younger than a day, or if it was written to only in a few bursts. */
    private static Growth measureGrowth(LedgerFileStats survey, long nowMicros) throws IOException {
        Growth highest = new Growth(nowMicros, 0, 0);
        long begun = survey.begunAt();
        if (begun > nowMicros - MICROS_PER_DAY) {
            return highest;
        }
        for (int days : DAYS) {
            long since = Math.max(begun, nowMicros - days * MICROS_PER_DAY);
            long slice = (nowMicros - since) / SLICES;
            long[] bytes = survey.bytesBetween(LongStream.rangeClosed(0, SLICES)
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

    private double valueShare(LedgerFileStats survey, long ledgerBytes) throws IOException {
        ValueShare known = share;
        if (known.ledgerBytes() == 0 || ledgerBytes - known.ledgerBytes() > known.ledgerBytes() / 16) {
            known = new ValueShare(ledgerBytes, survey.valueShare());
            share = known;
        }
        return known.share();
    }

    private Sizes sizes(long nowMicros) throws IOException {
        Sizes known = keptSizes;
        if (known == null || Math.abs(nowMicros - known.measuredAt()) >= SIZES_KEPT_MICROS) {
            known = new Sizes(
                    nowMicros,
                    DirectorySize.of(fileSystem, directory.index()),
                    DirectorySize.of(fileSystem, directory.tree()),
                    DirectorySize.of(fileSystem, directory.quarantine()),
                    DirectorySize.of(fileSystem, directory.root(), COUNTED_APART));
            keptSizes = known.index().plus(known.rest()).files() > FEW_FILES ? known : null;
        }
        return known;
    }
}
