package io.blockdb.db.state;

import io.blockdb.db.ErasureCopies;
import io.blockdb.db.Erasure;
import io.blockdb.db.RefusedException;
import io.blockdb.db.KeyRange;
import io.blockdb.base.CorruptionException;
import io.blockdb.base.TableName;
import io.blockdb.db.RefusedException.Reason;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.db.format.KnownBackups;
import io.blockdb.db.format.SystemTables;
import io.blockdb.db.index.LastBlock;
import io.blockdb.io.FileSystem;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/**
 * What a caller can do about erasures: check one before it is ordered, list them, and find and delete other copies of
 * erased values.
 *
 * <p>Threading: any thread.
 */
public final class Erasing {
    /** Quarantined files that contain bytes of a segment. */
    private static final Pattern SEGMENT_BYTES = Pattern.compile(".*[0-9]{10}\\.seg.*");

    /** Files that an interrupted repair left beside a segment. */
    private static final Pattern LEFT_OVER = Pattern.compile("[0-9]{10}\\.seg\\..+");

    private final LedgerState state;
    private final DataDirectory directory;
    private final FileSystem fileSystem;
    private final LastBlock lastBlock;

    public Erasing(LedgerState state, DataDirectory directory, FileSystem fileSystem) {
        this.state = state;
        this.directory = directory;
        this.fileSystem = fileSystem;
        this.lastBlock = new LastBlock(state.ledger());
    }

    /**
     * Refuses an erasure unless the entry belongs to the given key. Naming the entry twice, by sequence and by key,
     * guards against typing errors.
     */
    public void check(TableName table, byte[] key, long sequence) throws IOException {
        if (table.isSystem()) {
            throw refuse(
                    "table '" + table + "' is BlockDB's own; its values are erased when they are replaced or revoked");
        }
        long entries = state.published().entries();
        if (sequence < 0 || sequence >= entries) {
            throw refuse("there is no entry with sequence " + sequence + ": the newest has " + (entries - 1));
        }
        EntryLeaf leaf = leaf(lastBlock.of(sequence), sequence);
        if (!leaf.table().equals(table)) {
            throw refuse("the entry with sequence " + sequence + " belongs to table '" + leaf.table()
                    + "', not to table '" + table + "'; nothing was erased");
        }
        if (!Arrays.equals(leaf.key(), key)) {
            throw refuse("the entry with sequence " + sequence + " belongs to another key of table '" + table
                    + "'; nothing was erased");
        }
    }

    private static RefusedException refuse(String message) {
        return new RefusedException(Reason.NOT_ERASABLE, List.of(0), message);
    }

    private static EntryLeaf leaf(LedgerBlock block, long sequence) throws CorruptionException {
        return block.leaf((int) (sequence - block.header().firstSequence()));
    }

    /** Passes every erasure that a view sees to a visitor, ordered by the sequence of the erased entry. */
    public void list(View view, boolean pendingOnly, Erasure.Visitor visitor) throws IOException {
        try (KeyCursor cursor = view.cursor(SystemTables.ERASURES, KeyRange.all())) {
            while (cursor.next()) {
                boolean pending = state.index().erasures().isPending(cursor.sequence());
                if (pending || !pendingOnly) {
                    visitor.erasure(read(cursor.sequence(), cursor.key(), cursor.value(), pending));
                }
            }
        }
    }

    private Erasure read(long sequence, byte[] key, byte[] value, boolean pending) throws IOException {
        Map<String, String> fields = SystemTables.parse(value);
        LedgerBlock block = lastBlock.of(sequence);
        try {
            return new Erasure(
                    sequence,
                    SystemTables.erasedSequence(key, 0, key.length),
                    TableName.of(fields.getOrDefault("table", "")),
                    Base64.getDecoder().decode(fields.getOrDefault("key", "")),
                    fields.getOrDefault("reason", ""),
                    leaf(block, sequence).author(),
                    block.header().timestamp(),
                    pending);
        } catch (IllegalArgumentException e) {
            throw new CorruptionException("_erasures", 0, 0, "entry " + sequence + " does not parse", e);
        }
    }

    /** Where copies of a value may remain outside the ledger. The entry must exist. */
    public ErasureCopies copiesOf(long sequence) throws IOException {
        long height = lastBlock.of(sequence).header().height();
        List<Path> backups = new ArrayList<>();
        for (KnownBackups.Known backup : KnownBackups.read(fileSystem, directory.root())) {
            if (backup.height() >= height) {
                backups.add(backup.directory());
            }
        }
        return new ErasureCopies(quarantined(), List.copyOf(backups));
    }

    private List<Path> quarantined() throws IOException {
        List<Path> found = new ArrayList<>();
        if (fileSystem.exists(directory.quarantine())) {
            find(directory.quarantine(), found);
        }
        for (String name : fileSystem.list(directory.ledger())) {
            if (LEFT_OVER.matcher(name).matches()) {
                found.add(directory.ledger().resolve(name));
            }
        }
        return List.copyOf(found);
    }

    private void find(Path parent, List<Path> found) throws IOException {
        for (String name : fileSystem.list(parent)) {
            Path path = parent.resolve(name);
            if (fileSystem.isDirectory(path)) {
                find(path, found);
            } else if (SEGMENT_BYTES.matcher(name).matches()) {
                found.add(path);
            }
        }
    }

    /** Deletes all quarantined ledger data and returns the deleted files. */
    public List<Path> purgeQuarantine() throws IOException {
        state.checkWritable();
        List<Path> found = quarantined();
        for (Path file : found) {
            fileSystem.delete(file);
            Path parent = file.getParent();
            if (parent != null) {
                fileSystem.syncDirectory(parent);
            }
        }
        return found;
    }
}
