package io.blockdb.db.find;

import io.blockdb.access.Principal;
import io.blockdb.base.Author;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a filter by author or reference needs a warning. A captured PostgreSQL transaction may have several end
 * users or references, but its entries record one combined author. A filter for a single user or reference does not
 * match that author, and so misses those entries. The JavaScript and Python clients implement the same rule.
 */
public final class JointAuthors {
    /** The end user that the PostgreSQL connector records for a transaction with more than one. */
    public static final String SEVERAL_USERS = "several users";

    /**
     * The prefix of a captured transaction's reference if two different end users were named: one in a message from the
     * application, and one in the setting {@code blockdb.user}. The message takes precedence.
     */
    private static final String OVERRULES = "overrules another user";

    /**
     * The prefix of all warnings of this class. Verifying clients recognise the warnings by it, so it must not change.
     */
    public static final String WARNING_START = "The filter leaves out entries ";

    private static final String USERS_WARNING = WARNING_START
            + "by 'several users', which may include this user's changes. Ask without the author, or with"
            + " --author 'several users'. A 'log' of all tables also shows each transaction's xid, and"
            + " 'follow --show XID' prints each row's users.";
    private static final String OVERRULED_WARNING = WARNING_START
            + "whose author overrules another user, who may be this one. Ask without the author."
            + " \"log --reference 'overrules another user'\" lists them with each transaction's xid, and"
            + " 'follow --show XID' prints the overruled users.";
    private static final String REFERENCES_WARNING = WARNING_START
            + "with several references, which may include this one. Search without the reference."
            + " 'follow --show XID' prints all references of a transaction.";

    /** The separator with which the PostgreSQL connector joins the references of one transaction. */
    private static final String ALSO = "| also ";

    /** The placeholder at the end of a joined reference for the references that did not fit. */
    private static final String OTHERS = ALSO + "others";

    private JointAuthors() {}

    /**
     * Returns the warning for an entry that an author or reference filter has excluded, or null if the entry cannot be
     * one that the user was looking for.
     *
     * @param recorded the entry's recorded author
     * @param authors the filter's authors, in the syntax of {@link Author#matches}; empty for any
     * @param words the words that the filter requires in the reference; empty for any
     */
    public static @Nullable String warning(String recorded, List<String> authors, String words) {
        if (!recorded.contains(SEVERAL_USERS) && !recorded.contains(ALSO) && !recorded.contains(OVERRULES)) {
            return null;
        }
        Author author = Author.parse(recorded);
        if (!words.isEmpty()
                && !author.reference().contains(OTHERS)
                && !TextSearch.hasWords(author.reference(), words)) {
            return null;
        }
        if (authors.isEmpty() || authors.stream().anyMatch(author::matches)) {
            return REFERENCES_WARNING;
        }
        String usersWarning = author.endUser().equals(SEVERAL_USERS) ? USERS_WARNING : OVERRULED_WARNING;
        for (String text : authors) {
            Author requested = Author.parse(text);
            // A login name may contain / and #, so /eve#EXT#@corp.example may be a single name without a reference.
            boolean mayBeName = requested.hasEndUser()
                    ? requested.reference().contains("#")
                    : !text.isEmpty() && !Principal.isId(text);
            if (mayBeName && isOfSeveral(author)) {
                return usersWarning;
            }
            if (requested.hasEndUser() && mayInclude(author, requested)) {
                return requested.endUser().equals(author.endUser()) ? REFERENCES_WARNING : usersWarning;
            }
        }
        return null;
    }

    private static boolean isOfSeveral(Author author) {
        return author.endUser().equals(SEVERAL_USERS) || author.reference().startsWith(OVERRULES);
    }

    private static boolean mayInclude(Author author, Author requested) {
        return (isOfSeveral(author) || requested.endUser().equals(author.endUser()))
                && (requested.principal().isEmpty() || requested.principal().equals(author.principal()))
                && (requested.reference().isEmpty()
                        || author.reference().contains(OTHERS)
                        || (ALSO + author.reference() + " | ").contains(ALSO + requested.reference() + " | "));
    }
}
