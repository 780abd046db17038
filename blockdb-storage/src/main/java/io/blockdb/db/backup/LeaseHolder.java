package io.blockdb.db.backup;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The writer that the note of a lease names. Releases up to 0.5.0 write only the name. They take any longer text for
 * the name of another server, and so respect it.
 *
 * @param name of the server or cluster; empty once the lease is released
 * @param token of its process; empty in the note of an older release or a mixed cluster
 * @param slow whether it renews only once a minute, as every writer without a token does
 */
record LeaseHolder(String name, String token, boolean slow) {
    private static final Pattern WITH_TOKEN = Pattern.compile("(.*), process ([\\w-]+)(, slow)?", Pattern.DOTALL);

    static LeaseHolder parse(String text) {
        Matcher parts = WITH_TOKEN.matcher(text);
        return parts.matches()
                ? new LeaseHolder(parts.group(1), parts.group(2), parts.group(3) != null)
                : new LeaseHolder(text, "", true);
    }

    String text() {
        return token.isEmpty() ? name : name + ", process " + token + (slow ? ", slow" : "");
    }
}
