package io.blockdb.db.copies;

import static io.blockdb.db.copies.BucketFormat.LENGTH_MAX;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.CorruptionException;
import io.blockdb.bucket.Bucket;
import io.blockdb.db.BackupRefusedException;
import io.blockdb.db.copies.BucketFormat.Point;
import io.blockdb.db.copies.BucketFormat.Step;
import io.blockdb.db.copies.BucketFormat.Values;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The objects of a continuous backup, by their names. docs/formats.md describes them.
 *
 * <p>Threading: any thread.
 */
public final class BucketObjects {
    private static final String MARK = "CONTINUOUS";
    private static final String STEPS = "steps/";
    private static final String POINTS = "points/";
    private static final String VALUES = "values/";
    private static final String NUMBER = "[0-9]{7}(/[0-9]{3}){3}";
    private static final String GENERATION = "-[0-9]{9}";

    /** The names of points count down from here, because a listing can only begin with the smallest name. */
    private static final long FIRST_POINT = 9_999_999_999_999_999L;

    private final Bucket bucket;
    private final Duration lock;
    private final AtomicLong bytesRead = new AtomicLong();

    /** @param lock how long new steps and points are locked, or zero */
    public BucketObjects(Bucket bucket, Duration lock) {
        this.bucket = bucket;
        this.lock = lock;
    }

    Bucket bucket() {
        return bucket;
    }

    String url() {
        return bucket.url();
    }

    long bytesRead() {
        return bytesRead.get();
    }

    /** Groups of digits keep the directories small. */
    private static String path(long number) {
        return new StringBuilder(String.format(Locale.ROOT, "%016d", number))
                .insert(13, '/')
                .insert(10, '/')
                .insert(7, '/')
                .toString();
    }

    private static long number(String name, String prefix, String ending) throws CorruptionException {
        if (!name.matches(prefix + NUMBER + ending)) {
            throw new CorruptionException(name, 0, 0, "no backup has written an object of this name; remove it");
        }
        return Long.parseLong(
                name.substring(prefix.length(), prefix.length() + 19).replace("/", ""));
    }

    private byte @Nullable [] read(String name, int limit) throws IOException {
        byte[] object = bucket.get(name, limit);
        bytesRead.addAndGet(object == null ? 0 : object.length);
        return object;
    }

    private static CorruptionException missing(String name) {
        return new CorruptionException(name, 0, 0, "the object is missing");
    }

    /** Whether a continuous backup was begun here. */
    public boolean isMarked() throws IOException {
        return bucket.list(MARK, "", 1).contains(MARK);
    }

    /** Claims an empty bucket, and tests that it refuses a second write. Two writers rely on that. */
    void mark() throws IOException {
        List<String> other = isMarked() ? List.of() : bucket.list("", "", 1);
        if (!other.isEmpty() && !isMarked()) {
            throw new BackupRefusedException(url() + " is not empty and not a continuous backup: it has " + other.get(0)
                    + ". Choose another prefix or directory");
        }
        if (bucket.put(MARK, "A continuous backup of BlockDB.\n".getBytes(UTF_8))
                && bucket.put(MARK, "This server overwrites objects.\n".getBytes(UTF_8))) {
            throw new BackupRefusedException(url() + " overwrites objects although a request forbids that"
                    + " (If-None-Match). Use an S3 server with conditional writes");
        }
    }

    /** @throws IOException also if another writer was first */
    private void put(String name, byte[] object, Duration locked) throws IOException {
        if (!bucket.putLocked(name, object, locked)) {
            throw new IOException("another server has written " + url() + "/" + name + " first");
        }
    }

    // ---- Steps

    void put(Step step) throws IOException {
        put(STEPS + path(step.number()), BucketFormat.encode(step), lock);
    }

    boolean hasStep(long number) throws IOException {
        return !bucket.list(STEPS, number == 0 ? "" : STEPS + path(number - 1), 1)
                .isEmpty();
    }

    Step step(long number, int limit) throws IOException {
        String name = STEPS + path(number);
        byte[] object = read(name, limit);
        if (object == null) {
            throw missing(name);
        }
        return BucketFormat.step(name, object, number, limit);
    }

    // ---- Points

    void put(Point point) throws IOException {
        put(POINTS + path(FIRST_POINT - point.number()), BucketFormat.encode(point), lock);
    }

    boolean has(Point point) throws IOException {
        return read(POINTS + path(FIRST_POINT - point.number()), LENGTH_MAX) != null;
    }

    Point point(long number, int limit) throws IOException {
        String name = POINTS + path(FIRST_POINT - number);
        byte[] object = read(name, limit);
        if (object == null) {
            throw missing(name);
        }
        return BucketFormat.point(name, object, number, limit);
    }

    @Nullable
    Point newestPoint() throws IOException {
        List<String> first = bucket.list(POINTS, "", 1);
        return first.isEmpty() ? null : point(FIRST_POINT - number(first.get(0), POINTS, ""), LENGTH_MAX);
    }

    /** The newest point up to a given one that is early enough, or null. */
    @Nullable
    Point newestPoint(Point last, Predicate<Point> earlyEnough) throws IOException {
        if (earlyEnough.test(last)) {
            return last;
        }
        Point found = null;
        for (long low = 0, high = last.number(); low < high; ) {
            Point middle = point((low + high) / 2, LENGTH_MAX);
            if (earlyEnough.test(middle)) {
                found = middle;
                low = middle.number() + 1;
            } else {
                high = middle.number();
            }
        }
        return found;
    }

    // ---- Erasable values. Their name has the number of entries that the shard has after their step.

    private static String valuesOf(int shard) {
        return VALUES + shard + "/";
    }

    private static String valuesName(int shard, long end, long generation) {
        return valuesOf(shard) + path(end) + String.format(Locale.ROOT, "-%09d", generation);
    }

    private static String withoutGeneration(String name) {
        return name.substring(0, name.lastIndexOf('-') + 1);
    }

    void put(int shard, long end, Values values) throws IOException {
        replace(valuesName(shard, end, 0), values);
    }

    /** A writer that was held up may come after an erasure. It then deletes its own object. */
    private void replace(String name, Values values) throws IOException {
        put(name, BucketFormat.encode(values), Duration.ZERO);
        deleteOlder(withoutGeneration(name));
    }

    private void deleteOlder(String prefix) throws IOException {
        SortedSet<String> names = new TreeSet<>();
        bucket.versions(prefix, version -> names.add(version.name()));
        for (String name : names.isEmpty() ? names : names.headSet(names.last())) {
            bucket.delete(name);
        }
    }

    private @Nullable String newestName(String prefix) throws IOException {
        List<String> names = bucket.list(prefix, "", 1000);
        return names.isEmpty() ? null : names.get(names.size() - 1);
    }

    /** Returns null if they were never written. An erasure may replace them at any time. */
    @Nullable
    Values values(int shard, long end, int limit) throws IOException {
        for (String name = valuesName(shard, end, 0); name != null; ) {
            byte[] object = read(name, limit);
            if (object != null) {
                return BucketFormat.values(name, object, limit);
            }
            String newest = newestName(withoutGeneration(name));
            name = name.equals(newest) ? null : newest;
        }
        return null;
    }

    static CorruptionException missingValues(int shard, long end) {
        return missing(valuesName(shard, end, 0));
    }

    /** Rewrites the object that has the first of some values, deletes all its versions, and takes its values from the set. */
    void eraseFirst(int shard, SortedSet<Long> sequences) throws IOException {
        String prefix = valuesOf(shard);
        List<String> next = bucket.list(prefix, valuesName(shard, sequences.first(), 999_999_999), 1);
        String name = next.isEmpty() ? null : newestName(withoutGeneration(next.get(0)));
        byte[] object = name == null ? null : read(name, LENGTH_MAX);
        Values values = name == null || object == null ? null : BucketFormat.values(name, object, LENGTH_MAX);
        if (name == null || values == null || values.first() > sequences.first()) {
            throw new IOException(url() + "/" + prefix + " has no object with the value of sequence "
                    + sequences.first() + ". Run 'backup verify'");
        }
        long end = number(name, prefix, GENERATION);
        if (values.present().keySet().removeAll(sequences.headSet(end))) {
            long generation = Long.parseLong(name.substring(name.lastIndexOf('-') + 1));
            replace(valuesName(shard, end, generation + 1), values);
        } else {
            deleteOlder(withoutGeneration(name));
        }
        sequences.headSet(end).clear();
    }

    /** Counts the versions with erasable values that a newer generation or version has replaced. */
    long oldValues() throws IOException {
        long[] count = {0};
        String[] previous = {""};
        bucket.versions(VALUES, version -> {
            if (!version.deleteMarker()) {
                String group = withoutGeneration(version.name());
                count[0] += group.equals(previous[0]) ? 1 : 0;
                previous[0] = group;
            }
        });
        return count[0];
    }
}
