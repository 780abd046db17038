package io.blockdb.testing;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.lang.syntax.ArchRuleDefinition;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** The rules that the {@code ArchitectureTest} of every module inherits, and the assertions for its own rules. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
public abstract class ModuleRules {
    private static final int CLASSES_OF_PACKAGE_MAX = 55;
    private static final int FILES_OF_TEST_PACKAGE_MAX = 40;

    /** The main classes of the module whose tests are running, without the generated messages of gRPC. */
    protected final JavaClasses classes = new ClassFileImporter()
            .withImportOption(location -> !location.contains("/io/blockdb/v1/"))
            .importPath("target/classes");

    /** The classes that have a source file. */
    protected final Stream<JavaClass> topLevelClasses() {
        return classes.stream()
                .filter(type -> type.isTopLevelClass() && !type.getSimpleName().equals("package-info"));
    }

    /** Package {@code db} has more, because its released types cannot move. */
    @Test
    void packagesAreSmall() {
        Map<String, Long> sizes = topLevelClasses()
                .collect(Collectors.groupingBy(JavaClass::getPackageName, TreeMap::new, Collectors.counting()));
        sizes.remove("io.blockdb.db");
        sizes.values().removeIf(size -> size <= CLASSES_OF_PACKAGE_MAX);
        assertEquals(Map.of(), sizes, "packages of more than " + CLASSES_OF_PACKAGE_MAX + " classes");
    }

    /** Key and trust managers are terms of the JDK. */
    @Test
    void typesHaveNoVagueNames() {
        noClasses()
                .should()
                .haveNameMatching(".*(Util|Utils|Helper|Helpers|(?<!Key|Trust)Manager|Impl|Common|Misc)(\\$.*)?")
                .check(classes);
    }

    @Test
    void testPackagesAreSmall() throws IOException {
        Map<Path, Long> sizes = sources("src/test").stream()
                .collect(Collectors.groupingBy(Path::getParent, TreeMap::new, Collectors.counting()));
        sizes.values().removeIf(size -> size <= FILES_OF_TEST_PACKAGE_MAX);
        assertEquals(
                Map.of(),
                sizes,
                "sort by feature the test packages of more than " + FILES_OF_TEST_PACKAGE_MAX + " files");
    }

    /**
     * Asserts that the classes of some packages use nothing else than what is allowed.
     *
     * @param packages a pattern of ArchUnit
     * @param allowed such patterns, and the full names of single classes
     */
    protected final void assertUsesOnly(String packages, List<String> allowed) {
        DescribedPredicate<JavaClass> in = JavaClass.Predicates.resideInAnyPackage(allowed.toArray(String[]::new));
        ArchRuleDefinition.classes()
                .that()
                .resideInAPackage(packages)
                .should()
                .onlyDependOnClassesThat(DescribedPredicate.describe("are primitive or in " + allowed, type -> {
                    JavaClass base = type.getBaseComponentType();
                    return base.isPrimitive() || in.test(base) || allowed.contains(base.getFullName());
                }))
                .check(classes);
    }

    /**
     * Asserts that every package is in a layer, and uses no other package of its own or a higher layer.
     *
     * @param lowestFirst for each layer, what the names of its packages add to {@code root}
     */
    protected final void assertLayers(String root, List<List<String>> lowestFirst) {
        Map<String, Integer> layers = new TreeMap<>();
        for (int i = 0; i < lowestFirst.size(); i++) {
            for (String name : lowestFirst.get(i)) {
                layers.put(root + name, i);
            }
        }
        assertEquals(
                layers.keySet(), classes.stream().map(JavaClass::getPackageName).collect(Collectors.toSet()));
        for (JavaClass type : classes) {
            String own = type.getPackageName();
            for (Dependency use : type.getDirectDependenciesFromSelf()) {
                String other = use.getTargetClass().getBaseComponentType().getPackageName();
                assertTrue(
                        other.equals(own) || layers.getOrDefault(other, -1) < layers.getOrDefault(own, -1),
                        use::getDescription);
            }
        }
    }

    /** Asserts that no Java file below a directory has too many of the lines that count. */
    protected static void assertFilesAreShort(String directory, int linesMax, Predicate<String> counts)
            throws IOException {
        List<String> tooLong = new ArrayList<>();
        for (Path file : sources(directory)) {
            long lines = Files.readAllLines(file).stream().filter(counts).count();
            if (lines > linesMax) {
                tooLong.add(file + ": " + lines);
            }
        }
        assertEquals(List.of(), tooLong, "files of more than " + linesMax + " lines");
    }

    /** Whether a line is neither blank nor a comment. A limit on such lines does not discourage explanations. */
    protected static boolean isCode(String line) {
        String text = line.strip();
        return !text.isEmpty() && Stream.of("/*", "*", "//").noneMatch(text::startsWith);
    }

    private static List<Path> sources(String directory) throws IOException {
        try (Stream<Path> files = Files.walk(Path.of(directory))) {
            return files.filter(file -> file.toString().endsWith(".java")).toList();
        }
    }
}
