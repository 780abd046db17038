package io.blockdb.system.backup;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.base.TableName;
import io.blockdb.bucket.Buckets;
import io.blockdb.db.BackupEncryption;
import io.blockdb.db.BlockDb;
import io.blockdb.db.ContinuousBackup;
import io.blockdb.db.Options;
import io.blockdb.db.WriteBatch;
import io.blockdb.db.copies.BucketPolicy;
import io.blockdb.system.fixtures.Launched;
import io.blockdb.testing.Directories;
import io.blockdb.testing.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Prints how fast the packaged command restores an encrypted backup, compared with a plain one, in a heap of 256 MB. The
 * backups are directories and the values do not compress, so nothing hides the cost of decrypting.
 */
@Tag("soak")
@Tag("posix")
final class EncryptedRestoreSpeedIT {
    private static final int ROUNDS = 3;
    private static final Pattern TIMES = Pattern.compile("(\\d+)m([\\d.]+)s (\\d+)m([\\d.]+)s\\s*\\z");

    @TempDir
    private Path temp;

    /** Seconds on the clock and of the processors. */
    private record Cost(double elapsed, double processor) {
        Cost best(Cost other) {
            return new Cost(Math.min(elapsed, other.elapsed), Math.min(processor, other.processor));
        }
    }

    @ParameterizedTest
    @CsvSource({"500000,500", "5000,100000"})
    void measure(int values, int size) throws Exception {
        Path keyFile = temp.resolve("backup.key");
        try (BlockDb db = BlockDb.open(temp.resolve("data"), Options.defaults())) {
            Random random = Seed.random();
            for (int key = 0; key < values; ) {
                WriteBatch batch = new WriteBatch();
                for (int bytes = 0; bytes < 500_000; bytes += size) {
                    byte[] value = new byte[size];
                    random.nextBytes(value);
                    batch.put(TableName.DEFAULT, ("key-" + key++).getBytes(UTF_8), value);
                }
                db.write(batch);
            }
            backUp(db, "plain", BackupEncryption.NONE);
            backUp(db, "encrypted", BackupEncryption.generate(keyFile, false));
        }
        Directories.delete(temp.resolve("data"));
        Cost plain = new Cost(Double.MAX_VALUE, Double.MAX_VALUE);
        Cost encrypted = plain;
        for (int round = 0; round < ROUNDS; round++) {
            plain = plain.best(restore("plain"));
            encrypted = encrypted.best(restore("encrypted --backup-key backup.key"));
        }
        System.out.printf(
                Locale.ROOT,
                "%d values of %d bytes: plain %.1f s (processor %.1f s), encrypted %.1f s (%.1f s), speed %.2f (%.2f)%n",
                values,
                size,
                plain.elapsed,
                plain.processor,
                encrypted.elapsed,
                encrypted.processor,
                plain.elapsed / encrypted.elapsed,
                plain.processor / encrypted.processor);
    }

    private void backUp(BlockDb db, String name, BackupEncryption keys) throws IOException {
        new ContinuousBackup(
                        Buckets.open(temp.resolve(name).toString(), Map.of()),
                        keys,
                        BucketPolicy.of(Duration.ZERO),
                        () -> name,
                        List.of(db.shardBackups()),
                        () -> List.of(db.snapshot().height()))
                .copy();
    }

    private Cost restore(String arguments) throws Exception {
        ProcessBuilder builder = Launched.prepare(
                        "sh", "-c", "\"$0\" -d restored restore " + arguments + " && times", Launched.CLI)
                .directory(temp.toFile())
                .redirectErrorStream(true);
        builder.environment().put("BLOCKDB_JAVA_OPTS", "-Xmx256m");
        long begin = System.nanoTime();
        Process process = builder.start();
        String said = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertEquals(0, process.waitFor(), said);
        double elapsed = (System.nanoTime() - begin) / 1e9;
        Directories.delete(temp.resolve("restored"));
        Matcher times = TIMES.matcher(said);
        assertTrue(times.find(), said);
        double minutes = Double.parseDouble(times.group(1)) + Double.parseDouble(times.group(3));
        return new Cost(
                elapsed, 60 * minutes + Double.parseDouble(times.group(2)) + Double.parseDouble(times.group(4)));
    }
}
