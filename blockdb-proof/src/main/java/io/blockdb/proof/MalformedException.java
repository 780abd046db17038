package io.blockdb.proof;

/**
 * Bytes or text violate a rule of LEDGER.md. The message names the rule but no location. Callers that read a file know
 * the location, and report it with a {@link io.blockdb.base.CorruptionException}.
 */
public final class MalformedException extends Exception {
    private static final long serialVersionUID = 1L;

    private final String reason;
    private final boolean tooNew;

    /** @param reason the violated rule, and what was found instead */
    public MalformedException(String reason) {
        this(reason, false);
    }

    private MalformedException(String reason, boolean tooNew) {
        super(reason);
        this.reason = reason;
        this.tooNew = tooNew;
    }

    /** Reports a version that is newer than this program knows. The bytes are not necessarily damaged. */
    static MalformedException tooNew(String what, int found, int newest) {
        return new MalformedException(
                what + " " + found + " is too new: this version of BlockDB knows " + what + " " + newest
                        + ", use a newer one",
                true);
    }

    /** The violated rule, and what was found instead. */
    @Override
    public String getMessage() {
        return reason;
    }

    /** Whether the bytes have a newer version than this program knows, so that they may be valid. */
    public boolean isTooNew() {
        return tooNew;
    }
}
