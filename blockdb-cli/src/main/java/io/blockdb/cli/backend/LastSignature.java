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
 * How far a ledger is signed, and since when. The time is that of the file {@code keys/ANCHOR}, which is written with
 * each signature.
 */
public final class LastSignature {
    private LastSignature() {}

    /** When a checkpoint was signed last, in microseconds since the Unix epoch, or null if none was. */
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

    /** The newest checkpoint as text. */
    public static String text(DatabaseStatistics statistics) {
        Stats stats = statistics.stats();
        if (stats.signedBlocks() == 0) {
            return "no checkpoint yet";
        }
        Long micros = statistics.signedAt();
        long since = stats.blocks() - stats.signedBlocks();
        return "the first " + CountFormat.format(stats.signedBlocks(), "block")
                + (micros == null ? "" : ", last at " + TableRows.time(micros))
                + (since > 0 ? "; " + CountFormat.format(since, "block") + " since" : "");
    }
}
