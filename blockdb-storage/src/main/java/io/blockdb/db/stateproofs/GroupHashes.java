package io.blockdb.db.stateproofs;

import io.blockdb.base.Hash;
import io.blockdb.hashing.HashBatch;
import io.blockdb.proof.StateSearch.Leaf;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;

/**
 * Computes the Merkle roots of many {@link RecordGroup}s together, one tree level at a time, so that verification can
 * use SIMD hashing.
 */
final class GroupHashes {
    // The domain-separation prefixes of docs/internals/LEDGER.md. They must match those in StateTree.
    private static final byte RECORD = 2;
    private static final byte NODE = 3;

    private static final int LENGTH = Hash.LENGTH;

    /**
     * One hash slot per record. The tree is reduced in place, so the slot of a group's first record ends up holding the
     * group's root.
     */
    private final byte[] hashes;

    private final long sum;

    /**
     * Hashes the records and their groups.
     *
     * @param records sorted by position, and starting at a group boundary
     * @param vectorised whether {@link HashBatch#vectorised} may be used
     */
    GroupHashes(List<Leaf> records, boolean vectorised) {
        try (HashBatch batch = batch(records, vectorised)) {
            hashes = recordHashes(batch, records);
            sum = sumOfHashes(hashes);
            for (int half = 1; half < RecordGroup.SIZE; half *= 2) {
                joinSubtrees(batch, records, half);
            }
        }
    }

    private void joinSubtrees(HashBatch batch, List<Leaf> records, int half) {
        for (int right = half; right < records.size(); right += 2 * half) {
            int left = right - half;
            byte[] position = records.get(right).position();
            int separatorLength = Arrays.mismatch(records.get(right - 1).position(), position) + 1;
            batch.update(NODE)
                    .update(hashes, left * LENGTH, LENGTH)
                    .update(hashes, right * LENGTH, LENGTH)
                    .update(position, 0, separatorLength)
                    .digestTo(hashes, left * LENGTH);
        }
        batch.flush();
    }

    /** Returns the Merkle root of the group that begins at the record with this index. */
    byte[] root(int firstRecord) {
        return Arrays.copyOfRange(hashes, firstRecord * LENGTH, (firstRecord + 1) * LENGTH);
    }

    /**
     * Returns the records' checksum: the sum of the first 8 bytes of their hashes. It does not depend on their order,
     * so a merged run must have the sum of its inputs.
     */
    long sum() {
        return sum;
    }

    /** Returns the checksum that {@link #sum} describes, for any number of records in any order. */
    static long sumOf(List<Leaf> records, boolean vectorised) {
        long total = 0;
        for (int from = 0; from < records.size(); from += RunWriter.PENDING_MAX) {
            List<Leaf> part = records.subList(from, Math.min(records.size(), from + RunWriter.PENDING_MAX));
            try (HashBatch batch = batch(part, vectorised)) {
                total += sumOfHashes(recordHashes(batch, part));
            }
        }
        return total;
    }

    private static HashBatch batch(List<Leaf> records, boolean vectorised) {
        HashBatch batch = vectorised ? HashBatch.vectorised(records.size()) : null;
        return batch != null ? batch : HashBatch.jdk();
    }

    private static byte[] recordHashes(HashBatch batch, List<Leaf> records) {
        byte[] hashes = new byte[records.size() * LENGTH];
        for (int i = 0; i < records.size(); i++) {
            Leaf record = records.get(i);
            batch.update(RECORD)
                    .update(record.entryHash())
                    .update(record.position())
                    .digestTo(hashes, i * LENGTH);
        }
        batch.flush();
        return hashes;
    }

    private static long sumOfHashes(byte[] hashes) {
        ByteBuffer all = ByteBuffer.wrap(hashes);
        long total = 0;
        for (int at = 0; at < hashes.length; at += LENGTH) {
            total += all.getLong(at);
        }
        return total;
    }
}
