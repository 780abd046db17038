package io.blockdb.raft.recovery;

/**
 * How a generation stands against another one of its ledger. A later constant rests on better evidence and replaces an
 * earlier one. So all members reach the same verdict, in whatever order they hear of each other.
 */
public enum GenerationVerdict {
    /** Nothing speaks against this generation so far. */
    OPEN,
    /** The ledgers speak against this generation. It pauses until they are compared again. */
    REPLACED,
    /** Both have taken writes, and the operator must choose. */
    DISPUTED,
    /** This generation goes on. */
    WON,
    /** The other one goes on. */
    LOST,
    /** The operator has chosen this generation. */
    CHOSEN,
    /** The operator has chosen the other one. If both were chosen, both stop. */
    REJECTED;

    /** What follows for the other generation. */
    GenerationVerdict opposite() {
        return switch (this) {
            case OPEN, REPLACED -> OPEN;
            case DISPUTED -> DISPUTED;
            case WON -> LOST;
            case LOST, REJECTED -> WON;
            case CHOSEN -> REJECTED;
        };
    }

    /** Whether the members may serve. */
    public boolean serves() {
        return this == OPEN || this == WON || this == CHOSEN;
    }

    /** Whether the ledgers have yet to decide. */
    public boolean isPending() {
        return this == OPEN || this == REPLACED;
    }

    /** Whether the members stop for good. */
    public boolean isDefeat() {
        return this == LOST || this == REJECTED;
    }
}
