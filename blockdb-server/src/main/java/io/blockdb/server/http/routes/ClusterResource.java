package io.blockdb.server.http.routes;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.server.admin.MembershipService;
import io.blockdb.server.http.ContentNegotiation;
import io.blockdb.server.http.HttpArguments;
import io.blockdb.server.http.HttpReplies;
import io.blockdb.server.http.RequestBodyReader;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.RouteAccess;
import io.blockdb.server.http.json.HttpProblem;
import io.blockdb.server.http.json.Json;
import io.blockdb.server.http.json.JsonBody;
import io.blockdb.server.http.json.RecordJson;
import io.blockdb.server.node.ClusterStatus;
import io.blockdb.server.node.Node;
import io.blockdb.server.node.ShardStatus;
import io.blockdb.settings.Peer;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;

/**
 * The routes that report the cluster's status and health, as this node sees them, and that add and remove members.
 *
 * <p>Threading: thread-safe.
 */
record ClusterResource(Node node, MembershipService members) {

    List<Route> routes() {
        return List.of(
                new Route(HandlerType.GET, "/cluster/status", RouteAccess.OPEN, this::status),
                new Route(HandlerType.GET, "/cluster/health", RouteAccess.OPEN, this::health),
                new Route(HandlerType.GET, "/cluster/balance", RouteAccess.READ, this::balance),
                new Route(HandlerType.GET, "/membership", RouteAccess.OPEN, this::addresses),
                new Route(HandlerType.POST, "/cluster/add", RouteAccess.ADMIN, RequestBodyReader.small(this::add)),
                new Route(HandlerType.DELETE, "/cluster/remove/{node_id}", RouteAccess.ADMIN, this::remove),
                new Route(
                        HandlerType.POST,
                        "/cluster/transfer-leadership",
                        RouteAccess.ADMIN,
                        RequestBodyReader.small(this::transferLeadership)));
    }

    private void status(Context ctx) {
        ClusterStatus cluster = node.cluster();
        List<ShardStatus> shards = members.shards();
        HttpReplies.success(ctx, json -> {
            RecordJson.fields(json, cluster);
            if (!shards.isEmpty()) {
                RecordJson.field(json, "shards", shards);
            }
        });
    }

    private void balance(Context ctx) throws IOException {
        List<MembershipService.Step> moves = members.plan();
        HttpReplies.success(ctx, json -> RecordJson.field(json, "moves", moves));
    }

    /**
     * Reports the cluster's health. A degraded cluster that still serves gets status 200, because load balancers poll
     * this route.
     */
    private void health(Context ctx) {
        MembershipService.Health health = members.health();
        ctx.status(health.success() ? 200 : 503)
                .contentType(ContentNegotiation.JSON)
                .result(Json.object(json -> RecordJson.fields(json, health)));
    }

    private void addresses(Context ctx) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        try (JsonGenerator json = Json.generator(out)) {
            json.writeStartArray();
            for (ClusterStatus.Member member : node.cluster().members()) {
                json.writeString(member.address());
            }
            json.writeEndArray();
        }
        ctx.contentType("application/json").result(out.toByteArray());
    }

    private void add(Context ctx) throws IOException {
        JsonBody body = HttpArguments.body(ctx, "node_id", "address", "raft_address");
        String nodeId = body.requiredText("node_id");
        Peer peer = Peer.parse(nodeId + ":" + body.requiredText("address"))
                .orElseThrow(() -> HttpProblem.invalid(
                        "node_id must be a valid node name, and address must have the form host:port"));
        String raftAddress = body.text("raft_address");
        members.add(
                HttpArguments.guard(ctx),
                nodeId,
                raftAddress == null ? peer.host() + ":" + peer.raftPort() : raftAddress);
        done(ctx, "Node added successfully");
    }

    private void remove(Context ctx) throws IOException {
        members.remove(HttpArguments.guard(ctx), ctx.pathParam("node_id"));
        done(ctx, "Node removed successfully");
    }

    private void transferLeadership(Context ctx) throws IOException {
        JsonBody body = HttpArguments.body(ctx, "from", "to", "shard");
        String from = body.text("from");
        String to = body.text("to");
        if (from != null && from.equals(to)) {
            throw HttpProblem.invalid("from and to must name different members");
        }
        Long shard = body.has("shard") ? body.number("shard", 0) : null;
        List<MembershipService.Leader> leaders = members.transferLeadership(HttpArguments.guard(ctx), from, to, shard);
        HttpReplies.success(ctx, json -> RecordJson.field(json, "leaders", leaders));
    }

    private static void done(Context ctx, String message) {
        HttpReplies.success(ctx, json -> json.writeStringField("message", message));
    }
}
