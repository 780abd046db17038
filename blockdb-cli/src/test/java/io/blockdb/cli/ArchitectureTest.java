package io.blockdb.cli;

import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;

import io.blockdb.testing.ModuleRules;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks that the command line keeps its layers, and uses only the engine's public classes. */
@Tag("gate")
class ArchitectureTest extends ModuleRules {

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
        List<String> allowed = List.of(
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
                "io.blockdb.evidence",
                "io.blockdb.proof",
                "io.blockdb.base",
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
                "org.slf4j..",
                "io.blockdb.ledger.DiskFullException",
                "io.blockdb.db.find.TimeConversions",
                "io.blockdb.db.find.TimeConversions$Suggestion",
                "io.blockdb.db.format.DataDirectory",
                "io.blockdb.io.DirectoryMode",
                "io.blockdb.io.FileOwner",
                "io.blockdb.io.UserPath",
                "io.blockdb.io.Windows",
                "io.blockdb.io.AtomicOutputFile");
        assertUsesOnly("io.blockdb.cli..", allowed);
    }

    /** Loading it takes half a second. */
    @Test
    void theHttpClientOfTheJdkIsNotUsed() {
        noClasses()
                .should()
                .dependOnClassesThat()
                .resideInAnyPackage("java.net.http..")
                .check(classes);
    }

    @Test
    void eachPackageUsesOnlyTheLayersBelowIt() {
        assertLayers("io.blockdb.cli", LAYERS);
    }
}
