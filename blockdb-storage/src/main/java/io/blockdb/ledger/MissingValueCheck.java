package io.blockdb.ledger;

import io.blockdb.base.CorruptionException;
import io.blockdb.io.SequenceSet;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Checks the values of blocks against their entries when some values were erased. A salted value that is missing or
 * half overwritten is not corruption if a later entry of {@code _erasures} erased it. A value without a salt can never
 * be missing.
 *
 * <p>It keeps three bits for each entry near an erased value. Threading: one thread.
 */
public final class MissingValueCheck {
    private static final String ERASURES = "_erasures";

    /** Sequence numbers of missing or damaged values. */
    private final SequenceSet absent = new SequenceSet();

    /** Those of them that are completely erased. */
    private final SequenceSet gone = new SequenceSet();

    /** Sequence numbers of the values that entries of {@code _erasures} erased. */
    private final SequenceSet erased = new SequenceSet();

    /** Creates an instance that has seen no block yet. */
    public MissingValueCheck() {}

    /**
     * Checks the values of a block, and records which values its entries erase.
     *
     * @throws CorruptionException if a value that cannot have been erased does not match its entry
     */
    public void block(LedgerBlock block) throws IOException {
        for (int i = 0; i < block.entryCount(); i++) {
            EntryLeaf leaf = block.leaf(i);
            if (leaf.kind() != EntryLeaf.KIND_PUT) {
                continue;
            }
            if (!isThere(block, i, leaf)) {
                absent.add(block.header().firstSequence() + i);
            } else if (leaf.table().toString().equals(ERASURES) && leaf.key().length == Long.BYTES) {
                long sequence = ByteBuffer.wrap(leaf.key()).getLong();
                if (sequence >= 0) {
                    erased.add(sequence);
                }
            }
        }
    }

    private boolean isThere(LedgerBlock block, int index, EntryLeaf leaf) throws CorruptionException {
        try {
            StoredValue value = block.value(index);
            if (!value.isErased() && leaf.digestMatches(value.salt(), value.value())) {
                return true;
            }
            if (value.isErased()) {
                gone.add(block.header().firstSequence() + index);
            }
        } catch (CorruptionException e) {
            if (leaf.saltLength() == 0) {
                throw e;
            }
        }
        if (leaf.saltLength() == 0) {
            throw block.wrongValue(index, leaf);
        }
        return false;
    }

    /** Whether no value was missing. */
    boolean none() {
        return absent.isEmpty();
    }

    /** Number of values that were missing. */
    long missing() {
        return absent.size();
    }

    /** Whether exactly the same values were missing in another instance. */
    boolean lacksSameValues(MissingValueCheck other) {
        return missing() == other.missing() && absent.stream().allMatch(other.absent::contains);
    }

    /** Whether a missing value is completely erased, and not only damaged. */
    boolean anyGone() {
        return !gone.isEmpty();
    }

    /** Adds the findings of another instance. */
    void add(MissingValueCheck other) {
        other.absent.stream().forEach(absent::add);
        other.gone.stream().forEach(gone::add);
        other.erased.stream().forEach(erased::add);
    }

    /** Whether an entry seen so far erased the value with this sequence number. */
    boolean isErased(long sequence) {
        return erased.contains(sequence);
    }

    /** Whether the entries seen so far erased all values that are missing in another instance. */
    boolean explains(MissingValueCheck other) {
        return other.absent.stream().allMatch(erased::contains);
    }

    /** Sequence numbers of missing values that no entry erased. */
    public SequenceSet unexplained() {
        SequenceSet unexplained = new SequenceSet();
        absent.stream().filter(each -> !erased.contains(each)).forEach(unexplained::add);
        return unexplained;
    }

    /** Number of values that entries erased, whether they are still on disk or not. */
    public long erased() {
        return erased.size();
    }

    /**
     * Number of erased values that are not known to be gone from the disk: they are still there, perhaps in part, or
     * were not checked.
     */
    long erasedNotGone() {
        return erased.stream().filter(each -> !gone.contains(each)).count();
    }
}
