package io.blockdb.server;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.fail;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Members of different releases call each other. {@code wire.txt} has what releases send and understand, and no line of it may change.
 * {@code wire-added.txt} has the rest. {@code -Dblockdb.rewrite=true} writes the second file, and never the first.
 *
 * <p>The test is in this module because the server has calls too.
 */
@Tag("gate")
class WireTest {
    /** Every release ignores what follows the fields that it knows of this message. */
    private static final String MAY_GROW = "message MemberInfo ";

    @Test
    void theCallsBetweenMembersAreAsListed() throws Exception {
        compare(WireListing.ofProduct(), Path.of("../blockdb-raft/api"), Boolean.getBoolean("blockdb.rewrite"));
    }

    @Test
    void aRewriteListsAdditionsButAcceptsNoChange(@TempDir Path folder) throws IOException {
        Files.write(folder.resolve("wire.txt"), List.of("message A 01", MAY_GROW + "01"));
        Files.createFile(folder.resolve("wire-added.txt"));
        Set<String> grown = Set.of("message A 01", "message B 01", MAY_GROW + "0102");

        assertThrows(AssertionError.class, () -> compare(grown, folder, false));
        compare(grown, folder, true);
        compare(grown, folder, false);
        assertThrows(AssertionError.class, () -> compare(Set.of("message A 01", MAY_GROW + "01"), folder, false));
        assertThrows(AssertionError.class, () -> compare(Set.of("message A 0102", MAY_GROW + "01"), folder, true));
        assertThrows(AssertionError.class, () -> compare(Set.of("message A 01", MAY_GROW + "0201"), folder, true));
    }

    private static void compare(Set<String> current, Path folder, boolean rewrite) throws IOException {
        List<String> released = Files.readAllLines(folder.resolve("wire.txt"));
        Set<String> added = without(current, released);
        Set<String> lost = without(released, current);
        lost.removeIf(line -> line.startsWith(MAY_GROW) && added.stream().anyMatch(now -> now.startsWith(line)));
        requireNone(
                lost,
                "Released members rely on these lines of wire.txt, which have changed or are gone."
                        + " Bring them back, and add a new method with new records instead");

        Path addedFile = folder.resolve("wire-added.txt");
        if (rewrite) {
            Files.write(addedFile, added);
        }
        List<String> listed = Files.readAllLines(addedFile);
        String advice = " run this test with -Dblockdb.rewrite=true, which writes " + addedFile;
        requireNone(
                without(added, listed),
                "Released members do not understand these new lines. If the code allows for that," + advice);
        requireNone(without(listed, added), "These unreleased lines are gone. If you mean it," + advice);
    }

    private static Set<String> without(Collection<String> all, Collection<String> some) {
        Set<String> rest = new TreeSet<>(all);
        rest.removeAll(some);
        return rest;
    }

    private static void requireNone(Set<String> lines, String message) {
        if (!lines.isEmpty()) {
            fail(message + ":\n  " + String.join("\n  ", lines));
        }
    }
}
