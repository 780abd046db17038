package io.blockdb.db;

import io.blockdb.base.KeyText;
import java.util.List;

/**
 * Thrown if a condition of a batch or transaction does not hold, usually because another writer has changed a key since
 * it was read. Nothing was written. Read the key again before you retry the write.
 */
public final class ConflictException extends RefusedException {
    private static final long serialVersionUID = 1L;

    private final transient Condition condition;
    private final byte[] key;
    private final long sequence;

    /**
     * Creates the exception for a failed condition.
     *
     * @param condition the condition that does not hold
     * @param key the key that has changed
     * @param sequence the sequence of the key's newest revision or of its erasure; -1 if the key is absent
     */
    public ConflictException(Condition condition, byte[] key, long sequence) {
        super(Reason.CONDITION_FAILED, List.of(), message(condition, key, sequence));
        this.condition = condition;
        this.key = key;
        this.sequence = sequence;
    }

    /** Returns the condition that does not hold. If several fail, this is the first. */
    public Condition condition() {
        return condition;
    }

    /** Returns the key that has changed, which belongs to the condition's table. The array is not copied. */
    public byte[] key() {
        return key;
    }

    /**
     * Returns the sequence of the key's newest revision, or the erasure's sequence if that revision was erased. Returns
     * -1 if the key is absent.
     */
    public long sequence() {
        return sequence;
    }

    private static String message(Condition condition, byte[] key, long sequence) {
        String where = "key " + KeyText.of(key) + " of table '" + condition.table() + "' ";
        String found = sequence < 0 ? "is absent" : "is at sequence " + sequence;
        String problem;
        if (condition instanceof Condition.Unchanged unchanged) {
            problem = found + ", expected sequence " + unchanged.sequence();
        } else if (condition instanceof Condition.RangeUnchanged) {
            problem = found + " and has changed since its range was read";
        } else {
            problem = "exists, at sequence " + sequence;
        }
        return where + problem + "; nothing was written";
    }
}
