package io.blockdb.db.copies;

import io.blockdb.base.LedgerId;
import io.blockdb.bucket.Bucket;
import io.blockdb.bucket.Buckets;
import io.blockdb.io.Environment;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Copies the time stamps that a server keeps for ever, because nobody can make them again. They have the same names in a
 * data directory and in every backup. It does not check them; an audit does.
 */
final class TimeStampCopier {
    static final String ANCHORS = "anchors/";
    static final int LENGTH_MAX = 1 << 20;

    private static final Pattern NAME = Pattern.compile(ANCHORS + "[0-9a-f]+/stamps/[0-9]{16}");

    private TimeStampCopier() {}

    /** Copies between two directories the stamps of the first blocks of a ledger. */
    static void between(Environment environment, Path from, Path to, LedgerId ledger, long blocks) throws IOException {
        Bucket source = Buckets.directory(environment, from);
        Bucket target = Buckets.directory(environment, to);
        Set<String> there = new HashSet<>(names(target));
        for (String name : names(source)) {
            byte[] stamp = there.contains(name) || !isOf(name, ledger, blocks) ? null : source.get(name, LENGTH_MAX);
            if (stamp != null) {
                target.put(name, stamp);
            }
        }
    }

    /** Whether a name is that of a stamp of the first blocks of a ledger. */
    static boolean isOf(String name, LedgerId ledger, long blocks) {
        return NAME.matcher(name).matches()
                && name.startsWith(ANCHORS + ledger + "/")
                && Long.parseLong(name.substring(name.lastIndexOf('/') + 1)) <= blocks;
    }

    /** The names of the stamps of all ledgers. */
    static List<String> names(Bucket bucket) throws IOException {
        return bucket.list(ANCHORS, "", Integer.MAX_VALUE).stream()
                .filter(NAME.asMatchPredicate())
                .toList();
    }
}
