package io.blockdb.cli.doctor;

import io.blockdb.cli.backend.DatabaseStatistics;
import io.blockdb.cli.backend.LastSignature;
import io.blockdb.cli.output.TableRows;
import io.blockdb.db.DiskUse;
import io.blockdb.db.Options;
import io.blockdb.db.Scrub;
import io.blockdb.db.Stats;
import io.blockdb.text.CountFormat;
import io.blockdb.text.Sizes;
import io.blockdb.text.Statistic;
import io.blockdb.text.Text;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;

/** Formats database statistics as text, for the {@code stats} and {@code doctor} commands. */
final class StatsText {
    private StatsText() {}

    /**
     * Returns the text output of {@code stats}. The first six lines have a fixed format, which existing scripts parse.
     * The remaining lines are aligned.
     */
    static List<String> lines(DatabaseStatistics statistics) {
        Stats s = statistics.stats();
        Options o = s.options();
        long sync = o.walSyncIntervalMillis();
        List<String> lines = new ArrayList<>();
        lines.add("BlockDB Statistics:");
        lines.add("  Data directory: " + Text.printable(s.directory().toString()));
        lines.add("  Memtable size limit: " + Sizes.format(o.memtableSizeLimit()));
        lines.add("  WAL sync interval: " + (sync == 0 ? "every commit" : sync + " ms"));
        lines.add("  Compaction threshold: " + o.compactionThreshold());
        lines.add("  Blockchain batch size: " + o.blockchainBatchSize());
        List<String[]> facts = new ArrayList<>();
        if (statistics.shards().isEmpty()) {
            ledger(facts, statistics);
        } else {
            shards(facts, statistics);
        }
        if (s.signingProblem() != null) {
            fact(facts, "Not signed", Text.printable(s.signingProblem()));
        }
        fact(facts, "Tables", tables(s));
        fact(
                facts,
                "Ledger",
                Sizes.format(s.ledgerBytes()) + " in " + CountFormat.format(s.ledgerSegments(), "segment"));
        fact(
                facts,
                "Index",
                Sizes.format(s.indexBytes()) + " in " + CountFormat.format(s.sstables(), "SSTable") + levels(s)
                        + " and other files");
        fact(
                facts,
                "Memtables",
                CountFormat.format(s.memtableEntries(), "entry") + ", " + Sizes.format(s.memtableBytes()));
        String writer = statistics.writer();
        if (writer != null) {
            fact(facts, "In use by", Text.printable(writer) + ", whose flushes and compactions are not counted here");
        }
        fact(facts, "Flushes", CountFormat.format(s.flushes()));
        fact(
                facts,
                "Compactions",
                CountFormat.format(s.compactions())
                        + (s.compactionDebtBytes() == 0
                                ? ""
                                : ", " + Sizes.format(s.compactionDebtBytes()) + " pending"));
        fact(
                facts,
                "Write stalls",
                CountFormat.format(s.stalls()) + (s.stalls() == 0 ? "" : ", " + s.stallMicros() / 1000 + " ms"));
        if (s.scrub().rounds() > 0) {
            fact(facts, "Scrubbing", scrub(s.scrub()));
        }
        fact(facts, "Erasures", CountFormat.format(s.pendingErasures()) + " pending");
        fact(facts, "Disk", disk(s.disk()));
        fact(facts, "Room", freeSpace(s.disk()));
        for (String note : s.recoveryNotes()) {
            fact(facts, "Recovery", Text.printable(note));
        }
        fact(facts, "Note", "entry counts include system entries, such as the ledger's public key");
        int width = facts.stream().mapToInt(fact -> fact[0].length()).max().orElse(0);
        for (String[] fact : facts) {
            lines.add("  " + fact[0] + ":" + " ".repeat(width - fact[0].length() + 1) + fact[1]);
        }
        return lines;
    }

    /** Describes the number of tables, with a reminder that it excludes implicitly created ones. */
    static String tables(Stats stats) {
        return CountFormat.format(stats.tables()) + " created explicitly; 'table list' also shows implicit tables";
    }

    private static void ledger(List<String[]> facts, DatabaseStatistics statistics) {
        Stats s = statistics.stats();
        fact(facts, "Ledger id", s.ledgerId());
        fact(
                facts,
                "Blocks",
                CountFormat.format(s.blocks()) + (s.blocks() == 0 ? "" : ", newest of height " + (s.blocks() - 1)));
        fact(facts, "Entries", CountFormat.format(s.entries()));
        fact(facts, "Newest block", s.blocks() == 0 ? "-" : TableRows.time(s.headTimestamp()) + " " + s.headHash());
        fact(facts, "Signed", LastSignature.text(statistics));
    }

    private static void shards(List<String[]> facts, DatabaseStatistics statistics) {
        statistics.shards().forEach(shard -> fact(facts, "Shard " + shard.shard(), Text.printable(shard(shard))));
        Stats s = statistics.stats();
        fact(facts, "Blocks", CountFormat.format(s.blocks()));
        fact(facts, "Entries", CountFormat.format(s.entries()));
        fact(facts, "Newest block", TableRows.time(s.headTimestamp()));
        fact(facts, "Signed", CountFormat.format(s.signedBlocks(), "block"));
    }

    private static String shard(DatabaseStatistics.Shard shard) {
        if (shard.nodeId() == null) {
            return "UNREACHABLE, not included in the totals";
        }
        return "%s, %s, %s on %s, ledger %s"
                .formatted(
                        CountFormat.format(shard.blocks(), "block"),
                        CountFormat.format(shard.entries(), "entry"),
                        Sizes.format(shard.bytes()),
                        shard.nodeId(),
                        shard.ledgerId());
    }

    /** Describes the disk usage of the ledger, the index, the Merkle tree and the quarantine. */
    private static String disk(DiskUse disk) {
        StringBuilder text = new StringBuilder(Sizes.format(disk.total())).append(": ledger ");
        text.append(Sizes.format(disk.ledger()));
        if (disk.values() > 0) {
            text.append(" (values about ")
                    .append(100 * disk.values() / disk.ledger())
                    .append(" %)");
        }
        text.append(", index ").append(Sizes.format(disk.index()));
        text.append(", tree ").append(Sizes.format(disk.tree()));
        text.append(", quarantine ").append(Sizes.format(disk.quarantine()));
        return text.toString();
    }

    /** Describes how much can still be written and, if the growth rate is known, how long that space will last. */
    private static String freeSpace(DiskUse disk) {
        // Show writable rather than free bytes. The free bytes may be the sum of two volumes, of which only one is
        // full.
        String writable =
                disk.writable() == 0 ? "NONE: writes are refused" : Sizes.format(disk.writable()) + " can be written";
        if (disk.growthSince() == 0) {
            return writable;
        }
        String rate = "; since " + TableRows.time(disk.growthSince()) + " it grew by "
                + Sizes.format(disk.growthPerDay()) + " a day";
        return writable + rate + (disk.secondsLeft() < 0 ? "" : ", so the space lasts " + span(disk.secondsLeft()));
    }

    /** Formats a duration in minutes, hours, days or years, rounded down. */
    private static String span(long seconds) {
        long hours = seconds / 3600;
        long days = hours / 24;
        if (days > 730) {
            return days > 36_500 ? "more than a century" : CountFormat.format(days / 365) + " years";
        }
        return days > 2 ? days + " days" : hours > 2 ? hours + " hours" : CountFormat.format(seconds / 60) + " minutes";
    }

    /** Describes the result of background verification (scrubbing). */
    static String scrub(Scrub scrub) {
        String last =
                CountFormat.format(scrub.rounds(), "round") + ", the last ended " + TableRows.time(scrub.finishedAt());
        if (scrub.problem() != null) {
            return last + " and could not be finished: " + Text.printable(scrub.problem());
        }
        return last
                + (scrub.failures().isEmpty()
                        ? " and found no corruption; only 'verify' checks " + Statistic.SCRUB_LEAVES_OUT
                        : " and found CORRUPTION in "
                                + CountFormat.format(scrub.failures().size(), "place") + ", first "
                                + Text.printable(scrub.failures().get(0).toString()));
    }

    /**
     * Describes the number of SSTables in each level, up to the last non-empty one. Returns an empty string if only
     * level 0 is in use.
     */
    private static String levels(Stats s) {
        List<Integer> perLevel = s.sstablesPerLevel();
        int used = perLevel.size();
        while (used > 0 && perLevel.get(used - 1) == 0) {
            used--;
        }
        String counts = perLevel.subList(0, used).stream().map(String::valueOf).collect(Collectors.joining(" + "));
        return used < 2 ? "" : " (by level: " + counts + ")";
    }

    private static void fact(List<String[]> facts, String name, String value) {
        facts.add(new String[] {name, value});
    }
}
