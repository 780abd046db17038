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
 * Reconstructs the Merkle leaf of a ledger entry from the index, without reading the entry's block.
 *
 * <p>It handles only a put whose value may be disclosed. For system tables (which include those with withheld values),
 * deletes, erased values and any failure, {@link ReceiptFactory} falls back to reading the block. That path decides
 * what to disclose, and reports errors.
 *
 * <p>Threading: thread-safe.
 */
record IndexedEntries(OpenLedger open) {
    /**
     * The longest value, in bytes, whose leaf is reconstructed. Reconstruction hashes the value again, so for a longer
     * one, reading the block is usually cheaper.
     */
    private static final int VALUE_LENGTH_MAX = 16 << 10;

    /**
     * Reconstructs the entry with this sequence from the index and the given author. Returns null if that fails, or if
     * the leaf's hash is not {@code expected}.
     */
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
        // An erased value still matches its hash until it is overwritten, so comparing hashes would not keep it from
        // being disclosed.
        if (indexed.isSalted() && open.isErased(sequence)) {
            return null;
        }
        ValueLocation location = indexed.place();
        StoredValue stored = location == null
                ? StoredValue.unsalted(indexed.inlineValue())
                : open.ledger().value(location);
        return stored.isErased() ? null : stored;
    }
}
