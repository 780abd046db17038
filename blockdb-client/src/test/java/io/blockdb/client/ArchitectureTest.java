package io.blockdb.client;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import io.blockdb.testing.ModuleRules;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Checks that the client uses only those types of the engine that need nothing but
 * the JDK.
 */
@Tag("gate")
class ArchitectureTest extends ModuleRules {

    @Test
    void theClientNeedsProofsAndNoEngine() {
        List<String> allowed = List.of(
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
                "org.jspecify.annotations..",
                "io.blockdb.io.AtomicOutputFile");
        for (String name : List.of("", ".wire", ".trust")) {
            assertUsesOnly("io.blockdb.client" + name, allowed);
        }
    }

    @Test
    void recordsAddNoDependency() {
        assertUsesOnly(
                "io.blockdb.records",
                List.of(
                        "java..",
                        "javax.sql",
                        "io.blockdb.records",
                        "io.blockdb.client..",
                        "io.blockdb.proof",
                        "io.blockdb.base",
                        "io.blockdb.service",
                        "io.blockdb.db",
                        "io.blockdb.db.find",
                        "io.blockdb.ledger",
                        "org.jspecify.annotations"));
    }

    /** These classes lead to the engine's libraries, which the client does not need. */
    @Test
    void theClientOpensNoDatabase() {
        noClasses()
                .that()
                .resideInAPackage("io.blockdb.client..")
                .should()
                .dependOnClassesThat()
                .haveNameMatching("io.blockdb.(db.(BlockDb|Engine|Options|Snapshot)|service.(Local.*|Replica))")
                .check(classes);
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
                .check(classes);
    }
}
