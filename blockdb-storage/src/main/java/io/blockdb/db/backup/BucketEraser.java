package io.blockdb.db.backup;

import static io.blockdb.db.backup.BucketFormat.LENGTH_MAX;

import io.blockdb.base.CorruptionException;
import io.blockdb.bucket.Bucket;
import io.blockdb.bucket.Bucket.Version;
import io.blockdb.db.backup.BucketFormat.Values;
import io.blockdb.db.backup.PackFormat.Boundary;
import io.blockdb.db.backup.PackFormat.PackValues;
import io.blockdb.io.SequenceSet;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Removes erased values from the continuous backup. It rewrites the objects with erasable values one at a time: first
 * those of pack files, then those of steps. An unreadable object is deleted, because it may contain an erased value; a
 * repair then uploads the object's other values again. A pack file in an archive storage class is postponed until it is
 * readable, without delaying the other objects.
 *
 * <p>Confined to the maintenance thread. That thread also writes the pack files, so a pack file built before an erasure
 * is never uploaded after the erasure.
 */
final class BucketEraser {
    /**
     * How long erasures are batched after a pack file's values were rewritten, unless a caller is waiting. A retention
     * sweep erases continuously, and would otherwise cause one rewrite per value. Also the retry interval for archived
     * pack files.
     */
    private static final Duration BATCHING_DELAY = Duration.ofMinutes(1);

    private final BucketObjects objects;
    private final BucketWriter writer;
    private final PackStore packs;
    private final Countdown batchingDelay;
    private final Countdown untilArchiveRetry;

    /**
     * The archived pack files that may still contain values of earlier erasure batches, each with the error message of
     * the rejected read.
     */
    private final Map<PackRange, String> archived = new ConcurrentHashMap<>();

    private final Set<PackRange> processedPacks = new HashSet<>();
    private BucketWriter.@Nullable ErasureBatch batch;

    BucketEraser(BucketObjects objects, BucketWriter writer, PackStore packs, InstantSource clock) {
        this.objects = objects;
        this.writer = writer;
        this.packs = packs;
        this.batchingDelay = new Countdown(clock);
        this.untilArchiveRetry = new Countdown(clock);
    }

    /**
     * Returns the error message for one archived pack file that may still contain an erased value, or null if there is
     * none. Any thread may call this.
     */
    @Nullable
    String archived() {
        return archived.values().stream().findFirst().orElse(null);
    }

    /**
     * Processes one object of the current erasure batch, or completes the batch. Returns whether there may be more to
     * do.
     *
     * @param hurry whether a caller is waiting, so that erasures are not batched further
     */
    boolean eraseSome(boolean hurry) throws IOException {
        if (batch == null && !hurry && !batchingDelay.hasEnded()) {
            return false;
        }
        boolean retry = archived.isEmpty() || untilArchiveRetry.hasEnded();
        BucketWriter.ErasureBatch next = writer.erasureBatch(retry);
        if (next == null) {
            return false;
        }
        if (!next.equals(batch)) {
            batch = next;
            processedPacks.clear();
            if (retry) {
                untilArchiveRetry.start(BATCHING_DELAY);
            } else {
                processedPacks.addAll(archived.keySet());
            }
        }
        for (PackRange range : affected(next.shards())) {
            if (!processedPacks.contains(range)) {
                try {
                    eraseInPack(range, next.shards());
                    archived.remove(range);
                } catch (Bucket.RefusedException rejection) {
                    rejection.rethrowUnlessArchived();
                    archived.put(range, String.valueOf(rejection.getMessage()));
                }
                processedPacks.add(range);
                return true;
            }
        }
        for (int shard = 0; shard < next.shards().size(); shard++) {
            if (!next.shards().get(shard).isEmpty()) {
                eraseInStep(shard, next.shards().get(shard));
                return true;
            }
        }
        // Do not finish the erasure batch until the backup is repaired, because until then a value may be in more than
        // one step.
        if (writer.damage() != null) {
            return false;
        }
        writer.finish(next, archived.isEmpty());
        batch = null;
        return true;
    }

    private Set<PackRange> affected(List<SequenceSet> erased) throws IOException {
        PackCatalog catalog = packs.catalog();
        Set<PackRange> affected = new LinkedHashSet<>(catalog.all());
        catalog.live().forEach(affected::remove);
        affected.removeIf(replaced -> !catalog.exists(replaced.values()));
        affected.addAll(archived.keySet());
        for (int i = 0; i < erased.size(); i++) {
            int shard = i;
            affected.addAll(packs.having(erased.get(shard), boundary -> boundary.entries(shard)));
        }
        return affected;
    }

    private void eraseInPack(PackRange range, List<SequenceSet> erased) throws IOException {
        String newest = objects.newestName(range.values());
        if (newest != null) {
            packs.catalog().add(newest);
        } else if (!objects.names(range.values(), "", 1).isEmpty()) {
            throw listsNoVersion(range.values());
        }
        PackValues values;
        try {
            values = packs.catalog().values(range);
            // The erasure batches that this pack file missed while it was archived are not remembered, so compare its
            // values with the ledgers.
            if (archived.containsKey(range) && !packs.checkValues(range, values)) {
                throw new CorruptionException(range.values(), 0, 0, "it does not have the values of its pack");
            }
        } catch (CorruptionException corruption) {
            packs.reportDamage(range.values(), corruption);
            deleteUpTo(packs.catalog().name(range.values()));
            packs.list(); // Another writer may have merged this pack file into a larger one.
            return;
        }
        boolean changed = false;
        for (int shard = 0; shard < erased.size(); shard++) {
            changed |= values.shards().get(shard).present().keySet().removeIf(erased.get(shard)::contains);
        }
        if (changed) {
            packs.replaceValues(range, values);
            batchingDelay.start(BATCHING_DELAY);
        } else {
            objects.deleteOlder(range.values());
        }
    }

    /**
     * Finds the step that contains the lowest sequence in {@code erased}, and removes the erased values from that
     * step's values object. Then removes all sequences that the object covers from {@code erased}.
     */
    private void eraseInStep(int shard, SequenceSet erased) throws IOException {
        long first = erased.next(0);
        List<String> next =
                objects.storedNames(BucketObjects.valuesOf(shard), BucketObjects.valuesStem(shard, first + 1), 1);
        if (next.isEmpty()) {
            requirePacked(shard, erased, SequenceSet.NONE);
            erased.removeBelow(SequenceSet.NONE);
            return;
        }
        String stem = BucketObjects.stem(next.get(0));
        String name = objects.newestName(stem);
        if (name == null) {
            throw listsNoVersion(next.get(0));
        }
        Values values = BucketObjects.ifIntact(
                () -> objects.load(name, LENGTH_MAX, (at, object) -> BucketFormat.values(at, object, LENGTH_MAX)));
        if (values == null) {
            writer.reportDamage(name + " is hidden or damaged");
            deleteUpTo(name);
            return;
        }
        requirePacked(shard, erased, values.first());
        if (values.present().keySet().removeIf(erased::contains)) {
            objects.putValues(BucketObjects.nextName(stem, name), BucketFormat.encode(values));
        } else {
            objects.deleteOlder(stem);
        }
        erased.removeBelow(BucketObjects.number(name));
    }

    /**
     * Reports corruption unless pack files cover all erased sequences below {@code end}. The caller has found that no
     * step's values object covers them.
     */
    private void requirePacked(int shard, SequenceSet erased, long end) throws IOException {
        Boundary packed = packs.end();
        long lost = packed == null ? SequenceSet.NONE : erased.next(packed.entries(shard));
        if (lost < end) {
            if (packs.list().end() > Objects.requireNonNull(packed).steps()) {
                throw new IOException("another server has written a pack to " + objects.url());
            }
            writer.reportDamage(BucketObjects.valuesOf(shard) + " has no object for sequence " + lost);
        }
    }

    private IOException listsNoVersion(String name) {
        return new IOException(objects.url() + " lists no version of " + name + ", so old ones cannot be deleted");
    }

    /**
     * Deletes all versions of an object and of its lower generations. Keeps higher generations, which another writer
     * may just have written.
     */
    private void deleteUpTo(String name) throws IOException {
        List<Version> versions = objects.versions(BucketObjects.stem(name)).stream()
                .filter(version -> version.name().compareTo(name) <= 0)
                .toList();
        objects.deleteValues(versions);
    }
}
