package io.blockdb.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.ByteWriter;
import io.blockdb.db.OutcomeUnknownException;
import io.blockdb.raft.calls.NotServedException;
import io.blockdb.server.node.NodeShards;
import io.blockdb.server.node.UnavailableException;
import io.blockdb.shards.Shards;
import io.javalin.http.Context;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.ee10.servlet.ServletContextRequest;
import org.eclipse.jetty.server.Connector;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.LocalConnector;
import org.eclipse.jetty.server.Server;
import org.jspecify.annotations.Nullable;

/**
 * Passes a request for one ledger to a member that holds it. The request travels over the port for members, and enters that
 * member's HTTP server through a connector in memory. So the same routes answer it, for the principal that this member has
 * authenticated.
 *
 * <p>Threading: any thread.
 */
final class Relay {
    /** Counts only in a request from the connector in memory. */
    private static final String PRINCIPAL = "X-BlockDB-Principal";

    private static final List<String> ASKED = List.of("Accept", "If-None-Match");
    private static final List<String> ANSWERED = List.of(
            "Content-Type",
            "Cache-Control",
            "ETag",
            "Retry-After",
            "Content-Disposition",
            "Content-Security-Policy",
            CurrentReads.NODE,
            CurrentReads.HEIGHT);

    /** A read that takes longer is made on another member. */
    private static final Duration READ_PATIENCE = Duration.ofSeconds(8);

    /** For verifying and erasing. */
    private static final Duration WORK_PATIENCE = Duration.ofDays(1);

    private final NodeShards shards;
    private final NodeShards.Offered<Http> members;
    private volatile @Nullable LocalConnector connector;

    /** What a member offers for each shard that it holds. */
    interface Http {
        /** Answers a request in HTTP/1.0. */
        Reply exchange(byte[] request) throws IOException;
    }

    /** @param headers lines such as {@code ETag: "1"} */
    record Reply(int status, List<String> headers, byte[] body) {
        /** Makes this the response to a request. */
        void sendTo(Context ctx) {
            AnswerBudget.count(ctx, body.length);
            for (String line : headers) {
                int colon = line.indexOf(':');
                if (ANSWERED.contains(line.substring(0, colon))) {
                    ctx.header(
                            line.substring(0, colon), line.substring(colon + 1).strip());
                }
            }
            Problems.answered(ctx);
            ctx.status(status).result(body);
        }
    }

    Relay(NodeShards shards) {
        this.shards = shards;
        this.members = shards.offer(Http.class, READ_PATIENCE, shard -> this::exchange);
    }

    /** The connector for the server. Keys in its paths are wrapped already. */
    Connector connector(Server server, HttpConfiguration http) {
        HttpConfiguration roomy = new HttpConfiguration(http);
        roomy.setRequestHeaderSize(2 * http.getRequestHeaderSize());
        LocalConnector made = new LocalConnector(server, new HttpConnectionFactory(roomy));
        made.setIdleTimeout(0);
        connector = made;
        return made;
    }

    /** The principal for which a member has passed on a request: empty for none, and null if it comes from a client. */
    static @Nullable String principal(Context ctx) {
        String named = ctx.header(PRINCIPAL);
        return named != null
                        && ServletContextRequest.getServletContextRequest(ctx.req())
                                        .getConnectionMetaData()
                                        .getConnector()
                                instanceof LocalConnector
                ? named
                : null;
    }

    /** Has a holder of a shard answer a GET. No thread of the HTTP server waits, because that member's may wait for this one. */
    void passOn(Context ctx, int shard) throws UnavailableException {
        Shards all = shards.all();
        byte[] request = request(ctx, "GET", target(ctx), ASKED, new byte[0]);
        ctx.future(() -> all.start(() -> members.service().call(shard, http -> http.exchange(request)))
                .thenAccept(reply -> reply.sendTo(ctx)));
    }

    /** The path and the query of a request. */
    static String target(Context ctx) {
        return ctx.path() + (ctx.queryString() == null ? "" : "?" + ctx.queryString());
    }

    /**
     * Has a holder of a shard answer a request for the caller of another one, and waits. This member may be that holder.
     *
     * @param target path and query, which must select that shard
     * @param body JSON to POST; null for a GET
     */
    Reply ask(Context ctx, int shard, String target, byte @Nullable [] body) throws IOException {
        byte[] request = request(
                ctx, body == null ? "GET" : "POST", target, List.of("Accept"), body == null ? new byte[0] : body);
        return body == null
                ? members.service().call(shard, http -> http.exchange(request))
                : members.service().within(WORK_PATIENCE).callOnce(shard, http -> http.exchange(request));
    }

    private static byte[] request(Context ctx, String method, String target, List<String> headers, byte[] body) {
        StringJoiner head = new StringJoiner("\r\n", "", "\r\n\r\n")
                .add(method + " " + target + " HTTP/1.0")
                .add(PRINCIPAL + ": " + Asked.caller(ctx).id())
                .add(RequestIds.HEADER + ": " + RequestIds.of(ctx))
                .add("Content-Length: " + body.length);
        headers.stream()
                .filter(name -> ctx.header(name) != null)
                .forEach(name -> head.add(name + ": " + ctx.header(name)));
        return new ByteWriter(head.length() + body.length)
                .bytes(head.toString().getBytes(UTF_8))
                .bytes(body)
                .toBytes();
    }

    private Reply exchange(byte[] request) throws IOException {
        LocalConnector local = connector;
        if (local == null || !local.isRunning() || local.isShutdown()) {
            throw new NotServedException("the member takes no requests now");
        }
        ByteBuffer response;
        try {
            response = local.getResponse(ByteBuffer.wrap(request), WORK_PATIENCE.toSeconds(), TimeUnit.SECONDS);
        } catch (Exception e) {
            throw new OutcomeUnknownException("the member did not answer the request: " + e, e);
        }
        if (response == null || !response.hasRemaining()) {
            throw new OutcomeUnknownException("the member stopped before it answered", null);
        }
        Reply reply = parse(response);
        if (reply.status == Problem.Kind.NOT_READY.status()) {
            throw new NotServedException("the member that holds it is not ready, or knows no leader");
        }
        return reply;
    }

    /** HTTP/1.0 has no chunks, so the body is all that follows the headers. */
    private static Reply parse(ByteBuffer response) {
        int status = Integer.parseInt(line(response).split(" ", -1)[1]);
        List<String> headers = new ArrayList<>();
        for (String line; !(line = line(response)).isEmpty(); ) {
            headers.add(line);
        }
        byte[] body = new byte[response.remaining()];
        response.get(body);
        return new Reply(status, headers, body);
    }

    private static String line(ByteBuffer response) {
        StringBuilder line = new StringBuilder();
        for (byte next; (next = response.get()) != '\n'; ) {
            line.append((char) (next & 0xff));
        }
        return line.toString().strip();
    }
}
