package io.blockdb.db.backup;

import static io.blockdb.db.backup.BucketFormat.LENGTH_MAX;

import io.blockdb.base.ByteReader;
import io.blockdb.base.ByteWriter;
import io.blockdb.bucket.Bucket;
import io.blockdb.db.copies.BucketPolicy;
import io.blockdb.db.format.MemberList;
import java.io.IOException;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Maintains the RFC 3161 timestamps in a continuous backup. A new timestamp is uploaded as a separate ("loose") object,
 * and hundreds of these are later combined into a bundle. A missing or corrupt timestamp is uploaded from the data
 * directory again. An {@link Inventory} lists them all.
 *
 * <p>Thread-safe.
 */
final class BucketStamps {
    static final String BUNDLES = "stamps/";
    private static final int KIND = 'T';
    private static final int BUNDLE_STAMPS = 500;
    private static final int BUNDLE_BYTES = 4 << 20;

    /**
     * The timestamp count that the inventory records for a lost bundle. A loss is forgotten once the bucket has as many
     * timestamps as the inventory counts, and this number is so large that new timestamps never reach it.
     */
    private static final long LOST = 9_999_999_999L;

    private final BucketObjects objects;
    private final BucketWriter writer;
    private final BucketPolicy policy;
    private final Countdown untilReread;

    /** Maps each bundle's name to the names of its timestamps, which are empty if the bundle is corrupt. */
    private final NavigableMap<String, Set<String>> bundles = new TreeMap<>();

    /** The names of the timestamps in the bucket that are in no bundle. */
    private final SortedSet<String> loose = new TreeSet<>();

    /** The checksums of the unbundled timestamps that were found intact, by name. */
    private final SortedMap<String, Long> intact = new TreeMap<>();

    /** The names of the unbundled timestamps that are corrupt in the bucket, but intact in the data directory. */
    private final Set<String> replaceable = new HashSet<>();

    private BucketNote inventoryNote = new BucketNote(BucketNote.INVENTORY, -1, "", null);

    private final Set<String> bundled = new HashSet<>();
    private boolean listed;

    BucketStamps(BucketObjects objects, BucketWriter writer, BucketPolicy policy) {
        this.objects = objects;
        this.writer = writer;
        this.policy = policy;
        this.untilReread = new Countdown(policy.clock());
    }

    /** Discards the cached listing, so that the next call lists the bucket again. */
    synchronized void forget() {
        listed = false;
    }

    private void list() throws IOException {
        if (listed) {
            return;
        }
        if (untilReread.hasEnded()) {
            bundles.clear();
            intact.clear();
            untilReread.start(BucketScrubber.READING_PERIOD);
        }
        List<String> names = objects.names(BUNDLES, "", Integer.MAX_VALUE);
        bundles.keySet().retainAll(names);
        for (String name : names) {
            if (!bundles.containsKey(name)) {
                Map<String, byte[]> stamps = BucketObjects.ifIntact(() -> readBundle(name));
                bundles.put(name, stamps == null ? Set.of() : Set.copyOf(stamps.keySet()));
            }
        }
        bundled.clear();
        bundles.values().forEach(bundled::addAll);
        loose.clear();
        loose.addAll(TimeStampCopier.names(objects.bucket()));
        loose.removeIf(bundled::contains);
        intact.keySet().retainAll(loose);
        inventoryNote = BucketNote.read(objects, BucketNote.INVENTORY);
        listed = true;
    }

    synchronized List<String> looseNames() throws IOException {
        list();
        return List.copyOf(loose);
    }

    synchronized List<String> bundleNames() throws IOException {
        list();
        return bundles.keySet().stream()
                .filter(name -> !Objects.requireNonNull(bundles.get(name)).isEmpty())
                .toList();
    }

    /** Uploads the data directory's timestamps that the bucket lacks, and updates the inventory. */
    synchronized void copy(Bucket directory) throws IOException {
        list();
        Inventory before = Inventory.parse(inventoryNote.text());
        for (String name : TimeStampCopier.names(directory)) {
            byte[] stamp = loose.contains(name) || bundled.contains(name)
                    ? null
                    : directory.get(name, TimeStampCopier.LENGTH_MAX);
            if (stamp != null && (!before.has(name) || isSound(name, stamp, before))) {
                // If another member has uploaded a timestamp with this name first, that one is kept.
                if (objects.bucket()
                        .put(
                                name,
                                objects.cipher().encrypt(name, 0, stamp),
                                writer.lockedUntil(policy.packLock(true)))) {
                    intact.put(name, Inventory.checksum(stamp));
                }
                loose.add(name);
            }
        }
        checkLoose(directory, before);
        writeInventory(before, directory);
    }

    /**
     * Returns whether a timestamp in the data directory may replace the one in the bucket. It need only be well-formed,
     * because the inventory's checksum may belong to another member's timestamp with the same name.
     */
    private static boolean isSound(String name, byte[] own, Inventory inventory) {
        return inventory.accepts(name, own) || Inventory.isWellFormed(name, own);
    }

    private void checkLoose(Bucket directory, Inventory inventory) throws IOException {
        replaceable.clear();
        for (String name : loose) {
            if (!intact.containsKey(name)) {
                byte[] own = directory.get(name, TimeStampCopier.LENGTH_MAX);
                byte[] stamp = readLoose(name);
                if (stamp != null && inventory.accepts(name, stamp, own)) {
                    intact.put(name, Inventory.checksum(stamp));
                } else if (own != null && isSound(name, own, inventory)) {
                    replaceable.add(name);
                }
            }
        }
    }

    /**
     * Updates the inventory. A lost timestamp stays listed, so that verification reports the loss. A lost bundle also
     * stays listed, unless as many timestamps as it held have been uploaded again.
     */
    private void writeInventory(Inventory before, Bucket directory) throws IOException {
        Inventory now = new Inventory(new TreeMap<>(intact));
        bundles.forEach((name, stamps) -> now.items().put(name, (long) stamps.size()));
        now.items().entrySet().removeIf(item -> item.getKey().startsWith(BUNDLES) && item.getValue() == 0);
        int accountedFor = bundled.size() + replaceable.size();
        for (String name : intact.keySet()) {
            // Count a timestamp only if the inventory or the data directory has it. One that is merely well-formed may
            // be the corrupt object that the lost bundle had replaced.
            accountedFor += before.has(name) || directory.read(name, null, 0) != null ? 1 : 0;
        }
        boolean fewer = accountedFor < before.stamps();
        before.items().forEach((name, number) -> {
            if (name.startsWith(BUNDLES) ? fewer : name.startsWith(Inventory.ANCHORS) && !bundled.contains(name)) {
                now.items().putIfAbsent(name, name.startsWith(BUNDLES) ? LOST : number);
            }
        });
        if (directory.read(MemberList.FILE_NAME, null, 0) != null) {
            now.items().put(BucketNote.MEMBERS, 0L);
        }
        listed = false;
        inventoryNote = inventoryNote.update(objects, now.text());
        listed = true;
    }

    /**
     * Writes a bundle if one is due, and otherwise deletes the loose objects of timestamps that are already bundled.
     * Returns whether there may be more to do.
     */
    synchronized boolean bundle(Bucket directory) throws IOException {
        copy(directory);
        if (intact.size() < BUNDLE_STAMPS && replaceable.isEmpty()) {
            if (!bundled.isEmpty()) {
                objects.bucket()
                        .deleteVersions(objects.versions(Inventory.ANCHORS).stream()
                                .filter(version -> bundled.contains(version.name())
                                        && policy.hasOutlived(version, policy.packLock(true)))
                                .toList());
            }
            return false;
        }
        listed = false;
        Inventory known = new Inventory(intact);
        ByteWriter out = new ByteWriter(1024);
        for (Iterator<String> names = loose.iterator(); names.hasNext() && out.size() < BUNDLE_BYTES; ) {
            String name = names.next();
            byte[] own = directory.get(name, TimeStampCopier.LENGTH_MAX);
            byte[] stamp =
                    own != null && (replaceable.contains(name) || known.accepts(name, own)) ? own : readLoose(name);
            if (stamp != null && (replaceable.contains(name) || (known.has(name) && known.accepts(name, stamp)))) {
                out.text(name).sized(stamp);
            } else {
                intact.remove(name);
            }
        }
        writer.preparePack();
        SortedSet<String> taken = new TreeSet<>(bundles.keySet());
        taken.addAll(Inventory.parse(inventoryNote.text()).below(BUNDLES));
        String name = BUNDLES + BucketObjects.path(taken.isEmpty() ? 0 : BucketObjects.number(taken.last()) + 1);
        objects.put(name, BucketFormat.seal(KIND, BucketFormat.PACKED, out), policy.until(policy.lock()));
        bundles.put(name, Set.copyOf(readBundle(name).keySet()));
        return true;
    }

    private byte @Nullable [] readLoose(String name) throws IOException {
        return BucketObjects.ifIntact(() -> objects.read(name, null, TimeStampCopier.LENGTH_MAX));
    }

    private Map<String, byte[]> readBundle(String name) throws IOException {
        return objects.load(name, LENGTH_MAX, BucketStamps::parseBundle);
    }

    static Map<String, byte[]> parseBundle(String name, byte[] object) throws IOException {
        ByteReader in = BucketFormat.open(name, KIND, object, LENGTH_MAX);
        Map<String, byte[]> stamps = new HashMap<>();
        while (in.remaining() > 0) {
            stamps.put(in.text(), in.sized());
        }
        return stamps;
    }
}
