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
    /**
     * A new member serves a moment before its key is introduced. Until the next block, its newest checkpoint is then the one
     * of that introduction.
     */
    @Test
    void aMemberThatHasJustJoinedSignsWithItsOwnKey(@TempDir Path temp) throws IOException {
        try (Members members = new Members(temp, "a", "b")) {
            members.startAll();
            for (String name : List.of("a", "b")) {
                List<String> signatures =
                        Members.signatures(members.member(name).cosignedCheckpoint());
                assertEquals(2, signatures.size(), signatures::toString);
            }
        }
    }
}
