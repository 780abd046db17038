package io.blockdb.db.backup;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.MalformedException;
import java.util.Arrays;
import java.util.Locale;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Lists the files of a backup that no block references, so that their loss or corruption can be detected. Its text form
 * has a name and a number on each line.
 *
 * @param items maps a timestamp's name to its CRC32C, a bundle's name to its timestamp count, and the member list's
 *     name to 0
 */
record Inventory(SortedMap<String, Long> items) {
    static final String ANCHORS = "anchors/";

    static Inventory parse(String text) {
        SortedMap<String, Long> items = new TreeMap<>();
        text.lines()
                .filter(line -> line.matches("[a-z][0-9a-z/]* [0-9]{1,10}"))
                .forEach(line -> items.put(line.split(" ", -1)[0], Long.valueOf(line.split(" ", -1)[1])));
        return new Inventory(items);
    }

    String text() {
        return items.entrySet().stream()
                .map(item -> item.getKey() + " " + item.getValue() + "\n")
                .collect(Collectors.joining());
    }

    boolean has(String name) {
        return items.containsKey(name);
    }

    Set<String> below(String prefix) {
        return items.subMap(prefix, prefix + Character.MAX_VALUE).keySet();
    }

    /** Returns the number of timestamps listed, including those in bundles. */
    long stamps() {
        return items.entrySet().stream()
                .mapToLong(item -> item.getKey().startsWith(ANCHORS) ? 1 : item.getValue())
                .sum();
    }

    static long checksum(byte[] stamp) {
        return Integer.toUnsignedLong(BucketFormat.crc(stamp, stamp.length));
    }

    /**
     * Returns whether a timestamp matches its listed checksum. For an unlisted timestamp, such as one backed up by an
     * older release, only the format is checked.
     */
    boolean accepts(String name, byte[] stamp) {
        Long listed = items.get(name);
        return listed == null ? isWellFormed(name, stamp) : listed == checksum(stamp);
    }

    /**
     * Returns whether a backed-up timestamp is intact. A listed timestamp must match its checksum. An unlisted one must
     * equal {@code own}, the database's copy, or else be well-formed while {@code own} is null or malformed.
     */
    boolean accepts(String name, byte[] stamp, byte @Nullable [] own) {
        return has(name) || own == null
                ? accepts(name, stamp)
                : Arrays.equals(own, stamp) || (accepts(name, stamp) && !accepts(name, own));
    }

    /** Returns whether a timestamp file ends with a checkpoint whose ledger id and tree size match the file's name. */
    static boolean isWellFormed(String name, byte[] stamp) {
        String text = new String(stamp, UTF_8);
        try {
            Checkpoint stamped =
                    Checkpoint.parse(text.substring(text.indexOf("\n\n") + 1).stripLeading());
            return name.equals(String.format(
                    Locale.ROOT, "%s%s/stamps/%016d", ANCHORS, stamped.origin().ledgerId(), stamped.treeSize()));
        } catch (MalformedException e) {
            return false;
        }
    }
}
