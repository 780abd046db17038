package io.blockdb.db.backup;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.blockdb.db.BackupRefusedException;
import io.blockdb.db.ContinuousBackup;
import io.blockdb.db.copies.CopyList;
import io.blockdb.db.fixtures.BackupScene;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The list of backup copies in a locked and encrypted continuous backup. */
@Tag("gate")
class CopyListInBucketTest {
    private static CopyList of(String member) {
        return new CopyList(List.of(new CopyList.Copy(member, "/copies/nightly", 17, 4, 0)));
    }

    @Test
    void anotherWriterAddsToItAndRepairsIt() throws IOException {
        try (BackupScene scene = new BackupScene(1, true)) {
            scene.work(1, Duration.ofSeconds(1));
            scene.backup.mergeCopies(of("a"));
            ContinuousBackup next = scene.writer(scene.bucket);
            scene.settle(next);
            CopyList both = next.mergeCopies(of("b"));
            assertEquals(of("a").merge(of("b")), both);
            List<String> notes = scene.bucket.names("values/copies/");
            assertEquals(1, notes.size());

            scene.bucket.damage(notes.get(0), scene.random);
            assertThrows(BackupRefusedException.class, () -> scene.verify(scene.bucket));
            scene.pass(Duration.ofMinutes(11));
            next.mergeCopies(both);
            scene.assertWhole(scene.bucket);
            assertEquals(
                    both,
                    ContinuousBackup.endOf(scene.bucket, scene.keyFile.read()).copies());
        }
    }
}
