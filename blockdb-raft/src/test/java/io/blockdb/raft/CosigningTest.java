package io.blockdb.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
final class CosigningTest {
    /** Until the next block, the newest checkpoint of a new member is the one that introduced its key. */
    @Test
    void aMemberThatHasJustJoinedSignsWithItsOwnKey(@TempDir Path temp) throws IOException {
        try (Members members = new Members(temp, "a", "b")) {
            members.startAll();
            Members.await(
                    "both can sign",
                    () -> members.member("a").canSign() && members.member("b").canSign());
            for (String name : List.of("a", "b")) {
                String note = members.member(name).cosignedCheckpoint().note();
                assertEquals(
                        2,
                        note.lines()
                                .filter(line -> line.startsWith("— "))
                                .distinct()
                                .count(),
                        note);
            }
        }
    }
}
