package io.blockdb.server.http;

import io.blockdb.server.http.json.HttpProblem;
import io.blockdb.server.net.RequestLimits;
import io.blockdb.service.MemoryBudget;
import io.javalin.http.Context;
import io.javalin.http.HandlerType;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Objects;
import java.util.regex.Pattern;
import org.eclipse.jetty.server.Request;
import org.jspecify.annotations.Nullable;

/**
 * Reserves the memory of one request from the server's {@link MemoryBudget}: for its body, the values that it reads,
 * and its response. A request that does not fit is rejected with 429, or with 413 if it can never fit. Small amounts
 * are not counted, because the limits on threads and connections already bound them.
 *
 * <p>Threading: not thread-safe. Only one thread at a time may use an instance.
 */
public final class RequestMemory {
    private static final int SMALL_BODY = 16 << 10;
    private static final int SMALL_VALUE = 8 << 10;
    private static final int SMALL_PART = 2 * ChunkedResponseWriter.PART;
    private static final int SMALL_TARGET = 512;

    /**
     * The bytes of memory to reserve per byte of a request body. The body is in memory several times: as received, as
     * strings, and as the bytes decoded from those strings.
     */
    private static final int BODY_COPIES = 4;

    /**
     * The bytes of memory to reserve per byte of a value that is read. The value is in memory twice: as stored, and as
     * text.
     */
    private static final int VALUE_COPIES = 2;

    private static final Pattern POSTED_READ =
            Pattern.compile("/api/v1/tx/[^/]+/(get|scan)|/api/v1/ledger/written|/verify");

    private static final String ATTRIBUTE = "io.blockdb.memory";

    private final Context ctx;
    private final MemoryBudget budget;
    private final RequestLimits limits;
    private final MemoryBudget.Account body;
    private final MemoryBudget.Account values;
    private final MemoryBudget.Account response;
    private long responseLength;
    private boolean written;
    private @Nullable Runnable releasePermit;

    RequestMemory(Context ctx, MemoryBudget budget, RequestLimits limits) {
        this.ctx = ctx;
        this.budget = budget;
        this.limits = limits;
        this.body = budget.forRequest();
        this.values = budget.forRequest();
        this.response = budget.forRequest();
        ctx.attribute(ATTRIBUTE, this);
    }

    /** Returns the memory accounting of a request. Health checks have none, and must not call this. */
    public static RequestMemory of(Context ctx) {
        return Objects.requireNonNull(ctx.attribute(ATTRIBUTE), "this request is not counted");
    }

    /**
     * Rejects a body whose declared length does not fit in the budget now, before the client sends it. Nothing stays
     * reserved: the bytes count only once they arrive.
     */
    void checkRoomForBody(long length) {
        countBodyAs(length);
        body.close();
    }

    /**
     * Increases the body's reservation to cover {@code length} bytes. Called repeatedly, as the body arrives, and as it
     * is decompressed or parsed.
     */
    public void countBodyAs(long length) {
        // Cap the reservation, so that a body of the maximum size fits if no other request holds memory.
        long shortfall = Math.min(BODY_COPIES * length, budget.largest()) - body.held();
        if (length > SMALL_BODY && shortfall > 0) {
            reserve(body, shortfall, "too many large bodies are in transit");
        }
    }

    /**
     * Records that the request has modified the database. Its response is then never rejected for lack of memory,
     * because the client would repeat the write. The response takes over the memory reserved for the request body, and
     * is sent even if it needs more.
     */
    public void markWritten() {
        written = true;
    }

    /**
     * Reserves memory for the path and query of a change stream request. They can contain a long key, and stay in
     * memory until the stream ends.
     */
    public void countStream() {
        String query = ctx.queryString();
        int length = ctx.path().length() + (query == null ? 0 : query.length());
        if (length > SMALL_TARGET) {
            MemoryBudget.Account account = budget.forState();
            reserve(account, (long) BODY_COPIES * length, "too many watchers have long keys");
            Request.addCompletionListener(JettyAccess.request(ctx), failure -> account.close());
        }
    }

    /** Reserves memory for a value of {@code length} bytes, before the value is read. */
    public void countValue(int length) {
        if (length > SMALL_VALUE) {
            reserve(values, (long) VALUE_COPIES * length, "other requests are using the memory for reads");
        }
    }

    /**
     * Increases the reservation for values so that it covers a streamed response chunk of {@code length} bytes. JSON
     * escapes can make a chunk six times as long as its values.
     */
    void countPartAs(int length) {
        long shortfall = length - SMALL_PART - values.held();
        if (shortfall > 0) {
            reserve(values, shortfall, "too many large responses are in transit");
        }
    }

    /** Releases the memory of the values read so far. Called once a streamed response has sent them. */
    void releaseValues() {
        values.close();
    }

    /**
     * Waits for one of the few permits to build a response of unknown size ({@link RequestLimits#awaitTurn}), unless
     * the request already has one. The permit is held until the response has been built.
     */
    public void awaitTurn() {
        if (releasePermit == null) {
            releasePermit = limits.awaitTurn();
        }
    }

    /**
     * Reserves memory for further bytes of the response. The reservation lasts until the response has been sent, or the
     * connection is lost.
     */
    void countResponse(long more) {
        responseLength += more;
        long shortfall = responseLength - HttpResponseSender.AT_ONCE - response.held();
        if (shortfall > 0) {
            boolean first = response.held() == 0;
            long bytes = Math.max(shortfall, HttpResponseSender.AT_ONCE);
            if (written) {
                body.give(bytes);
                boolean unused = response.tryTake(bytes);
            } else {
                reserve(response, bytes, "too many large responses are in transit");
            }
            if (first && response.held() > 0) {
                Request.addCompletionListener(JettyAccess.request(ctx), failure -> response.close());
            }
        }
    }

    /**
     * Reserves memory for those bytes of a finished response that were not counted while it was built. The response to
     * a write is never rejected.
     */
    static void countWhole(Context ctx, int length) {
        RequestMemory memory = ctx.attribute(ATTRIBUTE);
        if (memory != null && memory.responseLength < length) {
            memory.written |= !ctx.method().equals(HandlerType.GET)
                    && !POSTED_READ.matcher(ctx.path()).matches();
            memory.countResponse(length - memory.responseLength);
        }
    }

    /** Wraps a stream so that all bytes written to it are counted as part of the response. */
    OutputStream counting(OutputStream out) {
        return new OutputStream() {
            @Override
            public void write(int next) throws IOException {
                countResponse(1);
                out.write(next);
            }

            @Override
            public void write(byte[] bytes, int offset, int length) throws IOException {
                countResponse(length);
                out.write(bytes, offset, length);
            }
        };
    }

    private void reserve(MemoryBudget.Account account, long bytes, String reason) {
        if (!account.canEverHold(body.held() + values.held() + response.held() + bytes)) {
            throw MemoryBudget.tooLarge("this request");
        }
        if (!account.tryTake(bytes)) {
            throw rejection(reason);
        }
    }

    private static HttpProblem rejection(String reason) {
        return new HttpProblem(HttpProblem.Kind.RATE_LIMITED, reason + ": repeat the request later").retryAfter(1);
    }

    /**
     * Releases the memory of the body and values, and the permit from {@link #awaitTurn}. The response's memory stays
     * reserved until it has been sent.
     */
    void release() {
        body.close();
        values.close();
        if (releasePermit != null) {
            releasePermit.run();
            releasePermit = null;
        }
    }
}
