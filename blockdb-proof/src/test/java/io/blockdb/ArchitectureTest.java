package io.blockdb;

import io.blockdb.testing.LibraryRules;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;

/** Says which package may import which. */
@Tag("gate")
class ArchitectureTest extends LibraryRules {
    ArchitectureTest() {
        super(
                Map.of("base", List.of(), "proof", List.of("base"), "access", List.of("base")),
                Map.of("proof", List.of("javax.security.auth.x500..")),
                List.of("proof.evidence", "proof.keys"));
    }
}
