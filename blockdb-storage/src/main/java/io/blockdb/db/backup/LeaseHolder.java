package io.blockdb.db.backup;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The content of the lease object, which identifies the writer of a continuous backup. Releases up to 0.5.0 write only
 * the name. They take a name with a token for another server's name, and so respect the lease.
 *
 * @param name the name of the server or cluster; empty once the lease is released
 * @param token the random token of the holding process; empty if the holder, or another member of its cluster, runs an
 *     older release
 * @param slow whether the holder renews only once a minute, as every writer without a token does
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
