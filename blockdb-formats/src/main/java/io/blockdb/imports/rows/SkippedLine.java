package io.blockdb.imports.rows;

/**
 * An input line that is well-formed but not imported, such as a title, a blank row or a total.
 *
 * @param line the 1-based line number in the input
 * @param reason why the line is not imported, for messages
 */
public record SkippedLine(long line, Kind kind, String reason) implements InputLine {
    /** How the import reports a line that it does not write. */
    public enum Kind {
        /**
         * The line is skipped silently, because no data is lost. Only a detailed report, such as that of a dry run,
         * lists it.
         */
        SKIPPED,
        /** The line is a total or footer that {@code --skip-footer} excludes. The import prints a note. */
        FOOTER,
        /** The line looks like a total or a footer, but no option confirms that. The import reports it as failed. */
        DOUBTFUL
    }

    public static SkippedLine skipped(long line, String reason) {
        return new SkippedLine(line, Kind.SKIPPED, reason);
    }
}
