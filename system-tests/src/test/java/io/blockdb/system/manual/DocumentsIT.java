package io.blockdb.system.manual;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.evidence.EvidencePage;
import io.blockdb.system.fixtures.Launched;
import io.blockdb.system.fixtures.MarkdownLinks;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Checks the links of the documents in the distribution. */
@Tag("gate")
final class DocumentsIT {
    private static final Path DISTRIBUTION = Path.of(Launched.CLI).getParent().getParent();

    @Test
    void everyLinkLeadsSomewhere() throws Exception {
        assertTrue(Files.exists(DISTRIBUTION.resolve("README.md")), "there are documents");
        assertEquals(List.of(), MarkdownLinks.broken(DISTRIBUTION));
    }

    @Test
    void theManualLinksToThePackagedManualsOfTheClients() throws Exception {
        String contents = Files.readString(DISTRIBUTION.resolve("docs/README.md"));
        for (String manual : List.of("clients/js/README.md", "clients/python/README.md")) {
            assertTrue(Files.exists(DISTRIBUTION.resolve(manual)), manual);
            assertTrue(contents.contains("](../" + manual + ")"), manual);
        }
    }

    @Test
    void theCheckPageKnowsThePageOfThisRelease() throws Exception {
        assertTrue(Files.readString(DISTRIBUTION.resolve("check.html"))
                .contains(EvidencePage.current().hash().toString()));
    }

    @Test
    void theServerHasAManualPage() {
        assertTrue(Files.exists(DISTRIBUTION.resolve("share/man/man1/blockdb-server.1")), "man blockdb-server");
    }
}
