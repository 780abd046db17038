package io.blockdb.server.http;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.db.Clocks;
import io.blockdb.db.Scrub;
import io.blockdb.db.Stats;
import io.blockdb.server.node.Node;
import io.blockdb.server.node.NodeStatus;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Reports whether the server is running, whether it is ready, and its condition. None of this reads through the data.
 *
 * <p>Threading: any thread.
 */
final class HealthResource {
    private static final Duration SHARD_PATIENCE = Duration.ofSeconds(1);

    private final Node node;
    private final Monitoring monitoring;
    private final Integrity integrity;
    private final @Nullable ShardReports reports;

    /** @param reports null without shards */
    HealthResource(Node node, Monitoring monitoring, Integrity integrity, @Nullable ShardReports reports) {
        this.node = node;
        this.monitoring = monitoring;
        this.integrity = integrity;
        this.reports = reports;
    }

    List<Route> routes() {
        return List.of(
                new Route(HandlerType.GET, "/health", Access.OPEN, this::health),
                new Route(HandlerType.GET, "/health/live", Access.OPEN, this::live),
                new Route(HandlerType.GET, "/health/ready", Access.OPEN, this::ready));
    }

    /**
     * Any response will do. A supervisor restarts a server that does not respond, and must not restart one that is
     * recovering.
     */
    private void live(Context ctx) {
        ctx.contentType("application/json").result(Json.success(json -> json.writeStringField("status", "live")));
    }

    private void ready(Context ctx) {
        NodeStatus status = node.status();
        String cause = status.ready() ? node.unready() : status.cause();
        if (!status.ready() || !cause.isEmpty()) {
            throw new Problem(
                            status.state() == NodeStatus.State.DISK_FULL
                                    ? Problem.Kind.DISK_FULL
                                    : Problem.Kind.NOT_READY,
                            cause)
                    .with("state", Shown.state(status))
                    .retryAfter(1);
        }
        ctx.contentType("application/json").result(Json.success(json -> json.writeStringField("status", "ready")));
    }

    /** Null without shards, and while this member does not serve. */
    private @Nullable ShardSurvey survey() {
        try {
            return reports == null ? null : reports.survey(SHARD_PATIENCE);
        } catch (IOException e) {
            return null;
        }
    }

    private void health(Context ctx) {
        ShardSurvey survey = survey();
        Stats first = monitoring.metrics().stats();
        Stats stats = first == null || survey == null ? first : survey.total(node.nodeId(), first);
        NodeStatus status = withSigning(node.status(), stats);
        boolean serving = status.readable() && stats != null;
        ctx.status(serving ? 200 : 503);
        if (!serving) {
            ctx.header("Retry-After", "1");
        }
        ctx.contentType("application/json").result(Json.object(json -> {
            json.writeBooleanField("success", serving);
            json.writeStringField("status", !serving ? "unhealthy" : status.healthy() ? "healthy" : "degraded");
            json.writeStringField("state", Shown.state(status));
            json.writeStringField("cause", status.cause());
            json.writeNumberField("uptime", monitoring.uptime().toSeconds());
            json.writeStringField("version", monitoring.version());
            json.writeNumberField("blockchain_height", stats == null ? -1 : stats.blocks() - 1);
            json.writeNumberField("total_records", stats == null ? 0 : stats.entries());
            integrity(json, stats, survey);
            ClockHealth.write(json, Clocks.now(stats == null ? 0 : stats.headTimestamp()));
            json.writeArrayFieldStart("warnings");
            for (String warning : monitoring.warnings().active(stats).values()) {
                json.writeString(warning);
            }
            for (String warning : survey == null ? List.<String>of() : survey.warnings()) {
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

    private void integrity(JsonGenerator json, @Nullable Stats stats, @Nullable ShardSurvey survey) throws IOException {
        if (survey != null) {
            survey.writeIntegrity(json);
            return;
        }
        Integrity.Known known = reports == null
                ? integrity.known(0, stats == null ? Scrub.NONE : stats.scrub())
                : Integrity.Known.NOTHING;
        json.writeBooleanField("integrity_verified", known.verified());
        json.writeStringField("integrity", known.text());
    }
}
