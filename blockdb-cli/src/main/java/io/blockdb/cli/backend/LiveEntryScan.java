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
 * A first pass over the whole ledger, which finds out which entries are current. Keeps the keys of versioned tables and
 * their newest entries in memory. Keys of write-once tables have only one entry.
 *
 * <p>Threading: immutable after it was made.
 */
public final class LiveEntryScan {
    private static final TableName TABLES = TableName.of("_tables");
    private static final TableName ERASURES = TableName.of("_erasures");
    private static final int PAGE = 4096;

    private final long timeMicros;
    private final Map<TableName, TableInfo> tables = new TreeMap<>();
    /** The sequence of the newest entry of each key, for each versioned table. */
    private final Map<TableName, Map<ByteBuffer, Long>> newest = new HashMap<>();

    /** The erased values: a bitmap for each page of sequences that has any. */
    private final Map<Long, BitSet> erased = new HashMap<>();

    private LiveEntryScan(long timeMicros) {
        this.timeMicros = timeMicros;
        tables.put(TableName.DEFAULT, new TableInfo(TableName.DEFAULT, TablePolicy.WRITE_ONCE, false, false));
    }

    /**
     * Reads the first entries of the ledger, but all erasures.
     *
     * @param count of entries
     */
    public static LiveEntryScan of(BlockDb db, long count) throws IOException {
        try (LedgerEntries entries = db.ledgerEntries(Long.MAX_VALUE)) {
            LiveEntryScan survey = new LiveEntryScan(entries.timeMicros());
            while (entries.next()) {
                if (entries.table().equals(ERASURES)) {
                    long sequence = ByteBuffer.wrap(entries.key()).getLong();
                    survey.erased
                            .computeIfAbsent(sequence / PAGE, page -> new BitSet())
                            .set(Math.floorMod(sequence, PAGE));
                } else if (entries.sequence() < count) {
                    survey.note(entries);
                }
            }
            return survey;
        }
    }

    private void note(LedgerEntries entries) throws IOException {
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

    /** The tables, sorted by name. */
    public List<TableInfo> tables(@Nullable TableName only) {
        return tables.values().stream()
                .filter(info -> only == null || info.name().equals(only))
                .toList();
    }

    /** Whether reading the key returns this entry: it is the newest one, not a delete, and not expired. */
    public boolean isLive(LedgerEntries entry) {
        if (entry.table().isSystem()
                || entry.isDelete()
                || (entry.expiresAt() != 0 && entry.expiresAt() <= timeMicros)) {
            return false;
        }
        Map<ByteBuffer, Long> keys = newest.get(entry.table());
        return keys == null || Long.valueOf(entry.sequence()).equals(keys.get(ByteBuffer.wrap(entry.key())));
    }

    /** Whether an entry's value was erased. */
    public boolean isErased(LedgerEntries entry) {
        BitSet page = erased.get(entry.sequence() / PAGE);
        return page != null && page.get(Math.floorMod(entry.sequence(), PAGE));
    }
}
