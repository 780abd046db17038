package io.blockdb.system.manual;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.cli.fixtures.CliHarness;
import io.blockdb.cli.fixtures.Example;
import io.blockdb.system.fixtures.MarkdownLinks;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class DocumentsTest {
    @Test
    @Tag("gate")
    void everyLinkLeadsSomewhere() throws Exception {
        assertEquals(List.of(), MarkdownLinks.broken(Path.of("..").toRealPath()));
    }

    @Test
    void findsBrokenLinksInPagesAndInMessages(@TempDir Path root) throws Exception {
        String page = "docs" + "/a.md";
        Files.createDirectory(root.resolve("docs"));
        Files.writeString(root.resolve(page), "# Top\n[x](#top) [y](#comment)\n```sh\n# comment\n```\n");
        Files.writeString(root.resolve("A.java"), "see " + page + "#top, or " + page + "#gone.");

        assertEquals(List.of("A.java -> " + page + "#gone", page + " -> #comment"), MarkdownLinks.broken(root));
    }

    @Test
    void theGuidesQuoteTheExamplesTruly() throws Exception {
        for (String page : Example.pages()) {
            List<Boolean> quotes = Example.quotesAreTrue(Files.readString(Path.of("..", page)));
            assertFalse(quotes.contains(false), "copy the false quotes of " + page + " again: " + quotes);
        }
    }

    @Test
    void findsAFalseQuote() throws Exception {
        for (String page : List.of("develop/embedding.md", "develop/audit-trail.md")) {
            String changed = Files.readString(Path.of("../docs", page)).replace("cursor", "position");
            assertTrue(Example.quotesAreTrue(changed).contains(false), page);
        }
    }

    /** The database refuses to show a state in the future. */
    @Test
    @Tag("gate")
    void examplesReadStatesOfThePast() throws Exception {
        StringBuilder text = new StringBuilder();
        for (String page : Example.pages()) {
            text.append(Files.readString(Path.of("..", page)));
        }
        for (String command : List.of("get", "scan", "find", "export", "receipt")) {
            text.append(new CliHarness(Path.of("unused")).run("help", command).done());
        }

        List<LocalDate> days = Pattern.compile("(?:--at|\\bat=|time such as)[\\s\\\\]*(\\d{4}-\\d\\d-\\d\\d)")
                .matcher(text)
                .results()
                .map(match -> LocalDate.parse(match.group(1)))
                .toList();

        assertFalse(days.isEmpty());
        LocalDate today = LocalDate.now(ZoneOffset.UTC);
        assertEquals(
                List.of(), days.stream().filter(day -> !day.isBefore(today)).toList());
    }
}
