package io.blockdb.postgres;

import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.Dependency;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that the module keeps its layers, and knows neither the command line nor the inside of the engine. */
@Tag("gate")
class ArchitectureTest {
    private static final JavaClasses CLASSES = new ClassFileImporter()
            .withImportOption(new ImportOption.DoNotIncludeTests())
            .importPackages("io.blockdb.postgres");

    /** The packages, lowest first. Those of one layer do not know one another. */
    private static final List<List<String>> LAYERS = List.of(
            List.of("", ".sql", ".columns", ".authors", ".history"),
            List.of(".source", ".mirror"),
            List.of(".rows"),
            List.of(".records"),
            List.of(".progress"),
            List.of(".ledger", ".changes"),
            List.of(".compare"),
            List.of(".setup"),
            List.of(".check"),
            List.of(".follow"));

    @Test
    void theModuleUsesOnlyTheServiceAndTheDriver() {
        DescribedPredicate<JavaClass> allowed = resideInAnyPackage(
                "java..",
                "javax.net..",
                "javax.crypto..",
                "io.blockdb.postgres..",
                "io.blockdb.db",
                "io.blockdb.db.results",
                "io.blockdb.service",
                "io.blockdb.text",
                "io.blockdb.proof",
                "io.blockdb.base",
                "io.blockdb.client.wire",
                "org.postgresql..",
                "com.fasterxml.jackson.core..",
                "org.jspecify.annotations..");
        classes()
                .should()
                .onlyDependOnClassesThat(DescribedPredicate.describe(
                        "belong to the engine's public classes, the JDK, pgjdbc or Jackson's core",
                        type -> type.getBaseComponentType().isPrimitive()
                                || allowed.test(type.getBaseComponentType())
                                || type.getFullName().equals("io.blockdb.io.AtomicOutputFile")))
                .check(CLASSES);
    }

    @Test
    void nothingPrints() {
        noClasses()
                .should()
                .accessField(System.class, "out")
                .orShould()
                .accessField(System.class, "err")
                .check(CLASSES);
    }

    @Test
    void eachPackageUsesOnlyTheLayersBelowIt() {
        Map<String, Integer> layers = new HashMap<>();
        for (int i = 0; i < LAYERS.size(); i++) {
            for (String name : LAYERS.get(i)) {
                layers.put("io.blockdb.postgres" + name, i);
            }
        }
        assertEquals(
                layers.keySet(), CLASSES.stream().map(JavaClass::getPackageName).collect(Collectors.toSet()));
        for (JavaClass type : CLASSES) {
            String own = type.getPackageName();
            for (Dependency use : type.getDirectDependenciesFromSelf()) {
                String other = use.getTargetClass().getBaseComponentType().getPackageName();
                assertTrue(other.equals(own) || layers.getOrDefault(other, -1) < layers.get(own), use::getDescription);
            }
        }
    }

    @Test
    void noPackageHasMoreThan55Classes() {
        Map<String, Long> sizes = CLASSES.stream()
                .filter(type -> type.isTopLevelClass() && !type.getSimpleName().equals("package-info"))
                .collect(Collectors.groupingBy(JavaClass::getPackageName, Collectors.counting()));
        assertTrue(Collections.max(sizes.values()) <= 55, sizes::toString);
    }

    @Test
    void typesHaveNoVagueNames() {
        noClasses()
                .should()
                .haveNameMatching(".*(Util|Utils|Helper|Helpers|Manager|Impl|Common|Misc)(\\$.*)?")
                .check(CLASSES);
    }
}
