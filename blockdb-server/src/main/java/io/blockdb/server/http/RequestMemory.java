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
 * Counts the memory of one request against the server's budget: its body, the values that it reads, and its response.
 * What does not fit is refused, and the client can repeat the request. Small amounts are free, because the numbers of
 * threads and connections limit them.
 *
 * <p>Threading: one thread at a time.
 */
public final class RequestMemory {
    private static final int SMALL_BODY = 16 << 10;
    private static final int SMALL_VALUE = 8 << 10;
    private static final int SMALL_PART = 2 * ChunkedResponseWriter.PART;
    private static final int SMALL_TARGET = 512;

    /** A body is in memory as received, as strings, and as the bytes decoded from them. */
    private static final int BODY_COPIES = 4;

    /** A value is in memory as stored, and as text. */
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
    private @Nullable Runnable endTurn;

    RequestMemory(Context ctx, MemoryBudget budget, RequestLimits limits) {
        this.ctx = ctx;
        this.budget = budget;
        this.limits = limits;
        this.body = budget.forRequest();
        this.values = budget.forRequest();
        this.response = budget.forRequest();
        ctx.attribute(ATTRIBUTE, this);
    }

    /** The memory of a request that is counted. */
    public static RequestMemory of(Context ctx) {
        return Objects.requireNonNull(ctx.attribute(ATTRIBUTE), "this request is not counted");
    }

    /** Refuses a body that has no room now, before the client sends it. Its bytes count only once they arrive. */
    void checkRoomForBody(long length) {
        countBodyAs(length);
        body.close();
    }

    /**
     * Counts the body as one of at least this length. A body grows while it arrives, and when it is unpacked or parsed.
     */
    public void countBodyAs(long length) {
        // One body of the largest size always fits if no other request takes memory.
        long missing = Math.min(BODY_COPIES * length, budget.largest()) - body.held();
        if (length > SMALL_BODY && missing > 0) {
            take(body, missing, "too many large bodies are in transit");
        }
    }

    /**
     * Says that the request has changed the database. A refusal would now invite a repeat. So the response takes over
     * the memory of the body, and is sent even if that is too little.
     */
    public void markWritten() {
        written = true;
    }

    /** Counts a request that becomes a stream. It keeps its path and its query, with a key, until the stream ends. */
    public void countStream() {
        String query = ctx.queryString();
        int length = ctx.path().length() + (query == null ? 0 : query.length());
        if (length > SMALL_TARGET) {
            MemoryBudget.Account kept = budget.forState();
            take(kept, (long) BODY_COPIES * length, "too many watchers have long keys");
            Request.addCompletionListener(JettyAccess.request(ctx), failure -> kept.close());
        }
    }

    /** Counts a value before it is read. */
    public void countValue(int length) {
        if (length > SMALL_VALUE) {
            take(values, (long) VALUE_COPIES * length, "other requests are using the memory for reads");
        }
    }

    /**
     * Counts a part of a streamed response in place of its values. Escapes can make it six times as long as they are.
     */
    void countPartAs(int length) {
        long missing = length - SMALL_PART - values.held();
        if (missing > 0) {
            take(values, missing, "too many large responses are in transit");
        }
    }

    /** Releases the values that were read so far, because they were sent. */
    void releaseValues() {
        values.close();
    }

    /** As {@link RequestLimits#awaitTurn}. The turn lasts until the response is complete. */
    public void awaitTurn() {
        if (endTurn == null) {
            endTurn = limits.awaitTurn();
        }
    }

    /** Counts more bytes of the response. They stay in memory until the client has them, or the connection is lost. */
    void countResponse(long more) {
        responseLength += more;
        long missing = responseLength - HttpResponseSender.AT_ONCE - response.held();
        if (missing > 0) {
            boolean first = response.held() == 0;
            long bytes = Math.max(missing, HttpResponseSender.AT_ONCE);
            if (written) {
                body.give(bytes);
                boolean unused = response.tryTake(bytes);
            } else {
                take(response, bytes, "too many large responses are in transit");
            }
            if (first && response.held() > 0) {
                Request.addCompletionListener(JettyAccess.request(ctx), failure -> response.close());
            }
        }
    }

    /**
     * Counts the part of a response that was not counted while it was written. The answer to a write is never refused.
     */
    static void countWhole(Context ctx, int length) {
        RequestMemory memory = ctx.attribute(ATTRIBUTE);
        if (memory != null && memory.responseLength < length) {
            memory.written |= !ctx.method().equals(HandlerType.GET)
                    && !POSTED_READ.matcher(ctx.path()).matches();
            memory.countResponse(length - memory.responseLength);
        }
    }

    /** A stream that counts the response that is written through it. */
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

    private void take(MemoryBudget.Account account, long bytes, String why) {
        if (!account.canEverHold(body.held() + values.held() + response.held() + bytes)) {
            throw MemoryBudget.tooLarge("this request");
        }
        if (!account.tryTake(bytes)) {
            throw refusal(why);
        }
    }

    private static HttpProblem refusal(String why) {
        return new HttpProblem(HttpProblem.Kind.RATE_LIMITED, why + ": repeat the request later").retryAfter(1);
    }

    /** Releases all but the response, once that is complete. */
    void release() {
        body.close();
        values.close();
        if (endTurn != null) {
            endTurn.run();
            endTurn = null;
        }
    }
}
