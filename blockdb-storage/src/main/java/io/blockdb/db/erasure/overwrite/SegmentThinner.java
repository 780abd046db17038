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
 * Replaces a segment by a thin file, or a packed one by a shorter packed file, if that frees enough. The caller decides
 * when. It drops only zeros, so it changes no block and explains no missing value.
 *
 * <p>A segment is replaced only after its successor is synced, because recovery writes the seal of the last segment
 * again in place.
 *
 * <p>Threading: any thread that does not hold the commit lock; one segment at a time.
 */
public final class SegmentThinner {
    private static final Logger LOG = LoggerFactory.getLogger(SegmentThinner.class);

    /** A rewrite frees at least this much, and a hundredth of the file. */
    public static final long GAIN_MIN = 64 << 10;

    /** Sealing the last segment for less would soon leave many small files. */
    public static final long PROMPT_SEAL_GAIN_MIN = 4 << 20;

    /** What {@link #thin} returns if the disk has no room for the thin file. */
    public static final long NO_ROOM = -1;

    private final Ledger ledger;
    private final Options options;
    private final Owner owner;
    private final FileSystem fileSystem;
    private final LedgerFileStats segments;
    private final ErasedSpace space;
    private boolean stopped;

    /** Whoever writes to the ledger. */
    public interface Owner {
        /** Seals a segment and begins the next one, unless that has happened. */
        void seal(long number) throws IOException;

        /** Keeps values from being overwritten until the result is closed. */
        Closeable pauseErasures();

        /** Stops all writes, because nobody knows which file of a segment a crash would leave. */
        void fail(IOException cause);

        /** Whether writes have stopped. */
        boolean hasFailed();

        /** Is called while a segment is read. May throw {@link CancellationException}. */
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

    /** Whether it pays to rewrite a file of this size. */
    public static boolean isWorthwhile(long gain, long size) {
        return gain >= Math.max(GAIN_MIN, size / 100);
    }

    /** The length of a segment's file, without the zeros that are written ahead in the last one. */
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
     * Removes what an interrupted rewrite has left, measures a segment, and rewrites it if that is worthwhile. Corrects
     * its number in {@link ErasedSpace}, in memory.
     *
     * @param hasErasures false if the segment has no erased value, so that it need not be measured
     * @return the number of bytes that were freed, or {@link #NO_ROOM}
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
            // Half of it, so that the next few erasures do not have the segment measured again.
            space.add(number, gain / 2 - hint);
            return 0;
        }
        // This may use a part of the reserve, because it is the way out of a full disk.
        long needed = size - gain + options.diskReserve() / 2;
        if (fileSystem.usableSpace(path, needed) < needed) {
            return NO_ROOM;
        }
        owner.seal(number);
        replace(number, writer, true);
        space.add(number, -hint);
        return gain;
    }

    /** @param rewrite if not, it only removes what an interrupted rewrite has left */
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
