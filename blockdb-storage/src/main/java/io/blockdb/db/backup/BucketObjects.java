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
 * Names, lists, reads and writes the objects of a continuous backup, and encrypts them if a key is configured.
 * docs/internals/formats.md describes the objects.
 *
 * <p>Objects are write-once. One that may have to be rewritten has a <i>generation</i> number at the end of its name,
 * and the highest generation is the valid one. The name without the generation is its <i>stem</i>. In a versioned
 * bucket, a version is <i>hidden</i> if a newer version or a delete marker covers it.
 *
 * <p>Listings omit the objects that other programs have stored among the backup's, so those are neither read nor
 * deleted.
 *
 * <p>Thread-safe.
 */
public final class BucketObjects {
    static final String STEPS = "steps/";
    static final String POINTS = "points/";
    public static final String VALUES = "values/";
    static final int PAGE = 1000;

    /**
     * How many extra versions a listing requests. A listing is complete only when it reaches the name after the last
     * wanted one, so a few extra versions usually save a second request.
     */
    private static final int LISTING_SLACK = 9;

    private static final Pattern NUMBERED =
            Pattern.compile("[a-z]+/(?:\\w+/)?([0-9]{7}(?:/[0-9]{3}){3})(?:-[0-9]{9})?");

    private static final Pattern OWN_FOLDER = Pattern.compile("(?:steps|points|stamps|values|packs)/");
    private static final Pattern OWN_NAME = Pattern.compile("(?:steps|points|stamps)/[0-9]{7}(?:/[0-9]{3}){3}"
            + "|values/\\w+/[0-9]{7}(?:/[0-9]{3}){3}-[0-9]{9}|" + PackRange.NAME.pattern());

    /**
     * The number in the name of restore point 0. The names count down from here, so that a listing, which is always
     * ascending, begins with the newest point.
     */
    private static final long FIRST_POINT = 9_999_999_999_999_999L;

    private final Bucket bucket;
    private final BucketCipher cipher;
    private final AtomicLong bytesRead = new AtomicLong();

    /**
     * Retries the requests of a restore or a verification. Null for a writer, whose background task does the retrying.
     * Null also disables the fallback to an object's older versions, because a writer uploads the object again instead.
     */
    private final @Nullable RequestRetry retry;

    /**
     * The error message of each read that a salvage has given up, by name, version and offset. Those reads are not
     * repeated, so that both passes of the salvage see the same backup.
     */
    private final Map<String, String> failedReads = new ConcurrentHashMap<>();

    private volatile boolean skipsUnreadable;
    private volatile @Nullable CorruptionException hiddenVersionError;
    private volatile @Nullable String copyOfValues;

    interface Parser<T> {
        T parse(String name, byte[] object) throws IOException;
    }

    interface Loader<T> {
        /**
         * Reads and parses one version of an object.
         *
         * @param version the version id, or null for the current version
         */
        T load(String name, @Nullable String version) throws IOException;
    }

    public interface Request<T extends @Nullable Object> {
        T send() throws IOException;
    }

    /** Thrown by a listing's visitor to stop the listing once it has enough names. */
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
     * Returns a view for the writer of an existing backup. If the backup's disk is unmounted, every call on the view
     * throws a {@link BackupMissingException} and modifies nothing.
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
     * Returns an instance for a restore or a verification. It retries while the bucket is unavailable, and falls back
     * on versions that a newer version or a delete marker hides.
     *
     * @param notes receives messages for the user, such as that the bucket is unavailable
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

    /**
     * Throws if an object was intact only in an older version, because a lifecycle rule of the bucket may delete such
     * versions.
     */
    void requireNoneHidden() throws CorruptionException {
        CorruptionException found = hiddenVersionError;
        if (found != null) {
            throw found;
        }
    }

    /**
     * Throws if a listing has found another program's copy of an object with erasable values, because erasure would not
     * reach that copy.
     */
    void requireNoCopyOfValues() throws BackupRefusedException {
        String found = copyOfValues;
        if (found != null) {
            throw new BackupRefusedException(
                    url() + "/" + found
                            + " looks like a copy of erasable values, and no erasure reaches it. Delete it with all its versions");
        }
    }

    // ---- Names

    /**
     * Formats a number as 16 digits in slash-separated groups, such as 0000000/000/004/711. The groups keep the
     * directories of a file system small.
     */
    static String path(long number) {
        return new StringBuilder(String.format(Locale.ROOT, "%016d", number))
                .insert(13, '/')
                .insert(10, '/')
                .insert(7, '/')
                .toString();
    }

    /** Maps a number to one that sorts in the opposite order. The function is its own inverse. */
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

    /**
     * Returns the name, without the generation, of the object with one step's erasable values of a shard.
     *
     * @param end the shard's entry count after that step
     */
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

    /**
     * Lists all versions of the first {@code maxNames} objects below {@code prefix} whose names follow {@code after},
     * sorted by name. A name that has only delete markers does not count towards the limit.
     */
    List<Version> versions(String prefix, String after, int maxNames) throws IOException {
        return send(() -> {
            List<Version> found = new ArrayList<>();
            NavigableSet<String> seen = new TreeSet<>();
            try {
                bucket.versions(prefix, after, Math.min(maxNames, PAGE) + LISTING_SLACK, version -> {
                    if (!isOwn(version.name())) {
                        noteIfCopy(version);
                        return;
                    }
                    if (!version.deleteMarker() && seen.add(version.name()) && seen.size() > maxNames) {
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

    /**
     * Lists the versions of the first {@code maxNames} objects after a name, without delete markers. Returns an empty
     * list if the bucket rejects the request, as it does without the permission to list versions.
     */
    List<Version> readableVersions(String prefix, String after, int maxNames) throws IOException {
        try {
            return versions(prefix, after, maxNames).stream()
                    .filter(version -> !version.deleteMarker())
                    .toList();
        } catch (Bucket.RefusedException rejected) {
            if (retry != null && rejected.isDenied() && prefix.equals(POINTS)) {
                retry.noteOnce("newer restore points may be hidden by delete markers, which cannot be listed: "
                        + rejected.getMessage());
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

    /**
     * Lists the first {@code limit} object names after {@code after}, including those of objects that a delete marker
     * hides.
     */
    List<String> storedNames(String prefix, String after, int limit) throws IOException {
        SortedSet<String> names = new TreeSet<>(currentNames(prefix, after, limit));
        readableVersions(prefix, after, limit).forEach(version -> names.add(version.name()));
        return names.stream().limit(limit).toList();
    }

    /**
     * Lists the first {@code limit} object names after {@code after} that {@link #load} can find. Objects that a delete
     * marker hides are included, except for a writer.
     */
    List<String> names(String prefix, String after, int limit) throws IOException {
        return retry == null ? currentNames(prefix, after, limit) : storedNames(prefix, after, limit);
    }

    // ---- Reading

    /** Runs a read, and returns null instead of throwing if the object is missing or corrupt. */
    public static <T> @Nullable T ifIntact(Request<T> read) throws IOException {
        try {
            return read.send();
        } catch (CorruptionException damaged) {
            return null;
        }
    }

    /**
     * Reads, decrypts and parses an object. If the current version is missing or corrupt, a restore or a verification
     * falls back on older versions. A writer does not.
     *
     * @throws CorruptionException if the object is missing, corrupt, or longer than {@code limit} bytes
     */
    <T> T load(String name, int limit, Parser<T> parser) throws IOException {
        return load(name, (same, version) -> parser.parse(name, read(name, version, limit)));
    }

    private <T> T load(String name, Loader<T> loader) throws IOException {
        try {
            return loader.load(name, null);
        } catch (CorruptionException corruption) {
            for (Version version : retry == null ? List.<Version>of() : versionsToReplace(name, corruption)) {
                T hidden = version.latest() || version.deleteMarker() ? null : loadHidden(corruption, version, loader);
                if (hidden != null) {
                    hiddenVersionError = corruption.toldAs(corruption.reason() + ", but an older version is intact");
                    return hidden;
                }
            }
            throw corruption;
        }
    }

    /**
     * Lists the versions of a missing or corrupt object. If the bucket rejects the listing, throws the original
     * corruption with that reason appended.
     */
    private List<Version> versionsToReplace(String name, CorruptionException corruption) throws IOException {
        try {
            return versions(name, "", 1);
        } catch (Bucket.RefusedException rejected) {
            throw corruption.toldAs(
                    corruption.reason() + ". An older version may be intact, but " + rejected.getMessage());
        }
    }

    private <T> @Nullable T loadHidden(CorruptionException corruption, Version version, Loader<T> loader)
            throws IOException {
        try {
            return ifIntact(() -> loader.load(version.name(), version.id()));
        } catch (Bucket.RefusedException rejected) {
            if (!rejected.isDenied()) {
                throw rejected;
            }
            throw new Bucket.RefusedException(
                    url() + "/" + version.name() + " is hidden by a delete marker, or was overwritten ("
                            + corruption.reason() + "). Its version " + version.id()
                            + " still exists. Allow s3:GetObjectVersion, or delete what hides it. "
                            + rejected.getMessage(),
                    true);
        }
    }

    /**
     * Reads and decrypts one version of an object, or the current one if {@code version} is null. Never falls back on
     * another version.
     */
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
     * From now on, treats an object as corrupt if the bucket lists it but fails to deliver it, so that a salvage
     * continues. A missing permission still causes its own exception.
     */
    public void skipUnreadable() {
        skipsUnreadable = true;
    }

    private <T> T fetch(String name, @Nullable String version, long offset, Request<Optional<T>> read)
            throws IOException {
        String readKey = name + " " + version + " " + offset;
        for (int attempt = 1; !failedReads.containsKey(readKey); attempt++) {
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
                    failedReads.put(readKey, String.valueOf(e.getMessage()));
                }
            }
        }
        throw new CorruptionException(name, offset, 0, "the object cannot be read: " + failedReads.get(readKey));
    }

    /**
     * Loads an object. If the object is missing or corrupt, loads its highest generation instead, because a writer may
     * have replaced the object.
     */
    <T> T loadOrNewer(String known, Loader<T> loader) throws IOException {
        String name = known;
        while (true) {
            try {
                return load(name, loader);
            } catch (CorruptionException corruption) {
                List<String> newer = names(stem(name), name, PAGE);
                if (newer.isEmpty()) {
                    throw corruption;
                }
                name = newer.get(newer.size() - 1);
            }
        }
    }

    Step step(long number, int limit) throws IOException {
        return load(stepName(number), limit, (name, object) -> BucketFormat.step(name, object, number, limit));
    }

    /**
     * Reads a step's erasable values of one shard. Sends no request if the step has no erasable entry in that shard.
     */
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

    /**
     * Returns the number of the first existing step at or after {@code from}, or {@link Long#MAX_VALUE} if there is
     * none.
     */
    long nextStep(long from) throws IOException {
        List<String> next = names(STEPS, from == 0 ? "" : stepName(from - 1), 1);
        return next.isEmpty() ? Long.MAX_VALUE : number(next.get(0));
    }

    /** Returns the number of the last existing step plus one, but at least {@code from}. */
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
     * Returns the number of the newest restore point, or -1 if there is none. A point that a delete marker hides
     * counts, because a restore would read it.
     */
    long lastPoint() throws IOException {
        List<String> first = storedNames(POINTS, "", 1);
        return first.isEmpty() ? -1 : reversed(number(first.get(0)));
    }

    private long lastPointBelow(long end) throws IOException {
        List<String> first = names(POINTS, end > FIRST_POINT ? "" : pointName(end), 1);
        return first.isEmpty() ? -1 : reversed(number(first.get(0)));
    }

    /**
     * Returns the number of the first existing restore point from {@code from} (inclusive) to {@code end} (exclusive),
     * or {@code end} if there is none. Uses a binary search, because points can only be listed newest first.
     */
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

    /**
     * Returns the newest intact restore point with a number below {@code end}, or null if there is none. Does not look
     * into pack files.
     */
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

    /**
     * Returns the newest intact restore point that satisfies {@code earlyEnough}, or null if there is none. Uses a
     * binary search, and does not look into pack files.
     */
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

    /**
     * Returns whether a continuous backup has been begun in this bucket. The marker object is not locked and may be
     * lost, so any restore point, step or pack file also counts.
     */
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

    /**
     * Encrypts an object, and creates it with a conditional write.
     *
     * @param lockedUntil when the object lock expires, or null for no lock
     * @throws IOException if the request fails, or another writer has created the name first
     */
    void put(String name, byte[] object, @Nullable Instant lockedUntil) throws IOException {
        store(name, cipher.encrypt(name, 0, object), lockedUntil);
    }

    /**
     * Encrypts and concatenates the parts of a pack file, and creates the object with a conditional write. Clears
     * {@code parts} to free their memory.
     */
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
        assert lockedUntil == null || !name.startsWith(VALUES) : "a lock would prevent erasing " + name;
        if (!bucket.put(name, object, lockedUntil)) {
            throw new IOException("another server has written " + url() + "/" + name + " first");
        }
    }

    /**
     * Returns the name of an object's highest generation, even if a delete marker hides it, or null if there is none.
     *
     * @param stem the object's name without the generation
     */
    @Nullable
    String newestName(String stem) throws IOException {
        List<Version> all = readableVersions(stem, "", PAGE);
        return all.isEmpty() ? null : all.get(all.size() - 1).name();
    }

    /** Returns the name of the generation after {@code newest}, or of generation 0 if that is null. */
    static String nextName(String stem, @Nullable String newest) {
        return withGeneration(stem, newest == null ? 0 : Long.parseLong(newest.substring(stem.length())) + 1);
    }

    /**
     * Writes an object with erasable values, and then deletes all but the object's highest generation. A stalled writer
     * whose upload arrives after an erasure thus deletes its own outdated upload.
     */
    void putValues(String name, byte[] object) throws IOException {
        put(name, object, null);
        deleteOlder(stem(name));
    }

    /** Writes the erasable values of a pack file, and then deletes all but their highest generation. */
    void putPackValues(String name, List<byte[]> parts) throws IOException {
        putPack(name, parts, null);
        deleteOlder(stem(name));
    }

    /**
     * Deletes every version of every generation of an object, except the current version of the highest generation.
     *
     * @param stem the object's name without the generation
     */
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

    /**
     * Deletes versions of objects with erasable values, and throws if the bucket rejects any. Such objects are written
     * without an object lock.
     */
    void deleteValues(List<Version> versions) throws IOException {
        List<Version> rejected = bucket.deleteVersions(versions);
        if (!rejected.isEmpty()) {
            throw new IOException(
                    url() + " refuses to delete " + rejected.get(0).name()
                            + ". Allow s3:DeleteObject and s3:DeleteObjectVersion, and give the bucket no default retention");
        }
    }
}
