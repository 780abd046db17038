package io.blockdb.testing;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;

/**
 * A part of the manual that a test generates. It stands between {@code <!-- generated NAME -->} and {@code <!-- end -->}.
 *
 * <p>Threading: one thread.
 */
public final class GeneratedText {
    private static final String REFRESH =
            "mvn -q -am -pl system-tests test -Dtest='*ReferenceTest' -Dblockdb.rewrite=true";

    private final StringBuilder text = new StringBuilder();

    /** Begins a section with a heading and a sentence. */
    public GeneratedText section(String heading, String about) {
        text.append("\n## ")
                .append(heading)
                .append("\n\n")
                .append(escaped(about))
                .append('\n');
        return this;
    }

    /** Begins a table. */
    public GeneratedText table(String... columns) {
        text.append('\n');
        row(columns);
        text.append("|---".repeat(columns.length)).append("|\n");
        return this;
    }

    /** Adds a row. A cell that begins with a backtick is code, and any other is plain text. */
    public void row(String... cells) {
        text.append(Arrays.stream(cells)
                .map(cell -> (cell.startsWith("`") ? cell : escaped(cell)).replace("|", "\\|"))
                .collect(Collectors.joining(" | ", "| ", " |\n")));
    }

    private static String escaped(String plain) {
        return plain.replaceAll("[<*]", "\\\\$0");
    }

    /** A cell with some names as code. */
    public static String code(List<String> names) {
        return names.stream().map(name -> "`" + name + "`").collect(Collectors.joining(", "));
    }

    /** Fails unless a page of docs/ has this text. With {@code -Dblockdb.rewrite=true} it writes the text there. */
    public void assertIn(String page, String name) throws IOException {
        Path file = Path.of("../docs", page);
        String whole = Files.readString(file);
        String mark = "<!-- generated " + name + " -->\n";
        int start = whole.indexOf(mark) + mark.length();
        int end = whole.indexOf("<!-- end -->", start);
        if (!whole.contains(mark) || end < 0) {
            throw new AssertionError(page + " lacks the marks around '" + name + "'");
        }
        String current = whole.substring(0, start) + text + "\n" + whole.substring(end);
        if (Boolean.getBoolean("blockdb.rewrite")) {
            Files.writeString(file, current);
        } else if (!current.equals(whole)) {
            throw new AssertionError(page + " is stale. Run " + REFRESH + "\nIt lacks " + linesOnlyIn(current, whole)
                    + "\nIt should not have " + linesOnlyIn(whole, current));
        }
    }

    private static List<String> linesOnlyIn(String one, String other) {
        return one.lines().filter(line -> !other.contains(line)).toList();
    }
}
