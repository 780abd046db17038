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
 * Matches the erasures in the backup of one ledger with the values that it lacks.
 *
 * @param unexplained sequences of missing values that no entry has erased so far
 * @param kept sequences of erased values that were not missing
 */
public record BucketErasures(SequenceSet unexplained, SequenceSet kept) {
    public BucketErasures() {
        this(new SequenceSet(), new SequenceSet());
    }

    /** The sequence of the value that an entry erases, or -1. */
    public static long erasedBy(EntryLeaf leaf) {
        return leaf.isOf(SystemTables.ERASURES) && leaf.keyLength() == Long.BYTES
                ? ByteBuffer.wrap(leaf.key()).getLong()
                : -1;
    }

    /**
     * Takes the next blocks.
     *
     * @param values those that the backup has of them; null to count none as missing
     * @return the number of erasures in the blocks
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
