package io.blockdb.db.backup;

import static io.blockdb.db.backup.BucketFormat.LENGTH_MAX;

import io.blockdb.base.CorruptionException;
import io.blockdb.db.backup.BucketFormat.End;
import io.blockdb.db.backup.BucketFormat.Point;
import io.blockdb.db.backup.BucketFormat.Step;
import io.blockdb.db.backup.BucketFormat.Values;
import io.blockdb.db.backup.PackFormat.Boundary;
import io.blockdb.db.backup.PackFormat.PackHeader;
import io.blockdb.db.backup.PackFormat.PackValues;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * Reads the blocks of a continuous backup in order: from pack files as far as they go, and then from steps. If an
 * object is missing or corrupt, the scanner lists the pack files again, because a writer may have replaced the object.
 * It then tries the other objects that contain the same blocks, so a block may be delivered twice.
 *
 * <p>Not thread-safe.
 */
final class BucketScanner implements AutoCloseable {
    /** The maximum number of corrupt objects that are recorded. Bounds the memory if millions are corrupt. */
    private static final int DAMAGE_MAX = 10_000;

    private final BucketObjects objects;
    private final Sink sink;
    private final ObjectPrefetcher<LoadedStep> steps = new ObjectPrefetcher<>(this::load, LoadedStep::bytes);
    private final ObjectPrefetcher<Point> points;
    private final Map<PackRange, CorruptionException> failed = new HashMap<>();
    private final Map<String, CorruptionException> damage = new LinkedHashMap<>();

    private PackCatalog catalog;
    private long position;
    private long nextPoint;

    /**
     * The restore point that was fetched last. It is cached because it is delivered only after all steps that it covers
     * have been read.
     */
    private @Nullable Point lastReadPoint;

    /** The values that {@link #borrowValues} has loaded last, cached for the following steps. */
    private @Nullable PackValues borrowed;

    /**
     * Receives the blocks and restore points in order. It rejects an object by throwing a {@link CorruptionException}.
     */
    interface Sink {
        void take(Step blocks, List<Values> values) throws IOException;

        /** Receives a restore point, after all blocks that the point covers. */
        void take(Point point) throws IOException;
    }

    /**
     * A step with its erasable values, by shard.
     *
     * @param damage why some of the values are missing, or null if none are
     */
    private record LoadedStep(
            Step step,
            List<Values> values,
            int bytes,
            @Nullable CorruptionException damage) {}

    /**
     * Creates a scanner.
     *
     * @param first the number of the first step to read
     */
    BucketScanner(BucketObjects objects, PackCatalog catalog, long first, Sink sink) {
        this.objects = objects;
        this.catalog = catalog;
        this.position = first;
        this.sink = sink;
        this.points = new ObjectPrefetcher<>(objects::point, point -> 0);
    }

    /** Returns the number of the next step to read. */
    long position() {
        return position;
    }

    PackCatalog catalog() {
        return catalog;
    }

    /** Returns an exception for each object found missing or corrupt so far. */
    Collection<CorruptionException> damage() {
        return damage.values();
    }

    private void recordCorruption(CorruptionException found) {
        if (damage.size() < DAMAGE_MAX) {
            damage.putIfAbsent(found.file(), found);
        }
    }

    /** Lists the pack files again, and returns whether they have changed. */
    private boolean listAgain() throws IOException {
        PackCatalog before = catalog;
        catalog = new PackCatalog(objects);
        return !catalog.readable().equals(before.readable());
    }

    /**
     * Tries to read the next pack file or step, and passes its blocks to the sink.
     *
     * @param end the number of the first step that is not needed
     * @return false if the read failed and must be repeated. The pack files have then been listed again, and may extend
     *     beyond {@code end}
     * @throws CorruptionException if no other object with these blocks is left to try
     */
    boolean readNext(long end) throws IOException {
        PackRange pack = catalog.having(position).stream()
                .filter(range -> catalog.exists(range.blocks()) && !failed.containsKey(range))
                .findFirst()
                .orElse(null);
        try {
            if (pack != null) {
                Boundary after = catalog.read(pack.blocks(), reader -> readPack(pack, reader));
                position = after.steps();
                nextPoint = Math.max(nextPoint, after.points());
            } else {
                readStep(steps.get(position, end));
            }
            return true;
        } catch (CorruptionException e) {
            if (listAgain()) {
                return false;
            }
            if (pack != null) {
                failed.put(pack, e);
                recordCorruption(e);
                return false;
            }
            throw catalog.having(position).stream()
                    .map(range -> failed.getOrDefault(range, BucketObjects.missing(catalog.name(range.blocks()))))
                    .findFirst()
                    .orElse(e);
        }
    }

    /**
     * Passes a pack file's blocks and restore points to the sink, and returns the boundary at which the pack file ends.
     */
    private Boundary readPack(PackRange range, PackReader reader) throws IOException {
        PackHeader header = reader.header(range);
        borrowed = null;
        List<Values> values;
        CorruptionException valuesError = null;
        try {
            values = catalog.values(range).shards();
        } catch (CorruptionException e) {
            values = borrowValues(range.from(), range.to());
            valuesError = e;
        }
        Queue<Point> pendingPoints = new ArrayDeque<>(header.points());
        long blocks = End.blocks(header.start().ends());
        takePoints(pendingPoints, blocks);
        while (reader.hasNext()) {
            Step chunk = reader.nextChunk();
            if (valuesError != null
                    && values.isEmpty()
                    && IntStream.range(0, chunk.shards().size()).anyMatch(chunk::hasErasable)) {
                throw valuesError;
            }
            sink.take(chunk, values);
            blocks += chunk.shards().stream().mapToLong(List::size).sum();
            takePoints(pendingPoints, blocks);
        }
        if (valuesError != null && new PackCatalog(objects).live().contains(range)) {
            recordCorruption(valuesError);
        }
        return header.end();
    }

    private void takePoints(Queue<Point> pendingPoints, long blocks) throws IOException {
        while (!pendingPoints.isEmpty() && End.blocks(pendingPoints.element().ends()) <= blocks) {
            sink.take(pendingPoints.remove());
        }
    }

    /**
     * Returns, by shard, the erasable values of any pack file that covers the steps from {@code from} (inclusive) to
     * {@code to} (exclusive). They stand in for a lost values object. Returns an empty list if no such pack file has
     * intact values.
     */
    private List<Values> borrowValues(long from, long to) throws IOException {
        PackValues last = borrowed;
        if (last != null
                && last.header().start().steps() <= from
                && to <= last.header().end().steps()) {
            return last.shards();
        }
        for (PackRange range : catalog.having(from)) {
            PackValues found = range.to() < to ? null : BucketObjects.ifIntact(() -> catalog.values(range));
            if (found != null) {
                borrowed = found;
                return found.shards();
            }
        }
        return List.of();
    }

    private LoadedStep load(long number, int limit) throws IOException {
        Step step = objects.step(number, limit);
        List<Values> all = new ArrayList<>();
        CorruptionException valuesError = null;
        int valueBytes = 0;
        for (int shard = 0; shard < step.shards().size(); shard++) {
            try {
                all.add(objects.values(step, shard, limit - valueBytes));
            } catch (CorruptionException e) {
                // The values may merely exceed the prefetch limit. The prefetcher then retries with the full limit.
                if (limit < LENGTH_MAX) {
                    throw e;
                }
                all.add(new Values(0));
                valuesError = e;
            }
            valueBytes += all.get(shard).bytes();
        }
        return new LoadedStep(step, all, step.bytes() + valueBytes, valuesError);
    }

    private void readStep(LoadedStep next) throws IOException {
        List<Values> values = next.damage == null ? next.values : borrowValues(position, position + 1);
        if (next.damage != null && values.isEmpty()) {
            throw next.damage;
        }
        sink.take(next.step, values);
        position++;
    }

    /**
     * Passes to the sink the restore points that are in no pack file, whose steps have been read, and whose number is
     * below {@code end}.
     */
    void readPoints(long end) throws IOException {
        boolean packFollows = catalog.having(position).stream()
                .anyMatch(range -> catalog.exists(range.blocks()) && !failed.containsKey(range));
        while (nextPoint < end && !packFollows) {
            try {
                Point point = lastReadPoint != null && lastReadPoint.number() == nextPoint
                        ? lastReadPoint
                        : points.get(nextPoint, end);
                lastReadPoint = point;
                if (point.steps() > position) {
                    return;
                }
                sink.take(point);
                nextPoint++;
            } catch (CorruptionException e) {
                if (new PackCatalog(objects).end() <= position) {
                    recordCorruption(e);
                }
                nextPoint = objects.nextPoint(nextPoint + 1, end);
            }
        }
    }

    /**
     * Salvages what is readable of the object at which {@link #readNext} has failed, and advances to the next object.
     */
    void skip(CorruptionException cause) throws IOException {
        recordCorruption(cause);
        for (PackRange range : catalog.having(position)) {
            if (failed.containsKey(range)) {
                readRemains(range);
                position = range.to();
                return;
            }
        }
        try {
            LoadedStep next = load(position, LENGTH_MAX);
            sink.take(next.step, next.values);
        } catch (CorruptionException e) {
            recordCorruption(catalog.having(position).isEmpty() ? e : cause);
        }
        position = catalog.all().stream()
                .mapToLong(PackRange::from)
                .filter(from -> from > position)
                .reduce(objects.nextStep(position + 1), Math::min);
    }

    private void readRemains(PackRange range) throws IOException {
        String name = catalog.name(range.blocks());
        PackReader intact =
                BucketObjects.ifIntact(() -> catalog.read(range.blocks(), each -> each.checkAndRewind(range)));
        PackReader reader = intact != null ? intact : new PackReader(objects, name, null);
        PackHeader header = catalog.header(range);
        List<Values> values = borrowValues(range.from(), range.to());
        Queue<Point> pendingPoints = new ArrayDeque<>(header == null ? List.of() : header.points());
        long blocks = header == null ? 0 : End.blocks(header.start().ends());
        byte[] part = BucketObjects.ifIntact(reader::nextStored); // Skip the header part.
        for (int number = 0; part != null && (part = BucketObjects.ifIntact(reader::nextStored)) != null; number++) {
            try {
                Step chunk = BucketFormat.step(name, reader.decrypt(part), number, LENGTH_MAX);
                sink.take(chunk, values);
                blocks += chunk.shards().stream().mapToLong(List::size).sum();
                takePoints(pendingPoints, blocks);
            } catch (CorruptionException e) {
                recordCorruption(e);
            }
        }
        nextPoint = Math.max(nextPoint, header == null ? 0 : header.end().points());
    }

    @Override
    public void close() {
        steps.close();
        points.close();
    }
}
