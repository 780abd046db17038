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
 * Builds a pack in memory, from the ledgers. Of the restore points it keeps the last of every ten minutes.
 *
 * <p>Threading: one thread.
 */
final class PackBuilder {
    private static final int CHUNK_BYTES = 512 << 10;
    private static final long WINDOW_MICROS = TimeUnit.MINUTES.toMicros(10);

    /** About what a value takes in memory beside its bytes. */
    private static final int VALUE_OVERHEAD = 112;

    private final SourceLedgers ledgers;
    private final Boundary start;
    private final List<byte[]> chunks = new ArrayList<>();
    private final List<Point> points = new ArrayList<>();
    private final List<Values> values;

    /** The blocks of the next chunk, by shard. */
    private final List<List<LedgerBlock>> open = new ArrayList<>();

    private Boundary end;

    /** The point at the end, until it is known whether the next one replaces it. */
    private @Nullable Point last;

    private int openBytes;
    private long blockBytes;
    private long valueBytes;

    PackBuilder(SourceLedgers ledgers, Boundary start) {
        this.ledgers = ledgers;
        this.start = start;
        this.end = start;
        this.values =
                start.ends().stream().map(first -> new Values(first.entries())).toList();
        start.ends().forEach(shard -> open.add(new ArrayList<>()));
    }

    Boundary end() {
        return end;
    }

    /** Values count twice, because each erasure writes all of them again. */
    long size() {
        return Math.max(blockBytes, 2 * valueBytes);
    }

    /** Whether a boundary is not before the end. */
    boolean canReach(Boundary to) {
        return to.steps() >= end.steps() && End.isWithin(end.ends(), to.ends());
    }

    /** Adds what another pack has after the end. */
    void add(PackHeader other) throws IOException {
        for (Point point : other.points()) {
            if (canReach(Boundary.after(point))) {
                add(point);
            }
        }
        add(other.end());
    }

    /** Adds the blocks up to a point, and the point. */
    void add(Point point) throws IOException {
        Point before = last;
        if (before != null
                && before.time() / WINDOW_MICROS == point.time() / WINDOW_MICROS
                && (point.isSigned() || !before.isSigned())) {
            last = null;
        }
        add(Boundary.after(point));
        last = point;
    }

    /** Adds the blocks up to a boundary. */
    void add(Boundary to) throws IOException {
        List<End> ends = end.ends();
        while (!End.isWithin(to.ends(), ends)) {
            if (last != null || openBytes >= CHUNK_BYTES) {
                endChunk();
            }
            Slice slice = ledgers.read(ends, SourceLedgers.sizes(to.ends()), CHUNK_BYTES);
            for (int shard = 0; shard < open.size(); shard++) {
                Values more = slice.values().get(shard);
                open.get(shard).addAll(slice.blocks().get(shard));
                values.get(shard).present().putAll(more.present());
                valueBytes +=
                        more.bytes() + (long) VALUE_OVERHEAD * more.present().size();
            }
            openBytes += slice.bytes();
            ends = slice.ends();
        }
        if (!ends.equals(to.ends())) {
            throw new IOException(ledgers.url() + " does not describe the ledgers after step " + (to.steps() - 1)
                    + ": expected " + ends + ", found " + to.ends() + ". Choose another prefix or directory");
        }
        end = to;
    }

    /** A chunk ends at each point, so that a reader can compare the two. */
    private void endChunk() throws IOException {
        if (openBytes > 0) {
            chunks.add(BucketFormat.encode(new Step(chunks.size(), open, openBytes)));
            blockBytes += chunks.get(chunks.size() - 1).length;
            open.forEach(List::clear);
            openBytes = 0;
        }
        if (last != null) {
            points.add(last);
            blockBytes += BucketFormat.encode(last).length;
            last = null;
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

    /** The parts of the object with the erasable values. Frees their memory. */
    List<byte[]> takeValues() throws IOException {
        List<byte[]> object = PackFormat.encode(new PackValues(finish(), values));
        values.forEach(shard -> shard.present().clear());
        return object;
    }

    /** The parts of the object with the blocks. Frees their memory. */
    List<byte[]> takeBlocks() throws IOException {
        List<byte[]> object = PackFormat.encode(finish(), chunks);
        chunks.clear();
        return object;
    }
}
