package io.blockdb.system.launch;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.tngtech.archunit.core.importer.ClassFileImporter;
import io.blockdb.system.fixtures.Launched;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.jar.JarFile;
import java.util.stream.Stream;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The packaged libraries in a program: on the module path, and with the oldest Jackson that the manual names. */
@Tag("full")
class LibrariesIT {
    private static final Path LIB = Path.of(Launched.CLI).getParent().resolveSibling("lib");
    private static final Path OLDEST_JACKSON =
            Path.of("target/oldest-jackson.jar").toAbsolutePath();

    /** The last two values have a name at the limit of what counts as JSON, and one above it. */
    private static final String PROGRAM = """
            package shop;
            import io.blockdb.base.TableName;
            import io.blockdb.db.*;
            public class Shop {
                public static void main(String[] arguments) throws Exception {
                    try (BlockDb db = BlockDb.open(java.nio.file.Path.of(arguments[0]), Options.defaults())) {
                        for (int length : new int[] {1, 25_000, 25_001}) {
                            String value = "{'n':5,'o':{'%s':1}}".formatted("\\u00e9".repeat(length));
                            db.put(("k" + length).getBytes(), value.replace('\\'', '"').getBytes("UTF-8"));
                        }
                        System.out.print(db.snapshot().search(Query.of(TableName.DEFAULT).where("n = 5")).hits().size());
                        System.out.print(" " + db.verify((done, total, blocks) -> {}).valid());
                    }
                    io.blockdb.client.BlockDbClient.builder("http://127.0.0.1:1").build().close();
                }
            }
            """;

    @TempDir
    private Path temp;

    private static List<Path> jars(String pattern) throws IOException {
        try (Stream<Path> files = Files.list(LIB)) {
            return files.filter(file -> file.getFileName().toString().matches("(" + pattern + ")-.*"))
                    .toList();
        }
    }

    private Launched.Outcome run(String requires, Path jackson) throws Exception {
        List<String> path = new ArrayList<>(List.of(jackson.toString()));
        jars("blockdb-(storage|proof|client)|chronicle|posix|lz4|slf4j-api|jspecify")
                .forEach(jar -> path.add(jar.toString()));
        Path work = Files.createTempDirectory(temp, "shop");
        Path module = Files.writeString(work.resolve("module-info.java"), "module shop {" + requires + "}");
        Path source = Files.writeString(work.resolve("Shop.java"), PROGRAM);
        String libraries = String.join(File.pathSeparator, path);
        String out = work.resolve("out").toString();
        assertEquals(
                0,
                ToolProvider.getSystemJavaCompiler()
                        .run(null, null, null, "-p", libraries, "-d", out, module.toString(), source.toString()));
        return Launched.run(Launched.prepare(
                Path.of(System.getProperty("java.home"), "bin/java").toString(),
                Launched.SHORT_LIFE,
                "--module-path=" + out + File.pathSeparator + libraries,
                "--module=shop/shop.Shop",
                work.resolve("data").toString()));
    }

    private static String requiredByTheManual() throws IOException {
        return Files.readString(Path.of("../docs/develop/embedding.md"))
                .replaceFirst("(?s).*module shop \\{(.*?)}.*", "$1");
    }

    @Test
    void aModuleFindsTheSameWithTheOldestAndTheShippedJackson() throws Exception {
        for (Path jackson : List.of(OLDEST_JACKSON, jars("jackson-core").get(0))) {
            Launched.Outcome outcome = run(requiredByTheManual(), jackson);
            assertEquals("0: 2 true", outcome.exit() + ": " + outcome.out(), outcome::err);
        }
    }

    @Test
    void aModuleIsToldAtOnceWhatItLacks() throws Exception {
        for (String module : List.of("org.slf4j", "com.fasterxml.jackson.core", "java.net.http")) {
            String line = "requires " + module + ";";
            String said =
                    run(requiredByTheManual().replace(line, ""), OLDEST_JACKSON).err();
            assertTrue(said.contains("'" + line + "' in your module-info.java"), said);
        }
    }

    /** A program runs only a few of the calls. */
    @Test
    void theOldestJacksonHasAllThatTheLibrariesCall() throws IOException {
        Set<String> used = new TreeSet<>();
        for (Path jar : jars("blockdb-(storage|client)")) {
            try (JarFile file = new JarFile(jar.toFile())) {
                new ClassFileImporter()
                        .importJar(file).stream()
                                .flatMap(type -> type.getAccessesFromSelf().stream())
                                .filter(access ->
                                        access.getTargetOwner().getName().startsWith("com.fasterxml."))
                                .forEach(access -> access.getTarget()
                                        .resolveMember()
                                        .ifPresent(member -> used.add(member.getFullName())));
            }
        }
        assertTrue(used.size() > 20, used::toString);
        try (JarFile file = new JarFile(OLDEST_JACKSON.toFile())) {
            new ClassFileImporter()
                    .importJar(file).stream()
                            .flatMap(type -> type.getAllMembers().stream())
                            .forEach(member -> used.remove(member.getFullName()));
        }
        // FieldReader asks for the version before it makes this call.
        assertEquals(Set.of("com.fasterxml.jackson.core.StreamReadConstraints$Builder.maxNameLength(int)"), used);
    }
}
