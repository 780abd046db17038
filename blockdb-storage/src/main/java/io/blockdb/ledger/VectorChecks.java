package io.blockdb.ledger;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import io.blockdb.hashing.HashBatch;
import io.blockdb.proof.MerkleTree;
import java.util.Arrays;

/**
 * The SIMD fast path for checking a block's hashes. It can confirm that a block is intact, but never that it is
 * corrupt. After {@code false}, the caller must repeat the check with the JDK's SHA-256: vectorised hashing may be
 * unavailable, or the block may be small, have erased values, or be corrupt.
 */
final class VectorChecks {
    // The domain separation prefixes of RFC 6962, as in MerkleTree.
    private static final byte LEAF = 0;
    private static final byte NODE = 1;

    private static final int LENGTH = Hash.LENGTH;

    private VectorChecks() {}

    /** Returns true if vectorised hashing confirms the Merkle root in the block's header. False is inconclusive. */
    static boolean rootMatches(LedgerBlock block) {
        try (HashBatch batch = HashBatch.vectorised(block.entryCount())) {
            return batch != null
                    && root(batch, leafHashes(batch, block))
                            .equals(block.header().entriesRoot());
        }
    }

    /**
     * Returns true if vectorised hashing confirms that {@code leafHashes} yield the Merkle root in the block's header.
     * False is inconclusive.
     */
    static boolean rootMatches(LedgerBlock block, byte[] leafHashes) {
        try (HashBatch batch = HashBatch.vectorised(block.entryCount() / 2)) {
            return batch != null
                    && root(batch, leafHashes).equals(block.header().entriesRoot());
        }
    }

    static byte[] leafHashes(HashBatch batch, LedgerBlock block) {
        byte[] hashes = new byte[block.entryCount() * LENGTH];
        for (int i = 0; i < block.entryCount(); i++) {
            int offset = block.leafOffset(i);
            int length = block.leafOffset(i + 1) - offset;
            if (length < HashBatch.MESSAGE_MAX) {
                batch.update(LEAF).update(block.array(), offset, length).digestTo(hashes, i * LENGTH);
            } else {
                MerkleTree.leafHash(block.array(), offset, length, hashes, i * LENGTH);
            }
        }
        batch.flush();
        return hashes;
    }

    private static Hash root(HashBatch batch, byte[] leafHashes) {
        byte[] level = leafHashes;
        for (int width = level.length / LENGTH; width > 1; width = (width + 1) / 2) {
            byte[] above = new byte[(width + 1) / 2 * LENGTH];
            for (int i = 0; i < width / 2; i++) {
                batch.update(NODE).update(level, 2 * i * LENGTH, 2 * LENGTH).digestTo(above, i * LENGTH);
            }
            if (width % 2 == 1) {
                System.arraycopy(level, level.length - LENGTH, above, above.length - LENGTH, LENGTH);
            }
            batch.flush();
            level = above;
        }
        return Hash.of(level);
    }

    /**
     * Returns true if vectorised hashing confirms that every entry is well-formed, and that its value is present and
     * matches its digest. False is inconclusive.
     */
    static boolean valuesMatch(LedgerBlock block) {
        try (HashBatch batch = HashBatch.vectorised(block.entryCount())) {
            return batch != null && isSuitable(block) && valuesMatch(batch, block);
        } catch (CorruptionException reportedByTheCaller) {
            return false;
        }
    }

    /**
     * Returns whether all values are short enough for a {@link HashBatch}, and none is erased. This is checked first,
     * so that no hashing is wasted.
     */
    private static boolean isSuitable(LedgerBlock block) throws CorruptionException {
        for (int i = 0; i < block.entryCount(); i++) {
            if (block.leaf(i).valueLength() + block.saltLength(i) > HashBatch.MESSAGE_MAX || block.isOverwritten(i)) {
                return false;
            }
        }
        return true;
    }

    private static boolean valuesMatch(HashBatch batch, LedgerBlock block) throws CorruptionException {
        byte[] digests = new byte[block.entryCount() * LENGTH];
        for (int i = 0; i < block.entryCount(); i++) {
            StoredValue value = block.value(i);
            batch.update(value.salt()).update(value.value()).digestTo(digests, i * LENGTH);
        }
        batch.flush();
        for (int i = 1; i <= block.entryCount(); i++) {
            // An entry's leaf data ends with its value's digest, directly before the next entry begins.
            int end = block.leafOffset(i);
            if (!Arrays.equals(digests, (i - 1) * LENGTH, i * LENGTH, block.array(), end - LENGTH, end)) {
                return false;
            }
        }
        return true;
    }
}
