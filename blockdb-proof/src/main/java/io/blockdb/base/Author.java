package io.blockdb.base;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The author of an entry, in parsed form. For a write on behalf of an end user, the ledger stores {@code ID/USER} or
 * {@code ID/USER#REFERENCE}, where {@code ID} is a principal's id or empty. The ledger proves that the principal named
 * this user, not that the user acted.
 *
 * <p>Immutable.
 *
 * @param principal the id of the principal that wrote the entry, or empty. If there is no end user, this can be any
 *     string that an application chose
 * @param endUser the user on whose behalf the entry was written; empty if there is none
 * @param reference the reason for the write, such as a ticket number; empty if there is none
 */
public record Author(String principal, String endUser, String reference) {
    /** The empty author, for a write that records none. */
    public static final Author NONE = new Author("", "", "");

    private static final int REFERENCE_LENGTH_MAX = 100;
    private static final String LONE_REFERENCE = "a reference needs an end user: say on whose behalf the write is made";
    private static final Pattern PRINCIPAL = Pattern.compile("|[0-9a-f]{16}");
    private static final Pattern END_USER = Pattern.compile("[^/#]+");
    private static final Pattern WITH_END_USER =
            Pattern.compile("(" + PRINCIPAL + ")/(" + END_USER + ")(?:#(.+))?", Pattern.DOTALL);

    /**
     * The suffix that the PostgreSQL connector appends to a reference if an entry may include changes that its user did
     * not make.
     */
    private static final Pattern CONNECTOR_SUFFIX =
            Pattern.compile(" \\| may include (?:a migration|earlier changes)\\z");

    /**
     * Matches the end users and references that {@link #describe} shows without quotes. All others are quoted, so that
     * no part of them can be mistaken for a principal.
     */
    private static final Pattern UNQUOTED = Pattern.compile("(?![0-9a-f]{16})[\\p{L}\\p{N} @._|:+-]+");

    /**
     * Checks that the components can be parsed back unambiguously from their stored form.
     *
     * @throws IllegalArgumentException if there is a reference without an end user, if the end user contains {@code /}
     *     or {@code #}, or if there is an end user and {@code principal} is neither empty nor an id
     */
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

    /**
     * Parses an author string as stored in the ledger. A string that does not have the form {@code ID/USER} or
     * {@code ID/USER#REFERENCE} becomes the {@link #principal}, without an end user.
     */
    public static Author parse(String text) {
        Matcher parts = WITH_END_USER.matcher(text);
        return parts.matches()
                ? new Author(parts.group(1), parts.group(2), Objects.requireNonNullElse(parts.group(3), ""))
                : new Author(text, "", "");
    }

    /**
     * Creates an author for a write on behalf of an end user, without a principal. A server adds the principal itself.
     * Neither string can ever be erased from the ledger, so identify the user by an id rather than by name.
     *
     * @param endUser 1 to 128 bytes of UTF-8, without {@code /} and {@code #}
     * @param reference 1 to 100 bytes of UTF-8, or null
     * @throws IllegalArgumentException if a string violates those limits, contains a control character, or begins or
     *     ends with white space
     */
    public static Author onBehalfOf(String endUser, @Nullable String reference) {
        return new Author(
                "",
                checked("the end user", endUser, SubstituteName.BYTES_MAX),
                reference == null ? "" : checked("the reference", reference, REFERENCE_LENGTH_MAX));
    }

    /**
     * Converts an arbitrary login name to a valid end user. Most names are unchanged. The others get an escaped
     * substitute, such as {@code eve%23EXT%23@corp.example} for {@code eve#EXT#@corp.example}. Different names never
     * give the same result, and {@link #matches} finds a substitute by the original name. The conversion is not
     * idempotent, so apply it only once.
     *
     * @return an end user that {@link #onBehalfOf} accepts, unless the name is empty
     */
    public static String endUserOf(String login) {
        return SubstituteName.of(login);
    }

    /**
     * Creates an author from a request's optional end user and reference, with the checks of {@link #onBehalfOf}.
     * Returns {@link #NONE} if both are null.
     *
     * @throws IllegalArgumentException if an argument is invalid, or there is a reference without an end user
     */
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
        // Reject U+FFFD too: decoders substitute it for invalid UTF-8, so two different names could become equal.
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

    /** Returns whether the write was made on behalf of an end user. */
    public boolean hasEndUser() {
        return !endUser.isEmpty();
    }

    /** Returns a copy with the given principal id, and the same end user and reference. */
    public Author through(String id) {
        return new Author(id, endUser, reference);
    }

    /**
     * Returns whether this author matches a search pattern. An author without an end user matches only its exact
     * string. For an author with an end user, the patterns are:
     * <ul>
     *   <li>{@code ID}: everything that the principal with this id wrote. An id never matches an end user.
     *   <li>{@code USER} or {@code /USER}: this end user, through any principal.
     *   <li>{@code ID/USER}: this end user, through one principal.
     *   <li>{@code /USER#REFERENCE} or {@code ID/USER#REFERENCE}: as above, but only with this reference. The stored
     *       reference may also end with a suffix from the PostgreSQL connector, as in
     *       {@code T-17 | may include a migration}.
     * </ul>
     *
     * <p>In a pattern without a reference, {@code USER} may also be the original name of a
     * {@linkplain #endUserOf substitute}.
     */
    public boolean matches(String wanted) {
        if (!hasEndUser()) {
            return wanted.equals(principal);
        }
        if (isSubstituteFor(wanted)) {
            return true;
        }
        Author pattern = parse(wanted);
        if (!pattern.hasEndUser()) {
            return !wanted.isEmpty() && wanted.equals(PRINCIPAL.matcher(wanted).matches() ? principal : endUser);
        }
        return pattern.endUser.equals(endUser)
                && (pattern.principal.isEmpty() || pattern.principal.equals(principal))
                && (pattern.reference.isEmpty()
                        || pattern.reference.equals(reference)
                        || pattern.reference.equals(
                                CONNECTOR_SUFFIX.matcher(reference).replaceFirst("")));
    }

    private boolean isSubstituteFor(String wanted) {
        return endUser.contains("%")
                && Stream.of("", "/", principal + "/")
                        .anyMatch(start -> wanted.startsWith(start)
                                && endUser.equals(endUserOf(wanted.substring(start.length()))));
    }

    /**
     * Returns this author in human-readable form, such as
     * {@code ann, through web-shop (5f0c3a9e1b7d2c44), reference T-17}.
     *
     * @param name the principal's name, or null if it is unknown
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
        return UNQUOTED.matcher(text).matches() ? text : '"' + text.replace("\"", "\"\"") + '"';
    }

    /** Returns the author string as stored in the ledger, which {@link #parse} reads. */
    @Override
    public String toString() {
        return hasEndUser() ? principal + "/" + endUser + (reference.isEmpty() ? "" : "#" + reference) : principal;
    }
}
