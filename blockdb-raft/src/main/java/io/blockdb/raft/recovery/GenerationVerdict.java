package io.blockdb.raft.recovery;

/**
 * The outcome of a split brain for one generation against another generation of its ledger. A later constant rests on
 * better evidence, and overrides an earlier one. All members therefore converge on the same verdict, in whatever order
 * they receive reports.
 */
public enum GenerationVerdict {
    /** Nothing is decided yet, and this generation keeps serving. */
    OPEN,
    /** A comparison of the ledgers went against this generation, which pauses until they are compared again. */
    REPLACED,
    /** Both generations have client writes, so neither serves until the operator chooses. */
    DISPUTED,
    /** This generation continues, and the other one stops. */
    WON,
    /** The other generation continues, and this one stops permanently. */
    LOST,
    /** The operator has chosen this generation. */
    CHOSEN,
    /** The operator has chosen the other generation. If both were chosen, both stop. */
    REJECTED;

    /** Returns the verdict that this one implies for the other generation. */
    GenerationVerdict opposite() {
        return switch (this) {
            case OPEN, REPLACED -> OPEN;
            case DISPUTED -> DISPUTED;
            case WON -> LOST;
            case LOST, REJECTED -> WON;
            case CHOSEN -> REJECTED;
        };
    }

    /** Returns whether the members of a generation with this verdict may serve. */
    public boolean serves() {
        return this == OPEN || this == WON || this == CHOSEN;
    }

    /** Returns whether a comparison of the ledgers has yet to decide the outcome. */
    public boolean isPending() {
        return this == OPEN || this == REPLACED;
    }

    /** Returns whether the members of a generation with this verdict stop permanently. */
    public boolean isDefeat() {
        return this == LOST || this == REJECTED;
    }
}
