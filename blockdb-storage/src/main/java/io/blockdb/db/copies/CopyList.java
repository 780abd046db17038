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
 * The backup copies of all members, also of former ones. Lists can be merged in any order, and more than once, with the
 * same result. So members and the continuous backup pass them on without a leader or a clock.
 *
 * @param copies one for each member and directory, sorted
 */
public record CopyList(List<Copy> copies) {
    public static final CopyList EMPTY = new CopyList(List.of());

    static final Pattern LINE = Pattern.compile("([0-9]{1,18}) ([0-9]{1,18}) ([0-9]{1,18}) ([^ ]*) (.+)");

    /**
     * @param directory text, because the member may have another operating system
     * @param timeMicros no block of the copy is newer
     * @param height of the newest block; with shards, of shard 0
     * @param changes how often its member has deleted it or written it again. Without this count, an older list would
     *     bring a deleted copy back
     */
    public record Copy(String member, String directory, long timeMicros, long height, long changes) {
        public boolean exists() {
            return changes % 2 == 0;
        }

        /** The directory, with an underscore for unusual characters if this machine's paths cannot have them. */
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

    /** Merges the copies that have the same member and directory. */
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

    /** @param source where the text is from, for a message */
    public static CopyList parse(String source, String text) throws CorruptionException {
        return new CopyList(CheckedLines.parse(source, text.getBytes(UTF_8), LINE, Copy::parse));
    }
}
