package io.blockdb.cli;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.ServiceLoader;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.spi.SLF4JServiceProvider;

@Tag("gate")
final class ManualPagesTest {
    @TempDir
    private Path temp;

    @Test
    void aPageForEachCommandAndTheSameBytesAgain() throws Exception {
        Path once = temp.resolve("once");
        Path twice = temp.resolve("twice");
        ManualPages.main(new String[] {once.toString(), "1.2.3", "io.blockdb.server.CommandDescription"});
        ManualPages.main(new String[] {twice.toString(), "1.2.3", "io.blockdb.server.CommandDescription"});
        List<Path> pages;
        try (Stream<Path> files = Files.list(once)) {
            pages = files.sorted().toList();
        }
        assertTrue(pages.size() > CommandTree.names().size());
        for (Path page : pages) {
            String text = Files.readString(page);
            assertEquals(text, Files.readString(twice.resolve(page.getFileName())));
            for (String section : List.of("NAME", "SYNOPSIS", "DESCRIPTION", "OPTIONS", "EXIT STATUS", "SEE ALSO")) {
                assertTrue(text.contains("\n.SH \"" + section + "\"\n"), page + ": " + section);
            }
            // Roff wraps the other lines. It indents these by 7 columns.
            Matcher asWritten = Pattern.compile("(?s)\n\\.nf\n(.*?)\\.fi\n").matcher(text);
            while (asWritten.find()) {
                for (String line : asWritten.group(1).split("\n")) {
                    int width =
                            line.replaceAll("\\\\(\\(..|&)|\\\\(?=[-e])", "").length();
                    assertTrue(width <= 73, page + ": " + line);
                }
            }
            assertTrue(
                    text.lines()
                            .filter(line -> line.startsWith(".") || line.startsWith("'"))
                            .allMatch(line -> line.matches("\\.(TH|SH|PP|TP|B|BR|nf|fi)( .*)?")),
                    text);
        }
        String server = Files.readString(once.resolve("blockdb-server.1"));
        assertTrue(server.contains("\n\\fB\\-p\\fP, \\fB\\-\\-port\\fP \\fIPORT\\fP\n"), server);
        String get = Files.readString(once.resolve("blockdb-cli-get.1"));
        assertTrue(get.startsWith(".TH \"BLOCKDB\\-CLI\\-GET\" \"1\" \"\" \"BlockDB 1.2.3\" \"BlockDB\"\n"), get);
        assertTrue(get.contains("\n.TP\n\\fB\\-\\-at\\fP \\fIHEIGHT\\fP\n"), get);
    }

    /** The build writes the manual pages with the class path of the tests. SLF4J warns unless that has exactly one provider. */
    @Test
    void theBuildHasOneLoggingProvider() {
        assertEquals(1, ServiceLoader.load(SLF4JServiceProvider.class).stream().count());
    }
}
