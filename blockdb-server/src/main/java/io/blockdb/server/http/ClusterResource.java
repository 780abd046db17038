package io.blockdb.server.http;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.server.config.Peer;
import io.blockdb.server.node.ClusterStatus;
import io.blockdb.server.node.Node;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;

/**
 * The cluster: what this node knows of it, and who belongs to it.
 *
 * <p>Threading: any thread.
 */
final class ClusterResource {
    private final Node node;

    ClusterResource(Node node) {
        this.node = node;
    }

    List<Route> routes() {
        return List.of(
                new Route(HandlerType.GET, "/cluster/status", Access.OPEN, this::status),
                new Route(HandlerType.GET, "/cluster/health", Access.OPEN, this::health),
                new Route(HandlerType.GET, "/membership", Access.OPEN, this::addresses),
                new Route(HandlerType.POST, "/cluster/add", Access.ADMIN, Body.small(this::add)),
                new Route(HandlerType.DELETE, "/cluster/remove/{node_id}", Access.ADMIN, this::remove));
    }

    private void status(Context ctx) {
        ClusterStatus cluster = node.cluster();
        ctx.contentType("application/json").result(Json.success(json -> {
            json.writeStringField("cluster_id", cluster.clusterId());
            json.writeStringField("node_id", cluster.nodeId());
            json.writeStringField("state", cluster.state());
            json.writeNumberField("term", cluster.term());
            json.writeStringField("leader", cluster.leader());
            json.writeNumberField("height", cluster.height());
            json.writeStringField("head_hash", cluster.headHash());
            json.writeArrayFieldStart("nodes");
            for (ClusterStatus.Member member : cluster.members()) {
                json.writeStartObject();
                json.writeStringField("id", member.id());
                json.writeStringField("address", member.address());
                json.writeStringField("state", member.state());
                json.writeNumberField("last_heartbeat", member.lastHeartbeat());
                json.writeNumberField("match_height", member.matchHeight());
                json.writeStringField("match_hash", member.headHash());
                json.writeNumberField("lag_blocks", member.lagBlocks());
                json.writeNumberField("lag_ms", member.lagMillis());
                json.writeNumberField("clock_offset_ms", member.clockOffset());
                json.writeBooleanField("holds_erased_values", member.holdsErased());
                json.writeEndObject();
            }
            json.writeEndArray();
        }));
    }

    private void health(Context ctx) {
        ClusterStatus cluster = node.cluster();
        boolean healthy = node.status().ready();
        ctx.status(healthy ? 200 : 503);
        ctx.contentType("application/json").result(Json.object(json -> {
            json.writeBooleanField("success", healthy);
            json.writeStringField("status", healthy ? "healthy" : "unhealthy");
            json.writeNumberField("members", cluster.members().size());
            json.writeStringField("leader", cluster.leader());
            json.writeStringField("cause", node.status().cause());
        }));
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
        JsonBody body = JsonBody.of(ctx, "node_id", "address", "raft_address");
        String nodeId = body.needed("node_id");
        Peer peer = Peer.parse(nodeId + ":" + body.needed("address"))
                .orElseThrow(() -> Problem.invalid("node_id must be a name, and address its host:port"));
        String raftAddress = body.text("raft_address");
        node.addMember(nodeId, raftAddress == null ? peer.host() + ":" + peer.raftPort() : raftAddress);
        done(ctx, "Node added successfully");
    }

    private void remove(Context ctx) throws IOException {
        node.removeMember(ctx.pathParam("node_id"));
        done(ctx, "Node removed successfully");
    }

    private static void done(Context ctx, String message) {
        ctx.contentType("application/json").result(Json.success(json -> json.writeStringField("message", message)));
    }
}
