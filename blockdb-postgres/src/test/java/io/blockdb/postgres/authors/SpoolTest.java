package io.blockdb.postgres.authors;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class SpoolTest {

    private static String item(int number) {
        return number + "x".repeat(60_000);
    }

    private static void add(Spool spool, int count) throws IOException {
        for (int i = 0; i < count; i++) {
            String text = item(i);
            spool.add(out -> out.writeUTF(text));
        }
    }

    @Test
    @Tag("gate")
    void itemsComeBackInOrderAndLeaveNoFile(@TempDir Path folder) throws IOException {
        try (Spool spool = new Spool(folder)) {
            add(spool, 150);
            for (int i = 0; i < 150; i++) {
                assertFalse(spool.isEmpty());
                assertEquals(item(i), spool.next().readUTF());
            }
            assertTrue(spool.isEmpty());
        }
        try (Stream<Path> left = Files.list(folder)) {
            assertEquals(0, left.count());
        }
    }

    @Test
    void onlyALargeTransactionNeedsTheDirectory(@TempDir Path folder) throws IOException {
        try (Spool spool = new Spool(folder.resolve("missing"))) {
            add(spool, 60);
            String message =
                    assertThrows(IOException.class, () -> add(spool, 20)).getMessage();
            assertTrue(message.contains("missing") && message.contains("java.io.tmpdir"), message);
        }
    }
}
