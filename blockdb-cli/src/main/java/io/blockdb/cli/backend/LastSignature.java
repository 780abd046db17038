package io.blockdb.cli.backend;

import io.blockdb.cli.output.TableRows;
import io.blockdb.db.Stats;
import io.blockdb.text.CountFormat;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Reports how many blocks of a ledger are signed, and when the last checkpoint was signed. That time is the
 * modification time of {@code keys/ANCHOR}, which is written with each signature.
 */
public final class LastSignature {
    private LastSignature() {}

    /**
     * Returns when the last checkpoint was signed, in microseconds since the Unix epoch; null if none was signed or
     * {@code keys/ANCHOR} is missing.
     */
    public static @Nullable Long micros(Stats stats) {
        if (stats.signedBlocks() == 0) {
            return null;
        }
        Path anchor = stats.directory().resolve("keys").resolve("ANCHOR");
        try {
            return Files.getLastModifiedTime(anchor).to(TimeUnit.MICROSECONDS);
        } catch (NoSuchFileException e) {
            return null;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /**
     * Describes the newest checkpoint for the user: how many blocks it covers, when it was signed, and how many blocks
     * have followed.
     */
    public static String text(DatabaseStatistics statistics) {
        Stats stats = statistics.stats();
        if (stats.signedBlocks() == 0) {
            return "no checkpoint yet";
        }
        Long micros = statistics.signedAt();
        long unsignedBlocks = stats.blocks() - stats.signedBlocks();
        return "the first " + CountFormat.format(stats.signedBlocks(), "block")
                + (micros == null ? "" : ", last at " + TableRows.time(micros))
                + (unsignedBlocks > 0 ? "; " + CountFormat.format(unsignedBlocks, "block") + " since" : "");
    }
}
