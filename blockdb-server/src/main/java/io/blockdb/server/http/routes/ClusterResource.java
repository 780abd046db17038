package io.blockdb.server.http.routes;

import com.fasterxml.jackson.core.JsonGenerator;
import io.blockdb.server.config.Peer;
import io.blockdb.server.http.Access;
import io.blockdb.server.http.Asked;
import io.blockdb.server.http.Body;
import io.blockdb.server.http.Negotiation;
import io.blockdb.server.http.Replies;
import io.blockdb.server.http.Route;
import io.blockdb.server.http.json.Json;
import io.blockdb.server.http.json.JsonBody;
import io.blockdb.server.http.json.Problem;
import io.blockdb.server.http.json.Records;
import io.blockdb.server.ledgers.Members;
import io.blockdb.server.node.ClusterStatus;
import io.blockdb.server.node.Node;
import io.blockdb.server.node.ShardStatus;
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
record ClusterResource(Node node, Members members) {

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
        List<ShardStatus> shards = members.shards();
        Replies.success(ctx, json -> {
            Records.fields(json, cluster);
            if (!shards.isEmpty()) {
                Records.field(json, "shards", shards);
            }
        });
    }

    private void balance(Context ctx) throws IOException {
        List<Members.Step> moves = members.plan();
        Replies.success(ctx, json -> Records.field(json, "moves", moves));
    }

    /** A cluster that has lost a member still answers 200, because load balancers ask here. */
    private void health(Context ctx) {
        Members.Health health = members.health();
        ctx.status(health.success() ? 200 : 503)
                .contentType(Negotiation.JSON)
                .result(Json.object(json -> Records.fields(json, health)));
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
        JsonBody body = Asked.body(ctx, "node_id", "address", "raft_address");
        String nodeId = body.needed("node_id");
        Peer peer = Peer.parse(nodeId + ":" + body.needed("address"))
                .orElseThrow(() -> Problem.invalid("node_id must be a name, and address its host:port"));
        String raftAddress = body.text("raft_address");
        members.add(Asked.guard(ctx), nodeId, raftAddress == null ? peer.host() + ":" + peer.raftPort() : raftAddress);
        done(ctx, "Node added successfully");
    }

    private void remove(Context ctx) throws IOException {
        members.remove(Asked.guard(ctx), ctx.pathParam("node_id"));
        done(ctx, "Node removed successfully");
    }

    private static void done(Context ctx, String message) {
        Replies.success(ctx, json -> json.writeStringField("message", message));
    }
}
