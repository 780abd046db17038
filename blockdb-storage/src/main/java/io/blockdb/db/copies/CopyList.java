package io.blockdb.db.copies;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.CorruptionException;
import io.blockdb.db.format.CheckedLines;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The snapshot backups ("copies") of all members, including former members. The list is a state-based CRDT: merging is
 * commutative, associative and idempotent. Members and the continuous backup can therefore exchange it without a leader
 * or a clock.
 *
 * @param copies one element for each member and directory, sorted
 */
public record CopyList(List<Copy> copies) {
    public static final CopyList EMPTY = new CopyList(List.of());

    static final Pattern LINE = Pattern.compile("([0-9]{1,18}) ([0-9]{1,18}) ([0-9]{1,18}) ([^ ]*) (.+)");

    /**
     * One snapshot backup of one member.
     *
     * @param directory the backup's path, as a string because the member may run another operating system
     * @param timeMicros an upper bound of the timestamps of the backup's blocks, in microseconds since the epoch
     * @param height the height of the backup's newest block; with shards, that of shard 0
     * @param changes how often the member has deleted or recreated the backup, so an odd number means deleted. Without
     *     this count, merging an older list would bring a deleted backup back
     */
    public record Copy(String member, String directory, long timeMicros, long height, long changes) {
        public boolean exists() {
            return changes % 2 == 0;
        }

        /**
         * Returns the directory as a path. If it is not a valid path on this machine, unusual characters are replaced
         * by underscores.
         */
        public Path path() {
            try {
                return Path.of(directory);
            } catch (InvalidPathException e) {
                return Path.of(directory.replaceAll("[^\\w/.-]", "_"));
            }
        }

        Copy existing(boolean wanted) {
            return wanted == exists() ? this : new Copy(member, directory, timeMicros, height, changes + 1);
        }

        private Copy merge(Copy other) {
            return new Copy(
                    member,
                    directory,
                    Math.max(timeMicros, other.timeMicros),
                    Math.max(height, other.height),
                    Math.max(changes, other.changes));
        }

        String line() {
            return changes + " " + timeMicros + " " + height + " "
                    + CheckedLines.escaped(member).replace(" ", "%20") + " " + CheckedLines.escaped(directory);
        }

        static Copy parse(Matcher line) {
            return new Copy(
                    CheckedLines.unescaped(line.group(4)),
                    CheckedLines.unescaped(line.group(5)),
                    Long.parseLong(line.group(2)),
                    Long.parseLong(line.group(3)),
                    Long.parseLong(line.group(1)));
        }
    }

    /** Sorts the elements, and merges those with the same member and directory. */
    public CopyList {
        Map<Copy, Copy> merged =
                new TreeMap<>(Comparator.comparing(Copy::member).thenComparing(Copy::directory));
        copies.forEach(copy -> merged.merge(copy, copy, Copy::merge));
        copies = List.copyOf(merged.values());
    }

    public CopyList merge(CopyList other) {
        List<Copy> both = new ArrayList<>(copies);
        both.addAll(other.copies);
        return new CopyList(both);
    }

    public String text() {
        return CheckedLines.text(copies.stream().map(Copy::line));
    }

    /**
     * Parses the result of {@link #text}.
     *
     * @param source where the string came from, for an error message
     */
    public static CopyList parse(String source, String text) throws CorruptionException {
        return new CopyList(CheckedLines.parse(source, text.getBytes(UTF_8), LINE, Copy::parse));
    }
}
