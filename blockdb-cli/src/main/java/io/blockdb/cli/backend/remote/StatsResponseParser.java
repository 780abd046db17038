package io.blockdb.cli.backend.remote;

import io.blockdb.cli.backend.DatabaseStatistics;
import io.blockdb.client.wire.ResponseFields;
import io.blockdb.db.DiskUse;
import io.blockdb.db.Options;
import io.blockdb.db.PageCacheUse;
import io.blockdb.db.Scrub;
import io.blockdb.db.Stats;
import io.blockdb.proof.MalformedException;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/**
 * Parses a server's response to {@code GET /stats}. The response has groups of fields, named like the columns of the
 * command {@code stats}.
 */
final class StatsResponseParser {
    private StatsResponseParser() {}

    private static DiskUse disk(ResponseFields storage) throws IOException {
        return new DiskUse(
                storage.number("ledger_bytes"),
                storage.number("values_bytes", -1),
                storage.number("index_bytes"),
                storage.number("tree_bytes"),
                storage.number("quarantine_bytes"),
                storage.number("free_bytes"),
                storage.number("writable_bytes"),
                storage.number("growth_since", 0),
                storage.number("growth_bytes_per_day", 0));
    }

    static DatabaseStatistics statistics(ResponseFields response) throws IOException, MalformedException {
        ResponseFields config = response.object("config");
        ResponseFields storage = response.object("storage");
        ResponseFields operations = response.object("operations");
        List<Integer> perLevel = new ArrayList<>();
        for (Long count : storage.items("sstables_per_level", Long.class)) {
            perLevel.add(count.intValue());
        }
        if (perLevel.isEmpty()) {
            perLevel.add((int) storage.number("sstable_count"));
        }
        Options options = Options.defaults()
                .withMemtableSizeLimit(config.number("memtable_size_limit"))
                .withWalSyncIntervalMillis(config.number("wal_sync_interval"))
                .withCompactionThreshold((int) config.number("compaction_threshold"))
                .withBlockchainBatchSize((int) config.number("blockchain_batch_size"));
        Stats stats = new Stats(
                Path.of(config.text("data_directory")),
                storage.text("ledger_id"),
                storage.number("blocks"),
                storage.number("entries"),
                storage.text("head_hash"),
                storage.number("head_timestamp"),
                storage.number("synced_blocks"),
                storage.number("signed_blocks"),
                storage.textOrNull("signing_problem"),
                (int) storage.number("tables"),
                storage.number("ledger_bytes"),
                storage.number("ledger_segments"),
                storage.number("index_bytes"),
                perLevel,
                (int) storage.number("memtables"),
                storage.number("memtable_entries"),
                storage.number("memtable_bytes"),
                operations.number("flushes"),
                operations.number("compactions"),
                operations.number("compaction_debt_bytes"),
                operations.number("stalls"),
                operations.number("stall_micros"),
                new PageCacheUse(
                        storage.number("page_cache_hits"),
                        storage.number("page_cache_misses"),
                        storage.number("page_cache_bytes"),
                        storage.number("page_cache_limit_bytes")),
                disk(storage),
                new Scrub(
                        operations.number("scrub_rounds", 0),
                        operations.number("scrub_finished_at", 0),
                        operations.objectsIfAny("scrub_damage", VerifyResponseParser::failure),
                        operations.textOrNull("scrub_problem")),
                operations.number("pending_erasures"),
                storage.items("recovery", String.class),
                options);
        return new DatabaseStatistics(
                stats, storage.has("signed_at") ? (Long) storage.number("signed_at") : null, null, shards(response));
    }

    private static List<DatabaseStatistics.Shard> shards(ResponseFields response)
            throws IOException, MalformedException {
        return response.objectsIfAny(
                "shards",
                each -> new DatabaseStatistics.Shard(
                        each.number("shard"),
                        each.text("ledger_id"),
                        each.textOrNull("node_id"),
                        each.number("blocks", 0),
                        each.number("entries", 0),
                        each.number("total_size_bytes", 0)));
    }
}
