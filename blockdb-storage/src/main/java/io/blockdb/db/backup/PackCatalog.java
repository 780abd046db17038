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
 * The packs of a backup, as listings have shown them. Their names say all that a reader must know, so no other object
 * lists them. A pack is known while either of its two objects exists.
 *
 * <p>Threading: one thread.
 */
public final class PackCatalog {
    /** Of two packs with a step, the greater one serves. */
    private static final Comparator<PackRange> PREFERENCE = Comparator.comparingLong(PackRange::to)
            .thenComparing(range -> !range.interim())
            .thenComparingLong(range -> -range.from());

    private final BucketObjects objects;
    private final NavigableSet<PackRange> ranges = new TreeSet<>(PREFERENCE);

    /** The highest generation of each stem. */
    private final Map<String, String> newest = new HashMap<>();

    /** Lists all packs. */
    PackCatalog(BucketObjects objects) throws IOException {
        this(objects, List.of());
        for (String prefix : List.of(PackRange.PACKS, PackRange.VALUES)) {
            objects.storedNames(prefix, "", Integer.MAX_VALUE).forEach(this::add);
        }
    }

    /** @param names of objects; the generations of a stem are in order */
    PackCatalog(BucketObjects objects, Collection<String> names) {
        this.objects = objects;
        names.forEach(this::add);
    }

    /** The names of the highest generations. */
    Collection<String> names() {
        return newest.values();
    }

    /** Takes note of an object, which is the highest generation of its stem. */
    void add(String name) {
        PackRange range = PackRange.of(name);
        if (range != null) {
            ranges.add(range);
            newest.put(BucketObjects.stem(name), name);
        }
    }

    /** All packs, also replaced ones. The preferred ones are first. */
    Set<PackRange> all() {
        return ranges.descendingSet();
    }

    /** The packs whose blocks exist. */
    List<PackRange> readable() {
        return ranges.stream().filter(range -> exists(range.blocks())).toList();
    }

    /** The packs that have a step. The preferred ones are first. */
    List<PackRange> having(long step) {
        return all().stream()
                .takeWhile(range -> range.to() > step)
                .filter(range -> range.has(step))
                .toList();
    }

    /** The packs that no other one replaces, in order. They overlap only if two writers have packed at once. */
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

    /** The first step after all packs. */
    long end() {
        return ranges.isEmpty() ? 0 : ranges.last().to();
    }

    boolean exists(String stem) {
        return newest.containsKey(stem);
    }

    /** The name of the highest generation, or of the first if none exists. */
    String name(String stem) {
        return newest.getOrDefault(stem, BucketObjects.withGeneration(stem, 0));
    }

    String nextName(String stem) {
        return BucketObjects.nextName(stem, newest.get(stem));
    }

    /** Reads an object of a pack. After damage the action runs again, if there is another version or generation. */
    <T> T read(String stem, PackReader.Action<T> action) throws IOException {
        return objects.loadOrNewer(name(stem), (name, version) -> action.apply(new PackReader(objects, name, version)));
    }

    PackValues values(PackRange range) throws IOException {
        return read(range.values(), reader -> reader.values(range));
    }

    /** The header from either object, or null if both are missing or damaged. */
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

    /** The newest intact restore point with early enough ends, in a pack or not; or null. */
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
