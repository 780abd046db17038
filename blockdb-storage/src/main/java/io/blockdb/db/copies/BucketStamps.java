package io.blockdb.db.copies;

import static io.blockdb.db.copies.BucketFormat.LENGTH_MAX;

import io.blockdb.base.ByteReader;
import io.blockdb.base.ByteWriter;
import io.blockdb.base.CorruptionException;
import io.blockdb.bucket.Bucket;
import io.blockdb.db.RestoreReport;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * The time stamps in a continuous backup. A new one is an object of its own, and hundreds of these become a bundle. A
 * stamp that is lost or damaged is copied from the data directory again.
 *
 * <p>Threading: any thread.
 */
final class BucketStamps {
    private static final String BUNDLES = "stamps/";
    private static final int KIND = 'T';
    private static final int BUNDLE_STAMPS = 500;
    private static final int BUNDLE_BYTES = 4 << 20;

    private final BucketObjects objects;
    private final BucketWriter writer;
    private final BucketPolicy policy;
    private final Countdown readingPause;

    /** The names in each bundle; none in a damaged one. */
    private final NavigableMap<String, Set<String>> bundles = new TreeMap<>();

    /** The stamps that are in no bundle. */
    private final SortedSet<String> loose = new TreeSet<>();

    /** Those of them that are the same as in the data directory. A stamp has no checksum. */
    private final Set<String> compared = new HashSet<>();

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
            compared.clear();
            readingPause.start(BucketScrubber.READING_PERIOD);
        }
        List<String> names = objects.names(BUNDLES, "", Integer.MAX_VALUE);
        bundles.keySet().retainAll(names);
        for (String name : names) {
            if (!bundles.containsKey(name)) {
                Map<String, byte[]> stamps = BucketObjects.ifIntact(() -> readBundle(objects, name));
                bundles.put(name, stamps == null ? Set.of() : Set.copyOf(stamps.keySet()));
            }
        }
        bundled.clear();
        bundles.values().forEach(bundled::addAll);
        loose.clear();
        loose.addAll(TimeStampCopier.names(objects.bucket()));
        loose.removeIf(bundled::contains);
        listed = true;
    }

    synchronized List<String> looseNames() throws IOException {
        list();
        return List.copyOf(loose);
    }

    synchronized List<String> bundleNames() throws IOException {
        list();
        return List.copyOf(bundles.keySet());
    }

    /** Copies the stamps of a data directory that the bucket lacks. */
    synchronized void copy(Bucket directory) throws IOException {
        for (String name : TimeStampCopier.names(directory)) {
            list();
            byte[] stamp = loose.contains(name) || bundled.contains(name)
                    ? null
                    : directory.get(name, TimeStampCopier.LENGTH_MAX);
            if (stamp != null) {
                // If another member was first, its stamp stays.
                objects.bucket().put(name, objects.cipher().encrypt(name, 0, stamp), writer.lockedUntil(policy.packLock(true)));
                loose.add(name);
            }
        }
    }

    /** Writes a bundle if one is due, or deletes the stamps that bundles have. Returns whether there may be more to do. */
    synchronized boolean bundle(Bucket directory) throws IOException {
        list();
        if (loose.size() < BUNDLE_STAMPS && !anyDiffers(directory)) {
            if (!bundled.isEmpty()) {
                objects.bucket()
                        .deleteVersions(objects.versions(TimeStampCopier.ANCHORS).stream()
                                .filter(version -> bundled.contains(version.name())
                                        && policy.hasOutlived(version, policy.packLock(true)))
                                .toList());
            }
            return false;
        }
        listed = false;
        ByteWriter out = new ByteWriter(1024);
        for (Iterator<String> names = loose.iterator(); names.hasNext() && out.size() < BUNDLE_BYTES; ) {
            String name = names.next();
            byte[] own = directory.get(name, TimeStampCopier.LENGTH_MAX);
            out.text(name).sized(own != null ? own : readLoose(objects, name));
        }
        writer.preparePack();
        String name = BUNDLES + BucketObjects.path(bundles.isEmpty() ? 0 : BucketObjects.number(bundles.lastKey()) + 1);
        objects.put(name, BucketFormat.seal(KIND, BucketFormat.PACKED, out), policy.until(policy.lock()));
        bundles.put(name, Set.copyOf(readBundle(objects, name).keySet()));
        return true;
    }

    private boolean anyDiffers(Bucket directory) throws IOException {
        for (String name : loose) {
            byte[] own = compared.contains(name) ? null : directory.get(name, TimeStampCopier.LENGTH_MAX);
            if (own != null && !Arrays.equals(own, BucketObjects.ifIntact(() -> readLoose(objects, name)))) {
                return true;
            }
            compared.add(name);
        }
        return false;
    }

    private static byte[] readLoose(BucketObjects objects, String name) throws IOException {
        return objects.load(name, TimeStampCopier.LENGTH_MAX, (unused, object) -> object);
    }

    private static Map<String, byte[]> readBundle(BucketObjects objects, String bundle) throws IOException {
        ByteReader in =
                objects.load(bundle, LENGTH_MAX, (name, object) -> BucketFormat.open(name, KIND, object, LENGTH_MAX));
        Map<String, byte[]> stamps = new HashMap<>();
        while (in.remaining() > 0) {
            stamps.put(in.text(), in.sized());
        }
        return stamps;
    }

    /** Writes the stamps of restored ledgers to their directory. A damaged bundle must not stop a restore. */
    static void restore(
            BucketObjects objects, Bucket directory, List<RestoreReport> ledgers, Consumer<CorruptionException> damage)
            throws IOException {
        Predicate<String> wanted = name ->
                ledgers.stream().anyMatch(ledger -> TimeStampCopier.isOf(name, ledger.ledgerId(), ledger.blocks()));
        List<String> loose = objects.names(TimeStampCopier.ANCHORS, "", Integer.MAX_VALUE);
        List<String> names = new ArrayList<>(objects.names(BUNDLES, "", Integer.MAX_VALUE));
        names.addAll(loose);
        for (String name : names) {
            try {
                if (name.startsWith(BUNDLES)) {
                    for (Map.Entry<String, byte[]> stamp :
                            readBundle(objects, name).entrySet()) {
                        if (wanted.test(stamp.getKey())) {
                            directory.put(stamp.getKey(), stamp.getValue());
                        }
                    }
                } else if (wanted.test(name) && directory.read(name, null, 0) == null) {
                    directory.put(name, readLoose(objects, name));
                }
            } catch (CorruptionException e) {
                damage.accept(e);
            }
        }
    }
}
