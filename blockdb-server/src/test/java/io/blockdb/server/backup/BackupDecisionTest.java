package io.blockdb.server.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.db.copies.BackupDifference;
import io.blockdb.db.copies.BackupDifference.Protection;
import io.blockdb.db.copies.BackupDifference.Writes;
import io.blockdb.db.copies.BackupEnd.RecordedLoss;
import io.blockdb.server.backup.BackupConflict.Kind;
import io.blockdb.server.backup.BackupDecision.Action;
import io.blockdb.server.backup.BackupDecision.Standing;
import io.blockdb.server.backup.BackupFinding.Different;
import io.blockdb.server.backup.BackupFinding.Plain;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class BackupDecisionTest {
    private static final Path DIRECTORY = Path.of("data");
    private static final String URL = "s3://books/db";

    private static BackupDecision decide(Standing standing, Kind earlier, BackupFinding found) {
        return BackupDecision.of(DIRECTORY, standing, new BackupConflict(earlier, URL, "as before"), found);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # directory | recorded earlier   | backup    | decision
              EMPTY     | NONE               | ABSENT    | PROCEED
              EMPTY     | NONE               | UNKNOWN   | RETRY
              EMPTY     | NONE               | UNRELATED | REFUSE
              EMPTY     | REFUSED            | ABSENT    | REFUSE
              EMPTY     | REFUSED_AS_FOUNDER | UNKNOWN   | REFUSE
              NEW       | NONE               | ABSENT    | PROCEED
              NEW       | NONE               | UNKNOWN   | RETRY
              NEW       | NONE               | UNRELATED | PROCEED
              NEW       | NONE               | MATCHING  | PROCEED
              NEW       | REFUSED            | ABSENT    | REFUSE
              NEW       | REFUSED_AS_FOUNDER | MATCHING  | PROCEED
              NEW       | DIVERGED           | ABSENT    | PROCEED
              EXPECTING | NONE               | ABSENT    | RETRY
              EXPECTING | NONE               | MATCHING  | PROCEED
              CONTINUED | NONE               | ABSENT    | RETRY
              CONTINUED | NONE               | UNKNOWN   | RETRY
              CONTINUED | NONE               | MATCHING  | PROCEED
              CONTINUED | CLONED             | MATCHING  | PROCEED
              CONTINUED | DIVERGED           | ABSENT    | RETRY
              CONTINUED | DIVERGED           | MATCHING  | PROCEED
              CONTINUED | REFUSED            | ABSENT    | REFUSE
              CONTINUED | REFUSED            | UNKNOWN   | REFUSE
              CONTINUED | REFUSED            | UNRELATED | REFUSE
              CONTINUED | REFUSED            | MATCHING  | PROCEED
              MATCHED   | NONE               | ABSENT    | RETRY
            """)
    void withoutADifference(Standing standing, Kind earlier, Plain found, Action expected) {
        assertEquals(expected, decide(standing, earlier, found).action());
    }

    /** An empty number of own writes stands for a comparison that has failed. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            # directory | earlier  | own writes | only the backup has | recorded loss  | decision
              CONTINUED | NONE     | 50         |                     | NONE           | SERVE_WITHOUT_BACKUP
              CONTINUED | REFUSED  | 50         |                     | NONE           | SERVE_WITHOUT_BACKUP
              CONTINUED | NONE     | 0          |                     | NONE           | REFUSE
              CONTINUED | NONE     | 50         | ERASURE             | NONE           | REFUSE
              CONTINUED | NONE     | 50         | HOLD                | NONE           | REFUSE
              CONTINUED | DIVERGED | 50         | REVOCATION          | NONE           | REFUSE
              CONTINUED | NONE     |            |                     | NONE           | REFUSE
              CONTINUED | DIVERGED |            |                     | NONE           | SERVE_WITHOUT_BACKUP
              CONTINUED | DIVERGED |            | HOLD                | NONE           | REFUSE
              CONTINUED | NONE     | 50         |                     | RESTORED_LATER | REFUSE
              CONTINUED | NONE     | 0          | ERASURE             | RECOVERED      | SERVE_WITHOUT_BACKUP
              CONTINUED | NONE     | 0          | ERASURE             | TAKEN_OVER     | SERVE_WITHOUT_BACKUP
              CONTINUED | REFUSED  | 0          | ERASURE             | RECOVERED      | REFUSE
              NEW       | NONE     | 50         |                     | NONE           | REFUSE
              NEW       | NONE     | 0          |                     | RECOVERED      | REFUSE
              EXPECTING | NONE     | 50         |                     | NONE           | REFUSE
              PAST      | NONE     | 0          | ERASURE             | RESTORED_LATER | SERVE_WITHOUT_BACKUP
              MATCHED   | NONE     | 0          | ERASURE             | NONE           | SERVE_WITHOUT_BACKUP
              MATCHED   | NONE     | 50         |                     | RESTORED_LATER | REFUSE
            """)
    void withADifference(
            Standing standing, Kind earlier, Long own, Protection protection, RecordedLoss loss, Action expected) {
        BackupDifference difference = new BackupDifference(
                new Writes(own == null ? 0 : own, own != null),
                new Writes(3, own != null),
                protection == null ? Set.of() : Set.of(protection),
                own == null ? "no answer" : "");
        BackupDecision decision = decide(standing, earlier, new Different("it has 9 blocks", difference, loss));
        assertEquals(expected, decision.action());
        for (String part : List.of(
                own == null ? "the backup has at least 3 writes" : "has " + own + " writes and the backup has 3 writes",
                "To keep this database with all its writes, set a new backup.url",
                "Only if no other server does, delete it")) {
            assertTrue(decision.reason().contains(part), decision.reason());
        }
        assertEquals(
                own == null || own > 0 || expected != Action.REFUSE,
                decision.reason().contains("which loses"));
    }

    @Test
    void aRepeatedRefusalDoesNotGrow() {
        BackupDecision second = decide(Standing.CONTINUED, Kind.REFUSED, Plain.ABSENT);
        assertTrue(second.reason().startsWith("as before") && second.reason().endsWith("BACKUP_CONFLICT"));
        assertEquals(
                second,
                BackupDecision.of(
                        DIRECTORY,
                        Standing.CONTINUED,
                        new BackupConflict(Kind.REFUSED, URL, second.reason()),
                        Plain.ABSENT));
    }
}
