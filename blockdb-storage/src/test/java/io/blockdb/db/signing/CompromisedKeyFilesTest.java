package io.blockdb.db.signing;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.Hash;
import io.blockdb.base.LedgerId;
import io.blockdb.db.Options;
import io.blockdb.io.Environment;
import io.blockdb.io.MemoryFileSystem;
import io.blockdb.proof.CheckpointVerifier.KeyEnd;
import io.blockdb.proof.Origin;
import io.blockdb.proof.SigningKey;
import io.blockdb.proof.VerifierKey;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** The file in which {@code key save} keeps a theft. */
class CompromisedKeyFilesTest {
    private static final Path FOLDER = Path.of("/saved");
    private static final VerifierKey KEY = SigningKey.of(new byte[SigningKey.SEED_LENGTH])
            .verifierKey(new Origin("books", LedgerId.of(new byte[LedgerId.LENGTH])));
    private static final KeyEnd EARLY = new KeyEnd(3, Hash.ZERO, true);
    private static final KeyEnd LATE = new KeyEnd(7, Hash.ZERO, true);

    @Test
    void noCrashLosesATheftAndNoLaterEndReplacesIt() throws IOException {
        Random random = new Random(1);
        boolean done = false;
        for (int step = 1; !done; step++) {
            MemoryFileSystem disk = new MemoryFileSystem();
            files(disk).write(FOLDER, KEY, LATE);
            disk.crashAt(step, random);
            try {
                files(disk).write(FOLDER, KEY, EARLY);
                done = true;
            } catch (IOException e) {
                assertTrue(disk.crashed(), e::toString);
            }
            for (MemoryFileSystem.UnsyncedPolicy policy : MemoryFileSystem.UnsyncedPolicy.values()) {
                CompromisedKeyFiles after = files(disk.crashClone(policy, random));
                KeyEnd found = after.read(FOLDER).get(0).end();
                assertTrue(EARLY.equals(found) || (!done && LATE.equals(found)), "step " + step);
                after.write(FOLDER, KEY, EARLY);
                after.write(FOLDER, KEY, LATE);
                assertEquals(EARLY, after.read(FOLDER).get(0).end());
            }
        }
    }

    private static CompromisedKeyFiles files(MemoryFileSystem disk) {
        return new CompromisedKeyFiles(
                Options.defaults().withEnvironment(Environment.system().withFileSystem(disk)));
    }
}
