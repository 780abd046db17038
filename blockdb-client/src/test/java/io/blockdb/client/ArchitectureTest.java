package io.blockdb.client;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import java.util.Collections;
import java.util.Map;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks that the client uses only those types of the engine that need nothing but
 * the JDK.
 */
@Tag("gate")
class ArchitectureTest {
    private static final JavaClasses CLASSES = new ClassFileImporter()
            .withImportOption(new ImportOption.DoNotIncludeTests())
            .withImportOption(location -> !location.contains("/client/junit/"))
            .importPackages("io.blockdb.client");

    @Test
    void theClientNeedsProofsAndNoEngine() {
        DescribedPredicate<JavaClass> allowed = JavaClass.Predicates.resideInAnyPackage(
                "java..",
                "javax.net.ssl..",
                "io.blockdb.client..",
                "io.blockdb.proof",
                "io.blockdb.proof.evidence",
                "io.blockdb.proof.keys",
                "io.blockdb.base",
                "io.blockdb.access",
                "io.blockdb.service",
                "io.blockdb.db",
                "com.fasterxml.jackson.core..",
                "org.jspecify.annotations..");
        classes()
                .should()
                .onlyDependOnClassesThat(DescribedPredicate.describe(
                        "belong to the engine's public packages, the JDK or Jackson's core",
                        type -> type.getBaseComponentType().isPrimitive()
                                || allowed.test(type.getBaseComponentType())
                                || type.getFullName().equals("io.blockdb.io.AtomicOutputFile")))
                .check(CLASSES);
    }

    @Test
    void recordsAddNoDependency() {
        classes()
                .should()
                .onlyDependOnClassesThat()
                .resideInAnyPackage(
                        "",
                        "java..",
                        "javax.sql",
                        "io.blockdb.records",
                        "io.blockdb.client..",
                        "io.blockdb.proof",
                        "io.blockdb.base",
                        "io.blockdb.service",
                        "io.blockdb.db",
                        "org.jspecify.annotations")
                .check(new ClassFileImporter()
                        .withImportOption(new ImportOption.DoNotIncludeTests())
                        .importPackages("io.blockdb.records"));
    }

    /** These classes lead to the engine's libraries, which the client does not need. */
    @Test
    void theClientOpensNoDatabase() {
        noClasses()
                .should()
                .dependOnClassesThat()
                .haveNameMatching("io.blockdb.(db.(BlockDb|Engine|Options|Snapshot)|service.(Local.*|Replica))")
                .check(CLASSES);
    }

    /** The command line uses this package, and loading {@code java.net.http} takes half a second. */
    @Test
    void theWireKnowsNeitherTheClientNorItsTransport() {
        noClasses()
                .that()
                .resideInAPackage("io.blockdb.client.wire")
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("io.blockdb.client", "java.net.http..")
                .check(CLASSES);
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
