package io.blockdb.db.backup;

import static io.blockdb.db.backup.Inventory.ANCHORS;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerId;
import io.blockdb.bucket.Bucket;
import io.blockdb.bucket.Buckets;
import io.blockdb.db.BackupRefusedException;
import io.blockdb.db.RestoreReport;
import io.blockdb.db.format.FileCopies;
import io.blockdb.io.Environment;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * Copies RFC 3161 timestamps into and out of snapshot backups. A server keeps them for ever, because they cannot be
 * recreated. They have the same names in a data directory and in every backup. The checks here detect corruption; only
 * an audit detects forgery.
 */
public final class TimeStampCopier {

    static final int LENGTH_MAX = 1 << 20;

    private static final Pattern NAME = Pattern.compile(ANCHORS + "[0-9a-f]+/stamps/[0-9]{16}");

    private TimeStampCopier() {}

    /**
     * Copies the timestamps for the first {@code blocks} blocks of a ledger from a data directory into a snapshot
     * backup, and checks those that the backup already has.
     *
     * @throws BackupRefusedException if a timestamp is missing or corrupt, and the data directory is not known to have
     *     it intact
     */
    static void backUp(Environment environment, Path from, Path to, LedgerId ledger, long blocks) throws IOException {
        Bucket source = Buckets.directory(environment, from);
        Bucket copy = Buckets.directory(environment, to);
        Inventory listed = BucketObjects.ifIntact(() -> inventory(copy, ledger));
        Inventory before = listed == null ? Inventory.parse("") : listed;
        Inventory after = Inventory.parse(before.text());
        for (String name : names(before, ledger, blocks, List.of(source, copy))) {
            byte[] own = source.get(name, LENGTH_MAX);
            byte[] stamp = copy.get(name, LENGTH_MAX);
            if (stamp == null || !before.accepts(name, stamp, own)) {
                boolean fresh = stamp == null && !before.has(name);
                if (own == null
                        || (!fresh && (!before.accepts(name, own) || (stamp != null && before.accepts(name, stamp))))) {
                    throw new BackupRefusedException(
                            "the time stamp " + to.resolve(name) + " is missing or damaged, and " + from
                                    + " is not known to have it intact. Keep this copy, and choose another directory");
                }
                copy.delete(name);
                copy.put(name, own);
                stamp = own;
            }
            after.items().put(name, Inventory.checksum(stamp));
        }
        if (!after.equals(listed)) {
            Path file = to.resolve(inventoryName(ledger));
            new FileCopies(environment.fileSystem()).write(BucketNote.encode(after.text()), file);
            environment.fileSystem().syncDirectory(to.resolve(ANCHORS + ledger));
        }
    }

    /**
     * Copies a ledger's timestamps from a snapshot backup into a restored directory. A missing or corrupt timestamp is
     * reported to {@code lost} and skipped, so that it does not stop the restore.
     */
    public static void restore(Environment environment, Path from, Path to, RestoreReport ledger, LossReport lost)
            throws IOException {
        Bucket copy = Buckets.directory(environment, from);
        Inventory listed = Inventory.parse("");
        try {
            listed = inventory(copy, ledger.ledgerId());
        } catch (CorruptionException e) {
            lost.object(e);
        }
        for (String name : names(listed, ledger.ledgerId(), ledger.blocks(), List.of(copy))) {
            byte[] stamp = copy.get(name, LENGTH_MAX);
            if (stamp != null && listed.accepts(name, stamp)) {
                Buckets.directory(environment, to).put(name, stamp);
            } else {
                lost.object(damaged(name));
            }
        }
    }

    static CorruptionException damaged(String name) {
        return new CorruptionException(name, 0, 0, "the time stamp is missing or damaged");
    }

    private static String inventoryName(LedgerId ledger) {
        return ANCHORS + ledger + "/CHECKSUMS";
    }

    private static Inventory inventory(Bucket copy, LedgerId ledger) throws IOException {
        byte[] file = copy.get(inventoryName(ledger), BucketFormat.LENGTH_MAX);
        return Inventory.parse(file == null ? "" : BucketNote.decode(inventoryName(ledger), file));
    }

    private static SortedSet<String> names(Inventory listed, LedgerId ledger, long blocks, List<Bucket> buckets)
            throws IOException {
        SortedSet<String> names = new TreeSet<>(listed.items().keySet());
        for (Bucket bucket : buckets) {
            names.addAll(names(bucket));
        }
        names.removeIf(name -> !isOf(name, ledger, blocks));
        return names;
    }

    /**
     * Returns whether {@code name} is the name of a timestamp of this ledger that covers at most {@code blocks} blocks.
     */
    static boolean isOf(String name, LedgerId ledger, long blocks) {
        return NAME.matcher(name).matches()
                && name.startsWith(ANCHORS + ledger + "/")
                && Long.parseLong(name.substring(name.lastIndexOf('/') + 1)) <= blocks;
    }

    /** Lists the names of the timestamps of all ledgers. */
    static List<String> names(Bucket bucket) throws IOException {
        return bucket.list(ANCHORS, "", Integer.MAX_VALUE).stream()
                .filter(NAME.asMatchPredicate())
                .toList();
    }
}
