package io.blockdb.evidence;

import io.blockdb.evidence.Claim.Word;
import java.util.Locale;

/**
 * The reasons for which a verdict rates a claim as proved, signed or open, each with the format string of its
 * explanation. docs/internals/verdict.md specifies this list, which every checker shares.
 */
public enum Reason {
    RECEIPTS(Word.PROVED, "%s"),
    WRITES(Word.PROVED, "every %swrite up to block %s"),
    CORRECTIONS(Word.PROVED, "every %swrite to an existing record up to block %s"),
    ERASURES(Word.PROVED, "erasures %sare signed"),
    CHECKPOINT(Word.PROVED, "your checkpoint or witness covers block %s%s"),
    COUNTED(Word.SIGNED, "the file has %s of the period's %s, as counted by %s"),
    SEALED(Word.SIGNED, "the server has chosen the records"),
    UNBROKEN(Word.SIGNED, "%swithout a break until %s"),
    FILTERED(Word.SIGNED, "for a proof, ask for all changes of a period, without a filter"),
    NO_TOTALS(Word.SIGNED, "for a proof, ask an admin for a new file of a proved table"),
    RETIRED(Word.SIGNED, "key %s has been retired since"),
    WITHHELD(Word.OPEN, "%s withheld without an erasure: ask for a file from somebody who may read the table"),
    UNLINKED(
            Word.OPEN,
            "a retired key has signed: ask the owner for the consistency proof from this file to the key list"),
    STOLEN(Word.OPEN, "key %s is stolen, so its word counts for nothing: ask for a new file"),
    EARLY(
            Word.OPEN,
            "the file's ledger ends at %s, before the period does: ask an admin for a new file from the live database"),
    BREAK(Word.OPEN, "%schanges may be missing %s: ask the owner for other records of that time"),
    OLD_FORMAT(
            Word.OPEN,
            "this format does not tell of breaks: ask for a new file, or run 'verify --evidence' on a copy of the database"),
    LATE_ROOT(Word.OPEN, "no checkpoint can vouch for this file's proofs: ask for a new file"),
    NO_CHECKPOINT(
            Word.OPEN,
            "give a checkpoint of block %s or later, from an anchor or the live database: the file may come from an altered copy");

    private final Word word;
    private final String text;

    Reason(Word word, String text) {
        this.word = word;
        this.text = text;
    }

    /** Returns the strongest rating that a claim with this reason can have. */
    Word word() {
        return word;
    }

    String text(Object... details) {
        return String.format(Locale.ROOT, text, details);
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
