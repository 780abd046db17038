package io.blockdb.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.ByteWriter;
import io.blockdb.db.OutcomeUnknownException;
import io.blockdb.server.admin.LedgerRequestForwarder;
import io.blockdb.server.admin.LedgerRequestForwarder.Reply;
import io.blockdb.server.net.ChunkedBytes;
import io.blockdb.service.MemoryBudget;
import io.blockdb.service.StoreException;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.util.List;
import java.util.StringJoiner;
import java.util.concurrent.CompletableFuture;
import org.eclipse.jetty.server.Connector;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.Server;
import org.jspecify.annotations.Nullable;

/**
 * Forwards an HTTP request for one shard to a cluster member that has a replica of the shard. The request travels over
 * the port between members, and enters the other member's HTTP server through a {@link ForwardedRequestConnector}. The
 * usual routes serve it there, on behalf of the principal that this member has authenticated.
 *
 * <p>Threading: thread-safe.
 */
public final class HttpForwarder {
    /**
     * The response header that names the member that served a read. {@link #HEIGHT} gives that member's block height.
     */
    public static final String NODE = "X-BlockDB-Node";

    public static final String HEIGHT = "X-BlockDB-Height";

    /**
     * The response header with the number of warnings about recording gaps. A header is needed because some response
     * bodies, such as a raw value, cannot carry the warnings.
     */
    public static final String BREAKS = "X-BlockDB-Breaks";

    /** The response header of a write that names the leader of the written ledger, if the leader is another member. */
    public static final String LEADER = "X-BlockDB-Leader";

    /**
     * The request header that names the caller of a forwarded request. Like {@link #SOURCE} and {@link #GROUPS}, it is
     * trusted only on the in-memory connector.
     */
    private static final String PRINCIPAL = "X-BlockDB-Principal";

    static final String SOURCE = "X-BlockDB-Source";
    private static final String GROUPS = "X-BlockDB-Groups";

    private static final List<String> FORWARDED_REQUEST_HEADERS = List.of("Accept", "If-None-Match");
    private static final List<String> FORWARDED_RESPONSE_HEADERS = List.of(
            "Content-Type",
            "Cache-Control",
            "ETag",
            "Retry-After",
            "Content-Disposition",
            "Content-Security-Policy",
            NODE,
            HEIGHT,
            BREAKS);

    private final LedgerRequestForwarder holders;
    private final MemoryBudget memory;

    /**
     * The whole response of another member.
     *
     * @param headers lines such as {@code ETag: "1"}
     */
    public record Answer(int status, List<String> headers, ChunkedBytes body) {}

    public HttpForwarder(LedgerRequestForwarder holders, MemoryBudget memory) {
        this.holders = holders;
        this.memory = memory;
    }

    /** Returns whether the server needs the {@link #connector}, which is the case only with shards. */
    boolean isNeeded() {
        return holders.hasShards();
    }

    /**
     * Creates the in-memory connector that serves requests forwarded by other members. Keys in their paths have already
     * been encoded by {@link KeyPath#wrap}.
     */
    Connector connector(Server server, HttpConfiguration http) {
        HttpConfiguration withLargerHeaders = new HttpConfiguration(http);
        withLargerHeaders.setRequestHeaderSize(2 * http.getRequestHeaderSize());
        ForwardedRequestConnector connector = new ForwardedRequestConnector(server, withLargerHeaders);
        holders.answerWith(connector);
        return connector;
    }

    /**
     * Returns the id of the principal on whose behalf another member has forwarded this request. The id is empty for an
     * anonymous caller, and null if the request was not forwarded.
     */
    public static @Nullable String principal(Context ctx) {
        return forwardedHeader(ctx, PRINCIPAL);
    }

    /** Returns the group ids of the caller of a forwarded request; empty if the request was not forwarded. */
    static List<String> groups(Context ctx) {
        String ids = forwardedHeader(ctx, GROUPS);
        return ids == null || ids.isEmpty() ? List.of() : List.of(ids.split(",", -1));
    }

    /**
     * Returns a header that the forwarding member has set to describe the caller. Returns null if the request was not
     * forwarded, so that clients cannot forge such headers.
     */
    private static @Nullable String forwardedHeader(Context ctx, String header) {
        String value = ctx.header(header);
        return value != null
                        && JettyAccess.request(ctx).getConnectionMetaData().getConnector()
                                instanceof ForwardedRequestConnector
                ? value
                : null;
    }

    /**
     * Forwards a GET, or a POST whose body has been read, to a member with a replica of the shard. The call is
     * asynchronous: if it blocked an HTTP thread, two members that forward to each other could run out of threads and
     * deadlock.
     */
    public CompletableFuture<Answer> passOn(Context ctx, int shard) throws IOException {
        boolean readOnly = !ctx.method().equals(HandlerType.POST);
        byte[] body = readOnly ? new byte[0] : RequestBodyReader.of(ctx);
        String query = ctx.queryString() == null ? "" : "?" + ctx.queryString();
        StringJoiner head = new StringJoiner("\r\n", "", "\r\n\r\n")
                .add((readOnly ? "GET " : "POST ") + ctx.path() + query + " HTTP/1.0")
                .add(ForwardedRequestConnector.IN_PARTS)
                .add(PRINCIPAL + ": " + HttpArguments.guard(ctx).caller().id())
                .add(GROUPS + ": "
                        + String.join(",", HttpArguments.guard(ctx).caller().groups()))
                .add(SOURCE + ": " + HttpAuthorizer.facts(ctx).source())
                .add(RequestIds.HEADER + ": " + RequestIds.of(ctx))
                .add("Content-Length: " + body.length);
        FORWARDED_REQUEST_HEADERS.stream()
                .filter(name -> ctx.header(name) != null)
                .forEach(name -> head.add(name + ": " + ctx.header(name)));
        byte[] request = new ByteWriter(head.length() + body.length)
                .bytes(head.toString().getBytes(UTF_8))
                .bytes(body)
                .toBytes();
        return holders.ask(shard, readOnly, holder -> fetch(holder, request, memory));
    }

    /**
     * Sends a request to another member, and fetches its whole response. The chunks of a long response count against
     * the memory budget while they arrive.
     */
    static Answer fetch(LedgerRequestForwarder.Http holder, byte[] request, MemoryBudget memory) throws IOException {
        Reply first = holder.exchange(request);
        ChunkedBytes body = ChunkedBytes.of(first.body());
        for (String line : first.headers()) {
            if (line.startsWith(ForwardedRequestConnector.REST)) {
                try (MemoryBudget.Account account = memory.forRequest()) {
                    fetchRest(holder, line.substring(ForwardedRequestConnector.REST.length()), body, account);
                } catch (IOException e) {
                    // The other member has already executed the request. Report an unknown outcome, because any other
                    // exception would allow a retry to execute it again.
                    throw new OutcomeUnknownException(
                            "the response from another member was interrupted: " + e.getMessage(), e);
                }
            }
        }
        return new Answer(first.status(), first.headers(), body);
    }

    private static void fetchRest(
            LedgerRequestForwarder.Http holder, String id, ChunkedBytes body, MemoryBudget.Account account)
            throws IOException {
        try {
            LedgerRequestForwarder.Part part;
            do {
                account.take(body.length() - account.held(), "this response");
                part = holder.more(id);
                body.write(part.bytes());
            } while (!part.last());
        } catch (StoreException noMemory) {
            holder.discard(id);
            throw noMemory;
        }
    }

    /** Sets another member's response as the response to the client's request. */
    public static void send(Context ctx, Answer reply) {
        RequestMemory.of(ctx).countResponse(reply.body().length());
        for (String line : reply.headers()) {
            int colon = line.indexOf(':');
            if (FORWARDED_RESPONSE_HEADERS.contains(line.substring(0, colon))) {
                ctx.header(line.substring(0, colon), line.substring(colon + 1).strip());
            }
        }
        ProblemMapper.answered(ctx);
        ctx.status(reply.status()).result(reply.body().stream());
    }
}
