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
 * Reads all that a continuous backup has beside its ledgers: time stamps, notes and its mark. A check and a restore
 * both come here, so they cannot differ.
 *
 * <p>Threading: one thread.
 */
public final class BucketFiles {
    private final BucketObjects objects;
    private final List<RestoreReport> ledgers;
    private final Sink sink;
    private final List<CorruptionException> damage = new ArrayList<>();

    /** Takes a file of the data directory, perhaps twice. */
    public interface Sink {
        void put(String name, byte[] content) throws IOException;
    }

    private BucketFiles(BucketObjects objects, List<RestoreReport> ledgers, Sink sink) {
        this.objects = objects;
        this.ledgers = ledgers;
        this.sink = sink;
    }

    /** Hands over the intact files that belong to some ledgers, and returns what is missing or damaged. */
    public static List<CorruptionException> read(BucketObjects objects, List<RestoreReport> ledgers, Sink sink)
            throws IOException {
        while (true) {
            BucketFiles files = new BucketFiles(objects, ledgers, sink);
            BucketNote note = files.note(BucketNote.INVENTORY);
            files.readAll(Inventory.parse(note.text()));
            // A server may have bundled and deleted stamps meanwhile.
            if (files.damage.isEmpty() || note.equals(BucketNote.read(objects, BucketNote.INVENTORY))) {
                return files.damage;
            }
        }
    }

    private BucketNote note(String prefix) throws IOException {
        BucketNote note = BucketNote.read(objects, prefix);
        String damaged = note.damaged();
        if (damaged != null) {
            damage.add(new CorruptionException(damaged, 0, 0, "the note is damaged"));
        }
        return note;
    }

    private void readAll(Inventory listed) throws IOException {
        if (!new BucketMark(objects).isRightOrMissing()) {
            damage.add(new CorruptionException(BucketMark.NAME, 0, 0, "the mark is damaged"));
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
        } else if (members.number() < 0 && listed.has(BucketNote.MEMBERS)) {
            damage.add(BucketObjects.missing(BucketNote.MEMBERS));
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
            names.addAll(listed.below(prefix));
            for (String name : names) {
                try {
                    for (Map.Entry<String, byte[]> stamp :
                            stampsIn(name, listed, found).entrySet()) {
                        if (isWanted(stamp.getKey()) && found.add(stamp.getKey())) {
                            sink.put(stamp.getKey(), stamp.getValue());
                        }
                    }
                } catch (CorruptionException e) {
                    damage.add(e.toldAs(e.reason() + ". A server that has the stamps uploads them again. If this one"
                            + " stays, delete " + BucketNote.INVENTORY + " to accept the loss"));
                }
            }
        }
    }

    private boolean isWanted(String stamp) {
        return ledgers.stream().anyMatch(ledger -> TimeStampCopier.isOf(stamp, ledger.ledgerId(), ledger.blocks()));
    }

    /** An object that the inventory leaves out is new, or is damaged and was replaced. */
    private Map<String, byte[]> stampsIn(String name, Inventory listed, Set<String> found) throws IOException {
        boolean bundle = name.startsWith(BucketStamps.BUNDLES);
        if (!bundle && (found.contains(name) || !isWanted(name))) {
            return Map.of();
        }
        BucketObjects.Parser<Map<String, byte[]>> parser = bundle
                ? BucketStamps::parseBundle
                : (same, stamp) -> {
                    if (!listed.accepts(name, stamp)) {
                        throw TimeStampCopier.damaged(name);
                    }
                    return Map.of(name, stamp);
                };
        if (listed.has(name) || listed.items().isEmpty()) {
            return objects.load(name, BucketFormat.LENGTH_MAX, parser);
        }
        Map<String, byte[]> intact =
                BucketObjects.ifIntact(() -> parser.parse(name, objects.read(name, null, BucketFormat.LENGTH_MAX)));
        return intact == null ? Map.of() : intact;
    }
}
