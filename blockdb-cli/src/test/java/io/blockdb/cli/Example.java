package io.blockdb.cli;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.StringJoiner;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * A block of a document that a test runs. {@link JavaExamplesTest} runs those in {@code java}, and {@link
 * ShellExamplesIT} those in {@code sh} and {@code console}. A comment in the line before a block changes that:
 *
 * <ul>
 *   <li>{@code <!-- not run: REASON -->} leaves it out.
 *   <li>{@code <!-- given CODE -->} runs code first that the text takes for granted. It may have several lines.
 *   <li>{@code <!-- from examples/FILE -->} says that it quotes lines of a project that {@code examples/check} runs.
 *   <li>The marks in {@link #OF_OTHER_TESTS} give it to another test.
 * </ul>
 *
 * @param place the page and the line, for messages
 */
record Example(String place, String language, String given, String text) {
    private static final Path ROOT = Path.of("..");

    private static final Pattern BLOCK =
            Pattern.compile("(?ms)(?:^<!-- ((?:(?!-->).)*?)\\s*-->\n)?^```(\\w*)\n(.*?)^```$");

    /** {@link ReadmeIT}, {@link VerifyByHandIT} and {@code HttpGuideTest} of the server run these. */
    private static final Set<String> OF_OTHER_TESTS =
            Set.of("first screen", "example", "by-hand", "start", "run", "follow");

    /** {@link AnchorsIT} runs the pages on anchors. The steps of docs/operate/cluster.md need four servers. */
    private static final Set<String> PAGES_NOT_RUN = Set.of("docs/audit/anchors.md", "docs/internals/anchor-rules.md");

    /** The pages of the manual, relative to the root of the project. Design decisions and benchmarks lie deeper, and are left out. */
    static List<String> pages() throws IOException {
        try (Stream<Path> docs = Files.walk(ROOT.resolve("docs"), 2)) {
            return Stream.concat(
                            Stream.of("README.md", "SECURITY.md"),
                            docs.map(file -> ROOT.relativize(file).toString()).sorted())
                    .filter(page -> page.endsWith(".md") && !PAGES_NOT_RUN.contains(page))
                    .toList();
        }
    }

    /** The pages that have examples in one of some languages. {@code -Dblockdb.pages=REGEX} chooses among them. */
    static List<String> pagesWith(String... languages) throws IOException {
        Pattern chosen = Pattern.compile(System.getProperty("blockdb.pages", ""));
        List<String> pages = new ArrayList<>();
        for (String page : pages()) {
            if (chosen.matcher(page).find() && !of(page, languages).isEmpty()) {
                pages.add(page);
            }
        }
        return pages;
    }

    /** The examples of a page in some languages, in their order. */
    static List<Example> of(String page, String... languages) throws IOException {
        String markdown = Files.readString(ROOT.resolve(page));
        List<Example> examples = new ArrayList<>();
        for (Matcher block = BLOCK.matcher(markdown); block.find(); ) {
            String mark = Objects.requireNonNullElse(block.group(1), "");
            // A build cannot run inside the build.
            boolean builds = block.group(3).startsWith("mvn ");
            boolean leftOut = builds || mark.matches("not run: .+|from examples/.+") || OF_OTHER_TESTS.contains(mark);
            if (List.of(languages).contains(block.group(2)) && !leftOut) {
                String place = page + ":"
                        + markdown.substring(0, block.start(3)).lines().count();
                if (!mark.isEmpty() && !mark.startsWith("given")) {
                    throw new AssertionError(place + ": expected 'given' or 'not run: REASON', found '" + mark + "'");
                }
                examples.add(new Example(place, block.group(2), mark.replaceFirst("given", ""), block.group(3)));
            }
        }
        return examples;
    }

    /** For each block of a text that quotes a file: whether that has these lines, however deeply they are indented. */
    static List<Boolean> quotesAreTrue(String markdown) throws IOException {
        List<Boolean> results = new ArrayList<>();
        for (Matcher block = BLOCK.matcher(markdown); block.find(); ) {
            if (block.group(1) != null && block.group(1).startsWith("from ")) {
                String source =
                        "\n" + Files.readString(ROOT.resolve(block.group(1).substring("from ".length())));
                String quote = block.group(3);
                results.add(IntStream.range(0, 20)
                        .anyMatch(depth -> source.contains("\n" + quote.replaceAll("(?m)^(?=.)", " ".repeat(depth)))));
            }
        }
        return results;
    }

    /** Moves code from the ports 8080, 8081 and so on to the test's own. Fails if it names any other server. */
    String atPort(String code, int... ports) {
        String moved = code;
        StringJoiner own = new StringJoiner("|", "(https?://)?(127\\.0\\.0\\.1|localhost):(", ")");
        for (int i = 0; i < ports.length; i++) {
            moved = moved.replaceAll("\\b" + (8080 + i) + "\\b", Integer.toString(ports[i]));
            own.add(Integer.toString(ports[i]));
        }
        if (Pattern.compile("://|localhost|\\b127\\.")
                .matcher(moved.replaceAll(own.toString(), ""))
                .find()) {
            throw new AssertionError(place + " names another server than 127.0.0.1:8080; mark it 'not run: REASON'");
        }
        return moved;
    }
}
