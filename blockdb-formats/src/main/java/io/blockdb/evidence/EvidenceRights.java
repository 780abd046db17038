package io.blockdb.evidence;

import io.blockdb.base.Author;

/**
 * The permissions of whoever requests an evidence file, which limit what the file may disclose.
 *
 * @param values whether the requester may see the table's values
 * @param audits whether the requester may see the names of all authors, and the reasons for erasures
 * @param principal the requester's principal id, or empty. Requesters may always see their own name
 */
public record EvidenceRights(boolean values, boolean audits, String principal) {
    /** Unrestricted permissions, for a user with direct access to the data directory. */
    public static final EvidenceRights EVERYTHING = new EvidenceRights(true, true, "");

    /** Returns whether the requester may see the name of the principal in an entry's author. */
    boolean mayName(String author) {
        return audits || Author.parse(author).principal().equals(principal);
    }
}
