package io.blockdb.system.manual;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.blockdb.system.fixtures.MarkdownLinks;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The packages and top-level classes that a {@code package-info.java} names must exist. The compiler checks only links. */
final class PackageCommentsTest {
    /** A name in code font. Words in capitals are files or SQL. */
    private static final Pattern NAME = Pattern.compile("\\{@code[\\s*]+([A-Z]?[a-z][A-Za-z0-9.]*)}");

    private static final Pattern COMMAND = Pattern.compile("(?m)^\\| `([a-z]+)");

    @Test
    void everyNameExists() throws IOException {
        Path root = Path.of("..").toRealPath();
        Set<String> commands = COMMAND.matcher(Files.readString(root.resolve("docs/reference/commands.md")))
                .results()
                .map(match -> match.group(1))
                .collect(Collectors.toSet());
        assertEquals(Set.of(), unknownNames(root, commands), "correct these names in package-info.java");
    }

    @Test
    void findsAMissingPackageOrClass(@TempDir Path root) throws IOException {
        Path index = Files.createDirectories(root.resolve("src/main/java/io/blockdb/db/index"));
        Files.createFile(index.resolve("Tree.java"));
        Files.writeString(
                index.resolveSibling("package-info.java"),
                "{@code index} {@code db.index.Tree} {@code Tree} {@code HEAD} {@code audit} {@code\n * Gone}");

        assertEquals(Set.of("io.blockdb.db: Gone", "io.blockdb.db: audit"), unknownNames(root, Set.of("audit")));
    }

    /** @param commands the packages below {@code cli} may name these too */
    private static Set<String> unknownNames(Path root, Set<String> commands) throws IOException {
        List<Path> sources = MarkdownLinks.documents(root).stream()
                .filter(file -> file.toString().endsWith(".java"))
                .toList();
        Set<String> known = new HashSet<>();
        for (Path file : sources) {
            String type = file.getFileName().toString().replace(".java", "");
            known.addAll(List.of(type, packageOf(file), packageOf(file) + "." + type));
        }
        Set<String> unknown = new TreeSet<>();
        for (Path file : sources) {
            if (file.endsWith("package-info.java")) {
                String scope = packageOf(file);
                for (Matcher match = NAME.matcher(Files.readString(file)); match.find(); ) {
                    String name = match.group(1);
                    boolean isCommand = scope.startsWith("io.blockdb.cli.") && commands.contains(name);
                    if (!isCommand && !resolves(name, scope, known)) {
                        unknown.add(scope + ": " + name);
                    }
                }
            }
        }
        return unknown;
    }

    /** A name may be relative to its package, or to one above it. */
    private static boolean resolves(String name, String scope, Set<String> known) {
        for (int end = scope.length(); end > 0; end = scope.lastIndexOf('.', end - 1)) {
            if (known.contains(scope.substring(0, end) + "." + name)) {
                return true;
            }
        }
        return known.contains(name);
    }

    private static String packageOf(Path file) {
        return file.getParent().toString().replaceAll("[/\\\\]", ".").replaceFirst(".*\\.java\\.", "");
    }
}
