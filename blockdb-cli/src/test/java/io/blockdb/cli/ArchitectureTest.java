package io.blockdb.cli;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.core.domain.JavaClasses;
import com.tngtech.archunit.core.importer.ClassFileImporter;
import com.tngtech.archunit.core.importer.ImportOption;
import org.junit.jupiter.api.Test;

/** Checks the command line's row in the table of ARCHITECTURE.md: it uses only the engine's public classes. */
class ArchitectureTest {
    private static final JavaClasses CLASSES = new ClassFileImporter()
            .withImportOption(new ImportOption.DoNotIncludeTests())
            .importPackages("io.blockdb.cli");

    @Test
    void theCommandLineUsesTheFaceOfTheEngine() {
        DescribedPredicate<JavaClass> allowed = resideInAnyPackage(
                "java..",
                "javax.net.ssl..",
                "io.blockdb.cli..",
                "io.blockdb.db",
                "io.blockdb.service",
                "io.blockdb.tls",
                "io.blockdb.access",
                "io.blockdb.proof",
                "io.blockdb.base",
                "io.blockdb.client",
                "io.blockdb.client.wire",
                "picocli..",
                "org.jline..",
                "com.fasterxml.jackson.core..",
                "org.jspecify.annotations..",
                "com.google.errorprone.annotations..",
                "org.slf4j..");
        classes()
                .should()
                .onlyDependOnClassesThat(DescribedPredicate.describe(
                        "belong to the engine's public classes, the JDK, picocli, JLine or Jackson's core",
                        type -> type.getBaseComponentType().isPrimitive()
                                || allowed.test(type.getBaseComponentType())
                                || type.getFullName().equals("io.blockdb.ledger.DiskFullException")
                                || type.getFullName().equals("io.blockdb.io.UserPath")))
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

    /** Both implementations of the database interface use that interface, but not the commands. */
    @Test
    void packagesDependDownwardsOnly() {
        noClasses()
                .that()
                .resideInAnyPackage("io.blockdb.cli.database", "io.blockdb.cli.remote")
                .should()
                .dependOnClassesThat(resideInAPackage("io.blockdb.cli..")
                        .and(not(resideInAnyPackage("io.blockdb.cli.database", "io.blockdb.cli.remote"))))
                .check(CLASSES);
        noClasses()
                .that()
                .resideInAPackage("io.blockdb.cli.database")
                .should()
                .dependOnClassesThat()
                .resideInAPackage("io.blockdb.cli.remote")
                .check(CLASSES);
    }

    @Test
    void typesHaveNoVagueNames() {
        noClasses()
                .should()
                .haveNameMatching(".*(Util|Utils|Helper|Helpers|Manager|Impl|Common|Misc)(\\$.*)?")
                .check(CLASSES);
    }
}
