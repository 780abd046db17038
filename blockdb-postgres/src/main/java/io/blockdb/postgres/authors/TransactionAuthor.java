package io.blockdb.postgres.authors;

import io.blockdb.base.Author;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The author that all messages of a transaction give together. Its memory does not grow with their number.
 *
 * <p>Threading: one thread at a time.
 */
public final class TransactionAuthor {

    /** Searches warn of this end user: {@code JointAuthors} knows the text. */
    private static final String SEVERAL_USERS = "several users";

    /** Joins references. {@code JointAuthors} knows this text too. */
    private static final String ALSO = " | also ";

    /** More than an author has room for. */
    private static final int REFERENCES_MAX = 16;

    private final Pattern marks;
    private final List<String> references = new ArrayList<>();
    private String first = "";
    private boolean several;
    private boolean named;
    private boolean changed;
    private boolean changedBeforeFirstName;
    private boolean changedAfterLastName;

    /** @param marks finds a reference that could pass for a mark of the follower */
    public TransactionAuthor(Pattern marks) {
        this.marks = marks;
    }

    /** Takes the next message. An empty user shows where the application puts its names, but is not another user. */
    public void add(Claim claim) {
        String user = claim.user();
        if (user != null) {
            first = first.isEmpty() ? user : first;
            several |= !user.isEmpty() && !first.equals(user);
            named = true;
            changedAfterLastName = false;
        }
        String reference = claim.reference();
        if (!reference.isEmpty()
                && references.size() < REFERENCES_MAX
                && !references.contains(reference)
                && !marks.matcher(reference).find()
                && ifValid("anybody", reference).hasEndUser()) {
            references.add(reference);
        }
    }

    /** Takes note of a change between the messages. */
    public void addChange() {
        changed = true;
        changedBeforeFirstName |= !named;
        changedAfterLastName = true;
    }

    public boolean hasChanges() {
        return changed;
    }

    boolean hasSeveralUsers() {
        return several;
    }

    /** Whether the application seems to name each user after that user's changes. */
    boolean mayNameUsersLate() {
        return changedBeforeFirstName && !changedAfterLastName;
    }

    /**
     * What cannot be part of an author is only in the record. If not all fits, the mark stays and references go.
     *
     * @param mark empty for none
     */
    public Author withMark(String mark) {
        if (!several && (first.isEmpty() || first.equals(SEVERAL_USERS))) {
            return Author.NONE;
        }
        String user = several ? SEVERAL_USERS : first;
        String end = mark.isEmpty() ? "" : " | " + mark;
        for (int count = references.size(); count > 0; count--) {
            String rest = count < references.size() ? ALSO + "others" : "";
            Author author = ifValid(user, String.join(ALSO, references.subList(0, count)) + rest + end);
            if (author.hasEndUser()) {
                return author;
            }
        }
        String rest = (references.size() > 1 ? ALSO + "others" : "") + end;
        return ifValid(user, rest.isEmpty() ? null : rest.strip());
    }

    private static Author ifValid(String user, @Nullable String reference) {
        try {
            return Author.onBehalfOf(user, reference);
        } catch (IllegalArgumentException invalid) {
            return Author.NONE;
        }
    }
}
