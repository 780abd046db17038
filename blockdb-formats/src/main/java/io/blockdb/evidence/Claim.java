package io.blockdb.evidence;

import java.util.Locale;

/** The four claims about an evidence file that a {@link Verdict} rates as proved, signed or open. */
public enum Claim {
    /** The ledger contains the file's entries, with the values shown. */
    GENUINE("Genuine", Word.PROVED),
    /** The ledger has no other writes that belong to the result. */
    COMPLETE("Complete", Word.PROVED),
    /**
     * All changes at the source have reached the ledger, without a recording gap. No hash can prove that, so it is at
     * best signed.
     */
    RECORDED("Recorded", Word.SIGNED),
    /** The file comes from the same history that the reader or a witness has seen, and not from a fork. */
    NOT_REWRITTEN("Not rewritten", Word.PROVED);

    private final String title;
    private final Word best;

    /** The strength of the evidence for a claim, weakest first. Verdicts print it as one word. */
    public enum Word {
        /** The claim is not established. */
        OPEN,
        /** The claim is asserted under the signature of the server, or of several members. */
        SIGNED,
        /** The claim follows from hashes, and from ledger entries that every {@code verify} recomputes. */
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

    /** Returns the claim's display name. */
    public String title() {
        return title;
    }

    /** Returns the strongest rating that any evidence can give this claim. */
    public Word best() {
        return best;
    }
}
