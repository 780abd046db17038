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
 * Removes erased values from the bucket, one object at a time: first from the packs, and then from the steps. It
 * deletes an object that it cannot read, because the value may be in it. A repair then writes the other values again. A
 * pack in an archive class waits until it can be read, and the other objects do not wait for it.
 *
 * <p>Threading: the thread that writes the packs, so that no pack is written between reading and erasing a value.
 */
final class BucketEraser {
    /** A sweep erases all the time. Its erasures are collected, so that a pack's values are not rewritten for each. */
    private static final Duration COLLECTING = Duration.ofMinutes(1);

    private final BucketObjects objects;
    private final BucketWriter writer;
    private final PackStore packs;
    private final Countdown collecting;
    private final Countdown archivePause;

    /** The packs that may still have values of earlier batches, with the bucket's refusal to read them. */
    private final Map<PackRange, String> archived = new ConcurrentHashMap<>();

    private final Set<PackRange> done = new HashSet<>();
    private BucketWriter.@Nullable ErasureBatch batch;

    BucketEraser(BucketObjects objects, BucketWriter writer, PackStore packs, InstantSource clock) {
        this.objects = objects;
        this.writer = writer;
        this.packs = packs;
        this.collecting = new Countdown(clock);
        this.archivePause = new Countdown(clock);
    }

    /** One refusal to read an archived pack, or null. Any thread may ask. */
    @Nullable
    String archived() {
        return archived.values().stream().findFirst().orElse(null);
    }

    /** As {@code BucketMaintenance.erase}. */
    boolean eraseSome(boolean hurry) throws IOException {
        if (batch == null && !hurry && !collecting.hasEnded()) {
            return false;
        }
        boolean retry = archived.isEmpty() || archivePause.hasEnded();
        BucketWriter.ErasureBatch next = writer.erasureBatch(retry);
        if (next == null) {
            return false;
        }
        if (!next.equals(batch)) {
            batch = next;
            done.clear();
            if (retry) {
                archivePause.start(COLLECTING);
            } else {
                done.addAll(archived.keySet());
            }
        }
        for (PackRange range : affected(next.shards())) {
            if (!done.contains(range)) {
                try {
                    eraseInPack(range, next.shards());
                    archived.remove(range);
                } catch (Bucket.RefusedException refused) {
                    refused.rethrowUnlessArchived();
                    archived.put(range, String.valueOf(refused.getMessage()));
                }
                done.add(range);
                return true;
            }
        }
        for (int shard = 0; shard < next.shards().size(); shard++) {
            if (!next.shards().get(shard).isEmpty()) {
                eraseInStep(shard, next.shards().get(shard));
                return true;
            }
        }
        if (writer.damage() != null) {
            return false; // The values of steps may overlap until the repair has deleted them.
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
            // The batches that it has missed are forgotten, so it is compared with the ledgers.
            if (archived.containsKey(range) && !packs.checkValues(range, values)) {
                throw new CorruptionException(range.values(), 0, 0, "it does not have the values of its pack");
            }
        } catch (CorruptionException damage) {
            packs.reportDamage(range.values(), damage);
            deleteUpTo(packs.catalog().name(range.values()));
            packs.list(); // Another writer may have merged it.
            return;
        }
        boolean changed = false;
        for (int shard = 0; shard < erased.size(); shard++) {
            changed |= values.shards().get(shard).present().keySet().removeIf(erased.get(shard)::contains);
        }
        if (changed) {
            packs.replaceValues(range, values);
            collecting.start(COLLECTING);
        } else {
            objects.deleteOlder(range.values());
        }
    }

    /** Rewrites the next object that may have the first of some values, and takes its values from the set. */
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

    /** No step has the values below a sequence. That is damage unless they are in packs. */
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

    /** Spares a higher generation, which another writer may just have written. */
    private void deleteUpTo(String name) throws IOException {
        List<Version> versions = objects.versions(BucketObjects.stem(name)).stream()
                .filter(version -> version.name().compareTo(name) <= 0)
                .toList();
        objects.deleteValues(versions);
    }
}
