package io.blockdb.db;

import io.blockdb.base.Internal;
import io.blockdb.base.TableName;
import io.blockdb.db.format.SystemTables;
import io.blockdb.ledger.BlockEntry;
import io.blockdb.memtable.KeyedEntry;
import io.blockdb.proof.EntryLeaf;
import org.jspecify.annotations.Nullable;

/**
 * An entry that is about to be added to the ledger, and has no sequence yet.
 *
 * @param kind {@link EntryLeaf#KIND_PUT} or {@link EntryLeaf#KIND_DELETE}
 * @param prepared the entry as already encoded and hashed by the writer's thread, or null
 * @hidden
 */
@Internal
public record Planned(
        int kind,
        TableName table,
        byte[] key,
        byte[] value,
        byte[] salt,
        long expiresAt,
        @Nullable BlockEntry prepared) implements KeyedEntry {
    private static final byte[] EMPTY = {};

    /** Creates the entry for a put that the writer's thread has already encoded. */
    public static Planned of(Operation.Put put, byte[] salt, BlockEntry prepared) {
        return new Planned(EntryLeaf.KIND_PUT, put.table(), put.key(), put.value(), salt, put.expiresAt(), prepared);
    }

    public static Planned of(Operation.Delete delete, BlockEntry prepared) {
        return new Planned(EntryLeaf.KIND_DELETE, delete.table(), delete.key(), EMPTY, Batch.NO_SALT, 0, prepared);
    }

    /** Creates the entry that stores a batch's request id until {@code expiresAt}, so that retries can be detected. */
    public static Planned request(byte[] key, long expiresAt) {
        return new Planned(EntryLeaf.KIND_PUT, SystemTables.REQUESTS, key, EMPTY, Batch.NO_SALT, expiresAt, null);
    }

    public static Planned system(TableName table, byte[] key, byte[] value) {
        return new Planned(EntryLeaf.KIND_PUT, table, key, value, Batch.NO_SALT, 0, null);
    }

    /**
     * Returns the encoded entry. {@code joined} is true if the next entry belongs to the same batch. The prepared entry
     * is reused if it was encoded with the same value of {@code joined}.
     */
    public BlockEntry encode(byte[] author, boolean joined) {
        BlockEntry entry = prepared;
        if (entry != null && (entry.leaf()[3] == EntryLeaf.FLAG_JOINED) == joined) {
            return entry;
        }
        return Batch.entry(kind, author, table, key, value, salt, expiresAt, joined);
    }

    public boolean hides(long timeMicros) {
        return kind == EntryLeaf.KIND_DELETE || (expiresAt != 0 && expiresAt <= timeMicros);
    }
}
