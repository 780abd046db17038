package io.blockdb;

import com.tngtech.archunit.library.dependencies.SlicesRuleDefinition;
import io.blockdb.testing.LibraryRules;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Says which package may import which. */
@Tag("gate")
class ArchitectureTest extends LibraryRules {
    private static final String JSON = "com.fasterxml.jackson.core..";

    private static final Map<String, List<String>> MAY_USE = Map.of(
            "text",
            List.of("base", "db", "service"),
            "settings",
            List.of("base", "io", "proof", "signers", "db"),
            "imports",
            List.of("base", "text", "db", "service"),
            "anchors",
            List.of("base", "io", "proof", "bucket"),
            "evidence",
            List.of("base", "proof", "access", "anchors", "db", "service"));

    ArchitectureTest() {
        super(
                MAY_USE,
                Map.of(
                        "imports",
                        List.of(JSON, "org.apache.commons..", "javax.xml.stream.."),
                        "evidence",
                        List.of(JSON)),
                List.of("imports.json", "imports.rows", "imports.xlsx"));
    }

    @Test
    void thePackagesOfImportFormNoCircle() {
        SlicesRuleDefinition.slices()
                .matching("io.blockdb.(**)")
                .should()
                .beFreeOfCycles()
                .check(classes);
    }
}
