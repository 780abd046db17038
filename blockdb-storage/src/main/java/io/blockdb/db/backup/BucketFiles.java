package io.blockdb.db.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.CorruptionException;
import io.blockdb.db.RestoreReport;
import io.blockdb.db.copies.BackupWriterFile;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.db.format.KnownBackups;
import io.blockdb.db.format.MemberList;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Reads and checks everything in a continuous backup other than its ledgers: the RFC 3161 timestamps, the notes and the
 * marker object. Verification and restore both use this class, so they report the same corruption.
 *
 * <p>Not thread-safe.
 */
public final class BucketFiles {
    private final BucketObjects objects;
    private final List<RestoreReport> ledgers;
    private final Sink sink;
    private final List<CorruptionException> corruptions = new ArrayList<>();

    /** Receives a file for the restored data directory. The same file may be delivered more than once. */
    public interface Sink {
        void put(String name, byte[] content) throws IOException;
    }

    private BucketFiles(BucketObjects objects, List<RestoreReport> ledgers, Sink sink) {
        this.objects = objects;
        this.ledgers = ledgers;
        this.sink = sink;
    }

    /**
     * Passes the intact files that belong to the given ledgers to the sink, and returns an exception for each missing
     * or corrupt object.
     */
    public static List<CorruptionException> read(BucketObjects objects, List<RestoreReport> ledgers, Sink sink)
            throws IOException {
        while (true) {
            BucketFiles files = new BucketFiles(objects, ledgers, sink);
            BucketNote note = files.note(BucketNote.INVENTORY);
            files.readAll(Inventory.parse(note.text()));
            // If the inventory has changed, try again: a running server may have bundled timestamps and deleted their
            // objects.
            if (files.corruptions.isEmpty() || note.equals(BucketNote.read(objects, BucketNote.INVENTORY))) {
                return files.corruptions;
            }
        }
    }

    private BucketNote note(String prefix) throws IOException {
        BucketNote note = BucketNote.read(objects, prefix);
        String damaged = note.damaged();
        if (damaged != null) {
            corruptions.add(new CorruptionException(damaged, 0, 0, "the note is damaged"));
        }
        return note;
    }

    private void readAll(Inventory inventory) throws IOException {
        if (!new BucketMark(objects).isRightOrMissing()) {
            corruptions.add(new CorruptionException(BucketMark.NAME, 0, 0, "the mark is damaged"));
        }
        sink.put(
                DataDirectory.BACKUP_WRITER,
                BackupWriterFile.Content.ofCopy(objects.cipher().isOn(), objects.location())
                        .bytes());
        note(BucketNote.WRITER);
        note(BucketNote.BREAKS);
        BucketNote members = note(BucketNote.MEMBERS);
        if (!members.text().isEmpty()) {
            sink.put(MemberList.FILE_NAME, members.text().getBytes(UTF_8));
        } else if (members.number() < 0 && inventory.has(BucketNote.MEMBERS)) {
            corruptions.add(BucketObjects.missing(BucketNote.MEMBERS));
        }
        BucketNote former = note(BucketNote.FORMER_BACKUPS);
        if (!former.text().isEmpty()) {
            sink.put(DataDirectory.BACKUPS_FORMER, former.text().getBytes(UTF_8));
        }
        BucketNote copies = note(BucketNote.COPIES);
        if (!copies.text().isEmpty()) {
            sink.put(KnownBackups.ALL_NAME, copies.text().getBytes(UTF_8));
        }
        Set<String> found = new HashSet<>();
        for (String prefix : List.of(BucketStamps.BUNDLES, Inventory.ANCHORS)) {
            SortedSet<String> names = new TreeSet<>(objects.names(prefix, "", Integer.MAX_VALUE));
            names.addAll(inventory.below(prefix));
            for (String name : names) {
                try {
                    for (Map.Entry<String, byte[]> stamp :
                            stampsIn(name, inventory, found).entrySet()) {
                        if (isWanted(stamp.getKey()) && found.add(stamp.getKey())) {
                            sink.put(stamp.getKey(), stamp.getValue());
                        }
                    }
                } catch (CorruptionException e) {
                    corruptions.add(
                            e.toldAs(e.reason() + ". A server that has the stamps uploads them again. If this one"
                                    + " stays, delete " + BucketNote.INVENTORY + " to accept the loss"));
                }
            }
        }
    }

    private boolean isWanted(String stamp) {
        return ledgers.stream().anyMatch(ledger -> TimeStampCopier.isOf(stamp, ledger.ledgerId(), ledger.blocks()));
    }

    /**
     * Returns the timestamps in one object, by name. If the inventory is not empty and omits the object, corruption is
     * ignored, because such an object is either new or already replaced.
     */
    private Map<String, byte[]> stampsIn(String name, Inventory inventory, Set<String> found) throws IOException {
        boolean bundle = name.startsWith(BucketStamps.BUNDLES);
        if (!bundle && (found.contains(name) || !isWanted(name))) {
            return Map.of();
        }
        BucketObjects.Parser<Map<String, byte[]>> parser = bundle
                ? BucketStamps::parseBundle
                : (same, stamp) -> {
                    if (!inventory.accepts(name, stamp)) {
                        throw TimeStampCopier.damaged(name);
                    }
                    return Map.of(name, stamp);
                };
        if (inventory.has(name) || inventory.items().isEmpty()) {
            return objects.load(name, BucketFormat.LENGTH_MAX, parser);
        }
        Map<String, byte[]> intact =
                BucketObjects.ifIntact(() -> parser.parse(name, objects.read(name, null, BucketFormat.LENGTH_MAX)));
        return intact == null ? Map.of() : intact;
    }
}
