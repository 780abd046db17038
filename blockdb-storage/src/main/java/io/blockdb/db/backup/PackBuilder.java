package io.blockdb.db.backup;

import static io.blockdb.db.backup.BucketFormat.LENGTH_MAX;

import io.blockdb.db.backup.BucketFormat.End;
import io.blockdb.db.backup.BucketFormat.Point;
import io.blockdb.db.backup.BucketFormat.Step;
import io.blockdb.db.backup.BucketFormat.Values;
import io.blockdb.db.backup.PackFormat.Boundary;
import io.blockdb.db.backup.PackFormat.PackHeader;
import io.blockdb.db.backup.PackFormat.PackValues;
import io.blockdb.db.backup.SourceLedgers.Slice;
import io.blockdb.ledger.LedgerBlock;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Builds a pack file in memory, from blocks read from the ledgers. Of the restore points added, it keeps the last one
 * in each ten-minute window, but never drops a signed point for an unsigned one.
 *
 * <p>Not thread-safe.
 */
final class PackBuilder {
    private static final int CHUNK_BYTES = 512 << 10;
    private static final long WINDOW_MICROS = TimeUnit.MINUTES.toMicros(10);

    /** The approximate heap overhead of one value, in bytes. */
    private static final int VALUE_OVERHEAD = 112;

    private final SourceLedgers ledgers;
    private final Boundary start;
    private final List<byte[]> chunks = new ArrayList<>();
    private final List<Point> points = new ArrayList<>();
    private final List<Values> values;

    /** The blocks of the unfinished chunk, by shard. */
    private final List<List<LedgerBlock>> chunkBlocks = new ArrayList<>();

    private Boundary end;

    /**
     * The restore point that was added last, or null. It is held back until it is known whether the next point
     * supersedes it.
     */
    private @Nullable Point pendingPoint;

    private int chunkBytes;
    private long blockBytes;
    private long valueBytes;

    PackBuilder(SourceLedgers ledgers, Boundary start) {
        this.ledgers = ledgers;
        this.start = start;
        this.end = start;
        this.values =
                start.ends().stream().map(first -> new Values(first.entries())).toList();
        start.ends().forEach(shard -> chunkBlocks.add(new ArrayList<>()));
    }

    Boundary end() {
        return end;
    }

    /**
     * Returns the size in bytes that decides whether the pack file is full: the size of the blocks, or twice the size
     * of the erasable values, whichever is greater. Values count double because each erasure rewrites them all.
     */
    long size() {
        return Math.max(blockBytes, 2 * valueBytes);
    }

    /** Returns whether a boundary is at or after the current end of this pack file. */
    boolean canReach(Boundary to) {
        return to.steps() >= end.steps() && End.isWithin(end.ends(), to.ends());
    }

    /** Extends this pack file to the end of another one, and adopts the other's restore points in that range. */
    void add(PackHeader other) throws IOException {
        for (Point point : other.points()) {
            if (canReach(Boundary.after(point))) {
                add(point);
            }
        }
        add(other.end());
    }

    /** Extends this pack file to a restore point, and adds the point. */
    void add(Point point) throws IOException {
        Point before = pendingPoint;
        if (before != null
                && before.time() / WINDOW_MICROS == point.time() / WINDOW_MICROS
                && (point.isSigned() || !before.isSigned())) {
            pendingPoint = null;
        }
        add(Boundary.after(point));
        pendingPoint = point;
    }

    /** Extends this pack file to a boundary, with blocks read from the ledgers. */
    void add(Boundary to) throws IOException {
        List<End> ends = end.ends();
        while (!End.isWithin(to.ends(), ends)) {
            if (pendingPoint != null || chunkBytes >= CHUNK_BYTES) {
                endChunk();
            }
            Slice slice = ledgers.read(ends, SourceLedgers.sizes(to.ends()), CHUNK_BYTES);
            for (int shard = 0; shard < chunkBlocks.size(); shard++) {
                Values more = slice.values().get(shard);
                chunkBlocks.get(shard).addAll(slice.blocks().get(shard));
                values.get(shard).present().putAll(more.present());
                valueBytes +=
                        more.bytes() + (long) VALUE_OVERHEAD * more.present().size();
            }
            chunkBytes += slice.bytes();
            ends = slice.ends();
        }
        if (!ends.equals(to.ends())) {
            throw new IOException(ledgers.url() + " does not describe the ledgers after step " + (to.steps() - 1)
                    + ": expected " + ends + ", found " + to.ends() + ". Choose another prefix or directory");
        }
        end = to;
    }

    /**
     * Encodes the unfinished chunk, and keeps the held-back restore point. A chunk ends at each kept point, so that a
     * reader can check the point against the blocks read so far.
     */
    private void endChunk() throws IOException {
        if (chunkBytes > 0) {
            chunks.add(BucketFormat.encode(new Step(chunks.size(), chunkBlocks, chunkBytes)));
            blockBytes += chunks.get(chunks.size() - 1).length;
            chunkBlocks.forEach(List::clear);
            chunkBytes = 0;
        }
        if (pendingPoint != null) {
            points.add(pendingPoint);
            blockBytes += BucketFormat.encode(pendingPoint).length;
            pendingPoint = null;
        }
        if (blockBytes > LENGTH_MAX) {
            throw new IOException(
                    "the pack from step " + start.steps() + " of " + ledgers.url() + " would have more than "
                            + LENGTH_MAX + " bytes. Delete the damaged objects below packs/ and values/packs/");
        }
    }

    PackHeader finish() throws IOException {
        endChunk();
        return new PackHeader(start, end, points);
    }

    /** Returns the encoded parts of the object with the erasable values, and releases the builder's copy of them. */
    List<byte[]> takeValues() throws IOException {
        List<byte[]> object = PackFormat.encode(new PackValues(finish(), values));
        values.forEach(shard -> shard.present().clear());
        return object;
    }

    /** Returns the encoded parts of the object with the blocks, and releases the builder's references to them. */
    List<byte[]> takeBlocks() throws IOException {
        List<byte[]> object = PackFormat.encode(finish(), chunks);
        chunks.clear();
        return object;
    }
}
