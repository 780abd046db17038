package io.blockdb.server.http.routes;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.db.Stats;
import io.blockdb.db.VerifyReport;
import io.blockdb.server.admin.LedgerStatusReport;
import io.blockdb.server.admin.ReportService;
import io.blockdb.server.http.ContentNegotiation;
import io.blockdb.server.http.HttpReplies;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.RouteAccess;
import io.blockdb.server.http.json.RecordJson;
import io.blockdb.server.metrics.LastCheckpointTime;
import io.blockdb.server.metrics.Metrics;
import io.blockdb.server.metrics.TimeSummary;
import io.blockdb.server.node.ClusterStatus;
import io.blockdb.server.node.Node;
import io.blockdb.text.Statistic;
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
 * <p>Threading: thread-safe.
 */
record StatsResource(Node node, MonitoringSources monitoring, ReportService reports) {
    private static final Duration SHARD_TIMEOUT = Duration.ofSeconds(5);

    List<Route> routes() {
        return List.of(
                new Route(HandlerType.GET, "/stats", RouteAccess.READ, this::stats),
                new Route(HandlerType.GET, "/metrics", RouteAccess.READ, this::metrics));
    }

    private LedgerStatusReport survey() throws IOException {
        Stats stats = monitoring.metrics().stats();
        // If the database is not open, node.stats() throws an exception that gives the reason.
        return reports.survey(stats == null ? node.stats() : stats, SHARD_TIMEOUT);
    }

    private void stats(Context ctx) throws IOException {
        LedgerStatusReport survey = survey();
        Stats stats = Objects.requireNonNull(survey.stats());
        HttpReplies.success(ctx, json -> {
            json.writeObjectFieldStart("config");
            write(json, stats, Statistic.Group.CONFIG);
            json.writeEndObject();
            json.writeObjectFieldStart("storage");
            write(json, stats, Statistic.Group.LEDGER);
            json.writePOJOField("signed_at", LastCheckpointTime.micros(stats));
            RecordJson.field(json, "recovery", stats.recoveryNotes());
            write(json, stats, Statistic.Group.STORAGE);
            json.writeEndObject();
            operations(json, stats);
            if (!survey.shards().isEmpty()) {
                RecordJson.field(json, "shards", survey.shards());
            }
        });
    }

    private static void write(JsonGenerator json, Stats stats, Statistic.Group group) throws IOException {
        for (Statistic each : Statistic.ALL) {
            if (each.group() == group) {
                Object value = each.value().apply(stats);
                if (value instanceof List<?>) {
                    RecordJson.field(json, each.field(), value);
                } else {
                    json.writePOJOField(each.field(), value);
                }
            }
        }
    }

    /** Writes the counts of requests and of background work since the server started. */
    private void operations(JsonGenerator json, Stats stats) throws IOException {
        json.writeObjectFieldStart("operations");
        RequestCounts.write(json, monitoring.metrics().requests());
        write(json, stats, Statistic.Group.BACKGROUND);
        json.writeArrayFieldStart("scrub_damage");
        for (VerifyReport.Failure failure : stats.scrub().failures()) {
            VerifyResource.failure(json, failure, null);
        }
        json.writeEndArray();
        json.writeEndObject();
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
            operations(json, stats);
            json.writeObjectFieldStart("performance");
            json.writeNumberField("uptime_seconds", monitoring.uptime().toSeconds());
            for (Map.Entry<String, TimeSummary> stage :
                    monitoring.metrics().stages().entrySet()) {
                RecordJson.field(json, stage.getKey(), stage.getValue());
            }
            json.writeEndObject();
            json.writeObjectFieldStart("storage");
            write(json, stats, Statistic.Group.STORAGE);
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
