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
 * Reads the blocks of a continuous backup in order: from packs as far as they go, and then from steps. If an object
 * fails, it lists the packs again, because a writer may have replaced it. Then it tries the other objects with the
 * same blocks. So a block may come twice.
 *
 * <p>Threading: one thread.
 */
final class BucketScanner implements AutoCloseable {
    /** Bounds the memory if millions of objects are damaged. */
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

    /** A point that was read before its steps. */
    private @Nullable Point ahead;

    /** The last values that were read for another object than their own pack. */
    private @Nullable PackValues borrowed;

    /** It refuses an object with a {@link CorruptionException}. */
    interface Sink {
        void take(Step blocks, List<Values> values) throws IOException;

        /** Comes after the blocks of the point. */
        void take(Point point) throws IOException;
    }

    /** @param damage why some of its values are missing, or null */
    private record LoadedStep(
            Step step,
            List<Values> values,
            int bytes,
            @Nullable CorruptionException damage) {}

    /** @param first the number of the first step to read */
    BucketScanner(BucketObjects objects, PackCatalog catalog, long first, Sink sink) {
        this.objects = objects;
        this.catalog = catalog;
        this.position = first;
        this.sink = sink;
        this.points = new ObjectPrefetcher<>(objects::point, point -> 0);
    }

    /** The number of the next step. */
    long position() {
        return position;
    }

    PackCatalog catalog() {
        return catalog;
    }

    /** The objects that have failed so far. */
    Collection<CorruptionException> damage() {
        return damage.values();
    }

    private void note(CorruptionException found) {
        if (damage.size() < DAMAGE_MAX) {
            damage.putIfAbsent(found.file(), found);
        }
    }

    /** Returns whether the packs have changed. */
    private boolean listAgain() throws IOException {
        PackCatalog before = catalog;
        catalog = new PackCatalog(objects);
        return !catalog.readable().equals(before.readable());
    }

    /**
     * Tries the next pack or step.
     *
     * @param end the first step that is not needed
     * @return false if the packs were listed again, so that they may go beyond the end
     * @throws CorruptionException if no object is left to try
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
                note(e);
                return false;
            }
            throw catalog.having(position).stream()
                    .map(range -> failed.getOrDefault(range, BucketObjects.missing(catalog.name(range.blocks()))))
                    .findFirst()
                    .orElse(e);
        }
    }

    /** Returns where it ends. */
    private Boundary readPack(PackRange range, PackReader reader) throws IOException {
        PackHeader header = reader.header(range);
        borrowed = null;
        List<Values> values;
        CorruptionException lost = null;
        try {
            values = catalog.values(range).shards();
        } catch (CorruptionException e) {
            values = borrowValues(range.from(), range.to());
            lost = e;
        }
        Queue<Point> coming = new ArrayDeque<>(header.points());
        long blocks = End.blocks(header.start().ends());
        takePoints(coming, blocks);
        while (reader.hasNext()) {
            Step chunk = reader.nextChunk();
            if (lost != null
                    && values.isEmpty()
                    && IntStream.range(0, chunk.shards().size()).anyMatch(chunk::hasErasable)) {
                throw lost;
            }
            sink.take(chunk, values);
            blocks += chunk.shards().stream().mapToLong(List::size).sum();
            takePoints(coming, blocks);
        }
        if (lost != null && new PackCatalog(objects).live().contains(range)) {
            note(lost);
        }
        return header.end();
    }

    private void takePoints(Queue<Point> coming, long blocks) throws IOException {
        while (!coming.isEmpty() && End.blocks(coming.element().ends()) <= blocks) {
            sink.take(coming.remove());
        }
    }

    /** The values of any pack that has some steps, by shard; or an empty list. */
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
        CorruptionException lost = null;
        int valueBytes = 0;
        for (int shard = 0; shard < step.shards().size(); shard++) {
            try {
                all.add(objects.values(step, shard, limit - valueBytes));
            } catch (CorruptionException e) {
                if (limit < LENGTH_MAX) {
                    throw e; // They may only be too large for reading ahead.
                }
                all.add(new Values(0));
                lost = e;
            }
            valueBytes += all.get(shard).bytes();
        }
        return new LoadedStep(step, all, step.bytes() + valueBytes, lost);
    }

    private void readStep(LoadedStep next) throws IOException {
        List<Values> values = next.damage == null ? next.values : borrowValues(position, position + 1);
        if (next.damage != null && values.isEmpty()) {
            throw next.damage;
        }
        sink.take(next.step, values);
        position++;
    }

    /** Reads the points that are in no pack, up to the position and below a number. */
    void readPoints(long end) throws IOException {
        boolean packFollows = catalog.having(position).stream()
                .anyMatch(range -> catalog.exists(range.blocks()) && !failed.containsKey(range));
        while (nextPoint < end && !packFollows) {
            try {
                Point point = ahead != null && ahead.number() == nextPoint ? ahead : points.get(nextPoint, end);
                ahead = point;
                if (point.steps() > position) {
                    return;
                }
                sink.take(point);
                nextPoint++;
            } catch (CorruptionException e) {
                if (new PackCatalog(objects).end() <= position) {
                    note(e);
                }
                nextPoint = objects.nextPoint(nextPoint + 1, end);
            }
        }
    }

    /** Takes what can be read of the object at which {@link #readNext} has failed, and goes on to the next one. */
    void skip(CorruptionException cause) throws IOException {
        note(cause);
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
            note(catalog.having(position).isEmpty() ? e : cause);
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
        Queue<Point> coming = new ArrayDeque<>(header == null ? List.of() : header.points());
        long blocks = header == null ? 0 : End.blocks(header.start().ends());
        byte[] part = BucketObjects.ifIntact(reader::nextStored); // The header.
        for (int number = 0; part != null && (part = BucketObjects.ifIntact(reader::nextStored)) != null; number++) {
            try {
                Step chunk = BucketFormat.step(name, reader.decrypt(part), number, LENGTH_MAX);
                sink.take(chunk, values);
                blocks += chunk.shards().stream().mapToLong(List::size).sum();
                takePoints(coming, blocks);
            } catch (CorruptionException e) {
                note(e);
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
