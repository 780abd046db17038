package io.blockdb.cli;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Finds broken links to a missing file or a missing heading: in Markdown, and wherever a source names a page. */
final class MarkdownLinks {
    private static final Pattern CODE = Pattern.compile("(?s)```.*?```|`[^`\n]*`");
    private static final Pattern LINK = Pattern.compile("\\]\\(([^)\\s]+)\\)");
    private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.*)$");
    private static final Pattern ELSEWHERE = Pattern.compile("[a-z]+:.*");

    private static final Pattern PAGE = Pattern.compile("docs/[\\w/-]+\\.md(#[\\w-]+)?");
    private static final Pattern SOURCE =
            Pattern.compile("[\\w-]+|.*\\.(md|java|js|mjs|ts|py|html|json|proto|toml|ya?ml|xml|sh|cmd|service)");

    private MarkdownLinks() {}

    /** The broken links below a directory; {@code target} and hidden directories are left out. */
    static List<String> broken(Path root) throws IOException {
        Set<String> broken = new TreeSet<>();
        for (Path document : documents(root)) {
            // Any bytes are Latin-1, and the name of a page is ASCII.
            for (Matcher page = PAGE.matcher(Files.readString(document, StandardCharsets.ISO_8859_1)); page.find(); ) {
                if (!leadsSomewhere(root.resolve("README.md"), page.group())) {
                    broken.add(root.relativize(document) + " -> " + page.group());
                }
            }
            if (!document.toString().endsWith(".md")) {
                continue;
            }
            Matcher link = LINK.matcher(CODE.matcher(Files.readString(document)).replaceAll(""));
            while (link.find()) {
                if (!ELSEWHERE.matcher(link.group(1)).matches() && !leadsSomewhere(document, link.group(1))) {
                    broken.add(root.relativize(document) + " -> " + link.group(1));
                }
            }
        }
        return List.copyOf(broken);
    }

    /** The pages and source files below a directory. */
    static List<Path> documents(Path root) throws IOException {
        List<Path> documents = new ArrayList<>();
        Files.walkFileTree(root, new SimpleFileVisitor<>() {
            @Override
            public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes) {
                String name = directory.getFileName().toString();
                boolean ours = directory.equals(root)
                        || !Set.of("target", "node_modules").contains(name) && !name.startsWith(".");
                return ours ? FileVisitResult.CONTINUE : FileVisitResult.SKIP_SUBTREE;
            }

            @Override
            public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
                if (attributes.isRegularFile()
                        && SOURCE.matcher(file.getFileName().toString()).matches()) {
                    documents.add(file);
                }
                return FileVisitResult.CONTINUE;
            }
        });
        return documents;
    }

    private static boolean leadsSomewhere(Path document, String link) throws IOException {
        String[] parts = link.split("#", 2);
        Path target = parts[0].isEmpty() ? document : document.resolveSibling(parts[0]);
        if (!Files.exists(target)) {
            return false;
        }
        return parts.length == 1
                || HEADING.matcher(Files.readString(target).replaceAll("(?ms)^```.*?^```", ""))
                        .results()
                        .anyMatch(heading -> anchor(heading.group(1)).equals(parts[1]));
    }

    /** Returns the anchor that GitHub generates for a heading. */
    private static String anchor(String heading) {
        return heading.replaceAll("\\[([^\\]]*)\\]\\([^)]*\\)", "$1")
                .strip()
                .toLowerCase(Locale.ROOT)
                .replaceAll("[^\\p{L}\\p{N}_\\- ]", "")
                .replace(' ', '-');
    }
}
