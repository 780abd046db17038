package io.blockdb.testing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The class is public, so that the types in it are API. */
public class ApiCheckTest {
    private static final String STORE = "testing.ApiCheckTest$Store";

    public interface Store<T extends Comparable<T>> extends Closeable {
        int LIMIT = 1;

        List<T> read(String... keys) throws IOException;

        default void flush() {}
    }

    static final class Hidden {}

    @interface Internal {}

    @Internal
    public record Part(int size) {
        public interface Listener {}
    }

    @TempDir
    private Path folder;

    private final List<String> released = new ArrayList<>(ApiListing.of(Store.class));

    @BeforeEach
    void nothingIsAdded() throws IOException {
        Files.createFile(folder.resolve("added.txt"));
    }

    private void compare(boolean rewrite) throws IOException {
        Files.write(folder.resolve("released.txt"), released);
        ApiCheck.compare(List.of(Store.class, Hidden.class), folder, rewrite);
    }

    private void assertRefused(boolean rewrite, String reason, String line) {
        String message =
                assertThrows(AssertionError.class, () -> compare(rewrite)).getMessage();
        assertTrue(message.contains(reason) && message.endsWith(":\n  " + STORE + line), message);
    }

    @Test
    void listsWhatProgramsCanRelyOn() throws IOException {
        assertEquals(
                List.of(
                        STORE + " can be extended",
                        STORE + " extends java.io.Closeable",
                        STORE + " has flush(): void",
                        STORE + " has read(String...) throws java.io.IOException: java.util.List<T>",
                        STORE + " has static LIMIT: int",
                        STORE + " is an interface<T extends Comparable<T>>",
                        STORE + " must implement read(String...) throws java.io.IOException: java.util.List<T>"),
                released);
        compare(false);
    }

    @Test
    void aRemovalFailsEvenWhenTheListIsRewritten() {
        released.add(STORE + " has clear(): void");
        assertRefused(true, "which is gone", " has clear(): void");
    }

    @Test
    void anAdditionFailsUntilItIsListed() throws IOException {
        released.remove(STORE + " has flush(): void");
        assertRefused(false, "is not listed", " has flush(): void");
        compare(true);
        compare(false);
        assertEquals(List.of(STORE + " has flush(): void"), Files.readAllLines(folder.resolve("added.txt")));
    }

    @Test
    void anAdditionThatWasTakenBackLeavesTheList() throws IOException {
        Files.write(folder.resolve("added.txt"), List.of(STORE + " has clear(): void"));
        assertRefused(false, "still listed", " has clear(): void");
    }

    @Test
    void aNewAbstractMethodBreaksImplementations() {
        released.removeIf(line -> line.contains("read("));
        assertRefused(
                true, "default body", " must implement read(String...) throws java.io.IOException: java.util.List<T>");
    }

    @Test
    void anInternalTypeIsRefusedUnlessItIsReleased() throws IOException {
        Path list = Files.createFile(folder.resolve("released.txt"));
        String message = assertThrows(AssertionError.class, () -> ApiCheck.compare(List.of(Part.class), folder, true))
                .getMessage();
        assertTrue(message.contains("new @Internal types") && message.endsWith(Part.class.getName()), message);

        Files.write(list, List.of("testing.ApiCheckTest$Part is a record"));
        ApiCheck.compare(List.of(Part.class), folder, true);
    }

    @Test
    @Tag("gate")
    void aNewTypeInsideAReleasedInternalTypeIsRefused() throws IOException {
        Files.write(folder.resolve("released.txt"), ApiListing.of(Part.class));
        List<Class<?>> types = List.of(Part.class, Part.Listener.class);
        String message = assertThrows(AssertionError.class, () -> ApiCheck.compare(types, folder, true))
                .getMessage();
        assertTrue(message.contains("new @Internal types") && message.endsWith(Part.Listener.class.getName()), message);
    }

    @Test
    void aMethodMayGetADefaultBody() throws IOException {
        released.add(STORE + " must implement flush(): void");
        compare(false);
    }
}
