package io.blockdb.imports.rows;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.blockdb.text.UsageException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Finding the header if the user named no column. */
final class DialectDetectorTest {
    private static String found(String text, long headerLine) throws IOException {
        DialectDetector.Shape shape = new DialectDetector.Shape(null, ',', false, headerLine, null, false);
        DialectDetector.Table table =
                new DialectDetector(text.getBytes(StandardCharsets.UTF_8), shape, header -> true).find();
        return table.line() + " " + String.join("/", table.header().names());
    }

    @Test
    void allRowsHaveTheSameWidth() throws IOException {
        assertEquals("1 id/amount", found("id,amount\n1,9.50\n", 0));
        assertEquals("1 id/amount", found("id;amount\n1;9,50\n", 0));
        assertEquals("1 text", found("text\none\n", 0));
        assertEquals("2 id/amount", found("Report,,\nid;amount\n1;9,50\n2\n", 2));
    }

    @Test
    void ambiguousFilesAreRefused() {
        for (String title : List.of("Report for Jan, 2025\n", "Report,,\n")) {
            UsageException thrown = assertThrows(UsageException.class, () -> found(title + "id,a,b\n1,2,3\n", 0));
            assertEquals(
                    "the first row does not have as many cells as the others, and you named no column: name the"
                            + " line of the header with --header-line",
                    thrown.getMessage());
        }
        UsageException both = assertThrows(UsageException.class, () -> found("a,b;c\n1,2;3\n", 0));
        assertEquals(
                "the columns can be separated by a comma or by a semicolon: name the right one with --separator",
                both.getMessage());
    }

    @Test
    void aFileOfBlankLinesHasNoHeader() {
        UsageException thrown = assertThrows(UsageException.class, () -> found("\n  \n\t\n", 0));
        assertEquals(
                "line 1: expected a row with the names of the columns, found the end of the input",
                thrown.getMessage());
    }
}
