package io.blockdb.testing;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.junit.jupiter.api.Assertions.assertEquals;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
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
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The further rules of the library modules: which package may import which, and who may touch the machine. */
public abstract class LibraryRules extends ModuleRules {
    private static final int LINES_OF_CODE_MAX = 550;

    /** The JDK, logging and annotations. Every package may use them, if its module has them. */
    private static final List<String> ANYWHERE = List.of(
            "java..",
            "javax.crypto..",
            "org.slf4j..",
            "org.jspecify.annotations..",
            "com.google.errorprone.annotations..");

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
    protected LibraryRules(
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
            assertUsesOnly(ours(name), allowed);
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
    void timeAndRandomnessComeOnlyFromTheEnvironment() {
        noClasses()
                .that()
                .resideOutsideOfPackages(packagesThatTouchTheMachine().stream()
                        .map(LibraryRules::ours)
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
        assertFilesAreShort("src", LINES_OF_CODE_MAX, ModuleRules::isCode);
    }
}
