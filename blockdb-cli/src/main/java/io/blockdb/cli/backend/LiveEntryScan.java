package io.blockdb.cli.backend;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.LedgerEntries;
import io.blockdb.db.TableInfo;
import io.blockdb.db.TablePolicy;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The result of a first pass over the whole ledger, with which a second pass can tell which entries are live or erased.
 * It keeps each key of a versioned table in memory, with the sequence of its newest entry. Keys of write-once tables
 * are not kept, because they have only one entry.
 *
 * <p>Threading: immutable once {@link #of} has returned.
 */
public final class LiveEntryScan {
    private static final TableName TABLES = TableName.of("_tables");
    private static final TableName ERASURES = TableName.of("_erasures");
    private static final int PAGE = 4096;

    private final long timeMicros;
    private final Map<TableName, TableInfo> tables = new TreeMap<>();
    /** The sequence of the newest entry of each key, for each versioned table. */
    private final Map<TableName, Map<ByteBuffer, Long>> newest = new HashMap<>();

    /**
     * The sequences of the erased entries, as a sparse bitmap: one {@code BitSet} for each range of {@code PAGE}
     * sequences that contains any.
     */
    private final Map<Long, BitSet> erased = new HashMap<>();

    private LiveEntryScan(long timeMicros) {
        this.timeMicros = timeMicros;
        tables.put(TableName.DEFAULT, new TableInfo(TableName.DEFAULT, TablePolicy.WRITE_ONCE, false, false));
    }

    /**
     * Scans the ledger. Only the first {@code count} entries determine which entries are live, but erasures are
     * collected from the whole ledger.
     */
    public static LiveEntryScan of(BlockDb db, long count) throws IOException {
        try (LedgerEntries entries = db.ledgerEntries(Long.MAX_VALUE)) {
            LiveEntryScan scan = new LiveEntryScan(entries.timeMicros());
            while (entries.next()) {
                if (entries.table().equals(ERASURES)) {
                    long sequence = ByteBuffer.wrap(entries.key()).getLong();
                    scan.erased
                            .computeIfAbsent(sequence / PAGE, page -> new BitSet())
                            .set(Math.floorMod(sequence, PAGE));
                } else if (entries.sequence() < count) {
                    scan.track(entries);
                }
            }
            return scan;
        }
    }

    private void track(LedgerEntries entries) throws IOException {
        TableName table = entries.table();
        TableInfo created = table.equals(TABLES) ? entries.tableInfo() : null;
        if (created != null) {
            tables.put(created.name(), created);
        } else if (!table.isSystem()) {
            TableInfo info = tables.get(table);
            if (info == null) {
                tables.put(table, new TableInfo(table, TablePolicy.WRITE_ONCE, false, false));
            } else if (info.policy() == TablePolicy.VERSIONED) {
                newest.computeIfAbsent(table, name -> new HashMap<>())
                        .put(ByteBuffer.wrap(entries.key()), entries.sequence());
            }
        }
    }

    /**
     * Returns the tables, sorted by name.
     *
     * @param only the single table to return; null for all
     */
    public List<TableInfo> tables(@Nullable TableName only) {
        return tables.values().stream()
                .filter(info -> only == null || info.name().equals(only))
                .toList();
    }

    /**
     * Returns whether an entry is live: it is its key's newest entry, is not a delete, and has not expired. Entries of
     * system tables never count as live.
     */
    public boolean isLive(LedgerEntries entry) {
        if (entry.table().isSystem()
                || entry.isDelete()
                || (entry.expiresAt() != 0 && entry.expiresAt() <= timeMicros)) {
            return false;
        }
        Map<ByteBuffer, Long> keys = newest.get(entry.table());
        return keys == null || Long.valueOf(entry.sequence()).equals(keys.get(ByteBuffer.wrap(entry.key())));
    }

    /** Returns whether an entry's value has been erased. */
    public boolean isErased(LedgerEntries entry) {
        BitSet page = erased.get(entry.sequence() / PAGE);
        return page != null && page.get(Math.floorMod(entry.sequence(), PAGE));
    }
}
