package io.blockdb.db.backup;

import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Names a pack by the steps that it replaces.
 *
 * @param to the first step that it does not replace
 * @param interim whether it is small, and will be merged with others
 */
record PackRange(long from, long to, boolean interim) {
    static final String PACKS = "packs/";
    static final String VALUES = BucketObjects.VALUES + PACKS;

    static final Pattern NAME = Pattern.compile("(?:values/)?packs/(interim|final)/([0-9]{16})-([0-9]{16})-[0-9]{9}");

    /** The pack to which an object belongs, or null if no backup writes that name. */
    static @Nullable PackRange of(String name) {
        Matcher parts = NAME.matcher(name);
        return parts.matches() && parts.group(2).compareTo(parts.group(3)) < 0
                ? new PackRange(
                        Long.parseLong(parts.group(2)),
                        Long.parseLong(parts.group(3)),
                        parts.group(1).equals("interim"))
                : null;
    }

    /** The name of the object with its blocks, without the generation. */
    String blocks() {
        return String.format(Locale.ROOT, "%s%s/%016d-%016d-", PACKS, interim ? "interim" : "final", from, to);
    }

    /** The name of the object with its erasable values, without the generation. */
    String values() {
        return BucketObjects.VALUES + blocks();
    }

    boolean has(long step) {
        return from <= step && step < to;
    }
}
