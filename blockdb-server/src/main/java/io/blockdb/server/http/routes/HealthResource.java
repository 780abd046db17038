package io.blockdb.server.http.routes;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.db.DutyStatus;
import io.blockdb.db.Stats;
import io.blockdb.server.admin.LedgerStatusReport;
import io.blockdb.server.admin.ReportService;
import io.blockdb.server.backup.BackupTask;
import io.blockdb.server.http.HttpArguments;
import io.blockdb.server.http.HttpForwarder;
import io.blockdb.server.http.HttpReplies;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.RouteAccess;
import io.blockdb.server.http.json.HttpProblem;
import io.blockdb.server.http.json.Json;
import io.blockdb.server.metrics.NodeDuties;
import io.blockdb.server.node.Node;
import io.blockdb.server.node.NodeStatus;
import io.blockdb.server.security.CallerAuthenticator;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Objects;

/**
 * The routes for liveness and readiness probes, and for the detailed health report. None of them scans the data.
 *
 * <p>Threading: thread-safe.
 *
 * @param gate determines whether {@code /health} shows the error messages of background tasks, which it does only while
 *     authentication is off
 */
record HealthResource(
        Node node, MonitoringSources monitoring, ReportService reports, BackupTask backup, CallerAuthenticator gate) {
    private static final Duration SHARD_TIMEOUT = Duration.ofSeconds(1);

    List<Route> routes() {
        return List.of(
                new Route(HandlerType.GET, "/health", RouteAccess.OPEN, this::health),
                new Route(HandlerType.GET, "/health/live", RouteAccess.OPEN, this::live),
                new Route(HandlerType.GET, "/health/ready", RouteAccess.OPEN, this::ready),
                new Route(HandlerType.GET, "/health/readable", RouteAccess.OPEN, this::readable),
                new Route(HandlerType.GET, "/stats/duties", RouteAccess.AUDIT, this::duties));
    }

    /**
     * Serves the liveness probe, which always succeeds, so that a supervisor does not restart a server that is
     * recovering. A response header names this node, which lets clients find the leader among their addresses.
     */
    private void live(Context ctx) {
        if (!HttpArguments.isPlainProbe(ctx)) {
            ctx.header(HttpForwarder.NODE, node.nodeId());
        }
        HttpReplies.success(ctx, json -> json.writeStringField("status", "live"));
    }

    private void ready(Context ctx) {
        NodeStatus status = node.status();
        String cause = status.ready() ? node.unready() : status.cause();
        if (!status.ready() || !cause.isEmpty()) {
            throw failedProbe(
                    ctx,
                    status.state() == NodeStatus.State.DISK_FULL
                            ? HttpProblem.Kind.DISK_FULL
                            : HttpProblem.Kind.NOT_READY,
                    status,
                    cause);
        }
        HttpReplies.success(ctx, json -> json.writeStringField("status", "ready"));
    }

    /**
     * Serves the probe that succeeds while reads are possible. It lets a load balancer keep sending reads to a server
     * that only rejects writes.
     */
    private void readable(Context ctx) {
        String cause = node.unreadable();
        if (!cause.isEmpty()) {
            throw failedProbe(ctx, HttpProblem.Kind.NOT_READY, node.status(), cause);
        }
        HttpReplies.success(ctx, json -> json.writeStringField("status", "readable"));
    }

    private static HttpProblem failedProbe(Context ctx, HttpProblem.Kind kind, NodeStatus status, String cause) {
        return new HttpProblem(kind, HttpArguments.isPlainProbe(ctx) ? "use https:// to see the cause" : cause)
                .with("state", state(status))
                .retryAfter(1);
    }

    private void health(Context ctx) {
        LedgerStatusReport survey = reports.survey(monitoring.metrics().stats(), SHARD_TIMEOUT);
        Stats stats = survey.stats();
        ReportService.DutyReport report = reports.duties(survey, SHARD_TIMEOUT);
        List<NodeDuties.Located> duties = report.duties().stream()
                .map(duty -> gate.enabled() ? duty.withoutError() : duty)
                .toList();
        NodeStatus status = withDuties(withAlarm(node.status()), duties);
        boolean serving = status.readable() && stats != null;
        ctx.status(serving ? 200 : 503);
        if (!serving) {
            ctx.header("Retry-After", "1");
        }
        ctx.contentType("application/json").result(Json.object(json -> {
            json.writeBooleanField("success", serving);
            json.writeStringField("status", !serving ? "unhealthy" : status.healthy() ? "healthy" : "degraded");
            json.writeStringField("state", state(status));
            json.writeStringField("cause", status.cause());
            json.writeNumberField("uptime", monitoring.uptime().toSeconds());
            json.writeStringField("version", monitoring.version());
            json.writeNumberField("blockchain_height", stats == null ? -1 : stats.blocks() - 1);
            json.writeNumberField("total_records", stats == null ? 0 : stats.entries());
            json.writeBooleanField("integrity_verified", survey.verified());
            json.writeStringField("integrity", survey.integrity());
            ClockHealth.write(json, monitoring.metrics().clocks(stats == null ? 0 : stats.headTimestamp()));
            if (backup.isOn()) {
                json.writeObjectFieldStart("backup");
                json.writeStringField("state", backup.stateName());
                json.writeNumberField("lag_ms", backup.lag().toMillis());
                if (!backup.keyId().isEmpty()) {
                    json.writeStringField("key_id", backup.keyId());
                }
                Instant locked = backup.lockedUntil();
                if (locked != null) {
                    json.writeNumberField("locked_until", locked.toEpochMilli() * 1000);
                }
                json.writeEndObject();
            }
            AnchorResource.health(json, monitoring.anchors().status());
            write(json, duties);
            json.writeArrayFieldStart("warnings");
            for (String warning : monitoring.warnings().active(node, stats).values()) {
                json.writeString(warning);
            }
            for (String warning : report.warnings()) {
                json.writeString(warning);
            }
            for (String warning : survey.warnings()) {
                json.writeString(warning);
            }
            json.writeEndArray();
            json.writeArrayFieldStart("recovery");
            for (String note : stats == null ? List.<String>of() : stats.recoveryNotes()) {
                json.writeString(note);
            }
            json.writeEndArray();
        }));
    }

    /**
     * Lists the background tasks as {@code /health} does, but always with their error messages, which may name tables,
     * keys, files and other machines.
     */
    private void duties(Context ctx) throws IOException {
        LedgerStatusReport survey = reports.survey(node.stats(), SHARD_TIMEOUT);
        List<NodeDuties.Located> duties = reports.duties(survey, SHARD_TIMEOUT).duties();
        HttpReplies.success(ctx, json -> write(json, duties));
    }

    private static void write(JsonGenerator json, List<NodeDuties.Located> duties) throws IOException {
        json.writeArrayFieldStart("duties");
        for (NodeDuties.Located each : duties) {
            DutyStatus duty = each.status();
            json.writeStartObject();
            json.writeStringField("name", duty.name());
            json.writeStringField("work", duty.work());
            json.writeStringField("node_id", each.nodeId());
            if (each.shard() != null) {
                json.writeNumberField("shard", each.shard());
            }
            json.writeStringField("state", duty.state().toString());
            json.writeBooleanField("problem", duty.state().isProblem());
            json.writeNumberField("last_success", duty.lastSuccess());
            json.writeNumberField("behind", duty.behind());
            json.writeStringField("unit", duty.unit());
            if (duty.error() != null) {
                json.writeStringField("error", duty.error());
            }
            json.writeEndObject();
        }
        json.writeEndArray();
    }

    /**
     * Downgrades a healthy status to degraded if a background task has a problem. The server stays ready, because
     * neither a restart nor another member would help.
     */
    private static NodeStatus withDuties(NodeStatus status, List<NodeDuties.Located> duties) {
        return duties.stream()
                .map(NodeDuties.Located::problem)
                .filter(Objects::nonNull)
                .findFirst()
                .filter(problem -> status.healthy())
                .map(problem -> new NodeStatus(status.state(), problem))
                .orElse(status);
    }

    /** Downgrades a healthy status to degraded if an anchor has accepted a conflicting history. */
    private NodeStatus withAlarm(NodeStatus status) {
        String alarm = monitoring.anchors().alarm();
        return alarm.isEmpty() || !status.healthy() ? status : new NodeStatus(status.state(), alarm);
    }

    private static String state(NodeStatus status) {
        return status.state().name().toLowerCase(Locale.ROOT);
    }
}
