package io.blockdb.text;

import io.blockdb.db.Stats;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The definition of one database statistic, shared by the server's JSON and the {@code stats} command.
 *
 * @param field the statistic's name in the server's JSON
 * @param column its name in the command's output
 * @param group the JSON object that contains it
 * @param cell how the command prints it
 * @param value extracts the statistic, and returns null if it is unknown
 */
public record Statistic(String field, String column, Group group, Cell cell, Function<Stats, @Nullable Object> value) {
    /** The data that background verification (scrubbing) does not check, as a phrase for messages. */
    public static final String SCRUB_LEAVES_OUT = "the roots of proved tables, totals and indexes of fields";

    /** All statistics, in the order of the {@code stats} command's columns. */
    public static final List<Statistic> ALL = List.of(
            new Statistic(
                    "data_directory",
                    Group.CONFIG,
                    Cell.TEXT,
                    s -> s.directory().toString()),
            new Statistic(
                    "memtable_size_limit",
                    Group.CONFIG,
                    Cell.NUMBER,
                    s -> s.options().memtableSizeLimit()),
            new Statistic(
                    "wal_sync_interval",
                    Group.CONFIG,
                    Cell.NUMBER,
                    s -> s.options().walSyncIntervalMillis()),
            new Statistic("compaction_threshold", Group.CONFIG, Cell.NUMBER, s ->
                    (long) s.options().compactionThreshold()),
            new Statistic("blockchain_batch_size", Group.CONFIG, Cell.NUMBER, s ->
                    (long) s.options().blockchainBatchSize()),
            new Statistic(
                    "page_cache_size", Group.CONFIG, Cell.NONE, s -> s.options().pageCacheSize()),
            new Statistic(
                    "segment_size", Group.CONFIG, Cell.NONE, s -> s.options().segmentSize()),
            new Statistic(
                    "disk_reserve", Group.CONFIG, Cell.NONE, s -> s.options().diskReserve()),
            new Statistic("ledger_id", Group.LEDGER, Cell.TEXT, Stats::ledgerId),
            new Statistic("blocks", Group.LEDGER, Cell.NUMBER, Stats::blocks),
            new Statistic("synced_blocks", Group.LEDGER, Cell.NUMBER, Stats::syncedBlocks),
            new Statistic("entries", Group.LEDGER, Cell.NUMBER, Stats::entries),
            new Statistic("head_hash", Group.LEDGER, Cell.TEXT, Stats::headHash),
            new Statistic("head_timestamp", Group.LEDGER, Cell.TIME, Stats::headTimestamp),
            new Statistic("signed_blocks", Group.LEDGER, Cell.NUMBER, Stats::signedBlocks),
            new Statistic("signing_problem", Group.LEDGER, Cell.NONE, Stats::signingProblem),
            new Statistic("tables", Group.LEDGER, Cell.NUMBER, s -> (long) s.tables()),
            new Statistic("ledger_bytes", Group.STORAGE, Cell.NUMBER, Stats::ledgerBytes),
            new Statistic("wal_size_bytes", Group.STORAGE, Cell.NONE, Stats::ledgerBytes),
            new Statistic("ledger_segments", Group.STORAGE, Cell.NUMBER, Stats::ledgerSegments),
            new Statistic("index_bytes", Group.STORAGE, Cell.NUMBER, Stats::indexBytes),
            new Statistic("sstable_count", "sstables", Group.STORAGE, Cell.NUMBER, s -> (long) s.sstables()),
            new Statistic("sstables_per_level", Group.STORAGE, Cell.NONE, Stats::sstablesPerLevel),
            new Statistic("memtables", Group.STORAGE, Cell.NONE, Stats::memtables),
            new Statistic("memtable_entries", Group.STORAGE, Cell.NUMBER, Stats::memtableEntries),
            new Statistic("memtable_bytes", Group.STORAGE, Cell.NUMBER, Stats::memtableBytes),
            new Statistic("flushes", Group.BACKGROUND, Cell.NUMBER, Stats::flushes),
            new Statistic("compactions", Group.BACKGROUND, Cell.NUMBER, Stats::compactions),
            new Statistic("compaction_debt_bytes", Group.BACKGROUND, Cell.NUMBER, Stats::compactionDebtBytes),
            new Statistic("stalls", Group.BACKGROUND, Cell.NUMBER, Stats::stalls),
            new Statistic("stall_micros", Group.BACKGROUND, Cell.NUMBER, Stats::stallMicros),
            new Statistic(
                    "scrub_rounds",
                    Group.BACKGROUND,
                    Cell.NUMBER,
                    s -> s.scrub().rounds()),
            new Statistic(
                    "scrub_finished_at",
                    Group.BACKGROUND,
                    Cell.NONE,
                    s -> s.scrub().finishedAt()),
            new Statistic("scrub_failures", Group.BACKGROUND, Cell.NUMBER, s ->
                    (long) s.scrub().failures().size()),
            new Statistic(
                    "scrub_problem", Group.BACKGROUND, Cell.NONE, s -> s.scrub().problem()),
            new Statistic("pending_erasures", Group.BACKGROUND, Cell.NUMBER, Stats::pendingErasures),
            new Statistic(
                    "values_bytes",
                    Group.STORAGE,
                    Cell.NUMBER,
                    s -> known(s.disk().values())),
            new Statistic(
                    "tree_bytes", Group.STORAGE, Cell.NUMBER, s -> s.disk().tree()),
            new Statistic(
                    "quarantine_bytes",
                    Group.STORAGE,
                    Cell.NUMBER,
                    s -> s.disk().quarantine()),
            new Statistic(
                    "total_size_bytes",
                    "total_bytes",
                    Group.STORAGE,
                    Cell.NUMBER,
                    s -> s.disk().total()),
            new Statistic(
                    "free_bytes", Group.STORAGE, Cell.NUMBER, s -> s.disk().free()),
            new Statistic(
                    "writable_bytes", Group.STORAGE, Cell.NUMBER, s -> s.disk().writable()),
            new Statistic(
                    "growth_bytes_per_day",
                    Group.STORAGE,
                    Cell.NUMBER,
                    s -> s.disk().growthSince() > 0 ? s.disk().growthPerDay() : null),
            new Statistic(
                    "growth_since",
                    Group.STORAGE,
                    Cell.NONE,
                    s -> s.disk().growthSince() > 0 ? s.disk().growthSince() : null),
            new Statistic(
                    "seconds_left",
                    Group.STORAGE,
                    Cell.NUMBER,
                    s -> known(s.disk().secondsLeft())),
            new Statistic(
                    "page_cache_bytes",
                    Group.STORAGE,
                    Cell.NUMBER,
                    s -> s.pageCache().bytes()),
            new Statistic(
                    "page_cache_limit_bytes",
                    Group.STORAGE,
                    Cell.NONE,
                    s -> s.pageCache().capacityBytes()),
            new Statistic(
                    "page_cache_hits",
                    Group.STORAGE,
                    Cell.NUMBER,
                    s -> s.pageCache().hits()),
            new Statistic(
                    "page_cache_misses",
                    Group.STORAGE,
                    Cell.NUMBER,
                    s -> s.pageCache().misses()));

    /** The category of a statistic, which selects its object in the server's JSON. */
    public enum Group {
        CONFIG,
        LEDGER,
        STORAGE,
        BACKGROUND
    }

    /** The column type of a statistic in the {@code stats} command, which omits those of type {@code NONE}. */
    public enum Cell {
        TEXT,
        NUMBER,
        TIME,
        NONE
    }

    private Statistic(String name, Group group, Cell cell, Function<Stats, @Nullable Object> value) {
        this(name, name, group, cell, value);
    }

    private static @Nullable Long known(long value) {
        return value < 0 ? null : value;
    }
}
