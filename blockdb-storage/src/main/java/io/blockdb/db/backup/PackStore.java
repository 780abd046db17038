package io.blockdb.db.backup;

import io.blockdb.base.CorruptionException;
import io.blockdb.bucket.Bucket;
import io.blockdb.bucket.Bucket.Version;
import io.blockdb.db.backup.BucketFormat.End;
import io.blockdb.db.backup.BucketFormat.Point;
import io.blockdb.db.backup.BucketFormat.Step;
import io.blockdb.db.backup.PackFormat.Boundary;
import io.blockdb.db.backup.PackFormat.PackHeader;
import io.blockdb.db.backup.PackFormat.PackValues;
import io.blockdb.db.backup.SourceLedgers.Slice;
import io.blockdb.db.copies.BucketPolicy;
import io.blockdb.io.SequenceSet;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.ledger.StoredValue;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Writes and checks pack files, and caches the writer's knowledge of them: which exist, which were recently compared
 * with the ledgers, and which are corrupt.
 *
 * <p>Confined to the maintenance thread, except for {@link #damage}.
 */
final class PackStore {
    private static final Duration CHECK_VALIDITY = Duration.ofMinutes(5);

    private final BucketObjects objects;
    private final SourceLedgers ledgers;
    private final BucketWriter writer;
    private final BucketPolicy policy;

    /** The cached headers of pack files, without their restore points. */
    private final Map<PackRange, PackHeader> bounds = new HashMap<>();

    /**
     * The pack files that have passed {@link #check}, each with the remaining time for which a delete may rely on that
     * result.
     */
    private final Map<PackRange, Countdown> checked = new HashMap<>();

    /** A description of each missing or corrupt object of a pack file, by its name without the generation. */
    private final Map<String, String> corruptObjects = new ConcurrentSkipListMap<>();

    /** The pack files found in an archive storage class since the last listing. Their headers cannot be read. */
    private final Set<PackRange> archived = new HashSet<>();

    private volatile @Nullable String gap;
    private final ListingSchedule schedule;

    /** The pack files found by the listings so far. */
    private PackCatalog catalog;

    /**
     * Whether {@link #catalog} must be refreshed by a listing, because this writer may have changed the pack files
     * since.
     */
    private boolean outdated = true;

    private long listedAtRestart;

    PackStore(BucketObjects objects, SourceLedgers ledgers, BucketWriter writer, BucketPolicy policy) {
        this.objects = objects;
        this.ledgers = ledgers;
        this.writer = writer;
        this.policy = policy;
        this.schedule = new ListingSchedule(objects, policy);
        this.catalog = new PackCatalog(objects, List.of());
    }

    PackCatalog catalog() throws IOException {
        return outdated || listedAtRestart != writer.restarts() ? list() : catalog;
    }

    /** Lists the pack files for a scrubbing round, including the next slice of the old ones. */
    PackCatalog listRound() throws IOException {
        schedule.beginRound(catalog);
        return list();
    }

    /**
     * Lists the pack files that the {@link ListingSchedule} selects, records those that are missing or hidden, and
     * returns the updated catalog.
     */
    PackCatalog list() throws IOException {
        outdated = true;
        long restarts = writer.restarts();
        if (listedAtRestart != restarts) {
            listedAtRestart = restarts;
            schedule.writerChanged();
        }
        PackListing listing = listing();
        SortedSet<String> stored = new TreeSet<>(catalog.names());
        stored.removeIf(name -> listing.covers(Objects.requireNonNull(PackRange.of(name))));
        Set<String> visible = new HashSet<>();
        for (String prefix : List.of(PackRange.PACKS, PackRange.VALUES)) {
            List<String> current = listing.currentNames(prefix);
            stored.addAll(current);
            visible.addAll(current);
            for (Version version : versionsIfNeeded(listing, prefix, stored)) {
                if (!version.deleteMarker()) {
                    stored.add(version.name());
                    if (!version.latest()) {
                        visible.remove(version.name());
                    }
                }
            }
        }
        PackCatalog fresh = new PackCatalog(objects, stored);
        List<PackRange> live = fresh.live();
        String firstGap = null;
        long end = 0;
        for (PackRange range : live) {
            if (range.from() > end && firstGap == null) {
                firstGap = "the pack of the steps " + end + " to " + (range.from() - 1) + " is missing";
            }
            end = range.to();
            for (String stem : listing.covers(range) ? List.of(range.blocks(), range.values()) : List.<String>of()) {
                if (!visible.contains(fresh.name(stem))) {
                    corruptObjects.put(stem, fresh.name(stem) + " is missing or hidden");
                }
            }
        }
        Set<PackRange> needed = new HashSet<>(live);
        archived.clear();
        corruptObjects.keySet().removeIf(stem -> !needed.contains(PackRange.of(fresh.name(stem))));
        bounds.keySet().retainAll(fresh.all());
        checked.keySet().retainAll(needed);
        gap = firstGap;
        catalog = fresh;
        outdated = false;
        return fresh;
    }

    /**
     * Lists the object versions of pack files. Ignores a rejection if there are no pack files, because such a backup
     * works without the permission to list versions.
     */
    private static List<Version> versionsIfNeeded(PackListing listing, String prefix, Set<String> stored)
            throws IOException {
        try {
            return listing.versions(prefix);
        } catch (Bucket.RefusedException rejection) {
            if (!stored.isEmpty()) {
                throw rejection;
            }
            return List.of();
        }
    }

    /**
     * Returns the listing to perform next. While any corruption is known, the listing covers all pack files, because a
     * pack file that looks lost may have been replaced by another.
     */
    PackListing listing() {
        if (damage() != null) {
            schedule.addAll();
        }
        return schedule.next(catalog);
    }

    /** Records that no superseded values objects remain in what {@link #listing} covers. */
    void cleaned() {
        schedule.cleaned();
    }

    /** Describes one missing or corrupt pack file, or returns null if none is known. */
    @Nullable
    String damage() {
        return corruptObjects.values().stream().findFirst().orElse(gap);
    }

    boolean isChecked(PackRange range) {
        return checked.containsKey(range);
    }

    boolean isDamaged(PackRange range) {
        return corruptObjects.containsKey(range.blocks()) || corruptObjects.containsKey(range.values());
    }

    void reportDamage(String stem, CorruptionException corruption) {
        corruptObjects.put(stem, corruption.file() + ": " + corruption.reason());
    }

    /** Reads a pack file's header. If neither of its objects is readable, records the corruption and returns null. */
    @Nullable
    PackHeader header(PackRange range) throws IOException {
        PackHeader header = catalog().header(range);
        if (header == null) {
            for (String stem : List.of(range.blocks(), range.values())) {
                corruptObjects.put(stem, catalog().name(stem) + " is missing or damaged");
            }
        } else {
            bounds.put(range, new PackHeader(header.start(), header.end(), List.of()));
        }
        return header;
    }

    /**
     * Returns a pack file's header, from the cache if possible, so its restore points may be absent. Returns null if
     * the header is unreadable.
     */
    @Nullable
    PackHeader bounds(PackRange range) throws IOException {
        return bounds.containsKey(range) ? bounds.get(range) : header(range);
    }

    /** Returns the boundary at which the pack files end, or null if the last one's header is unreadable. */
    @Nullable
    Boundary end() throws IOException {
        Set<PackRange> all = catalog().all();
        if (all.isEmpty()) {
            return Boundary.first(ledgers.count());
        }
        PackRange range = all.iterator().next();
        PackHeader last = boundsIfOnline(range);
        if (archived.contains(range)) {
            // The archived pack file's header is unreadable, so use its last restore point instead. That point also
            // remains as a separate object, which is too small to be archived.
            Point point = objects.newestPoint(each -> each.steps() <= range.to());
            if (point != null && point.steps() == range.to()) {
                return Boundary.after(point);
            }
            last = bounds(range);
        }
        return last == null ? null : last.end();
    }

    private @Nullable PackHeader boundsIfOnline(PackRange range) throws IOException {
        try {
            return archived.contains(range) ? null : bounds(range);
        } catch (Bucket.RefusedException rejection) {
            rejection.rethrowUnlessArchived();
            archived.add(range);
            return null;
        }
    }

    /**
     * Returns the live pack files whose range may contain any of {@code numbers}. A binary search reads only a few
     * headers.
     *
     * @param measure maps a boundary to the count of such numbers before it, for example to a shard's entry count
     */
    List<PackRange> having(SequenceSet numbers, ToLongFunction<Boundary> measure) throws IOException {
        Boundary end = end();
        return search(catalog().live(), numbers, measure, 0, end == null ? Long.MAX_VALUE : measure.applyAsLong(end));
    }

    private List<PackRange> search(
            List<PackRange> packs, SequenceSet numbers, ToLongFunction<Boundary> measure, long low, long high)
            throws IOException {
        if (packs.isEmpty() || numbers.next(low) >= high) {
            return List.of();
        }
        int middle = packs.size() / 2;
        PackHeader header = boundsIfOnline(packs.get(middle));
        long from = header == null ? low : measure.applyAsLong(header.start());
        long to = header == null ? high : measure.applyAsLong(header.end());
        for (int i = middle + 1; header == null && to == high && i < packs.size(); i++) {
            PackHeader later = packs.get(i).from() < packs.get(middle).to() ? null : boundsIfOnline(packs.get(i));
            to = later == null ? high : measure.applyAsLong(later.start());
        }
        List<PackRange> found = new ArrayList<>(search(packs.subList(0, middle), numbers, measure, low, to));
        if (numbers.next(from) < to) {
            found.add(packs.get(middle));
        }
        found.addAll(search(packs.subList(middle + 1, packs.size()), numbers, measure, from, high));
        return Collections.unmodifiableList(found);
    }

    /**
     * Uploads a pack file's values object and then its blocks object, skipping one that already exists and is not known
     * to be corrupt. Then reads both back, and compares them with the ledgers.
     */
    void write(PackBuilder pack, boolean interim) throws IOException {
        PackHeader header = pack.finish();
        PackRange range = new PackRange(header.start().steps(), header.end().steps(), interim);
        PackCatalog before = catalog();
        writer.preparePack();
        outdated = true;
        schedule.add(range, before);
        bounds.remove(range);
        checked.remove(range);
        if (!before.exists(range.values()) || corruptObjects.containsKey(range.values())) {
            objects.putPackValues(before.nextName(range.values()), pack.takeValues());
            corruptObjects.remove(range.values());
        }
        if (!before.exists(range.blocks()) || corruptObjects.containsKey(range.blocks())) {
            objects.putPack(before.nextName(range.blocks()), pack.takeBlocks(), policy.until(policy.packLock(interim)));
            corruptObjects.remove(range.blocks());
        }
        if (!check(range)) {
            throw new IOException(objects.url() + " does not return the pack that was written: " + damage());
        }
    }

    /**
     * Returns whether the objects that the given pack files supersede may be deleted. No corruption may be known, and
     * each pack file must have passed {@link #check} recently. Runs that check if necessary.
     */
    boolean canReplace(List<PackRange> packs) throws IOException {
        for (PackRange range : packs) {
            Countdown recent = checked.get(range);
            if ((recent == null || recent.hasEnded()) && !check(range)) {
                return false;
            }
        }
        return damage() == null;
    }

    /**
     * Reads a pack file, compares it with the ledgers, and returns whether it is correct. Records any corruption found.
     */
    boolean check(PackRange range) throws IOException {
        checked.remove(range);
        PackHeader header = null;
        PackValues values = null;
        try {
            header = catalog().read(range.blocks(), reader -> checkBlocks(range, reader));
        } catch (CorruptionException corruption) {
            reportDamage(range.blocks(), corruption);
        }
        try {
            values = catalog().values(range);
        } catch (CorruptionException corruption) {
            reportDamage(range.values(), corruption);
        }
        if (header == null || values == null) {
            return false;
        }
        ledgers.requireOurs(header.end().ends());
        if (!values.header().start().ends().equals(header.start().ends())
                || !values.header().end().ends().equals(header.end().ends())
                || !checkValues(range, values)) {
            corruptObjects.put(
                    range.values(), catalog().name(range.values()) + " does not have the values of its pack");
            return false;
        }
        Countdown recent = new Countdown(policy.clock());
        recent.start(CHECK_VALIDITY);
        checked.put(range, recent);
        return true;
    }

    private PackHeader checkBlocks(PackRange range, PackReader reader) throws IOException {
        String name = catalog().name(range.blocks());
        PackHeader header = reader.header(range);
        List<End> ends = header.start().ends();
        while (reader.hasNext() && ends != null) {
            Step chunk = reader.nextChunk();
            for (List<LedgerBlock> blocks : chunk.shards()) {
                for (LedgerBlock block : blocks) {
                    block.checkEntriesRoot();
                    block.checkValues();
                }
            }
            ends = chunk.endsAfter(ends);
        }
        if (!header.end().ends().equals(ends)) {
            throw new CorruptionException(name, 0, 0, "its blocks are not those that its header names");
        }
        return header;
    }

    /**
     * Returns whether a pack file contains all erasable values that the ledgers have in the same range. Also rewrites
     * the pack file without any values that the ledgers have erased, because a stalled writer may have uploaded those
     * again.
     */
    boolean checkValues(PackRange range, PackValues stored) throws IOException {
        List<End> last = stored.header().end().ends();
        boolean erased = false;
        for (List<End> ends = stored.header().start().ends(); !End.isWithin(last, ends); ) {
            Slice slice = ledgers.read(ends, SourceLedgers.sizes(last), BucketWriter.STEP_BYTES);
            for (int shard = 0; shard < ledgers.count(); shard++) {
                Map<Long, StoredValue> own = slice.values().get(shard).present();
                Map<Long, StoredValue> found = stored.shards()
                        .get(shard)
                        .present()
                        .subMap(
                                ends.get(shard).entries(),
                                slice.ends().get(shard).entries());
                if (!own.entrySet().stream().allMatch(value -> isSame(value.getValue(), found.get(value.getKey())))) {
                    return false;
                }
                erased |= found.keySet().retainAll(own.keySet());
            }
            ends = slice.ends();
        }
        if (erased) {
            writer.preparePack();
            replaceValues(range, stored);
        }
        return true;
    }

    private static boolean isSame(StoredValue own, @Nullable StoredValue found) {
        return found != null && Arrays.equals(own.value(), found.value()) && Arrays.equals(own.salt(), found.salt());
    }

    /** Uploads the next generation of a pack file's erasable values, and deletes the other generations. */
    void replaceValues(PackRange range, PackValues values) throws IOException {
        PackCatalog known = catalog();
        String name = known.nextName(range.values());
        outdated = true;
        try {
            objects.putPackValues(name, PackFormat.encode(values));
            known.add(name);
            outdated = false;
        } finally {
            if (outdated) {
                schedule.add(range, known);
            }
        }
    }
}
