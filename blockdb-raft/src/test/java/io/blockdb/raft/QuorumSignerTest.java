package io.blockdb.raft;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
final class QuorumSignerTest {
    /** Until the next block, the newest checkpoint of a new member is the one that introduced its key. */
    @Test
    void aMemberThatHasJustJoinedSignsWithItsOwnKey(@TempDir Path temp) throws IOException {
        try (Members members = new Members(temp, "a", "b")) {
            members.startAll();
            Members.await(
                    "both can sign",
                    () -> members.member("a").canSign() && members.member("b").canSign());
            for (String name : List.of("a", "b")) {
                List<String> signatures =
                        Members.signatures(members.member(name).cosignedCheckpoint());
                assertEquals(2, signatures.size(), signatures::toString);
            }
        }
    }
}
