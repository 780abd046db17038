package io.blockdb.evidence;

import io.blockdb.base.Author;

/**
 * What the person who asks for an evidence file may see.
 *
 * @param values the values of the table
 * @param audits the names of all authors, and why a value was erased
 * @param principal the person's id, or empty. Everybody may see their own name
 */
public record EvidenceRights(boolean values, boolean audits, String principal) {
    /** The rights of somebody who has the directory. */
    public static final EvidenceRights EVERYTHING = new EvidenceRights(true, true, "");

    /** Whether the person may see the name of an author's principal. */
    boolean mayName(String author) {
        return audits || Author.parse(author).principal().equals(principal);
    }
}
