package io.blockdb.server.http.routes;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.db.Options;
import io.blockdb.db.Stats;
import io.blockdb.server.http.Access;
import io.blockdb.server.http.Negotiation;
import io.blockdb.server.http.Replies;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.json.Records;
import io.blockdb.server.ledgers.Reports;
import io.blockdb.server.ledgers.Survey;
import io.blockdb.server.metrics.Metrics;
import io.blockdb.server.metrics.SignedAt;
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
record StatsResource(Node node, Monitoring monitoring, Reports reports) {
    private static final Duration SHARD_PATIENCE = Duration.ofSeconds(5);

    List<Route> routes() {
        return List.of(
                new Route(HandlerType.GET, "/stats", Access.READ, this::stats),
                new Route(HandlerType.GET, "/metrics", Access.READ, this::metrics));
    }

    private Survey survey() throws IOException {
        Stats stats = monitoring.metrics().stats();
        // If there are none yet, the node's exception says why.
        return reports.survey(stats == null ? node.stats() : stats, SHARD_PATIENCE);
    }

    private void stats(Context ctx) throws IOException {
        Survey survey = survey();
        Stats stats = Objects.requireNonNull(survey.stats());
        Replies.success(ctx, json -> {
            json.writeObjectFieldStart("config");
            config(json, stats);
            json.writeEndObject();
            json.writeObjectFieldStart("storage");
            ledger(json, stats);
            StorageFigures.storage(json, stats);
            json.writeEndObject();
            json.writeObjectFieldStart("operations");
            RequestCounts.write(json, monitoring.metrics().requests());
            StorageFigures.upkeep(json, stats);
            json.writeEndObject();
            if (!survey.shards().isEmpty()) {
                Records.field(json, "shards", survey.shards());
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
        json.writePOJOField("signed_at", SignedAt.micros(stats));
        json.writeStringField("signing_problem", stats.signingProblem());
        json.writeNumberField("tables", stats.tables());
        Records.field(json, "recovery", stats.recoveryNotes());
    }

    private void metrics(Context ctx) throws IOException {
        ctx.res().addHeader("Vary", "Accept");
        Negotiation.check(ctx, List.of("text/plain", "application/json", "application/openmetrics-text"));
        if (!Negotiation.prefersJson(ctx)) {
            ctx.contentType(Metrics.CONTENT_TYPE).result(monitoring.metrics().scrape());
            return;
        }
        Survey survey = survey();
        Stats stats = Objects.requireNonNull(survey.stats());
        ClusterStatus cluster = node.cluster();
        Replies.success(ctx, json -> {
            json.writeObjectFieldStart("operations");
            RequestCounts.write(json, monitoring.metrics().requests());
            StorageFigures.upkeep(json, stats);
            json.writeEndObject();
            json.writeObjectFieldStart("performance");
            json.writeNumberField("uptime_seconds", monitoring.uptime().toSeconds());
            for (Map.Entry<String, TimeSummary> stage :
                    monitoring.metrics().stages().entrySet()) {
                Records.field(json, stage.getKey(), stage.getValue());
            }
            json.writeEndObject();
            json.writeObjectFieldStart("storage");
            StorageFigures.storage(json, stats);
            json.writeEndObject();
            json.writeObjectFieldStart("cluster");
            json.writeStringField("node_id", cluster.nodeId());
            json.writeStringField("state", cluster.state());
            json.writeNumberField("term", cluster.term());
            json.writeNumberField("members", cluster.members().size());
            json.writeEndObject();
            if (!survey.shards().isEmpty()) {
                Records.field(json, "shards", survey.shards());
            }
        });
    }
}
