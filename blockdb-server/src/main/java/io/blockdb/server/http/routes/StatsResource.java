package io.blockdb.server.http.routes;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.db.Options;
import io.blockdb.db.Stats;
import io.blockdb.server.http.ContentNegotiation;
import io.blockdb.server.http.HttpReplies;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.RouteAccess;
import io.blockdb.server.http.json.RecordJson;
import io.blockdb.server.ledgers.LedgerStatusReport;
import io.blockdb.server.ledgers.ReportService;
import io.blockdb.server.metrics.LastCheckpointTime;
import io.blockdb.server.metrics.Metrics;
import io.blockdb.server.metrics.TimeSummary;
import io.blockdb.server.node.ClusterStatus;
import io.blockdb.server.node.Node;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Serves the server's statistics: as JSON ({@code /stats}) and for Prometheus ({@code /metrics}).
 *
 * <p>Threading: any thread.
 */
record StatsResource(Node node, MonitoringSources monitoring, ReportService reports) {
    private static final Duration SHARD_PATIENCE = Duration.ofSeconds(5);

    List<Route> routes() {
        return List.of(
                new Route(HandlerType.GET, "/stats", RouteAccess.READ, this::stats),
                new Route(HandlerType.GET, "/metrics", RouteAccess.READ, this::metrics));
    }

    private LedgerStatusReport survey() throws IOException {
        Stats stats = monitoring.metrics().stats();
        // If there are none yet, the node's exception says why.
        return reports.survey(stats == null ? node.stats() : stats, SHARD_PATIENCE);
    }

    private void stats(Context ctx) throws IOException {
        LedgerStatusReport survey = survey();
        Stats stats = Objects.requireNonNull(survey.stats());
        HttpReplies.success(ctx, json -> {
            json.writeObjectFieldStart("config");
            config(json, stats);
            json.writeEndObject();
            json.writeObjectFieldStart("storage");
            ledger(json, stats);
            StorageStatsJson.storage(json, stats);
            json.writeEndObject();
            json.writeObjectFieldStart("operations");
            RequestCounts.write(json, monitoring.metrics().requests());
            StorageStatsJson.maintenance(json, stats);
            json.writeEndObject();
            if (!survey.shards().isEmpty()) {
                RecordJson.field(json, "shards", survey.shards());
            }
        });
    }

    private static void config(JsonGenerator json, Stats stats) throws IOException {
        Options options = stats.options();
        json.writeStringField("data_directory", stats.directory().toString());
        json.writeNumberField("memtable_size_limit", options.memtableSizeLimit());
        json.writeNumberField("wal_sync_interval", options.walSyncIntervalMillis());
        json.writeNumberField("compaction_threshold", options.compactionThreshold());
        json.writeNumberField("blockchain_batch_size", options.blockchainBatchSize());
        json.writeNumberField("page_cache_size", options.pageCacheSize());
        json.writeNumberField("segment_size", options.segmentSize());
        json.writeNumberField("disk_reserve", options.diskReserve());
    }

    private static void ledger(JsonGenerator json, Stats stats) throws IOException {
        json.writeStringField("ledger_id", stats.ledgerId());
        json.writeNumberField("blocks", stats.blocks());
        json.writeNumberField("entries", stats.entries());
        json.writeStringField("head_hash", stats.headHash());
        json.writeNumberField("head_timestamp", stats.headTimestamp());
        json.writeNumberField("synced_blocks", stats.syncedBlocks());
        json.writeNumberField("signed_blocks", stats.signedBlocks());
        json.writePOJOField("signed_at", LastCheckpointTime.micros(stats));
        json.writeStringField("signing_problem", stats.signingProblem());
        json.writeNumberField("tables", stats.tables());
        RecordJson.field(json, "recovery", stats.recoveryNotes());
    }

    private void metrics(Context ctx) throws IOException {
        ctx.res().addHeader("Vary", "Accept");
        ContentNegotiation.check(ctx, List.of("text/plain", "application/json", "application/openmetrics-text"));
        if (!ContentNegotiation.prefersJson(ctx)) {
            ctx.contentType(Metrics.CONTENT_TYPE).result(monitoring.metrics().scrape());
            return;
        }
        LedgerStatusReport survey = survey();
        Stats stats = Objects.requireNonNull(survey.stats());
        ClusterStatus cluster = node.cluster();
        HttpReplies.success(ctx, json -> {
            json.writeObjectFieldStart("operations");
            RequestCounts.write(json, monitoring.metrics().requests());
            StorageStatsJson.maintenance(json, stats);
            json.writeEndObject();
            json.writeObjectFieldStart("performance");
            json.writeNumberField("uptime_seconds", monitoring.uptime().toSeconds());
            for (Map.Entry<String, TimeSummary> stage :
                    monitoring.metrics().stages().entrySet()) {
                RecordJson.field(json, stage.getKey(), stage.getValue());
            }
            json.writeEndObject();
            json.writeObjectFieldStart("storage");
            StorageStatsJson.storage(json, stats);
            json.writeEndObject();
            json.writeObjectFieldStart("cluster");
            json.writeStringField("node_id", cluster.nodeId());
            json.writeStringField("state", cluster.state());
            json.writeNumberField("term", cluster.term());
            json.writeNumberField("members", cluster.members().size());
            json.writeEndObject();
            if (!survey.shards().isEmpty()) {
                RecordJson.field(json, "shards", survey.shards());
            }
        });
    }
}
