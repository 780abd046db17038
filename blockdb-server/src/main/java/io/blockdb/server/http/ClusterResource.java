package io.blockdb.server.http;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.db.BlockDb;
import io.blockdb.raft.placement.Move;
import io.blockdb.server.config.Peer;
import io.blockdb.server.node.ClusterHealth;
import io.blockdb.server.node.ClusterStatus;
import io.blockdb.server.node.Node;
import io.blockdb.server.node.NodeShards;
import io.blockdb.server.node.NodeStatus;
import io.blockdb.server.node.ShardStatus;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.List;
import java.util.Locale;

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
                new Route(HandlerType.GET, "/cluster/balance", Access.READ, this::balance),
                new Route(HandlerType.GET, "/membership", Access.OPEN, this::addresses),
                new Route(HandlerType.POST, "/cluster/add", Access.ADMIN, Body.small(this::add)),
                new Route(HandlerType.DELETE, "/cluster/remove/{node_id}", Access.ADMIN, this::remove));
    }

    private void status(Context ctx) {
        ClusterStatus cluster = node.cluster();
        NodeShards shards = node.shards();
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
            if (shards != null) {
                json.writeArrayFieldStart("shards");
                for (ShardStatus shard : ShardStatus.ask(shards)) {
                    shard(json, shard);
                }
                json.writeEndArray();
            }
        }));
    }

    private static void shard(JsonGenerator json, ShardStatus shard) throws IOException {
        json.writeStartObject();
        json.writeNumberField("shard", shard.shard());
        json.writeStringField("ledger_id", shard.ledgerId());
        json.writeStringField("leader", shard.leader());
        json.writeNumberField("height", shard.height());
        json.writeNumberField("open_parts", shard.openParts());
        json.writeArrayFieldStart("replicas");
        for (ShardStatus.Replica replica : shard.replicas()) {
            json.writeStartObject();
            json.writeStringField("id", replica.id());
            json.writeStringField("state", replica.state());
            json.writeNumberField("height", replica.height());
            json.writeStringField("head_hash", replica.headHash());
            json.writeBooleanField("votes", replica.votes());
            json.writeStringField("problem", replica.problem());
            json.writeEndObject();
        }
        json.writeEndArray();
        json.writeEndObject();
    }

    private List<Move> plan() throws IOException {
        BlockDb unused = node.database(); // A server that does not serve yet must not say that nothing is left.
        NodeShards shards = node.shards();
        return shards == null
                ? List.of()
                : shards.all().replicas().census().plan(shards.all().layout());
    }

    private void balance(Context ctx) throws IOException {
        List<Move> moves = plan();
        ctx.contentType("application/json").result(Json.success(json -> {
            json.writeArrayFieldStart("moves");
            for (Move move : moves) {
                json.writeStartObject();
                json.writeStringField("action", move.kind().name().toLowerCase(Locale.ROOT));
                json.writeNumberField("shard", move.shard());
                json.writeStringField("member", move.member().nodeId());
                json.writeStringField("reason", move.reason());
                json.writeStringField("waits_for", move.waitsFor());
                json.writeEndObject();
            }
            json.writeEndArray();
        }));
    }

    /** A cluster that has lost a member still answers 200, because load balancers ask here. */
    private void health(Context ctx) {
        ClusterStatus cluster = node.cluster();
        // With one ledger, the members have just been asked.
        ClusterHealth health = node.clusterHealth(node.shards() != null);
        NodeStatus own = node.status();
        boolean serves = own.ready() && health.available();
        String problems = health.text(node.shards() != null);
        String cause = own.ready() || problems.contains(own.cause())
                ? problems
                : own.cause() + (problems.isEmpty() ? "" : "; " + problems);
        ctx.status(serves ? 200 : 503);
        ctx.contentType("application/json").result(Json.object(json -> {
            json.writeBooleanField("success", serves);
            json.writeStringField("status", !serves ? "unhealthy" : cause.isEmpty() ? "healthy" : "degraded");
            json.writeNumberField("members", cluster.members().size());
            json.writeStringField("leader", cluster.leader());
            json.writeStringField("cause", cause);
            json.writeNumberField("losses_survived", health.lossesSurvived());
            json.writeArrayFieldStart("problems");
            for (ClusterHealth.Problem problem : health.problems()) {
                json.writeStartObject();
                json.writeNumberField("shard", problem.shard());
                json.writeStringField("member", problem.member());
                json.writeStringField("reason", problem.reason());
                json.writeEndObject();
            }
            json.writeEndArray();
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
