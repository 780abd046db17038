package io.blockdb.evidence;

import io.blockdb.base.TableName;
import io.blockdb.db.KeyRange;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.StateQuestion;
import java.util.Arrays;

/**
 * The records that an evidence file is about.
 *
 * @param table a client's table
 * @param oneKey whether it is one record, and not all with a prefix
 * @param key the key or the prefix. The empty prefix selects the whole table
 */
public record EvidenceSelection(TableName table, boolean oneKey, byte[] key) {
    /** @throws IllegalArgumentException if the table belongs to BlockDB, or no key has this length */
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

    /** Whether another selection has the same records. */
    public boolean isSame(EvidenceSelection other) {
        return table.equals(other.table) && oneKey == other.oneKey && Arrays.equals(key, other.key);
    }

    /** The keys of the records. */
    public KeyRange range() {
        return oneKey ? KeyRange.between(key, Arrays.copyOf(key, key.length + 1)) : KeyRange.prefix(key);
    }

    /** The question for the proof that no revision is missing. */
    StateQuestion question(long blocks) {
        return (oneKey ? StateQuestion.history(table, key) : StateQuestion.histories(table, key)).at(blocks);
    }
}
