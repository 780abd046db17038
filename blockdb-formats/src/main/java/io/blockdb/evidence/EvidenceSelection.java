package io.blockdb.evidence;

import io.blockdb.base.TableName;
import io.blockdb.db.KeyRange;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.StateQuestion;
import java.util.Arrays;

/**
 * The records that an evidence file covers: one key, or all keys with a prefix.
 *
 * @param table a client table
 * @param oneKey whether {@code key} is an exact key rather than a prefix
 * @param key the key or the prefix. The empty prefix selects the whole table
 */
public record EvidenceSelection(TableName table, boolean oneKey, byte[] key) {
    /**
     * Creates a selection, and validates it.
     *
     * @throws IllegalArgumentException if the table is a system table, the key or prefix is too long, or an exact key
     *     is empty
     */
    public EvidenceSelection {
        if (table.isSystem()) {
            throw new IllegalArgumentException("table '" + table + "' belongs to BlockDB, and evidence files are about"
                    + " the tables of clients: use receipts or a proof export");
        }
        if (key.length > EntryLeaf.KEY_LENGTH_MAX || (oneKey && key.length == 0)) {
            throw new IllegalArgumentException(
                    "a key has 1 to " + EntryLeaf.KEY_LENGTH_MAX + " bytes, this one has " + key.length);
        }
    }

    /**
     * Returns whether another selection has the same table and the same key or prefix. Unlike {@code equals}, it
     * compares the key's contents.
     */
    public boolean isSame(EvidenceSelection other) {
        return table.equals(other.table) && oneKey == other.oneKey && Arrays.equals(key, other.key);
    }

    /** Returns the range of the selected keys. */
    public KeyRange range() {
        return oneKey ? KeyRange.between(key, Arrays.copyOf(key, key.length + 1)) : KeyRange.prefix(key);
    }

    /**
     * Returns the state proof query for all revisions of the selected records within the first {@code blocks} blocks.
     */
    StateQuestion question(long blocks) {
        return (oneKey ? StateQuestion.history(table, key) : StateQuestion.histories(table, key)).at(blocks);
    }
}
