package io.blockdb.imports.rows;

/**
 * A line that is not written, although nothing in it is malformed.
 *
 * @param line number of the line, from 1
 * @param reason what the line is
 */
public record SkippedLine(long line, Kind kind, String reason) implements InputLine {
    /** What the import does about the line. */
    public enum Kind {
        /** Nothing is lost, so only a dry run mentions it. */
        SKIPPED,
        /** {@code --skip-footer} leaves it out, and the import says so. */
        FOOTER,
        /** It looks like a total or a footer, but no option says so: it fails. */
        DOUBTFUL
    }

    public static SkippedLine skipped(long line, String reason) {
        return new SkippedLine(line, Kind.SKIPPED, reason);
    }
}
