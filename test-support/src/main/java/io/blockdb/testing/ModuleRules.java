package io.blockdb.testing;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.lang.syntax.ArchRuleDefinition;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** The rules of the library modules: which package may import which, and how large packages and files may be. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
public abstract class ModuleRules {
    private static final int CLASSES_OF_PACKAGE_MAX = 55;
    private static final int LINES_OF_CODE_MAX = 550;

    /** The JDK, logging and annotations. Every package may use them, if its module has them. */
    private static final List<String> ANYWHERE = List.of(
            "java..",
            "javax.crypto..",
            "org.slf4j..",
            "org.jspecify.annotations..",
            "com.google.errorprone.annotations..");

    /** The main classes of the module whose tests are running. */
    protected final JavaClasses classes = new ClassFileImporter().importPath("target/classes");

    private final Map<String, List<String>> mayUse;
    private final Map<String, List<String>> thirdParties;
    private final List<String> subpackages;

    /**
     * Takes the module's tables. Packages of BlockDB are named without {@code io.blockdb}.
     *
     * @param mayUse for each package of the module, the other packages of BlockDB that it may use
     * @param thirdParties for a package, the libraries that it may use
     * @param subpackages packages that follow the rules of the package above them
     */
    protected ModuleRules(
            Map<String, List<String>> mayUse, Map<String, List<String>> thirdParties, List<String> subpackages) {
        this.mayUse = mayUse;
        this.thirdParties = thirdParties;
        this.subpackages = subpackages;
    }

    /** The packages that may use files, clocks and random numbers without an {@code Environment}. */
    protected List<String> packagesThatTouchTheMachine() {
        return List.of();
    }

    /** The pattern for a package of BlockDB and its subpackages. */
    protected static String ours(String name) {
        return "io.blockdb." + name + "..";
    }

    /** The classes that have a source file. */
    protected final Stream<JavaClass> topLevelClasses() {
        return classes.stream()
                .filter(type -> type.isTopLevelClass() && !type.getSimpleName().equals("package-info"));
    }

    @Test
    void everyPackageIsInTheTable() {
        Set<String> known = Stream.concat(mayUse.keySet().stream(), subpackages.stream())
                .map(name -> "io.blockdb." + name)
                .collect(Collectors.toCollection(TreeSet::new));
        Set<String> found =
                classes.stream().map(JavaClass::getPackageName).collect(Collectors.toCollection(TreeSet::new));
        assertEquals(known, found);
    }

    @Test
    void packagesUseOnlyWhatTheTableSays() {
        mayUse.forEach((name, others) -> {
            List<String> allowed = new ArrayList<>(ANYWHERE);
            allowed.add(ours(name));
            others.forEach(other -> allowed.add(ours(other)));
            allowed.addAll(thirdParties.getOrDefault(name, List.of()));
            DescribedPredicate<JavaClass> in = JavaClass.Predicates.resideInAnyPackage(allowed.toArray(String[]::new));
            ArchRuleDefinition.classes()
                    .that()
                    .resideInAPackage(ours(name))
                    .should()
                    .onlyDependOnClassesThat(DescribedPredicate.describe(
                            "are primitive or in " + allowed,
                            type -> type.getBaseComponentType().isPrimitive() || in.test(type.getBaseComponentType())))
                    .check(classes);
        });
    }

    /** Together with {@link #packagesUseOnlyWhatTheTableSays}, this means that the packages have no cycles either. */
    @Test
    void theTableHasNoCycles() {
        Set<String> left = new TreeSet<>(mayUse.keySet());
        for (int i = 0; i < mayUse.size(); i++) {
            left.removeIf(name -> Collections.disjoint(mayUse.getOrDefault(name, List.of()), left));
        }
        assertEquals(Set.of(), left, "these use one another in a circle");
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

    @Test
    void internalTypesAreHiddenFromTheJavadoc() throws IOException {
        for (JavaClass type : topLevelClasses().toList()) {
            String source =
                    Files.readString(Path.of("src/main/java", type.getName().replace('.', '/') + ".java"));
            assertEquals(
                    type.isAnnotatedWith("io.blockdb.base.Internal"),
                    source.contains("\n * @hidden\n"),
                    type.getName());
        }
    }

    @Test
    void typesHaveNoVagueNames() {
        noClasses()
                .should()
                .haveNameMatching(".*(Util|Utils|Helper|Helpers|Manager|Impl|Common|Misc)(\\$.*)?")
                .check(classes);
    }

    @Test
    void timeAndRandomnessComeOnlyFromTheEnvironment() {
        noClasses()
                .that()
                .resideOutsideOfPackages(packagesThatTouchTheMachine().stream()
                        .map(ModuleRules::ours)
                        .toArray(String[]::new))
                .should()
                .dependOnClassesThat(DescribedPredicate.describe(
                        "are clocks, randomness or files",
                        type -> type.isAssignableTo(Clock.class)
                                || Stream.of(Random.class, ThreadLocalRandom.class, UUID.class, Files.class, File.class)
                                        .anyMatch(type::isEquivalentTo)
                                || type.getPackageName().equals("java.nio.channels")))
                .orShould()
                .callMethod(System.class, "currentTimeMillis")
                .orShould()
                .callMethod(Instant.class, "now")
                .orShould()
                .callMethod(Math.class, "random")
                .check(classes);
    }

    @Test
    void filesAreShort() throws IOException {
        List<String> tooLong = new ArrayList<>();
        try (Stream<Path> files = Files.walk(Path.of("src"))) {
            for (Path file :
                    files.filter(path -> path.toString().endsWith(".java")).toList()) {
                long lines = Files.readAllLines(file).stream()
                        .filter(ModuleRules::isCode)
                        .count();
                if (lines > LINES_OF_CODE_MAX) {
                    tooLong.add(file + ": " + lines);
                }
            }
        }
        assertEquals(List.of(), tooLong, "files of more than " + LINES_OF_CODE_MAX + " lines of code");
    }

    private static boolean isCode(String line) {
        String text = line.strip();
        return !text.isEmpty() && !text.startsWith("/*") && !text.startsWith("*") && !text.startsWith("//");
    }
}
