package io.blockdb.server.security;

import java.text.Normalizer;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Validates the display name that a single sign-on token proposes for a new principal. Many providers let users choose
 * their own names, and such a name must not let them impersonate another author in a history.
 */
final class SignOnNames {
    private static final Pattern INVISIBLE = Pattern.compile("\\p{Cf}");

    /**
     * Matches text that a history adds when it displays an author, and that a name must therefore not contain: ",
     * through" (before the program that acted for an end user), or a principal's id.
     */
    private static final Pattern AUTHOR_ANNOTATION = Pattern.compile(",\\s*through\\s|\\b[0-9a-f]{16}\\b");

    private SignOnNames() {}

    /**
     * Returns whether a name, after Unicode normalisation, neither imitates an author annotation nor collides with
     * another principal's name.
     *
     * @param taken the names of the active principals that do not use single sign-on
     */
    static boolean isUsable(String name, Set<String> taken) {
        String normalised = INVISIBLE
                .matcher(Normalizer.normalize(name, Normalizer.Form.NFKC))
                .replaceAll("")
                .strip();
        // A name of the form PROGRAM/USER would look like an end user of PROGRAM in a search, so check that prefix too.
        String program = normalised.split("/", -1)[0];
        return !program.isEmpty()
                && !AUTHOR_ANNOTATION.matcher(normalised).find()
                && Stream.of(normalised, program).noneMatch(taken::contains);
    }
}
