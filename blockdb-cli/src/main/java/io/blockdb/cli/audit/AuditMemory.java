package io.blockdb.cli.audit;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.LedgerId;
import io.blockdb.cli.audit.AuditSource.DatedCheckpoint;
import io.blockdb.cli.audit.AuditSource.Remembered;
import io.blockdb.cli.audit.AuditSource.TimeGap;
import io.blockdb.io.AtomicOutputFile;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.MalformedException;
import io.blockdb.proof.SignedNote;
import java.io.IOException;
import java.io.Reader;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.Properties;
import org.jspecify.annotations.Nullable;

/**
 * Saves and loads the results of earlier audits of one bucket, or of the time stamps, so that audits are incremental.
 * Each ledger has one properties file.
 *
 * <p>Threading: thread-safe; several processes may share the files.
 *
 * @param directory the directory of the files
 * @param address distinguishes evidence of the same kind: the bucket's URL, or empty for time stamps
 * @param terms the audit settings on which the results depend. If the settings have changed, the next audit only checks
 *     that the ledger extends the saved checkpoint, and reads all evidence again
 */
record AuditMemory(Path directory, AuditSource.Kind kind, String address, String terms) {
    /**
     * The saved findings of an earlier audit.
     *
     * @param last the largest checkpoint that the audit verified
     * @param sameTerms whether that audit had the same settings as the current one
     */
    record Findings(AuditSource source, Checkpoint last, boolean sameTerms) {}

    Path file(LedgerId ledger) {
        return directory.resolve(
                ledger + "." + kind + "-" + SignedNote.hashOf(address).substring(0, 16));
    }

    /** Loads the saved findings for a ledger, or returns null if there are none. */
    @Nullable
    Findings read(LedgerId ledger) throws IOException {
        Properties stored = new Properties();
        try (Reader in = Files.newBufferedReader(file(ledger), UTF_8)) {
            stored.load(in);
            AuditSource source = new AuditSource(kind);
            DatedCheckpoint last = checkpoint(stored, "last");
            source.checkpoints = Long.parseLong(stored.getProperty("checkpoints", ""));
            source.first = checkpoint(stored, "first");
            source.last = last;
            source.dated = last;
            source.late = gap(stored, "late");
            source.ahead = gap(stored, "ahead");
            source.remembered = new Remembered(time(stored, "audited"), source.checkpoints, last.size());
            return new Findings(
                    source, last.checkpoint(), SignedNote.hashOf(terms).equals(stored.getProperty("terms")));
        } catch (NoSuchFileException absent) {
            return null;
        } catch (MalformedException | IllegalArgumentException | DateTimeParseException e) {
            throw new IOException("it is damaged: " + e.getMessage(), e);
        }
    }

    /**
     * Returns whether the ledger extends the saved checkpoint, and records a conflict in the audit if not. A restore
     * that the ledger records does not excuse a conflict, because a forger can record a restore too. Only the auditor
     * may accept the loss, by discarding the saved file.
     */
    boolean compare(AnchorAudit audit, Findings earlier) {
        Path file = file(audit.id());
        boolean continues = audit.compare(kind, "the checkpoint in " + file, earlier.last());
        if (!continues && audit.isConvicted()) {
            audit.note("An earlier audit has seen blocks that the ledger no longer has. 'log --scope admin' lists the"
                    + " restores that it records. If you accept the loss, keep this output, and move away " + file);
        }
        return continues;
    }

    private static DatedCheckpoint checkpoint(Properties stored, String name) throws MalformedException {
        return new DatedCheckpoint(Checkpoint.parse(stored.getProperty(name, "")), time(stored, name + ".time"));
    }

    private static @Nullable TimeGap gap(Properties stored, String name) {
        String height = stored.getProperty(name);
        return height == null
                ? null
                : new TimeGap(Long.parseLong(height), time(stored, name + ".dated"), time(stored, name + ".anchored"));
    }

    private static Instant time(Properties stored, String name) {
        return Instant.parse(stored.getProperty(name, ""));
    }

    /**
     * Saves the findings for a ledger. The next audit resumes from the largest checkpoint, so this method does nothing
     * unless that checkpoint protects its blocks against rewriting (see {@link AuditSource#binding}).
     */
    void write(LedgerId ledger, AuditSource source, Instant now) throws IOException {
        if (source.first == null
                || source.last == null
                || source.binding == null
                || source.binding.size() < source.last.size()) {
            return;
        }
        Properties stored = new Properties();
        stored.setProperty("terms", SignedNote.hashOf(terms));
        stored.setProperty("audited", now.toString());
        stored.setProperty("checkpoints", Long.toString(source.checkpoints));
        put(stored, "first", source.first);
        put(stored, "last", source.last);
        put(stored, "late", source.late);
        put(stored, "ahead", source.ahead);
        StringWriter text = new StringWriter();
        stored.store(text, "What blockdb-cli audit has checked");
        Files.createDirectories(directory);
        AtomicOutputFile.write(file(ledger), text.toString().getBytes(UTF_8));
    }

    private static void put(Properties stored, String name, DatedCheckpoint dated) {
        stored.setProperty(name, dated.checkpoint().note());
        stored.setProperty(name + ".time", String.valueOf(dated.time()));
    }

    private static void put(Properties stored, String name, @Nullable TimeGap gap) {
        if (gap != null) {
            stored.setProperty(name, Long.toString(gap.height()));
            stored.setProperty(name + ".dated", gap.dated().toString());
            stored.setProperty(name + ".anchored", gap.anchored().toString());
        }
    }
}
