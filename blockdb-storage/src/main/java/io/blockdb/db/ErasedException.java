package io.blockdb.db;

/**
 * Thrown on reading a value that was erased. To detect an erasure without an exception, use {@link BlockDb#find} and
 * check {@link Revision#state}.
 */
public final class ErasedException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    private final long erasureSequence;

    /**
     * Creates the exception.
     *
     * @param erasureSequence the sequence of the entry in {@code _erasures} that erased the value
     */
    public ErasedException(long erasureSequence) {
        super("Value erased (see _erasures, sequence " + erasureSequence + ")");
        this.erasureSequence = erasureSequence;
    }

    /** Returns the sequence of the entry in {@code _erasures} that erased the value. */
    public long erasureSequence() {
        return erasureSequence;
    }
}
