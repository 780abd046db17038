package io.blockdb.postgres.authors;

import io.blockdb.base.Author;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Derives the author of a source transaction from all its logical decoding messages, in bounded memory.
 *
 * <p>Users named by the application's own messages take precedence. Users named by the author trigger count only if the
 * application names nobody, and only if they changed a row. A change that no trigger message covers counts as the
 * change of an additional user.
 *
 * <p>Threading: not thread-safe.
 */
public final class TransactionAuthor {

    /**
     * The end user of a transaction that has more than one user. {@code JointAuthors} matches this string to warn in
     * searches by author.
     */
    private static final String SEVERAL_USERS = "several users";

    /** The end user of entries that the connector writes by itself, rather than for a source transaction. */
    private static final String FOLLOWER = "the follower";

    /** The separator between an author's references. {@code JointAuthors} also matches this string. */
    private static final String ALSO = " | also ";

    /**
     * The first reference of an author whose end user is a database login. Applications cannot use it as a reference.
     */
    private static final String LOGIN = "database login";

    /**
     * The first reference of an author if an application message overrode a different user in {@code blockdb.user}.
     * {@code JointAuthors} also matches this string.
     */
    private static final String OVERRULES = "overrules another user";

    /** The maximum number of references collected, which is more than fit into an author. */
    private static final int REFERENCES_MAX = 16;

    private final Pattern marks;
    private final List<String> references = new ArrayList<>();
    private final Users ofApplication = new Users();
    private final Users ofTrigger = new Users();
    private final Users ofSetting = new Users();
    private String login = "";
    private boolean changedWithoutTrigger;
    private boolean named;
    private boolean changed;
    private boolean changedBeforeFirstName;
    private boolean changedAfterLastName;

    private static final class Users {
        Claim.Identity first = Claim.Identity.UNKNOWN;
        boolean several;

        void add(Claim.Identity user) {
            if (isEmpty()) {
                first = user;
            } else if (!user.equals(Claim.Identity.UNKNOWN)) {
                several |= !first.equals(user);
            }
        }

        boolean isEmpty() {
            return first.equals(Claim.Identity.UNKNOWN);
        }

        boolean hasOtherThan(Claim.Identity user) {
            return several || (!isEmpty() && !first.equals(user));
        }

        boolean giveAuthor() {
            return several || (!isEmpty() && first.kind() != Claim.Kind.UNREADABLE);
        }
    }

    /**
     * Creates the author of a transaction whose messages have yet to be added.
     *
     * @param marks matches references that could be mistaken for the connector's attribution marks. These are left out
     *     of the author
     */
    public TransactionAuthor(Pattern marks) {
        this.marks = marks;
    }

    /**
     * Adds the transaction's next message. A message with an empty user does not count as another user, but still shows
     * whether the application names users before or after their changes.
     */
    public void add(Claim claim) {
        if (claim.fromTrigger()) {
            // A second login may come from a forged message. Count the transaction as having several users, so that a
            // forged login cannot become the author.
            ofTrigger.several |= !login.isEmpty() && !login.equals(claim.login());
            login = claim.login();
        } else if (claim.user() != null) {
            ofApplication.add(claim.identity());
            named = true;
            changedAfterLastName = false;
        }
        String reference = claim.reference();
        if (!reference.isEmpty()
                && references.size() < REFERENCES_MAX
                && !references.contains(reference)
                && !marks.matcher(reference).find()
                && !(reference + " |").startsWith(LOGIN + " |")
                && !reference.startsWith(OVERRULES)
                && ifValid("anybody", reference).hasEndUser()) {
            references.add(reference);
        }
    }

    /** Notes that a row change comes next, to track whether users are named before or after their changes. */
    public void addChange() {
        changed = true;
        changedBeforeFirstName |= !named;
        changedAfterLastName = true;
    }

    /**
     * Counts the user to whom the trigger attributes one change of a captured table.
     *
     * @param claim the trigger message that covers the change, or null if there is none
     */
    public void addUserOfChange(@Nullable Claim claim) {
        if (claim == null) {
            changedWithoutTrigger = true;
        } else {
            ofTrigger.add(claim.identity());
            if (claim.kind() == Claim.Kind.USER) {
                ofSetting.add(claim.identity());
            }
        }
        ofTrigger.several |= changedWithoutTrigger && !ofTrigger.isEmpty();
    }

    boolean hasUnknownUser() {
        return comesFromTrigger() && changedWithoutTrigger;
    }

    public boolean hasChanges() {
        return changed;
    }

    boolean comesFromTrigger() {
        return !ofApplication.giveAuthor();
    }

    /**
     * Returns whether a trigger message reports a {@code blockdb.user} that differs from the first user named by the
     * application's messages.
     */
    boolean overrules(Claim claim) {
        return claim.kind() == Claim.Kind.USER && !claim.identity().equals(ofApplication.first);
    }

    private Users users() {
        return comesFromTrigger() ? ofTrigger : ofApplication;
    }

    boolean hasSeveralUsers() {
        return users().several;
    }

    /**
     * Returns whether the application seems to name each user after that user's changes: a change precedes the first
     * message that names a user, and no change follows the last such message.
     */
    boolean mayNameUsersLate() {
        return !comesFromTrigger() && changedBeforeFirstName && !changedAfterLastName;
    }

    /**
     * Builds the author, with an attribution mark at the end of its reference. If the author would be too long,
     * references are dropped, never the mark. Whatever is dropped remains in the transaction record. Returns
     * {@link Author#NONE} if no user is known.
     *
     * @param mark the mark's text, or empty for none
     */
    public Author withMark(String mark) {
        Users users = users();
        if (!users.giveAuthor()) {
            return Author.NONE;
        }
        String user = users.several ? SEVERAL_USERS : endUserOf(users.first.name());
        List<String> all = new ArrayList<>(references);
        if (!users.several && users.first.kind() == Claim.Kind.LOGIN) {
            all.add(0, LOGIN);
        } else if (!users.several && ofSetting.hasOtherThan(users.first)) {
            all.add(0, OVERRULES);
        }
        String end = mark.isEmpty() ? "" : " | " + mark;
        for (int count = all.size(); count > 0; count--) {
            String rest = count < all.size() ? ALSO + "others" : "";
            Author author = ifValid(user, String.join(ALSO, all.subList(0, count)) + rest + end);
            if (author.hasEndUser()) {
                return author;
            }
        }
        String rest = (all.size() > 1 ? ALSO + "others" : "") + end;
        return ifValid(user, rest.isEmpty() ? null : rest.strip());
    }

    /**
     * Returns the author of rows that the connector writes by itself, without having seen them change.
     *
     * @param occasion why the rows are written, such as "initial load". It becomes the author's reference, which every
     *     listing and receipt shows
     */
    public static Author ofFollower(String occasion) {
        return Author.onBehalfOf(FOLLOWER, occasion);
    }

    /**
     * Converts a user name to an end user, escaping the connector's own name so that no user can impersonate the
     * connector. The escaped form cannot collide with another name, because percent signs in names are escaped too.
     */
    private static String endUserOf(String name) {
        return name.equals(FOLLOWER) ? name.replace(" ", "%20") : Author.endUserOf(name);
    }

    private static Author ifValid(String user, @Nullable String reference) {
        try {
            return Author.onBehalfOf(user, reference);
        } catch (IllegalArgumentException invalid) {
            return Author.NONE;
        }
    }
}
