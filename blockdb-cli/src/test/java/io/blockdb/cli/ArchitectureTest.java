package io.blockdb.cli;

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

/** Checks that the command line keeps its layers, and uses only the engine's public classes. */
@Tag("gate")
class ArchitectureTest {
    private static final JavaClasses CLASSES = new ClassFileImporter()
            .withImportOption(new ImportOption.DoNotIncludeTests())
            .importPackages("io.blockdb.cli");

    /** The packages, lowest first. Those of one layer do not know one another. */
    private static final List<List<String>> LAYERS = List.of(
            List.of(".output"),
            List.of(".backend"),
            List.of(".backend.remote"),
            List.of(".options"),
            List.of(".check", ".postgres", ".definitions"),
            List.of(".prove", ".audit", ".verify"),
            List.of(".trust"),
            List.of(
                    ".entries",
                    ".tables",
                    ".imports",
                    ".export",
                    ".auth",
                    ".backup",
                    ".cluster",
                    ".demo",
                    ".doctor",
                    ".init",
                    ".follow",
                    ".mirror"),
            List.of(""));

    @Test
    void theCommandLineUsesTheFaceOfTheEngine() {
        DescribedPredicate<JavaClass> allowed = resideInAnyPackage(
                "java..",
                "javax.net..",
                "javax.crypto..",
                "io.blockdb.cli..",
                "io.blockdb.db",
                "io.blockdb.db.results",
                "io.blockdb.service",
                "io.blockdb.settings",
                "io.blockdb.anchors",
                "io.blockdb.bucket",
                "io.blockdb.tls",
                "io.blockdb.signers",
                "io.blockdb.text",
                "io.blockdb.imports..",
                "io.blockdb.access",
                "io.blockdb.anchors",
                "io.blockdb.evidence",
                "io.blockdb.proof",
                "io.blockdb.base",
                "io.blockdb.bucket",
                "io.blockdb.client",
                "io.blockdb.client.wire",
                "io.blockdb.client.trust",
                "io.blockdb.proof.evidence",
                "io.blockdb.proof.keys",
                "io.blockdb.postgres..",
                "picocli..",
                "org.jline..",
                "org.bouncycastle..",
                "com.fasterxml.jackson.core..",
                "org.jspecify.annotations..",
                "com.google.errorprone.annotations..",
                "org.slf4j..");
        classes()
                .should()
                .onlyDependOnClassesThat(DescribedPredicate.describe(
                        "belong to the engine's public classes, the JDK, picocli, JLine, Bouncy Castle or Jackson's core",
                        type -> type.getBaseComponentType().isPrimitive()
                                || allowed.test(type.getBaseComponentType())
                                || type.getFullName().equals("io.blockdb.ledger.DiskFullException")
                                || type.getFullName().matches("io.blockdb.io.(UserPath|AtomicOutputFile|Windows)")))
                .check(CLASSES);
    }

    /** Loading it takes half a second. */
    @Test
    void theHttpClientOfTheJdkIsNotUsed() {
        noClasses()
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("java.net.http..")
                .check(CLASSES);
    }

    @Test
    void eachPackageUsesOnlyTheLayersBelowIt() {
        Map<String, Integer> layers = new HashMap<>();
        for (int i = 0; i < LAYERS.size(); i++) {
            for (String name : LAYERS.get(i)) {
                layers.put("io.blockdb.cli" + name, i);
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
