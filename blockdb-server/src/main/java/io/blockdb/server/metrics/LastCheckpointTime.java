package io.blockdb.server.metrics;

import io.blockdb.db.Stats;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Determines when the newest checkpoint was signed, from the modification time of {@code keys/ANCHOR}, which is written
 * with each signature.
 */
public final class LastCheckpointTime {
    private LastCheckpointTime() {}

    /** Returns when the newest checkpoint was signed, in microseconds since the Unix epoch; null if there is none. */
    public static @Nullable Long micros(Stats stats) throws IOException {
        if (stats.signedBlocks() == 0) {
            return null;
        }
        try {
            return Files.getLastModifiedTime(stats.directory().resolve("keys").resolve("ANCHOR"))
                    .to(TimeUnit.MICROSECONDS);
        } catch (NoSuchFileException e) {
            return null;
        }
    }
}
