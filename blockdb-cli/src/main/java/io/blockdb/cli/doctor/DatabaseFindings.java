package io.blockdb.cli.doctor;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.UnsupportedFormatException;
import io.blockdb.cli.backend.Database;
import io.blockdb.cli.backend.DatabaseProvider;
import io.blockdb.cli.backend.DatabaseStatistics;
import io.blockdb.cli.backend.LastSignature;
import io.blockdb.cli.output.ErrorReport;
import io.blockdb.cli.output.MountQuestion;
import io.blockdb.db.Clocks;
import io.blockdb.db.IndexBehindException;
import io.blockdb.db.NoDatabaseException;
import io.blockdb.db.Scrub;
import io.blockdb.db.Stats;
import io.blockdb.text.CountFormat;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The {@code doctor} checks that open the database: its ledger, index, checkpoints and recovery. They open it
 * read-only, or use the database of the interactive session.
 */
final class DatabaseFindings {
    private static final String SECTION = "database";

    private final List<Finding> findings = new ArrayList<>();

    private DatabaseFindings() {}

    /** Runs the checks and returns their findings. A failure to open the database is returned as a finding. */
    static List<Finding> all(DatabaseProvider source) {
        DatabaseFindings database = new DatabaseFindings();
        try {
            DatabaseStatistics statistics = source.reading(Database::statistics);
            if (source.directory() != null) {
                String writer = statistics.writer();
                database.add(
                        "lock",
                        writer == null
                                ? "no other process writes to it"
                                : "in use by " + writer + "; others can read it");
                database.add("format", "readable by this version");
            }
            source.reading(DatabaseFindings::cut)
                    .ifPresent(cut -> database.add(
                            "shards",
                            "all reachable, at cross-shard snapshot " + cut + "; see 'cluster status' for details"));
            database.checkOpenDatabase(statistics);
            // Check disk growth only for a directory. A server includes this warning in its health report.
            String diskWarning = source.directory() == null
                    ? null
                    : statistics.stats().disk().warning();
            if (diskWarning != null) {
                database.findings.add(
                        Finding.warning(SECTION, "growth", diskWarning, "free disk space; see docs/operate/growth.md"));
            }
        } catch (NoDatabaseException e) {
            database.findings.add(Finding.warning(
                    SECTION,
                    "state",
                    "there is no database",
                    "write a key to create one, or specify another directory with --data-dir"));
        } catch (IndexBehindException e) {
            database.findings.add(Finding.warning(
                    SECTION,
                    "index",
                    ErrorReport.text(e),
                    "open it once for writing, for example with 'interactive' and 'exit'"));
        } catch (UnsupportedFormatException e) {
            database.findings.add(Finding.problem(
                    SECTION, "format", ErrorReport.text(e), "use the version that wrote it, or a newer one"));
        } catch (CorruptionException e) {
            database.addCorruption(ErrorReport.text(e));
        } catch (IOException e) {
            String advice = source.directory() == null
                    ? "check the server's log"
                    : "check the disk and the permissions of the files";
            database.findings.add(Finding.problem(SECTION, "state", ErrorReport.text(e), advice));
        }
        return database.findings;
    }

    private static Optional<String> cut(Database db) throws IOException {
        return db.spansShards() ? Optional.of(db.now().cut().toString()) : Optional.empty();
    }

    private void checkSigning(DatabaseStatistics statistics) {
        Stats stats = statistics.stats();
        if (stats.signedBlocks() > stats.blocks()) {
            findings.add(Finding.problem(
                    SECTION,
                    "checkpoint",
                    "a checkpoint of " + CountFormat.format(stats.signedBlocks(), "block")
                            + " was signed, but the ledger"
                            + " has "
                            + CountFormat.format(stats.blocks(), "block"),
                    "restore the ledger that was signed; run 'checkpoint' to see the alternatives"));
        } else {
            add("checkpoint", LastSignature.text(statistics));
        }
        if (stats.signingProblem() != null) {
            findings.add(
                    Finding.problem(SECTION, "signing", stats.signingProblem(), "see docs/operate/signing-keys.md"));
        }
    }

    private void add(String name, String text) {
        findings.add(Finding.ok(SECTION, name, text));
    }

    private void addCorruption(String text) {
        String advice = MountQuestion.isIn(text)
                ? "mount the volume that holds ledger/; restore from a backup only if there is no such"
                        + " volume or it is lost"
                : "run 'verify', and restore the files from a backup";
        findings.add(Finding.problem(SECTION, "ledger", text, advice));
    }

    private void checkOpenDatabase(DatabaseStatistics statistics) {
        Stats stats = statistics.stats();
        for (String note : stats.recoveryNotes()) {
            if (MountQuestion.isIn(note)) {
                addCorruption(note);
                return; // The other findings would describe an empty ledger.
            }
        }
        add("ledger id", stats.ledgerId());
        add(
                "ledger",
                "height " + (stats.blocks() - 1) + ", " + CountFormat.format(stats.entries(), "entry") + ", "
                        + CountFormat.format(stats.ledgerSegments(), "segment"));
        checkSigning(statistics);
        add("tables", StatsText.tables(stats));
        long behind = stats.memtableEntries();
        add(
                "index",
                CountFormat.format(stats.sstables(), "SSTable")
                        + (behind == 0 ? "" : "; " + CountFormat.format(behind, "entry") + " in the memtable"));
        if (stats.recoveryNotes().isEmpty()) {
            add("recovery", "nothing to recover");
        }
        for (String note : stats.recoveryNotes()) {
            if (ClockFindings.covers(note)) {
                continue;
            }
            if (note.startsWith("The ledger is damaged")) {
                addCorruption(note);
                continue;
            }
            findings.add(Finding.warning(
                    SECTION,
                    "recovery",
                    note,
                    "run 'verify' to confirm; the next command that writes completes the recovery"));
        }
        if (stats.blocks() > 0) {
            findings.addAll(ClockFindings.of(Clocks.now(stats.headTimestamp())));
        }
        findings.add(lastVerification(stats.scrub()));
    }

    private static Finding lastVerification(Scrub scrub) {
        String name = "last verification";
        if (scrub.rounds() == 0) {
            return Finding.ok(SECTION, name, "not recorded; run 'verify' to do it now");
        }
        return scrub.failures().isEmpty() && scrub.problem() == null
                ? Finding.ok(SECTION, name, StatsText.scrub(scrub))
                : Finding.problem(SECTION, name, StatsText.scrub(scrub), "run 'verify'");
    }
}
