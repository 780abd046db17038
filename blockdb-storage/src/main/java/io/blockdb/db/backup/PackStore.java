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
 * The packs as their writer knows them: which exist, which were compared with the ledgers, and which are damaged.
 *
 * <p>Threading: one thread, but any may call {@link #damage}.
 */
final class PackStore {
    private static final Duration CHECK_VALIDITY = Duration.ofMinutes(5);

    private final BucketObjects objects;
    private final SourceLedgers ledgers;
    private final BucketWriter writer;
    private final BucketPolicy policy;

    /** Headers without their points. */
    private final Map<PackRange, PackHeader> bounds = new HashMap<>();

    /** The packs that were found right, each with the time for which a delete may rely on that. */
    private final Map<PackRange, Countdown> checked = new HashMap<>();

    /** What is wrong, by the stem of the object. */
    private final Map<String, String> damaged = new ConcurrentSkipListMap<>();

    /** The packs whose headers were in an archive class since the last listing. */
    private final Set<PackRange> archived = new HashSet<>();

    private volatile @Nullable String gap;
    private final ListingSchedule schedule;

    /** What the listings so far have shown. */
    private PackCatalog catalog;

    /** Whether the bucket may have changed since then by a write of this one. */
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

    /** As {@link #list}, with the slice of the old packs whose turn it is. */
    PackCatalog listRound() throws IOException {
        schedule.beginRound(catalog);
        return list();
    }

    /** Lists the packs again that the {@link ListingSchedule} names, and notes those that are missing or hidden. */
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
        Set<String> sound = new HashSet<>();
        for (String prefix : List.of(PackRange.PACKS, PackRange.VALUES)) {
            List<String> current = listing.currentNames(prefix);
            stored.addAll(current);
            sound.addAll(current);
            for (Version version : versionsIfNeeded(listing, prefix, stored)) {
                if (!version.deleteMarker()) {
                    stored.add(version.name());
                    if (!version.latest()) {
                        sound.remove(version.name());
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
                if (!sound.contains(fresh.name(stem))) {
                    damaged.put(stem, fresh.name(stem) + " is missing or hidden");
                }
            }
        }
        Set<PackRange> needed = new HashSet<>(live);
        archived.clear();
        damaged.keySet().removeIf(stem -> !needed.contains(PackRange.of(fresh.name(stem))));
        bounds.keySet().retainAll(fresh.all());
        checked.keySet().retainAll(needed);
        gap = firstGap;
        catalog = fresh;
        outdated = false;
        return fresh;
    }

    /** A backup without packs works without the right to list versions. */
    private static List<Version> versionsIfNeeded(PackListing listing, String prefix, Set<String> stored)
            throws IOException {
        try {
            return listing.versions(prefix);
        } catch (Bucket.RefusedException refused) {
            if (!stored.isEmpty()) {
                throw refused;
            }
            return List.of();
        }
    }

    /** What the next listing covers. Damage may come from a change elsewhere, so it covers all while any is known. */
    PackListing listing() {
        if (damage() != null) {
            schedule.addAll();
        }
        return schedule.next(catalog);
    }

    /** Says that no replaced values are left in what {@link #listing} covers. */
    void cleaned() {
        schedule.cleaned();
    }

    /** One thing that is wrong with the packs, or null. */
    @Nullable
    String damage() {
        return damaged.values().stream().findFirst().orElse(gap);
    }

    boolean isChecked(PackRange range) {
        return checked.containsKey(range);
    }

    boolean isDamaged(PackRange range) {
        return damaged.containsKey(range.blocks()) || damaged.containsKey(range.values());
    }

    void reportDamage(String stem, CorruptionException damage) {
        damaged.put(stem, damage.file() + ": " + damage.reason());
    }

    /** Returns null, and notes the damage, if neither object can be read. */
    @Nullable
    PackHeader header(PackRange range) throws IOException {
        PackHeader header = catalog().header(range);
        if (header == null) {
            for (String stem : List.of(range.blocks(), range.values())) {
                damaged.put(stem, catalog().name(stem) + " is missing or damaged");
            }
        } else {
            bounds.put(range, new PackHeader(header.start(), header.end(), List.of()));
        }
        return header;
    }

    /** As {@link #header}, for a caller that needs no points. */
    @Nullable
    PackHeader bounds(PackRange range) throws IOException {
        return bounds.containsKey(range) ? bounds.get(range) : header(range);
    }

    /** Where the packs end, or null if the last one is damaged. */
    @Nullable
    Boundary end() throws IOException {
        Set<PackRange> all = catalog().all();
        if (all.isEmpty()) {
            return Boundary.first(ledgers.count());
        }
        PackRange range = all.iterator().next();
        PackHeader last = boundsIfOnline(range);
        if (archived.contains(range)) {
            // The last point of the packs stays beside them, and is too small for an archive.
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
        } catch (Bucket.RefusedException refused) {
            refused.rethrowUnlessArchived();
            archived.add(range);
            return null;
        }
    }

    /**
     * The live packs that may have any of some numbers. A binary search reads few of them.
     *
     * @param measure how many such numbers come before a boundary, such as the entries of a shard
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
        return found;
    }

    /** Writes the objects of a pack that are missing or damaged, and reads both back. */
    void write(PackBuilder pack, boolean interim) throws IOException {
        PackHeader header = pack.finish();
        PackRange range = new PackRange(header.start().steps(), header.end().steps(), interim);
        PackCatalog before = catalog();
        writer.preparePack();
        outdated = true;
        schedule.add(range, before);
        bounds.remove(range);
        checked.remove(range);
        if (!before.exists(range.values()) || damaged.containsKey(range.values())) {
            objects.putPackValues(before.nextName(range.values()), pack.takeValues());
            damaged.remove(range.values());
        }
        if (!before.exists(range.blocks()) || damaged.containsKey(range.blocks())) {
            objects.putPack(before.nextName(range.blocks()), pack.takeBlocks(), policy.until(policy.packLock(interim)));
            damaged.remove(range.blocks());
        }
        if (!check(range)) {
            throw new IOException(objects.url() + " does not return the pack that was written: " + damage());
        }
    }

    /**
     * Whether no damage is known, and some packs were just compared with the ledgers. Only then may they replace
     * objects.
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

    /** Reads a pack, compares it with the ledgers, and returns whether it is right. */
    boolean check(PackRange range) throws IOException {
        checked.remove(range);
        PackHeader header = null;
        PackValues values = null;
        try {
            header = catalog().read(range.blocks(), reader -> checkBlocks(range, reader));
        } catch (CorruptionException damage) {
            reportDamage(range.blocks(), damage);
        }
        try {
            values = catalog().values(range);
        } catch (CorruptionException damage) {
            reportDamage(range.values(), damage);
        }
        if (header == null || values == null) {
            return false;
        }
        ledgers.requireOurs(header.end().ends());
        if (!values.header().start().ends().equals(header.start().ends())
                || !values.header().end().ends().equals(header.end().ends())
                || !checkValues(range, values)) {
            damaged.put(range.values(), catalog().name(range.values()) + " does not have the values of its pack");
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

    /** Also removes erased values, which a writer that was held up may have brought back. */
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

    /** Writes the next generation of a pack's values, and deletes the others. */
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
