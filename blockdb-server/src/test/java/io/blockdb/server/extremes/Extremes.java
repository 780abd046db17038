package io.blockdb.server.extremes;

import io.blockdb.testing.Workbooks;
import java.io.IOException;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** Makes the arguments of one request. They keep to the default limits, and are extreme in one or two dimensions. */
final class Extremes {
    enum Dimension {
        MANY,
        LONG,
        DEEP,
        /** The same parts again and again, and the same request from many clients at once. */
        REPEATED,
        /** The client sends in pieces, and reads late. */
        SLOW
    }

    static final List<String> TABLES = List.of("events", "docs", "users");
    static final int KEYS = 6;
    static final int VALUE_MAX = 4_000_000;
    static final int BATCH_MAX = 7_500_000;

    final Random random;
    private final Set<Dimension> dimensions = EnumSet.noneOf(Dimension.class);
    private final String table;
    private final boolean grouping;

    Extremes(long seed) {
        random = new Random(seed);
        dimensions.add(oneOf(List.of(Dimension.values())));
        dimensions.add(oneOf(List.of(Dimension.values())));
        table = oneOf(TABLES);
        grouping = random.nextBoolean();
    }

    boolean is(Dimension dimension) {
        return dimensions.contains(dimension);
    }

    <T> T oneOf(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    /** How many elements a list has. */
    int count(int max) {
        return is(Dimension.MANY) ? near(max) : Math.min(max, 1 + random.nextInt(2));
    }

    /** The limit itself, or a part of it. */
    private int near(int max) {
        return Math.max(1, max / oneOf(List.of(1, 1, 2, 10)));
    }

    static String joined(int count, String separator, IntFunction<String> part) {
        return IntStream.range(0, count).mapToObj(part).collect(Collectors.joining(separator));
    }

    /** A text that no other request has. */
    String fresh(int room) {
        String start = "n" + Long.toHexString(random.nextLong() >>> 16);
        return is(Dimension.LONG) ? start + "x".repeat(Math.max(0, near(room) - start.length())) : start;
    }

    /** Often a key that other requests have too. */
    String key(int room) {
        return random.nextInt(3) == 0 ? fresh(Math.min(room, 64_000)) : "k" + random.nextInt(KEYS);
    }

    /** Makes a JSON object whose length stays near or below the given number of bytes. */
    String object(int room) {
        int depth = is(Dimension.DEEP) ? near(Math.min(900, room / 12 + 1)) : 1;
        int left = Math.max(1, room - 6 * depth - 40);
        int parts = count(Math.min(oneOf(List.of(80, 45_000, 400_000)), left / 24 + 1));
        int each = Math.max(1, left / parts - 24);
        String filler = oneOf(List.of("x", "€", "\\u0001", "\\\""));
        String text = '"'
                + filler.repeat(is(Dimension.LONG) ? near(each) / (filler.equals("€") ? 3 : filler.length()) : 1)
                + '"';
        String inside = switch (random.nextInt(4)) {
            case 0 -> "[" + joined(parts, ",", i -> text) + "]";
            case 1 -> "[" + joined(parts, ",", i -> is(Dimension.REPEATED) ? "{\"a\":1}" : "{\"a\":" + i + "}") + "]";
            case 2 -> "{" + joined(parts, ",", i -> '"' + fresh(Math.min(each, 49_000)) + "\":1") + "}";
            default -> parts == 1 ? text : "{" + joined(parts, ",", i -> "\"f" + i + "\":" + text) + "}";
        };
        return "{\"id\":\"" + Long.toHexString(random.nextLong()) + "\",\"n\":1,\"a\":" + "{\"a\":".repeat(depth - 1)
                + inside + "}".repeat(depth);
    }

    /** JSON lines, an array, or envelopes with the array {@code Records}. */
    String events(boolean enveloped) {
        int count = count(oneOf(List.of(100, 50_000)));
        int room = Math.min(VALUE_MAX, BATCH_MAX / count);
        String same = object(room);
        IntFunction<String> event = i -> is(Dimension.REPEATED) ? same : object(room);
        if (enveloped) {
            return "{\"Records\":[" + joined(count, oneOf(List.of(",", "]}\n{\"Records\":[")), event) + "]}";
        }
        return random.nextBoolean() ? joined(count, "\n", event) : "[" + joined(count, ",", event) + "]";
    }

    String csv() {
        int columns = count(oneOf(List.of(2, 2_000)));
        int rows = count(Math.min(99_000, BATCH_MAX / 16 / columns));
        String cell = is(Dimension.LONG) ? "7".repeat(near(Math.min(240_000, BATCH_MAX / rows) / columns / 2)) : "7";
        String cells = ("," + cell).repeat(columns);
        String start = is(Dimension.REPEATED)
                ? "r"
                : Long.toHexString(random.nextLong()).substring(0, 4) + "r";
        return "id," + joined(columns, ",", i -> "c" + i) + "\n" + joined(rows, "\n", i -> start + i + cells);
    }

    /** A workbook with many rows, columns, sheets or formats, with long or repeated strings, or with rows far apart. */
    byte[] workbook() throws IOException {
        int columns = count(oneOf(List.of(2, 2_000)));
        int rows = count(Math.min(99_000, BATCH_MAX / 16 / columns));
        int strings = is(Dimension.REPEATED) ? 1 : Math.min(rows * columns, 100_000);
        int room = Math.min(32_000, Math.min(240_000, BATCH_MAX / rows) / columns);
        int step = is(Dimension.DEEP) ? Math.max(1, Math.min(1_000_000, BATCH_MAX / 4 / columns) / rows) : 1;
        List<String> formats = Collections.nCopies(count(20_000), oneOf(List.of("0.00", "00000", "yyyy-mm-dd")));
        IntFunction<String> cell = i -> i % 3 == 2
                ? Workbooks.number(Integer.toString(i), 1 + i % formats.size())
                : "<c t='s'><v>" + i % strings + "</v></c>";
        String start = Integer.toHexString(random.nextInt(1 << 16)) + "r";
        String[] sheets = new String[count(500)];
        Arrays.fill(sheets, "");
        sheets[0] = Workbooks.row(Workbooks.text("id"), joined(columns, "", i -> Workbooks.text("c" + i)))
                + joined(
                        rows,
                        "",
                        row -> "<row r='" + (2 + row * step) + "'>" + Workbooks.text(start + row)
                                + joined(columns, "", i -> cell.apply(row * columns + i)) + "</row>");
        return Workbooks.of(joined(strings, "", i -> "<si><t>" + fresh(room) + "</t></si>"), formats, sheets);
    }

    private String path(int number) {
        return is(Dimension.DEEP) || is(Dimension.REPEATED)
                ? joined(1 + number, ".", i -> "a")
                : number > 2 ? "a." + fresh(200) : List.of("a", "n", "id").get(number);
    }

    private String paths(int max) {
        return joined(is(Dimension.DEEP) ? max : count(max), ",", this::path);
    }

    private String conditions() {
        int depth = is(Dimension.DEEP) ? near(30) : 0;
        String test = oneOf(List.of(" contains \"" + fresh(100) + '"', " > 0", " in (1, 2, 3)", " != \"x\""));
        return "(".repeat(depth)
                + joined(count(60), oneOf(List.of(" and ", " or ")), i -> path(i) + test)
                + ")".repeat(depth);
    }

    /**
     * The argument with this name on any face, or null to leave it out.
     *
     * @param room the most bytes of a key or a value
     */
    String argument(String name, int room) {
        boolean given = random.nextBoolean();
        return switch (name) {
            case "table" -> table;
            case "key", "history" -> key(room);
            case "value" -> object(Math.min(room, VALUE_MAX));
            case "prefix" -> given ? null : is(Dimension.LONG) ? fresh(4_000) : "k";
            case "where" -> given ? conditions() : null;
            case "fields" -> grouping ? null : paths(60);
            case "order" -> given && !grouping ? paths(4) : null;
            case "group_by", "sum", "min", "max" -> given && grouping ? paths(60) : null;
            case "name", "username" -> fresh(60);
            case "reason", "label", "request_id", "password" -> fresh(100) + "-twelve-more";
            case "limit" -> is(Dimension.MANY) ? oneOf(List.of("100", "1000")) : null;
            case "sequence", "height", "from_sequence", "old_size" -> Integer.toString(1 + random.nextInt(12));
            case "values", "authors", "receipt", "reverse", "sizes", "no_index", "for_update" -> given ? "true" : null;
            case "keys_only", "count", "dry_run" -> random.nextInt(5) == 0 ? "true" : null;
            default -> null;
        };
    }

    @Override
    public String toString() {
        return dimensions + " in " + table;
    }
}
