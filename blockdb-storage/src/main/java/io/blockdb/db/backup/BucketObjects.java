package io.blockdb.db.backup;

import static io.blockdb.db.backup.BucketFormat.LENGTH_MAX;

import io.blockdb.base.CorruptionException;
import io.blockdb.bucket.Bucket;
import io.blockdb.bucket.Bucket.Version;
import io.blockdb.db.BackupEncryption;
import io.blockdb.db.BackupRefusedException;
import io.blockdb.db.backup.BucketFormat.Point;
import io.blockdb.db.backup.BucketFormat.Step;
import io.blockdb.db.backup.BucketFormat.Values;
import io.blockdb.db.copies.BackupMissingException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.file.AccessDeniedException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The objects of a continuous backup, by their names. docs/internals/formats.md describes them.
 *
 * <p>An object that may have to be written again has a <i>generation</i> at the end of its name. The highest one
 * counts. The rest of the name is its <i>stem</i>.
 *
 * <p>Listings leave out what other programs have put between the objects, so it is neither read nor deleted.
 *
 * <p>Threading: any thread.
 */
public final class BucketObjects {
    static final String STEPS = "steps/";
    static final String POINTS = "points/";
    public static final String VALUES = "values/";
    static final int PAGE = 1000;

    /** A listing ends at the name after the last wanted one. A few more versions usually save a second request. */
    private static final int LISTING_SLACK = 9;

    private static final Pattern NUMBERED =
            Pattern.compile("[a-z]+/(?:\\w+/)?([0-9]{7}(?:/[0-9]{3}){3})(?:-[0-9]{9})?");

    private static final Pattern OWN_FOLDER = Pattern.compile("(?:steps|points|stamps|values|packs)/");
    private static final Pattern OWN_NAME = Pattern.compile("(?:steps|points|stamps)/[0-9]{7}(?:/[0-9]{3}){3}"
            + "|values/\\w+/[0-9]{7}(?:/[0-9]{3}){3}-[0-9]{9}|" + PackRange.NAME.pattern());

    /** The names of points count down from here, because a listing can only begin with the smallest name. */
    private static final long FIRST_POINT = 9_999_999_999_999_999L;

    private final Bucket bucket;
    private final BucketCipher cipher;
    private final AtomicLong bytesRead = new AtomicLong();

    /** Null for a writer. Its duty repeats what fails, and it replaces an object that is hidden. */
    private final @Nullable RequestRetry retry;

    /** Why reads have failed. They are not repeated, so that both passes of a salvage see the same backup. */
    private final Map<String, String> unreadable = new ConcurrentHashMap<>();

    private volatile boolean skipsUnreadable;
    private volatile @Nullable CorruptionException hiding;
    private volatile @Nullable String copyOfValues;

    interface Parser<T> {
        T parse(String name, byte[] object) throws IOException;
    }

    interface Loader<T> {
        /** @param version null for the current one */
        T load(String name, @Nullable String version) throws IOException;
    }

    public interface Request<T extends @Nullable Object> {
        T send() throws IOException;
    }

    /** Ends a listing early. */
    private static final class PageFull extends IOException {
        private static final long serialVersionUID = 1L;
    }

    private BucketObjects(Bucket bucket, BucketCipher cipher, @Nullable RequestRetry retry) {
        this.bucket = bucket;
        this.cipher = cipher;
        this.retry = retry;
    }

    public static BucketObjects forWriting(Bucket bucket, BackupEncryption keys) {
        return new BucketObjects(bucket, new BucketCipher(keys, bucket.url()), null);
    }

    /**
     * The same objects for the writer of an existing backup. If the backup's disk is unmounted, every call throws a
     * {@link BackupMissingException} and changes nothing.
     */
    public BucketObjects whileBackupExists() {
        return new BucketObjects(bucket.guardedBy(this::requireBackup), cipher, retry);
    }

    private void requireBackup() throws IOException {
        if (!isBackup()) {
            throw new BackupMissingException(url());
        }
    }

    /**
     * Waits while the bucket is unavailable, and also reads versions that a newer one or a delete marker hides.
     *
     * @param notes gets a message when it begins to wait
     */
    public static BucketObjects forReading(Bucket bucket, BackupEncryption keys, Consumer<String> notes) {
        return new BucketObjects(bucket, new BucketCipher(keys, bucket.url()), new RequestRetry(notes));
    }

    Bucket bucket() {
        return bucket;
    }

    BucketCipher cipher() {
        return cipher;
    }

    public String url() {
        return bucket.url();
    }

    String location() {
        return bucket.location();
    }

    public long bytesRead() {
        return bytesRead.get();
    }

    /** Throws if an object was read from a hidden version, which a rule of the bucket may delete. */
    void requireNoneHidden() throws CorruptionException {
        CorruptionException found = hiding;
        if (found != null) {
            throw found;
        }
    }

    /** Throws if a listing has shown that another program has copied an object with erasable values. */
    void requireNoCopyOfValues() throws BackupRefusedException {
        String found = copyOfValues;
        if (found != null) {
            throw new BackupRefusedException(
                    url() + "/" + found
                            + " looks like a copy of erasable values, and no erasure reaches it. Delete it with all its versions");
        }
    }

    // ---- Names

    /** Groups of digits keep the directories small. */
    static String path(long number) {
        return new StringBuilder(String.format(Locale.ROOT, "%016d", number))
                .insert(13, '/')
                .insert(10, '/')
                .insert(7, '/')
                .toString();
    }

    /** Turns a number into one that sorts the other way round, and back. */
    static long reversed(long number) {
        return FIRST_POINT - number;
    }

    private static boolean isOwn(String name) {
        return OWN_NAME.matcher(name).matches() || !OWN_FOLDER.matcher(name).lookingAt();
    }

    static long number(String name) throws IOException {
        Matcher parts = NUMBERED.matcher(name);
        if (!parts.matches()) {
            throw new IOException(name + ": no backup has written an object of this name; remove it");
        }
        return Long.parseLong(parts.group(1).replace("/", ""));
    }

    static String stepName(long number) {
        return STEPS + path(number);
    }

    public static String pointName(long number) {
        return POINTS + path(reversed(number));
    }

    static String valuesOf(int shard) {
        return VALUES + shard + "/";
    }

    /** @param end how many entries the shard has after the step of these values */
    static String valuesStem(int shard, long end) {
        return valuesOf(shard) + path(end) + "-";
    }

    static String stem(String name) {
        return name.substring(0, name.lastIndexOf('-') + 1);
    }

    static String withGeneration(String stem, long generation) {
        return stem + String.format(Locale.ROOT, "%09d", generation);
    }

    static CorruptionException missing(String name) {
        return new CorruptionException(name, 0, 0, "the object is missing");
    }

    // ---- Listing

    private <T extends @Nullable Object> T send(Request<T> request) throws IOException {
        return retry == null ? request.send() : retry.send(request);
    }

    /** The versions of the first names after one, in order of their names. Delete markers count for no name. */
    List<Version> versions(String prefix, String after, int names) throws IOException {
        return send(() -> {
            List<Version> found = new ArrayList<>();
            NavigableSet<String> seen = new TreeSet<>();
            try {
                bucket.versions(prefix, after, Math.min(names, PAGE) + LISTING_SLACK, version -> {
                    if (!isOwn(version.name())) {
                        noteIfCopy(version);
                        return;
                    }
                    if (!version.deleteMarker() && seen.add(version.name()) && seen.size() > names) {
                        throw new PageFull();
                    }
                    found.add(version);
                });
            } catch (PageFull full) {
                found.removeIf(version -> version.name().compareTo(seen.last()) >= 0);
            }
            found.sort(Comparator.comparing(Version::name));
            return found;
        });
    }

    private void noteIfCopy(Version foreign) {
        if (!foreign.deleteMarker()
                && foreign.name().startsWith(VALUES)
                && OWN_NAME.matcher(foreign.name()).lookingAt()) {
            copyOfValues = foreign.name();
        }
    }

    List<Version> versions(String prefix) throws IOException {
        return versions(prefix, "", Integer.MAX_VALUE);
    }

    /** The versions with content. None without the right to list them. */
    List<Version> readableVersions(String prefix, String after, int names) throws IOException {
        try {
            return versions(prefix, after, names).stream()
                    .filter(version -> !version.deleteMarker())
                    .toList();
        } catch (Bucket.RefusedException refused) {
            if (retry != null && refused.isDenied() && prefix.equals(POINTS)) {
                retry.noteOnce("newer restore points may be hidden by delete markers, which cannot be listed: "
                        + refused.getMessage());
            }
            return List.of();
        }
    }

    private List<String> currentNames(String prefix, String after, int limit) throws IOException {
        List<String> names = new ArrayList<>();
        for (String last = after; names.size() < limit; ) {
            String from = last;
            int wanted = limit - names.size();
            List<String> page = send(() -> bucket.list(prefix, from, wanted));
            page.stream().filter(BucketObjects::isOwn).forEach(names::add);
            if (page.size() < wanted) {
                break;
            }
            last = page.get(wanted - 1);
        }
        return names;
    }

    /** The first names after one that have any version with content. */
    List<String> storedNames(String prefix, String after, int limit) throws IOException {
        SortedSet<String> names = new TreeSet<>(currentNames(prefix, after, limit));
        readableVersions(prefix, after, limit).forEach(version -> names.add(version.name()));
        return names.stream().limit(limit).toList();
    }

    /** The first names after one that {@link #load} finds. */
    List<String> names(String prefix, String after, int limit) throws IOException {
        return retry == null ? currentNames(prefix, after, limit) : storedNames(prefix, after, limit);
    }

    // ---- Reading

    /** Reads an object, or returns null if it is missing or damaged. */
    public static <T> @Nullable T ifIntact(Request<T> read) throws IOException {
        try {
            return read.send();
        } catch (CorruptionException damaged) {
            return null;
        }
    }

    /** @throws CorruptionException if the object is missing, damaged or longer than the limit */
    <T> T load(String name, int limit, Parser<T> parser) throws IOException {
        return load(name, (same, version) -> parser.parse(name, read(name, version, limit)));
    }

    private <T> T load(String name, Loader<T> loader) throws IOException {
        try {
            return loader.load(name, null);
        } catch (CorruptionException damage) {
            for (Version version : retry == null ? List.<Version>of() : versionsToReplace(name, damage)) {
                T hidden = version.latest() || version.deleteMarker() ? null : loadHidden(damage, version, loader);
                if (hidden != null) {
                    hiding = damage.toldAs(damage.reason() + ", but an older version is intact");
                    return hidden;
                }
            }
            throw damage;
        }
    }

    /**
     * Lists the versions of a missing or corrupt object. If the bucket rejects that, the damage is thrown with the
     * reason.
     */
    private List<Version> versionsToReplace(String name, CorruptionException damage) throws IOException {
        try {
            return versions(name, "", 1);
        } catch (Bucket.RefusedException refused) {
            throw damage.toldAs(damage.reason() + ". An older version may be intact, but " + refused.getMessage());
        }
    }

    private <T> @Nullable T loadHidden(CorruptionException damage, Version version, Loader<T> loader)
            throws IOException {
        try {
            return ifIntact(() -> loader.load(version.name(), version.id()));
        } catch (Bucket.RefusedException refused) {
            if (!refused.isDenied()) {
                throw refused;
            }
            throw new Bucket.RefusedException(
                    url() + "/" + version.name() + " is hidden by a delete marker, or was overwritten ("
                            + damage.reason() + "). Its version " + version.id()
                            + " still exists. Allow s3:GetObjectVersion, or delete what hides it. "
                            + refused.getMessage(),
                    true);
        }
    }

    /** Reads one version, and looks for no other. */
    byte[] read(String name, @Nullable String version, int limit) throws IOException {
        return cipher.decrypt(name, 0, readStored(name, version, limit));
    }

    /** Reads an object without decrypting it. */
    byte[] readStored(String name, @Nullable String version, int limit) throws IOException {
        byte[] object = fetch(name, version, 0, () -> Optional.ofNullable(bucket.read(name, version, limit)))
                .bytes();
        if (object == null) {
            throw new CorruptionException(name, 0, 0, "the object has more than " + limit + " bytes");
        }
        bytesRead.addAndGet(object.length);
        return object;
    }

    byte[] readRange(String name, @Nullable String version, long offset, int length) throws IOException {
        byte[] range = fetch(
                name, version, offset, () -> Optional.ofNullable(bucket.readRange(name, version, offset, length)));
        bytesRead.addAndGet(range.length);
        return range;
    }

    /**
     * From now on an object counts as damaged if the bucket lists it, but fails to deliver it. A missing right is no
     * damage.
     */
    public void skipUnreadable() {
        skipsUnreadable = true;
    }

    private <T> T fetch(String name, @Nullable String version, long offset, Request<Optional<T>> read)
            throws IOException {
        String place = name + " " + version + " " + offset;
        for (int attempt = 1; !unreadable.containsKey(place); attempt++) {
            try {
                return send(read).orElseThrow(() -> missing(name));
            } catch (CorruptionException | Bucket.RefusedException | AccessDeniedException | InterruptedIOException e) {
                throw e;
            } catch (IOException e) {
                if (retry == null
                        || Thread.currentThread().isInterrupted()
                        || storedNames(name, "", 1).isEmpty()) {
                    throw e;
                } else if (!skipsUnreadable) {
                    throw new IOException(
                            "cannot read " + url() + "/" + name + ": " + e.getMessage()
                                    + ". If it fails again, 'restore --salvage' continues without this object",
                            e);
                } else if (attempt > 1 || e instanceof Bucket.UnavailableException) {
                    unreadable.put(place, String.valueOf(e.getMessage()));
                }
            }
        }
        throw new CorruptionException(name, offset, 0, "the object cannot be read: " + unreadable.get(place));
    }

    /**
     * As {@link #load}. If that fails, it reads the highest generation, because a writer may have replaced the object.
     */
    <T> T loadOrNewer(String known, Loader<T> loader) throws IOException {
        String name = known;
        while (true) {
            try {
                return load(name, loader);
            } catch (CorruptionException damage) {
                List<String> newer = names(stem(name), name, PAGE);
                if (newer.isEmpty()) {
                    throw damage;
                }
                name = newer.get(newer.size() - 1);
            }
        }
    }

    Step step(long number, int limit) throws IOException {
        return load(stepName(number), limit, (name, object) -> BucketFormat.step(name, object, number, limit));
    }

    /** The erasable values that a step has of a shard. */
    Values values(Step step, int shard, int limit) throws IOException {
        if (!step.hasErasable(shard)) {
            return new Values(0);
        }
        long first = step.shards().get(shard).get(0).header().firstSequence();
        return loadOrNewer(withGeneration(valuesStem(shard, step.end(shard).entries()), 0), (name, version) -> {
            Values values = BucketFormat.values(name, read(name, version, limit), limit);
            if (values.first() != first) {
                throw new CorruptionException(
                        name, 0, 0, "expected values from sequence " + first + ", found " + values.first());
            }
            return values;
        });
    }

    /** The number of the first step that exists from one on, or {@link Long#MAX_VALUE}. */
    long nextStep(long from) throws IOException {
        List<String> next = names(STEPS, from == 0 ? "" : stepName(from - 1), 1);
        return next.isEmpty() ? Long.MAX_VALUE : number(next.get(0));
    }

    /** The number after that of the last step, and at least {@code from}. */
    long stepsEnd(long from) throws IOException {
        long end = from;
        for (List<String> page; !(page = names(STEPS, end == 0 ? "" : stepName(end - 1), PAGE)).isEmpty(); ) {
            end = number(page.get(page.size() - 1)) + 1;
        }
        return end;
    }

    Point point(long number, int limit) throws IOException {
        return load(pointName(number), limit, (name, object) -> BucketFormat.point(name, object, number, limit));
    }

    /**
     * The number of the newest point that exists, also a hidden one; or -1. A reader would take that for the newest.
     */
    long lastPoint() throws IOException {
        List<String> first = storedNames(POINTS, "", 1);
        return first.isEmpty() ? -1 : reversed(number(first.get(0)));
    }

    private long lastPointBelow(long end) throws IOException {
        List<String> first = names(POINTS, end > FIRST_POINT ? "" : pointName(end), 1);
        return first.isEmpty() ? -1 : reversed(number(first.get(0)));
    }

    /** The number of the first point that exists from one on, and at most {@code end}. */
    long nextPoint(long from, long end) throws IOException {
        long low = from;
        for (long high = end; low < high; ) {
            long middle = (low + high) / 2;
            long found = lastPointBelow(middle + 1);
            if (found >= low) {
                high = found;
            } else {
                low = middle + 1;
            }
        }
        return low;
    }

    /** The newest intact point below a number, or null. */
    @Nullable
    Point intactPointBelow(long end) throws IOException {
        for (long last = lastPointBelow(end); last >= 0; last = lastPointBelow(last)) {
            long number = last;
            Point point = ifIntact(() -> point(number, LENGTH_MAX));
            if (point != null) {
                return point;
            }
        }
        return null;
    }

    /** The newest intact point that is early enough, or null. */
    @Nullable
    Point newestPoint(Predicate<Point> earlyEnough) throws IOException {
        Point last = intactPointBelow(Long.MAX_VALUE);
        if (last == null || earlyEnough.test(last)) {
            return last;
        }
        Point found = null;
        for (long low = 0, high = last.number(); low < high; ) {
            long middle = (low + high) / 2;
            Point point = intactPointBelow(middle + 1);
            if (point == null || earlyEnough.test(point)) {
                found = point;
                low = middle + 1;
            } else {
                high = point.number();
            }
        }
        return found;
    }

    /** Counts the versions with erasable values that a newer generation or version has replaced. */
    long oldValues() throws IOException {
        long count = 0;
        String previous = "";
        for (List<Version> page; !(page = readableVersions(VALUES, previous, PAGE)).isEmpty(); ) {
            for (Version version : page) {
                count += stem(version.name()).equals(stem(previous)) ? 1 : 0;
                previous = version.name();
            }
        }
        return count;
    }

    /** Whether a continuous backup was begun here. Its mark is not locked, so the other objects count too. */
    public boolean isBackup() throws IOException {
        if (names(BucketMark.NAME, "", 1).contains(BucketMark.NAME)) {
            return true;
        }
        for (String prefix : List.of(POINTS, STEPS, PackRange.PACKS)) {
            if (!names(prefix, "", 1).isEmpty()) {
                return true;
            }
        }
        return false;
    }

    // ---- Writing

    /** @throws IOException also if another writer was first */
    void put(String name, byte[] object, @Nullable Instant lockedUntil) throws IOException {
        store(name, cipher.encrypt(name, 0, object), lockedUntil);
    }

    /** Joins the parts of a pack, and empties their list to free the memory. Otherwise as {@link #put}. */
    void putPack(String name, List<byte[]> parts, @Nullable Instant lockedUntil) throws IOException {
        for (int i = 0; i < parts.size(); i++) {
            parts.set(i, cipher.encrypt(name, i, parts.get(i)));
        }
        ByteBuffer object = ByteBuffer.allocate(
                parts.stream().mapToInt(part -> Integer.BYTES + part.length).sum());
        parts.forEach(part -> object.putInt(part.length).put(part));
        parts.clear();
        store(name, object.array(), lockedUntil);
    }

    private void store(String name, byte[] object, @Nullable Instant lockedUntil) throws IOException {
        if (!bucket.put(name, object, lockedUntil)) {
            throw new IOException("another server has written " + url() + "/" + name + " first");
        }
    }

    /** The name of the highest generation, also a hidden one; or null. */
    @Nullable
    String newestName(String stem) throws IOException {
        List<Version> all = readableVersions(stem, "", PAGE);
        return all.isEmpty() ? null : all.get(all.size() - 1).name();
    }

    /** The name of the generation after one, or of the first. */
    static String nextName(String stem, @Nullable String newest) {
        return withGeneration(stem, newest == null ? 0 : Long.parseLong(newest.substring(stem.length())) + 1);
    }

    /** Writes erasable values. A writer that was held up may come after an erasure. It then deletes its own object. */
    void putValues(String name, byte[] object) throws IOException {
        put(name, object, null);
        deleteOlder(stem(name));
    }

    /** As {@link #putValues}, for those of a pack. */
    void putPackValues(String name, List<byte[]> parts) throws IOException {
        putPack(name, parts, null);
        deleteOlder(stem(name));
    }

    /** Deletes all but the current version of the highest generation. */
    void deleteOlder(String stem) throws IOException {
        List<Version> all = versions(stem);
        String newest = all.stream()
                .filter(version -> !version.deleteMarker())
                .map(Version::name)
                .reduce("", (older, newer) -> newer);
        deleteValues(all.stream()
                .filter(version -> !version.latest() || !version.name().equals(newest))
                .toList());
    }

    /** Deletes versions that no lock should protect. */
    void deleteValues(List<Version> versions) throws IOException {
        List<Version> refused = bucket.deleteVersions(versions);
        if (!refused.isEmpty()) {
            throw new IOException(url() + " refuses to delete " + refused.get(0).name()
                    + ". Allow s3:DeleteObject and s3:DeleteObjectVersion, and give the bucket no default retention");
        }
    }
}
