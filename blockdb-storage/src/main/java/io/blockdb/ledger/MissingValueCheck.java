package io.blockdb.ledger;

import io.blockdb.base.CorruptionException;
import io.blockdb.io.SequenceSet;
import io.blockdb.proof.EntryLeaf;
import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Verifies blocks' values against their digests, and matches missing values with erasures. A salted value that is
 * missing or partly overwritten is not corruption if a later entry of {@code _erasures} erased it. A missing unsalted
 * value is always corruption.
 *
 * <p>The state is three sparse bitmaps of sequence numbers, so only the ranges that contain missing or erased values
 * take memory.
 *
 * <p>Threading: not thread-safe.
 */
public final class MissingValueCheck {
    private static final String ERASURES = "_erasures";

    /** The sequence numbers of salted values that are erased on disk, partly overwritten or corrupt. */
    private final SequenceSet absent = new SequenceSet();

    /** The sequence numbers in {@link #absent} whose values are completely overwritten and marked as erased. */
    private final SequenceSet overwritten = new SequenceSet();

    /** Sequence numbers of the values that entries of {@code _erasures} erased. */
    private final SequenceSet erased = new SequenceSet();

    /** Creates a check to which no block has been added yet. */
    public MissingValueCheck() {}

    /**
     * Verifies a block's values. Records which salted values are missing, and which values the block's
     * {@code _erasures} entries erase.
     *
     * @throws CorruptionException if an unsalted value does not match its digest
     */
    public void block(LedgerBlock block) throws IOException {
        for (int i = 0; i < block.entryCount(); i++) {
            EntryLeaf leaf = block.leaf(i);
            if (leaf.kind() != EntryLeaf.KIND_PUT) {
                continue;
            }
            if (!checkPresent(block, i, leaf)) {
                absent.add(block.header().firstSequence() + i);
            } else if (leaf.table().toString().equals(ERASURES) && leaf.key().length == Long.BYTES) {
                long sequence = ByteBuffer.wrap(leaf.key()).getLong();
                if (sequence >= 0) {
                    erased.add(sequence);
                }
            }
        }
    }

    private boolean checkPresent(LedgerBlock block, int index, EntryLeaf leaf) throws CorruptionException {
        try {
            StoredValue value = block.value(index);
            if (!value.isErased() && leaf.digestMatches(value.salt(), value.value())) {
                return true;
            }
            if (value.isErased()) {
                overwritten.add(block.header().firstSequence() + index);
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

    /** Returns true if no value was missing in the blocks checked so far. */
    boolean none() {
        return absent.isEmpty();
    }

    /** Returns the number of missing values in the blocks checked so far. */
    long missing() {
        return absent.size();
    }

    /** Returns whether this check and {@code other} found exactly the same values missing. */
    boolean lacksSameValues(MissingValueCheck other) {
        return missing() == other.missing() && absent.stream().allMatch(other.absent::contains);
    }

    /** Returns whether any missing value is completely erased on disk, as opposed to corrupt or partly overwritten. */
    boolean anyGone() {
        return !overwritten.isEmpty();
    }

    /** Merges the missing values and erasures that {@code other} has found into this check. */
    void add(MissingValueCheck other) {
        other.absent.stream().forEach(absent::add);
        other.overwritten.stream().forEach(overwritten::add);
        other.erased.stream().forEach(erased::add);
    }

    /**
     * Returns whether an {@code _erasures} entry in the blocks checked so far erases the value with this sequence
     * number.
     */
    boolean isErased(long sequence) {
        return erased.contains(sequence);
    }

    /** Returns whether the erasures that this check has found cover all values that {@code other} found missing. */
    boolean explains(MissingValueCheck other) {
        return other.absent.stream().allMatch(erased::contains);
    }

    /** Returns the sequence numbers of the missing values that no entry in the checked blocks erases. */
    public SequenceSet unexplained() {
        SequenceSet unexplained = new SequenceSet();
        absent.stream().filter(each -> !erased.contains(each)).forEach(unexplained::add);
        return unexplained;
    }

    /**
     * Returns the number of values that the checked blocks' {@code _erasures} entries erase, whether or not they are
     * still on disk.
     */
    public long erased() {
        return erased.size();
    }

    /**
     * Returns the number of erased values that are not known to be overwritten. Such a value is still wholly or partly
     * on disk, or is in a block that was not checked.
     */
    long erasedNotGone() {
        return erased.stream().filter(each -> !overwritten.contains(each)).count();
    }
}
