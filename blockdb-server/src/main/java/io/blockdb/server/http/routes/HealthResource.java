package io.blockdb.server.http.routes;

import io.blockdb.db.Clocks;
import io.blockdb.db.Stats;
import io.blockdb.server.http.HttpForwarder;
import io.blockdb.server.http.HttpReplies;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.RouteAccess;
import io.blockdb.server.http.json.HttpProblem;
import io.blockdb.server.http.json.Json;
import io.blockdb.server.ledgers.BackupTask;
import io.blockdb.server.ledgers.LedgerStatusReport;
import io.blockdb.server.ledgers.ReportService;
import io.blockdb.server.node.Node;
import io.blockdb.server.node.NodeStatus;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * Reports whether the server is running, whether it is ready, and its condition. None of this reads through the data.
 *
 * <p>Threading: any thread.
 */
record HealthResource(Node node, MonitoringSources monitoring, ReportService reports, BackupTask backup) {
    private static final Duration SHARD_PATIENCE = Duration.ofSeconds(1);

    List<Route> routes() {
        return List.of(
                new Route(HandlerType.GET, "/health", RouteAccess.OPEN, this::health),
                new Route(HandlerType.GET, "/health/live", RouteAccess.OPEN, this::live),
                new Route(HandlerType.GET, "/health/ready", RouteAccess.OPEN, this::ready));
    }

    /**
     * Any response will do. A supervisor restarts a server that does not respond, and must not restart one that is
     * recovering. Clients find the leader among their addresses by the name in this response.
     */
    private void live(Context ctx) {
        ctx.header(HttpForwarder.NODE, node.nodeId());
        HttpReplies.success(ctx, json -> json.writeStringField("status", "live"));
    }

    private void ready(Context ctx) {
        NodeStatus status = node.status();
        String cause = status.ready() ? node.unready() : status.cause();
        if (!status.ready() || !cause.isEmpty()) {
            throw new HttpProblem(
                            status.state() == NodeStatus.State.DISK_FULL
                                    ? HttpProblem.Kind.DISK_FULL
                                    : HttpProblem.Kind.NOT_READY,
                            cause)
                    .with("state", state(status))
                    .retryAfter(1);
        }
        HttpReplies.success(ctx, json -> json.writeStringField("status", "ready"));
    }

    private void health(Context ctx) {
        LedgerStatusReport survey = reports.survey(monitoring.metrics().stats(), SHARD_PATIENCE);
        Stats stats = survey.stats();
        NodeStatus status = withBackup(withAlarm(withSigning(node.status(), stats)));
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
            ClockHealth.write(json, Clocks.now(stats == null ? 0 : stats.headTimestamp()));
            if (backup.isOn()) {
                json.writeObjectFieldStart("backup");
                json.writeStringField("state", backupState());
                json.writeNumberField("lag_ms", backup.lag().toMillis());
                json.writeEndObject();
            }
            AnchorResource.health(json, monitoring.anchors().status());
            json.writeArrayFieldStart("warnings");
            for (String warning : monitoring.warnings().active(stats).values()) {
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

    /** A server that cannot sign gives no receipts for new entries, so it is not healthy. */
    private static NodeStatus withSigning(NodeStatus status, @Nullable Stats stats) {
        String problem = stats == null ? null : stats.signingProblem();
        return problem != null && status.healthy() ? new NodeStatus(status.state(), problem) : status;
    }

    /** A backup that has stopped needs the operator. One that fails only raises a warning, because it tries again. */
    private NodeStatus withBackup(NodeStatus status) {
        return backup.hasStopped() && status.healthy() ? new NodeStatus(status.state(), backup.problem()) : status;
    }

    private String backupState() {
        if (!backup.problem().isEmpty()) {
            return backup.hasStopped() ? "stopped" : "failing";
        }
        return backup.isActive() ? "active" : "standby";
    }

    /** A server is not healthy while an anchor knows another history. */
    private NodeStatus withAlarm(NodeStatus status) {
        String alarm = monitoring.anchors().alarm();
        return alarm.isEmpty() || !status.healthy() ? status : new NodeStatus(status.state(), alarm);
    }

    private static String state(NodeStatus status) {
        return status.state().name().toLowerCase(Locale.ROOT);
    }
}
