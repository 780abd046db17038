package io.blockdb.db.signing;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.Hash;
import io.blockdb.base.IndexHit;
import io.blockdb.base.TableName;
import io.blockdb.db.index.IndexValue;
import io.blockdb.db.index.OpenLedger;
import io.blockdb.ledger.StoredValue;
import io.blockdb.ledger.ValueLocation;
import io.blockdb.proof.EntryLeaf;
import io.blockdb.proof.MerkleTree;
import io.blockdb.proof.StateProof;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Rebuilds the leaf of a ledger entry from the index, without reading its block.
 *
 * <p>It only handles a put whose value may be shown. System tables (which include the withheld ones), deletes, erased
 * values and every failure are left to the code in {@link ReceiptFactory} that reads the block, which applies the rules
 * and reports the errors.
 *
 * <p>Threading: any thread.
 */
record IndexedEntries(OpenLedger open) {
    /** Rebuilding a leaf hashes the value once more. For a longer value, reading the block is usually cheaper. */
    private static final int VALUE_LENGTH_MAX = 16 << 10;

    /** The entry with a sequence, or null unless the index and the arguments yield a leaf with the expected hash. */
    StateProof.@Nullable Entry rebuild(TableName table, byte[] key, long sequence, String author, Hash expected) {
        try {
            IndexHit hit = table.isSystem() ? null : open.index().get(table, key, sequence);
            if (hit == null || hit.sequence() != sequence) {
                return null;
            }
            IndexValue indexed = open.index().decode(table, key, hit);
            StoredValue stored = visibleValue(indexed, sequence);
            if (stored == null) {
                return null;
            }
            // The index does not record whether an entry is the last of its batch, so both are tried.
            for (boolean joined : new boolean[] {true, false}) {
                byte[] leaf = EntryLeaf.encode(
                        EntryLeaf.KIND_PUT,
                        author.getBytes(UTF_8),
                        table,
                        key,
                        stored.value(),
                        stored.salt(),
                        indexed.expiresAt(),
                        joined);
                if (MerkleTree.leafHash(leaf).equals(expected)) {
                    return new StateProof.Entry(leaf, stored.value(), stored.salt());
                }
            }
            return null;
        } catch (IOException leftToTheBlock) {
            return null;
        }
    }

    private @Nullable StoredValue visibleValue(IndexValue indexed, long sequence) throws IOException {
        if (indexed.isDelete() || indexed.valueLength() > VALUE_LENGTH_MAX) {
            return null;
        }
        // An erased value matches its hash until it is overwritten, so no later check would catch it.
        if (indexed.isSalted() && open.isErased(sequence)) {
            return null;
        }
        ValueLocation place = indexed.place();
        StoredValue stored = place == null
                ? StoredValue.unsalted(indexed.inlineValue())
                : open.ledger().value(place);
        return stored.isErased() ? null : stored;
    }
}
