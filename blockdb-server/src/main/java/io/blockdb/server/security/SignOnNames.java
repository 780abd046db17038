package io.blockdb.server.security;

import java.text.Normalizer;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Many providers let people choose their own names. A history must not seem to name somebody else by such a name. */
final class SignOnNames {
    private static final Pattern INVISIBLE = Pattern.compile("\\p{Cf}");

    /** What histories add to a name: the program of an end user, and the id of a principal. */
    private static final Pattern ADDITION = Pattern.compile(",\\s*through\\s|\\b[0-9a-f]{16}\\b");

    private SignOnNames() {}

    /** @param taken the names of the principals without single sign-on */
    static boolean isUsable(String name, Set<String> taken) {
        String seen = INVISIBLE
                .matcher(Normalizer.normalize(name, Normalizer.Form.NFKC))
                .replaceAll("")
                .strip();
        // A search for PROGRAM/USER finds an end user.
        String program = seen.split("/", -1)[0];
        return !program.isEmpty()
                && !ADDITION.matcher(seen).find()
                && Stream.of(seen, program).noneMatch(taken::contains);
    }
}
