package io.blockdb.db.copies;

import io.blockdb.base.LedgerId;
import io.blockdb.bucket.Bucket;
import io.blockdb.bucket.Buckets;
import io.blockdb.io.Environment;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Copies the time stamps that a server keeps for ever, because nobody can make them again. They have the same names in a
 * data directory and in every backup. It does not check them; an audit does.
 *
 * <p>Threading: one thread.
 */
public final class TimeStampCopier {
    private static final String ANCHORS = "anchors/";
    private static final Pattern NAME = Pattern.compile(ANCHORS + "[0-9a-f]+/stamps/[0-9]{16}");
    private static final int LENGTH_MAX = 1 << 20;

    private final Bucket to;
    private final Duration lock;

    /** What the target has. It is listed once, so a later copy of nothing new sends no request. */
    private @Nullable Set<String> there;

    /** @param lock how long the copies are locked, or zero */
    public TimeStampCopier(Bucket to, Duration lock) {
        this.to = to;
        this.lock = lock;
    }

    /** Copies between two directories the stamps of the first blocks of a ledger. */
    public static void between(Environment environment, Path from, Path to, LedgerId ledger, long blocks)
            throws IOException {
        new TimeStampCopier(Buckets.directory(environment, to), Duration.ZERO)
                .copy(Buckets.directory(environment, from), ledger, blocks);
    }

    /** Copies the stamps of the first blocks of a ledger. */
    void copy(Bucket from, LedgerId ledger, long blocks) throws IOException {
        for (String name : names(from, ANCHORS + ledger + "/")) {
            if (Long.parseLong(name.substring(name.lastIndexOf('/') + 1)) <= blocks) {
                copy(from, name);
            }
        }
    }

    /** Copies the stamps of all ledgers. */
    public void copyAll(Bucket from) throws IOException {
        for (String name : names(from, ANCHORS)) {
            copy(from, name);
        }
    }

    private static List<String> names(Bucket bucket, String prefix) throws IOException {
        return bucket.list(prefix, "", Integer.MAX_VALUE).stream()
                .filter(NAME.asMatchPredicate())
                .toList();
    }

    private void copy(Bucket from, String name) throws IOException {
        if (there == null) {
            there = new HashSet<>(names(to, ANCHORS));
        }
        byte[] stamp = there.contains(name) ? null : from.get(name, LENGTH_MAX);
        if (stamp != null) {
            to.putLocked(name, stamp, lock); // If another member was first, its stamp stays.
            there.add(name);
        }
    }
}
