package io.blockdb.evidence;

import java.util.Locale;

/** What an auditor wants to know of an evidence file. */
public enum Claim {
    /** The ledger has these entries, with these values. */
    GENUINE("Genuine", Word.PROVED),
    /** The ledger has no other writes that belong to the answer. */
    COMPLETE("Complete", Word.PROVED),
    /** All changes have reached the ledger. No hash can show that. */
    RECORDED("Recorded", Word.SIGNED),
    /** This is the ledger that others have seen. */
    NOT_REWRITTEN("Not rewritten", Word.PROVED);

    private final String title;
    private final Word best;

    /** What a claim rests on, the weakest first. */
    public enum Word {
        /** Nothing. */
        OPEN,
        /** The signed word of the server, or of several members. */
        SIGNED,
        /** Hashes, and entries that every {@code verify} computes again. */
        PROVED;

        @Override
        public String toString() {
            return name().toLowerCase(Locale.ROOT);
        }
    }

    Claim(String title, Word best) {
        this.title = title;
        this.best = best;
    }

    /** Its name for people. */
    public String title() {
        return title;
    }

    /** The strongest word that evidence can give it. */
    public Word best() {
        return best;
    }
}
