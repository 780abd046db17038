package io.blockdb.db.backup;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Identifies a pack file by the range of steps that it replaces.
 *
 * @param from the number of the first step, inclusive
 * @param to the number of the step after the range
 * @param interim whether the pack file is small, and will be merged into a final one
 */
record PackRange(long from, long to, boolean interim) {
    static final String PACKS = "packs/";
    static final String VALUES = BucketObjects.VALUES + PACKS;

    static final Pattern NAME = Pattern.compile("(?:values/)?packs/(interim|final)/([0-9]{16})-([0-9]{16})-[0-9]{9}");

    /**
     * Parses an object name into the pack file that it belongs to. Returns null if it is not the name of a pack file's
     * object.
     */
    static @Nullable PackRange of(String name) {
        Matcher parts = NAME.matcher(name);
        return parts.matches() && parts.group(2).compareTo(parts.group(3)) < 0
                ? new PackRange(
                        Long.parseLong(parts.group(2)),
                        Long.parseLong(parts.group(3)),
                        parts.group(1).equals("interim"))
                : null;
    }

    /** Returns the name of the object with the pack file's blocks, without the generation. */
    String blocks() {
        return String.format(Locale.ROOT, "%s%s/%016d-%016d-", PACKS, interim ? "interim" : "final", from, to);
    }

    /** Returns the name of the object with the pack file's erasable values, without the generation. */
    String values() {
        return BucketObjects.VALUES + blocks();
    }

    boolean has(long step) {
        return from <= step && step < to;
    }
}
