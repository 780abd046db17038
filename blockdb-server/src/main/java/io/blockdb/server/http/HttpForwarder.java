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
 * Passes a request for one ledger to a member that holds it. The request travels over the port for members, and enters
 * that member's HTTP server through a connector in memory. So the same routes answer it, for the principal that this
 * member has authenticated.
 *
 * <p>Threading: any thread.
 */
public final class HttpForwarder {
    /** The headers that name the member that has answered a read, and the height that it had. */
    public static final String NODE = "X-BlockDB-Node";

    public static final String HEIGHT = "X-BlockDB-Height";

    /** Counts the breaks of a read whose body may have no place for them. */
    public static final String BREAKS = "X-BlockDB-Breaks";

    /** In the answer to a write, the member that leads its ledger, if that is another one. */
    public static final String LEADER = "X-BlockDB-Leader";

    /** These count only in a request from the connector in memory. */
    private static final String PRINCIPAL = "X-BlockDB-Principal";

    static final String SOURCE = "X-BlockDB-Source";
    private static final String GROUPS = "X-BlockDB-Groups";

    private static final List<String> ASKED = List.of("Accept", "If-None-Match");
    private static final List<String> ANSWERED = List.of(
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

    /** Whether the server needs the {@link #connector}. */
    boolean isNeeded() {
        return holders.hasShards();
    }

    /** The connector that answers the other members. Keys in its paths are wrapped already. */
    Connector connector(Server server, HttpConfiguration http) {
        HttpConfiguration roomy = new HttpConfiguration(http);
        roomy.setRequestHeaderSize(2 * http.getRequestHeaderSize());
        ForwardedRequestConnector made = new ForwardedRequestConnector(server, roomy);
        holders.answerWith(made);
        return made;
    }

    /** The principal for which a member has passed on a request: empty for none, and null if it comes from a client. */
    public static @Nullable String principal(Context ctx) {
        return relayed(ctx, PRINCIPAL);
    }

    /** The ids of that principal's groups. */
    static List<String> groups(Context ctx) {
        String ids = relayed(ctx, GROUPS);
        return ids == null || ids.isEmpty() ? List.of() : List.of(ids.split(",", -1));
    }

    /** What a member says about the client for which it has passed on a request. Null if that comes from a client. */
    private static @Nullable String relayed(Context ctx, String header) {
        String named = ctx.header(header);
        return named != null
                        && JettyAccess.request(ctx).getConnectionMetaData().getConnector()
                                instanceof ForwardedRequestConnector
                ? named
                : null;
    }

    /**
     * Has a holder of a shard answer a GET, or a POST whose body was read. No thread of the HTTP server waits, because
     * that member's may wait for this one.
     */
    public CompletableFuture<Answer> passOn(Context ctx, int shard) throws IOException {
        boolean reads = !ctx.method().equals(HandlerType.POST);
        byte[] body = reads ? new byte[0] : RequestBodyReader.of(ctx);
        String query = ctx.queryString() == null ? "" : "?" + ctx.queryString();
        StringJoiner head = new StringJoiner("\r\n", "", "\r\n\r\n")
                .add((reads ? "GET " : "POST ") + ctx.path() + query + " HTTP/1.0")
                .add(ForwardedRequestConnector.IN_PARTS)
                .add(PRINCIPAL + ": " + HttpArguments.guard(ctx).caller().id())
                .add(GROUPS + ": "
                        + String.join(",", HttpArguments.guard(ctx).caller().groups()))
                .add(SOURCE + ": " + HttpAuthorizer.facts(ctx).source())
                .add(RequestIds.HEADER + ": " + RequestIds.of(ctx))
                .add("Content-Length: " + body.length);
        ASKED.stream()
                .filter(name -> ctx.header(name) != null)
                .forEach(name -> head.add(name + ": " + ctx.header(name)));
        byte[] request = new ByteWriter(head.length() + body.length)
                .bytes(head.toString().getBytes(UTF_8))
                .bytes(body)
                .toBytes();
        return holders.ask(shard, reads, holder -> fetch(holder, request, memory));
    }

    /** Counts the parts of a long response while they arrive. */
    static Answer fetch(LedgerRequestForwarder.Http holder, byte[] request, MemoryBudget memory) throws IOException {
        Reply first = holder.exchange(request);
        ChunkedBytes body = ChunkedBytes.of(first.body());
        for (String line : first.headers()) {
            if (line.startsWith(ForwardedRequestConnector.REST)) {
                try (MemoryBudget.Account account = memory.forRequest()) {
                    fetchRest(holder, line.substring(ForwardedRequestConnector.REST.length()), body, account);
                } catch (IOException e) {
                    // The request has run. Any other failure would allow it to run again.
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

    /** Makes the answer of another member the response to a request. */
    public static void send(Context ctx, Answer reply) {
        RequestMemory.of(ctx).countResponse(reply.body().length());
        for (String line : reply.headers()) {
            int colon = line.indexOf(':');
            if (ANSWERED.contains(line.substring(0, colon))) {
                ctx.header(line.substring(0, colon), line.substring(colon + 1).strip());
            }
        }
        ProblemMapper.answered(ctx);
        ctx.status(reply.status()).result(reply.body().stream());
    }
}
