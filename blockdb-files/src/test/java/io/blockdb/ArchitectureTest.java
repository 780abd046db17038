package io.blockdb;

import io.blockdb.testing.ModuleRules;
import java.util.List;
import java.util.Map;

/** Says which package may import which. */
class ArchitectureTest extends ModuleRules {
    private static final List<String> JSON = List.of("com.fasterxml.jackson.core..");

    private static final Map<String, List<String>> MAY_USE = Map.of(
            "input",
            List.of("base"),
            "text",
            List.of("base", "db", "service"),
            "settings",
            List.of("io", "proof", "signers", "db"),
            "xlsx",
            List.of("base", "text", "service"),
            "rows",
            List.of("base", "input", "text", "xlsx", "db"),
            "imports",
            List.of("base", "text", "rows", "db", "service"),
            "anchors",
            List.of("base", "io", "proof", "bucket"),
            "evidence",
            List.of("base", "proof", "anchors", "db", "service"));

    ArchitectureTest() {
        super(
                MAY_USE,
                Map.of(
                        "input",
                        JSON,
                        "rows",
                        JSON,
                        "imports",
                        JSON,
                        "evidence",
                        JSON,
                        "xlsx",
                        List.of("org.apache.commons..", "javax.xml.stream..")),
                List.of());
    }
}
