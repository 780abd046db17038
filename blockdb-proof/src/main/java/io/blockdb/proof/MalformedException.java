package io.blockdb.proof;

/**
 * Thrown when bytes or text violate a format rule of LEDGER.md. The message names the rule, but no file or offset. A
 * caller that reads a file reports the location with a {@link io.blockdb.base.CorruptionException}.
 */
public final class MalformedException extends Exception {
    private static final long serialVersionUID = 1L;

    private final String reason;
    private final boolean tooNew;

    /**
     * Creates an exception for malformed data.
     *
     * @param reason the violated rule, and what was found instead
     */
    public MalformedException(String reason) {
        this(reason, false);
    }

    private MalformedException(String reason, boolean tooNew) {
        super(reason);
        this.reason = reason;
        this.tooNew = tooNew;
    }

    /**
     * Creates the exception for a format version that is newer than this release supports. The data is not necessarily
     * corrupt.
     */
    static MalformedException tooNew(String what, int found, int newest) {
        return new MalformedException(
                what + " " + found + " is too new: this version of BlockDB knows " + what + " " + newest
                        + ", use a newer one",
                true);
    }

    /** Returns the violated rule, and what was found instead. Never null. */
    @Override
    public String getMessage() {
        return reason;
    }

    /** Returns whether the data has a newer format version than this release supports, and so may well be valid. */
    public boolean isTooNew() {
        return tooNew;
    }
}
