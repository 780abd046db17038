package io.blockdb.db.backup;

import io.blockdb.db.backup.BucketFormat.End;
import io.blockdb.db.backup.BucketFormat.Point;
import io.blockdb.db.backup.PackFormat.PackHeader;
import io.blockdb.db.backup.PackFormat.PackValues;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The pack files of a continuous backup, as found by listing the bucket. There is no manifest, because the object names
 * contain all that a reader needs. A pack file consists of two objects, one with blocks and one with erasable values,
 * and is in the catalog while either exists.
 *
 * <p>Not thread-safe.
 */
public final class PackCatalog {
    /**
     * Orders pack files so that, of two that contain the same step, the preferred one is greater. The criteria are, in
     * order: ending later, being final rather than interim, and beginning earlier.
     */
    private static final Comparator<PackRange> PREFERENCE = Comparator.comparingLong(PackRange::to)
            .thenComparing(range -> !range.interim())
            .thenComparingLong(range -> -range.from());

    private final BucketObjects objects;
    private final NavigableSet<PackRange> ranges = new TreeSet<>(PREFERENCE);

    /** Maps each stem (an object name without its generation) to the name of its highest generation. */
    private final Map<String, String> newest = new HashMap<>();

    /** Creates a catalog by listing all pack files in the bucket. */
    PackCatalog(BucketObjects objects) throws IOException {
        this(objects, List.of());
        for (String prefix : List.of(PackRange.PACKS, PackRange.VALUES)) {
            objects.storedNames(prefix, "", Integer.MAX_VALUE).forEach(this::add);
        }
    }

    /**
     * Creates a catalog from a listing.
     *
     * @param names object names, in which the generations of each object ascend
     */
    PackCatalog(BucketObjects objects, Collection<String> names) {
        this.objects = objects;
        names.forEach(this::add);
    }

    /** Returns the name of each object's highest generation. */
    Collection<String> names() {
        return newest.values();
    }

    /**
     * Adds an object by name. No higher generation of the object may have been added before. Ignores a name that
     * belongs to no pack file.
     */
    void add(String name) {
        PackRange range = PackRange.of(name);
        if (range != null) {
            ranges.add(range);
            newest.put(BucketObjects.stem(name), name);
        }
    }

    /** Returns all pack files, including superseded ones. Those that end latest come first. */
    Set<PackRange> all() {
        return ranges.descendingSet();
    }

    /** Returns the pack files whose object with the blocks exists. */
    List<PackRange> readable() {
        return ranges.stream().filter(range -> exists(range.blocks())).toList();
    }

    /** Returns the pack files that contain a step, the preferred one first. */
    List<PackRange> having(long step) {
        return all().stream()
                .takeWhile(range -> range.to() > step)
                .filter(range -> range.has(step))
                .toList();
    }

    /**
     * Returns the pack files that no other supersedes, in step order. They overlap only if two writers have packed
     * concurrently.
     */
    List<PackRange> live() {
        List<PackRange> live = new ArrayList<>();
        for (PackRange range : all()) {
            if (live.isEmpty() || range.from() < live.get(live.size() - 1).from()) {
                live.add(range);
            }
        }
        Collections.reverse(live);
        return live;
    }

    /** Returns the number of the first step after all pack files, or 0 if there are none. */
    long end() {
        return ranges.isEmpty() ? 0 : ranges.last().to();
    }

    boolean exists(String stem) {
        return newest.containsKey(stem);
    }

    /**
     * Returns the name of an object's highest generation, or of generation 0 if none exists.
     *
     * @param stem the object's name without the generation
     */
    String name(String stem) {
        return newest.getOrDefault(stem, BucketObjects.withGeneration(stem, 0));
    }

    String nextName(String stem) {
        return BucketObjects.nextName(stem, newest.get(stem));
    }

    /**
     * Runs an action on a reader for one object of a pack file. If the object is corrupt, the action runs again on
     * another version or a newer generation, if there is one.
     */
    <T> T read(String stem, PackReader.Action<T> action) throws IOException {
        return objects.loadOrNewer(name(stem), (name, version) -> action.apply(new PackReader(objects, name, version)));
    }

    PackValues values(PackRange range) throws IOException {
        return read(range.values(), reader -> reader.values(range));
    }

    /** Reads a pack file's header from either of its two objects. Returns null if both are missing or corrupt. */
    @Nullable
    PackHeader header(PackRange range) throws IOException {
        for (String stem : List.of(range.values(), range.blocks())) {
            PackHeader header = BucketObjects.ifIntact(() -> read(stem, reader -> reader.header(range)));
            if (header != null) {
                return header;
            }
        }
        return null;
    }

    /**
     * Returns the newest intact restore point whose ledger ends satisfy {@code earlyEnough}, whether it is a separate
     * object or in a pack file. Returns null if there is none.
     */
    public @Nullable Point newestPoint(Predicate<List<End>> earlyEnough) throws IOException {
        Point loose = objects.newestPoint(point -> earlyEnough.test(point.ends()));
        List<PackRange> later = live().stream()
                .filter(range -> loose == null || range.to() > loose.steps())
                .toList();
        int low = 0;
        for (int high = later.size(); low < high; ) {
            int middle = (low + high) / 2;
            PackHeader header = header(later.get(middle));
            if (header == null || earlyEnough.test(header.start().ends())) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        for (int i = low - 1; i >= 0; i--) {
            PackHeader header = header(later.get(i));
            Optional<Point> packed = Stream.ofNullable(header)
                    .flatMap(found -> found.points().stream())
                    .filter(point ->
                            earlyEnough.test(point.ends()) && (loose == null || point.number() > loose.number()))
                    .max(Comparator.comparingLong(Point::number));
            if (packed.isPresent()) {
                return packed.get();
            }
        }
        return loose;
    }
}
