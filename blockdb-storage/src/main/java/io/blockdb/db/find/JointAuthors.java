package io.blockdb.db.find;

import io.blockdb.access.Principal;
import io.blockdb.base.Author;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a search must warn of a followed transaction with several users or references. Its entries have one
 * author, which a filter for one of those users or references does not match. The clients for JavaScript and Python
 * have the same rule.
 */
public final class JointAuthors {
    /** The end user that the command follow records for several. */
    public static final String SEVERAL_USERS = "several users";

    /** The reference begins with this if the application's message has won over another user of the setting. */
    private static final String OVERRULES = "overrules another user";

    /** Verifying clients know these warnings by their first words, so those must not change. */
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

    /** The follower puts this between references. */
    private static final String ALSO = "| also ";

    /** It stands for the references that did not fit. */
    private static final String OTHERS = ALSO + "others";

    private JointAuthors() {}

    /**
     * The warning for an entry that a filter does not match; null if the entry cannot be what was asked for.
     *
     * @param authors as in {@link Author#matches}; empty for all
     * @param words those that the reference must have; empty for any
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
        String ofUsers = author.endUser().equals(SEVERAL_USERS) ? USERS_WARNING : OVERRULED_WARNING;
        for (String text : authors) {
            Author asked = Author.parse(text);
            // A login name may have / and #. So /eve#EXT#@corp.example may be one name, without a reference.
            boolean mayBeName =
                    asked.hasEndUser() ? asked.reference().contains("#") : !text.isEmpty() && !Principal.isId(text);
            if (mayBeName && isOfSeveral(author)) {
                return ofUsers;
            }
            if (asked.hasEndUser() && mayInclude(author, asked)) {
                return asked.endUser().equals(author.endUser()) ? REFERENCES_WARNING : ofUsers;
            }
        }
        return null;
    }

    private static boolean isOfSeveral(Author author) {
        return author.endUser().equals(SEVERAL_USERS) || author.reference().startsWith(OVERRULES);
    }

    private static boolean mayInclude(Author author, Author asked) {
        return (isOfSeveral(author) || asked.endUser().equals(author.endUser()))
                && (asked.principal().isEmpty() || asked.principal().equals(author.principal()))
                && (asked.reference().isEmpty()
                        || author.reference().contains(OTHERS)
                        || (ALSO + author.reference() + " | ").contains(ALSO + asked.reference() + " | "));
    }
}
