package io.blockdb.base;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The author of an entry. A write on behalf of an end user has the author {@code ID/USER} or {@code ID/USER#REFERENCE},
 * where {@code ID} is the id of a principal, or empty. The ledger proves that the principal has named this user, and
 * not that the user has acted.
 *
 * <p>Immutable.
 *
 * @param principal who wrote: the id of a principal, or empty. Without an end user, a program may have given any text
 * @param endUser on whose behalf; empty if the write names nobody
 * @param reference why, such as the number of a ticket; empty if there is none
 */
public record Author(String principal, String endUser, String reference) {
    /** The author of a write that records none. */
    public static final Author NONE = new Author("", "", "");

    private static final int REFERENCE_LENGTH_MAX = 100;
    private static final String LONE_REFERENCE = "a reference needs an end user: say on whose behalf the write is made";
    private static final Pattern PRINCIPAL = Pattern.compile("|[0-9a-f]{16}");
    private static final Pattern END_USER = Pattern.compile("[^/#]+");
    private static final Pattern WITH_END_USER =
            Pattern.compile("(" + PRINCIPAL + ")/(" + END_USER + ")(?:#(.+))?", Pattern.DOTALL);

    /** What the command follow appends to a reference when a change may show more than its user did. */
    private static final Pattern MARK = Pattern.compile(" \\| may include (?:a migration|earlier changes)\\z");

    /** Other users and references are shown in quotes, so that no part of them seems to name a principal. */
    private static final Pattern PLAIN = Pattern.compile("(?![0-9a-f]{16})[\\p{L}\\p{N} @._|:+-]+");

    /** @throws IllegalArgumentException if the parts could not be told apart in the ledger */
    public Author {
        if (endUser.isEmpty()) {
            require(reference.isEmpty(), LONE_REFERENCE);
        } else if (!END_USER.matcher(endUser).matches()) {
            throw new IllegalArgumentException("the end user must not contain / or #, found '" + endUser
                    + "': name the user by a stable id, such as the claim oid of Microsoft Entra or the UserId of AWS");
        } else if (!PRINCIPAL.matcher(principal).matches()) {
            throw new IllegalArgumentException("beside an end user, the author must be the id of a principal or empty,"
                    + " found '" + principal + "'");
        }
    }

    /** Reads an author as the ledger has it. A text of any other form names no end user. */
    public static Author parse(String text) {
        Matcher parts = WITH_END_USER.matcher(text);
        return parts.matches()
                ? new Author(parts.group(1), parts.group(2), Objects.requireNonNullElse(parts.group(3), ""))
                : new Author(text, "", "");
    }

    /**
     * The author that a write on behalf of an end user asks for. A server adds the principal. Neither text can ever be
     * erased, so name the user by an id.
     *
     * @param endUser 1 to 128 bytes of UTF-8 without {@code /} and {@code #}
     * @param reference 1 to 100 bytes of UTF-8, or null
     * @throws IllegalArgumentException also if a text has a control character, or white space at one of its ends
     */
    public static Author onBehalfOf(String endUser, @Nullable String reference) {
        return new Author(
                "",
                checked("the end user", endUser, SubstituteName.BYTES_MAX),
                reference == null ? "" : checked("the reference", reference, REFERENCE_LENGTH_MAX));
    }

    /**
     * The end user for any login name. Most names stay as they are. Others get a substitute, such as
     * {@code eve%23EXT%23@corp.example} for {@code eve#EXT#@corp.example}. No two names get the same end user, and
     * {@link #matches} finds a substitute by the real name. Apply this only once to a name.
     *
     * @return what {@link #onBehalfOf} accepts, unless the name is empty
     */
    public static String endUserOf(String login) {
        return SubstituteName.of(login);
    }

    /** As {@link #onBehalfOf}, for the optional fields of a request. Without both it is {@link #NONE}. */
    public static Author requested(@Nullable String endUser, @Nullable String reference) {
        if (endUser == null) {
            require(reference == null, LONE_REFERENCE);
            return NONE;
        }
        return onBehalfOf(endUser, reference);
    }

    private static String checked(String what, String text, int lengthMax) {
        byte[] utf8 = text.getBytes(UTF_8);
        require(
                utf8.length > 0 && utf8.length <= lengthMax,
                what + " must have 1 to " + lengthMax + " bytes, has " + utf8.length);
        // Decoders put U+FFFD in the place of bytes that are no UTF-8. Then two names could become one.
        require(new String(utf8, UTF_8).equals(text) && text.indexOf(0xFFFD) < 0, what + " is not valid UTF-8");
        require(text.chars().noneMatch(Character::isISOControl), what + " must not have a control character");
        require(text.equals(text.strip()), what + " must not begin or end with white space, found '" + text + "'");
        return text;
    }

    private static void require(boolean holds, String problem) {
        if (!holds) {
            throw new IllegalArgumentException(problem);
        }
    }

    /** Whether the write was made on somebody's behalf. */
    public boolean hasEndUser() {
        return !endUser.isEmpty();
    }

    /** The same end user and reference, named by a principal. */
    public Author through(String id) {
        return new Author(id, endUser, reference);
    }

    /**
     * Whether a search for an author finds this one. An id finds all that its principal has written, and never an end
     * user. {@code USER} and {@code /USER} find an end user through any principal, and {@code ID/USER} through one.
     * {@code #REFERENCE} narrows the last two. It also finds the reference with a mark of the command {@code follow} at
     * its end, such as {@code T-17 | may include a migration}. Without a reference, {@code USER} may also be the real
     * name of a {@linkplain #endUserOf substitute}.
     */
    public boolean matches(String wanted) {
        if (!hasEndUser()) {
            return wanted.equals(principal);
        }
        if (isSubstituteFor(wanted)) {
            return true;
        }
        Author asked = parse(wanted);
        if (!asked.hasEndUser()) {
            return !wanted.isEmpty() && wanted.equals(PRINCIPAL.matcher(wanted).matches() ? principal : endUser);
        }
        return asked.endUser.equals(endUser)
                && (asked.principal.isEmpty() || asked.principal.equals(principal))
                && (asked.reference.isEmpty()
                        || asked.reference.equals(reference)
                        || asked.reference.equals(MARK.matcher(reference).replaceFirst("")));
    }

    private boolean isSubstituteFor(String wanted) {
        return endUser.contains("%")
                && Stream.of("", "/", principal + "/")
                        .anyMatch(start -> wanted.startsWith(start)
                                && endUser.equals(endUserOf(wanted.substring(start.length()))));
    }

    /**
     * The author for people, such as {@code ann, through web-shop (5f0c3a9e1b7d2c44), reference T-17}.
     *
     * @param name the name of the principal, or null if it is not known
     */
    public String describe(@Nullable String name) {
        String writer = name == null ? principal : name + " (" + principal + ")";
        if (!hasEndUser()) {
            return writer;
        }
        return quoted(endUser) + ", through "
                + (writer.isEmpty() ? "an unnamed program" : writer)
                + (reference.isEmpty() ? "" : ", reference " + quoted(reference));
    }

    private static String quoted(String text) {
        return PLAIN.matcher(text).matches() ? text : '"' + text.replace("\"", "\"\"") + '"';
    }

    /** The author as the ledger has it. */
    @Override
    public String toString() {
        return hasEndUser() ? principal + "/" + endUser + (reference.isEmpty() ? "" : "#" + reference) : principal;
    }
}
