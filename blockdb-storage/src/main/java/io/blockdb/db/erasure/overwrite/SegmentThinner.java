package io.blockdb.db.erasure.overwrite;

import io.blockdb.base.BlockPlace;
import io.blockdb.db.Options;
import io.blockdb.io.FileSystem;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerFileStats;
import io.blockdb.segments.ErasedSpace;
import io.blockdb.segments.SegmentFile;
import io.blockdb.segments.SegmentReplacement;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.CancellationException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reclaims the space of erased values in one ledger segment, if that frees enough. It replaces the segment's file with
 * a <i>thin</i> file, or a compressed file with a shorter one. Only zeros are dropped, so no block changes, and
 * {@code verify} still reports a value that is missing without an erasure. The caller decides when to run it.
 *
 * <p>A segment is replaced only after its successor is synced, because recovery rewrites the seal of the last segment
 * in place.
 *
 * <p>Threading: thread-safe; one segment is rewritten at a time. The caller must not hold the commit lock.
 */
public final class SegmentThinner {
    private static final Logger LOG = LoggerFactory.getLogger(SegmentThinner.class);

    /** The minimum number of bytes that a rewrite must free. It must also free a hundredth of the file. */
    public static final long GAIN_MIN = 64 << 10;

    /**
     * The minimum gain, in bytes, for which the active segment is sealed and rewritten without delay. A lower limit
     * would soon leave many small files.
     */
    public static final long PROMPT_SEAL_GAIN_MIN = 4 << 20;

    /** The result of {@link #thin} if the disk has too little free space for the new file. */
    public static final long NO_ROOM = -1;

    private final Ledger ledger;
    private final Options options;
    private final Owner owner;
    private final FileSystem fileSystem;
    private final LedgerFileStats segments;
    private final ErasedSpace space;
    private boolean stopped;

    /** The ledger's writer, with which a rewrite must coordinate: the open database, or a restore. */
    public interface Owner {
        /** Seals a segment and starts the next one, unless it is sealed already. */
        void seal(long number) throws IOException;

        /** Prevents values from being overwritten until the result is closed. */
        Closeable pauseErasures();

        /**
         * Stops all writes. Called when a rename could not be synced, so that it is unknown whether the old or the new
         * file would survive a crash.
         */
        void fail(IOException cause);

        /** Returns whether a failure has stopped all writes. */
        boolean hasFailed();

        /**
         * Reports progress while a segment is being read. May throw {@link CancellationException} to abort the rewrite.
         */
        void progress();
    }

    public SegmentThinner(Ledger ledger, Options options, Owner owner) {
        this.ledger = ledger;
        this.options = options;
        this.owner = owner;
        this.fileSystem = options.environment().fileSystem();
        this.segments = ledger.fileStats();
        this.space = ledger.erasedSpace();
    }

    /** Returns whether freeing {@code gain} bytes justifies rewriting a file of {@code size} bytes. */
    public static boolean isWorthwhile(long gain, long size) {
        return gain >= Math.max(GAIN_MIN, size / 100);
    }

    /**
     * Returns the length of a segment's file in bytes, excluding the preallocated zeros at the end of the active
     * segment.
     */
    public long storedSize(long number) throws IOException {
        BlockPlace end =
                Objects.requireNonNullElse(ledger.head(), Ledger.GENESIS).place();
        return number == segments.segments() && end.segment() == number
                ? end.offset()
                : fileSystem.size(segments.path(number));
    }

    boolean hasFailed() {
        return owner.hasFailed();
    }

    /**
     * Removes the leftovers of an interrupted rewrite, measures the segment's reclaimable space, and rewrites it if
     * that is worthwhile. Updates its estimate in {@link ErasedSpace}, without saving that.
     *
     * @param hasErasures false if the segment has no erased value, so that it need not be measured
     * @return the number of bytes freed, or {@link #NO_ROOM}
     */
    public synchronized long thin(long number, boolean hasErasures) throws IOException {
        if (stopped) {
            throw new CancellationException("the database is closed");
        }
        Closeable packingKeptOut = ledger.packed().gate().keepOut(number);
        try (packingKeptOut) {
            return measureAndRewrite(number, hasErasures);
        }
    }

    private long measureAndRewrite(long number, boolean hasErasures) throws IOException {
        long hint = space.of(number);
        Path path = segments.path(number);
        SegmentReplacement writer = new SegmentReplacement(fileSystem, path);
        replace(number, writer, false);
        long size = storedSize(number);
        long gain = 0;
        if (hasErasures && writer.isSymbolicLink()) {
            LOG.warn("{} is a symbolic link, so its erased values keep their space", path);
        } else if (hasErasures) {
            try (SegmentFile file = SegmentFile.open(fileSystem, path)) {
                long length = file.isRewritten() ? file.size() : size;
                gain = Math.max(0, size - file.writeCompact(null, length, bytes -> owner.progress()));
            }
        }
        if (!isWorthwhile(gain, size)) {
            // Set the estimate to half the measured gain, so that the next few erasures do not trigger another
            // measurement.
            space.add(number, gain / 2 - hint);
            return 0;
        }
        // The rewrite may use half of the disk reserve, because it is a way to recover from a full disk.
        long needed = size - gain + options.diskReserve() / 2;
        if (fileSystem.usableSpace(path, needed) < needed) {
            return NO_ROOM;
        }
        owner.seal(number);
        assert number < segments.segments() : "segment " + number + " would be replaced before it has a successor";
        replace(number, writer, true);
        space.add(number, -hint);
        return gain;
    }

    /**
     * Replaces a segment's file while erasures are paused, and then overwrites and deletes the other copy.
     *
     * @param rewrite if false, it only removes the leftovers of an interrupted rewrite
     */
    private void replace(long number, SegmentReplacement writer, boolean rewrite) throws IOException {
        Closeable cleanUp = () -> {
            if (!owner.hasFailed()) {
                writer.removeCopies();
            }
        };
        Closeable paused = owner.pauseErasures();
        try (paused;
                cleanUp) {
            if (rewrite) {
                writer.prepareCompact(bytes -> owner.progress());
                segments.install(number, writer, owner::fail);
            }
        }
    }

    /** Waits for the rewrite in progress, and allows no further one. */
    public synchronized void stop() {
        stopped = true;
    }
}
