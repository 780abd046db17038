package io.blockdb.cli.output;

/**
 * One column of a command's output.
 *
 * @param name the column's name in JSON and CSV
 * @param heading the column's heading in a table. If it is empty, tables and raw output omit the column
 * @param kind the type of the column's cells
 */
public record Column(String name, String heading, Kind kind) {
    /** The type of a column's cells, which determines their Java class and how they are displayed. */
    public enum Kind {
        /** A key or value, as a {@code byte[]}. */
        BYTES,
        /** Text, as a {@code String}. */
        TEXT,
        /** An integer, as a {@code Long}. */
        NUMBER,
        /**
         * A timestamp, as a {@code Long} of microseconds since the Unix epoch. Tables show it as a date and time in
         * UTC.
         */
        TIME,
        /** A duration: a {@code Long} of nanoseconds, which a table shows in a suitable unit. */
        NANOS,
        /** A yes-or-no value, as a {@code Boolean}. */
        FLAG,
        /** A nested structure for JSON output only: a {@code Map} from names to cells, or a {@code List} of cells. */
        OBJECT
    }

    public static Column bytes(String name, String heading) {
        return new Column(name, heading, Kind.BYTES);
    }

    public static Column text(String name, String heading) {
        return new Column(name, heading, Kind.TEXT);
    }

    public static Column number(String name, String heading) {
        return new Column(name, heading, Kind.NUMBER);
    }

    public static Column nanos(String name, String heading) {
        return new Column(name, heading, Kind.NANOS);
    }

    public static Column time(String name, String heading) {
        return new Column(name, heading, Kind.TIME);
    }

    public static Column flag(String name, String heading) {
        return new Column(name, heading, Kind.FLAG);
    }
}
