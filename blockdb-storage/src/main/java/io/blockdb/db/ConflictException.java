package io.blockdb.db;

import io.blockdb.base.KeyText;
import java.util.List;

/**
 * A condition of a batch does not hold, usually because somebody else has changed the key. Nothing was written. Read
 * the key again before you repeat the write.
 */
public final class ConflictException extends RefusedException {
    private static final long serialVersionUID = 1L;

    private final transient Condition condition;
    private final byte[] key;
    private final long sequence;

    /**
     * Creates the refusal.
     *
     * @param condition the condition that does not hold
     * @param key the key that somebody else has changed
     * @param sequence the sequence of the key's newest revision, or -1 if the key is absent
     */
    public ConflictException(Condition condition, byte[] key, long sequence) {
        super(Reason.CONDITION_FAILED, List.of(), message(condition, key, sequence));
        this.condition = condition;
        this.key = key;
        this.sequence = sequence;
    }

    /** The condition that does not hold. If there are several, the first. */
    public Condition condition() {
        return condition;
    }

    /** The key that somebody else has changed. It belongs to the condition's table. Not a copy. */
    public byte[] key() {
        return key;
    }

    /** The sequence of the key's newest revision, or that of its erasure if it was erased; -1 if the key is absent. */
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
