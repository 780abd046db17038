package io.blockdb.db.backup;

import io.blockdb.db.backup.BucketFormat.Values;
import io.blockdb.db.format.SystemTables;
import io.blockdb.io.SequenceSet;
import io.blockdb.ledger.LedgerBlock;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Matches the erasure entries in one ledger's backup with the values that the backup lacks.
 *
 * @param unexplained the sequences of missing values for which no erasure entry has been seen yet
 * @param kept the sequences of erased values that the backup may still contain
 */
public record BucketErasures(SequenceSet unexplained, SequenceSet kept) {
    public BucketErasures() {
        this(new SequenceSet(), new SequenceSet());
    }

    /** Returns the sequence of the entry whose value {@code leaf} erases, or -1 if it is not an erasure entry. */
    public static long erasedBy(EntryLeaf leaf) {
        return leaf.isOf(SystemTables.ERASURES) && leaf.keyLength() == Long.BYTES
                ? ByteBuffer.wrap(leaf.key()).getLong()
                : -1;
    }

    /**
     * Processes the ledger's next blocks.
     *
     * @param values the erasable values that the backup has for these blocks; null to treat all as present
     * @return the number of erasure entries in the blocks
     */
    public long add(List<LedgerBlock> blocks, @Nullable Values values) throws IOException {
        long erasures = 0;
        for (LedgerBlock block : blocks) {
            for (int i = 0; i < block.entryCount(); i++) {
                long sequence = block.header().firstSequence() + i;
                if (values != null
                        && block.saltLength(i) > 0
                        && !values.present().containsKey(sequence)) {
                    unexplained.add(sequence);
                }
                long erased = erasedBy(block.leaf(i));
                if (erased >= 0) {
                    erasures++;
                    if (!unexplained.remove(erased)) {
                        kept.add(erased);
                    }
                }
            }
        }
        return erasures;
    }
}
