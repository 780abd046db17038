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
 * The time stamps in a continuous backup. A new one is an object of its own, and hundreds of these become a bundle. A
 * stamp that is lost or damaged is copied from the data directory again. An {@link Inventory} lists them.
 *
 * <p>Threading: any thread.
 */
final class BucketStamps {
    static final String BUNDLES = "stamps/";
    private static final int KIND = 'T';
    private static final int BUNDLE_STAMPS = 500;
    private static final int BUNDLE_BYTES = 4 << 20;

    /** Stands for the size of a lost bundle, so that new stamps never make up for it. */
    private static final long LOST = 9_999_999_999L;

    private final BucketObjects objects;
    private final BucketWriter writer;
    private final BucketPolicy policy;
    private final Countdown readingPause;

    /** The names in each bundle; none in a damaged one. */
    private final NavigableMap<String, Set<String>> bundles = new TreeMap<>();

    /** The stamps that are in no bundle. */
    private final SortedSet<String> loose = new TreeSet<>();

    /** The checksums of those that were found intact. */
    private final SortedMap<String, Long> intact = new TreeMap<>();

    /** Those that are damaged, and that the data directory has intact. */
    private final Set<String> replaceable = new HashSet<>();

    private BucketNote note = new BucketNote(BucketNote.INVENTORY, -1, "", null);

    private final Set<String> bundled = new HashSet<>();
    private boolean listed;

    BucketStamps(BucketObjects objects, BucketWriter writer, BucketPolicy policy) {
        this.objects = objects;
        this.writer = writer;
        this.policy = policy;
        this.readingPause = new Countdown(policy.clock());
    }

    /** Makes the next call list the bucket again. */
    synchronized void forget() {
        listed = false;
    }

    private void list() throws IOException {
        if (listed) {
            return;
        }
        if (readingPause.hasEnded()) {
            bundles.clear();
            intact.clear();
            readingPause.start(BucketScrubber.READING_PERIOD);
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
        note = BucketNote.read(objects, BucketNote.INVENTORY);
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

    /** Copies the stamps of a data directory that the bucket lacks, and brings the inventory up to date. */
    synchronized void copy(Bucket directory) throws IOException {
        list();
        Inventory before = Inventory.parse(note.text());
        for (String name : TimeStampCopier.names(directory)) {
            byte[] stamp = loose.contains(name) || bundled.contains(name)
                    ? null
                    : directory.get(name, TimeStampCopier.LENGTH_MAX);
            if (stamp != null && (!before.has(name) || isSound(name, stamp, before))) {
                // If another member was first, its stamp stays.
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

    /** Whether a stamp of the data directory may replace one in the bucket, which another member may have made. */
    private static boolean isSound(String name, byte[] own, Inventory listed) {
        return listed.accepts(name, own) || Inventory.isWellFormed(name, own);
    }

    private void checkLoose(Bucket directory, Inventory listed) throws IOException {
        replaceable.clear();
        for (String name : loose) {
            if (!intact.containsKey(name)) {
                byte[] own = directory.get(name, TimeStampCopier.LENGTH_MAX);
                byte[] stamp = readLoose(name);
                if (stamp != null && listed.accepts(name, stamp, own)) {
                    intact.put(name, Inventory.checksum(stamp));
                } else if (own != null && isSound(name, own, listed)) {
                    replaceable.add(name);
                }
            }
        }
    }

    /** A lost stamp stays in the inventory. So does a lost bundle, unless as many stamps were copied in its place. */
    private void writeInventory(Inventory before, Bucket directory) throws IOException {
        Inventory now = new Inventory(new TreeMap<>(intact));
        bundles.forEach((name, stamps) -> now.items().put(name, (long) stamps.size()));
        now.items().entrySet().removeIf(item -> item.getKey().startsWith(BUNDLES) && item.getValue() == 0);
        int proved = bundled.size() + replaceable.size();
        for (String name : intact.keySet()) {
            // A stamp that has only the right form may be the damaged one that the lost bundle had replaced.
            proved += before.has(name) || directory.read(name, null, 0) != null ? 1 : 0;
        }
        boolean fewer = proved < before.stamps();
        before.items().forEach((name, number) -> {
            if (name.startsWith(BUNDLES) ? fewer : name.startsWith(Inventory.ANCHORS) && !bundled.contains(name)) {
                now.items().putIfAbsent(name, name.startsWith(BUNDLES) ? LOST : number);
            }
        });
        if (directory.read(MemberList.FILE_NAME, null, 0) != null) {
            now.items().put(BucketNote.MEMBERS, 0L);
        }
        listed = false;
        note = note.update(objects, now.text());
        listed = true;
    }

    /**
     * Writes a bundle if one is due, or deletes the stamps that bundles have. Returns whether there may be more to do.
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
        taken.addAll(Inventory.parse(note.text()).below(BUNDLES));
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
