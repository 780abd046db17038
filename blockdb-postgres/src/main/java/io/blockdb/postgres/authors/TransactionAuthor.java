package io.blockdb.postgres.authors;

import io.blockdb.base.Author;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The author that all messages of a transaction give together. Its memory does not grow with their number.
 *
 * <p>The users of the application's own messages win. Those of the trigger count only if the application names nobody,
 * and only if they have changed a row. A change for which the trigger has named nobody counts as that of a further
 * user.
 *
 * <p>Threading: one thread at a time.
 */
public final class TransactionAuthor {

    /** Searches warn of this end user: {@code JointAuthors} knows the text. */
    private static final String SEVERAL_USERS = "several users";

    /** The end user of the entries that no transaction has made. */
    private static final String FOLLOWER = "the follower";

    /** Joins references. {@code JointAuthors} knows this text too. */
    private static final String ALSO = " | also ";

    /** The first reference of an end user that is a database login. No application can give it. */
    private static final String LOGIN = "database login";

    /**
     * The first reference if a message has won over another user of the setting. {@code JointAuthors} knows this text
     * too.
     */
    private static final String OVERRULES = "overrules another user";

    /** More than an author has room for. */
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

    /** @param marks finds a reference that could pass for a mark of the follower */
    public TransactionAuthor(Pattern marks) {
        this.marks = marks;
    }

    /** Takes the next message. An empty user shows where the application puts its names, but is not another user. */
    public void add(Claim claim) {
        if (claim.fromTrigger()) {
            // A second login may be that of a false message, which must not get the changes.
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

    /** Takes note of a change between the messages. */
    public void addChange() {
        changed = true;
        changedBeforeFirstName |= !named;
        changedAfterLastName = true;
    }

    /** @param claim the trigger's message for a change of a followed table; null if there is none */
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

    /** Whether a message of the trigger has a value of the setting that is not the application's first user. */
    boolean overrules(Claim claim) {
        return claim.kind() == Claim.Kind.USER && !claim.identity().equals(ofApplication.first);
    }

    private Users users() {
        return comesFromTrigger() ? ofTrigger : ofApplication;
    }

    boolean hasSeveralUsers() {
        return users().several;
    }

    /** Whether the application seems to name each user after that user's changes. */
    boolean mayNameUsersLate() {
        return !comesFromTrigger() && changedBeforeFirstName && !changedAfterLastName;
    }

    /**
     * What cannot be part of an author is only in the record. If not all fits, the mark stays and references go.
     *
     * @param mark empty for none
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
     * The author of rows that the follower has found, and not seen change. Every list and receipt shows the occasion.
     */
    public static Author ofFollower(String occasion) {
        return Author.onBehalfOf(FOLLOWER, occasion);
    }

    /**
     * No user can pass for the follower. No other name has this substitute, because a percent sign in a name is escaped
     * too.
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
