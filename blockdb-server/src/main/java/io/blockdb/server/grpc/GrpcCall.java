package io.blockdb.server.grpc;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import io.blockdb.server.config.LimitSettings;
import io.blockdb.server.net.RequestLog;
import io.blockdb.server.security.AccessGuard;
import io.blockdb.server.security.ClientAddressGroups;
import io.blockdb.server.security.LockedOutException;
import io.blockdb.server.security.ReadLog;
import io.blockdb.server.security.RequestMetadata;
import io.blockdb.server.security.UnauthorizedException;
import io.blockdb.service.ErrorCode;
import io.blockdb.service.StoreException;
import io.blockdb.service.Task;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.http2.HTTP2Stream;
import org.eclipse.jetty.http2.api.Stream;
import org.eclipse.jetty.http2.frames.ResetFrame;
import org.eclipse.jetty.util.Callback;
import org.jspecify.annotations.Nullable;

/**
 * One gRPC call. A handler receives requests and sends responses through this class, which also enforces the call's
 * timeouts and releases its resources. The state of the HTTP/2 stream is confined to the connection's {@link CallLoop}.
 * Methods that touch that state submit a task to the loop, and their futures complete there. No thread blocks on the
 * client.
 *
 * <p>Threading: thread-safe, unless a method says otherwise.
 */
final class GrpcCall implements Stream.Listener {
    /** The estimated heap size of the Java objects for one parsed protobuf message, such as an operation, in bytes. */
    private static final int BYTES_PER_MESSAGE = 200;

    /** How many nested messages a request may have in addition to its operations and conditions. */
    private static final int OTHER_MESSAGES = 4;

    /** The maximum size of a request message for the standard health and reflection services, in bytes. */
    private static final int STANDARD_LENGTH_MAX = 4 << 10;

    private static final int SHORT_RESPONSE_BYTES = 512;

    /** The minimum rate at which a client must read responses, in bytes per idle timeout. */
    private static final int SLOWEST_READ = 64 << 10;

    /** The most bytes that a client's gRPC library is assumed to buffer ahead of its application. */
    private static final int READ_AHEAD_MAX = 16 << 20;

    /** How often the caller's credentials are checked again during a long call. */
    private static final long RENEWAL_NANOS = TimeUnit.SECONDS.toNanos(1);

    private static final long STOPPING_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final GrpcServer server;
    private final GrpcConnection connection;
    private final RequestMetadata metadata;
    private final @Nullable GrpcMethod method;
    private final CallMemory memory;
    private final GrpcMessageReader reader;
    private final GrpcResponseWriter writer;
    private final long startNanos = System.nanoTime();
    private final long openingsAtStart;
    private final CompletableFuture<Void> aborted = new CompletableFuture<>();

    /** The call's time limit, measured from its start. {@link Long#MAX_VALUE} means no limit. */
    private volatile long timeoutNanos = Long.MAX_VALUE;

    private volatile @Nullable RuntimeException abortCause;
    private volatile @Nullable AccessGuard guard;
    private volatile long credentialsCheckedNanos = startNanos;
    private volatile boolean repeatable;
    private volatile String leader = "";

    /**
     * Releases the permit that the call currently holds. Each call counts against one concurrency limit at a time: the
     * limit for requests, for change streams, or for all other calls.
     */
    private volatile Runnable releaseSlot;

    private volatile byte @Nullable [] reply;

    /**
     * The read audit log lines of a unary read that runs on the event loop. They are buffered here until
     * {@link #finish} writes them.
     */
    private final StringBuilder readLogLines = new StringBuilder(0);

    // ---- Confined to the connection's event loop.
    private @Nullable GrpcStatus status;

    /**
     * How many of the call's two sides, the handler and the response writer, have not ended yet. At 0, the call's
     * resources are released.
     */
    private int openSides = 2;

    /** The memory budget's count of rejected reservations, as of the last timeout check. */
    private long rejectionsSeen;

    /**
     * A parsed request message.
     *
     * @param bytes the memory that is charged to the call for the message
     */
    record ReceivedMessage<M>(M message, long bytes) {}

    /**
     * Creates the call for a new HTTP/2 stream.
     *
     * @param method the method that the client calls, or null if the server has no such method
     */
    GrpcCall(
            GrpcServer server,
            GrpcConnection connection,
            HTTP2Stream stream,
            RequestMetadata metadata,
            @Nullable GrpcMethod method,
            boolean gzip) {
        this.server = server;
        this.connection = connection;
        this.metadata = metadata;
        this.method = method;
        this.memory = new CallMemory(server.memory);
        this.reader = new GrpcMessageReader(
                stream,
                isBlockDbService() ? server.config.get(LimitSettings.BODY_SIZE) : STANDARD_LENGTH_MAX,
                gzip,
                memory);
        this.writer = new GrpcResponseWriter(stream, connection, metadata.id(), this::closed);
        this.releaseSlot = server.countOther();
        this.openingsAtStart = server.node.openings();
        this.repeatable = method == null || method.access() != GrpcMethod.Access.WRITE;
    }

    /** Returns whether the call belongs to the BlockDB service, and not to the health or reflection service. */
    private boolean isBlockDbService() {
        return method != null && method.access() != GrpcMethod.Access.OPEN;
    }

    // ---- For handlers.

    /** Returns the guard through which the authenticated caller accesses data. Methods with open access have none. */
    AccessGuard guard() {
        return Objects.requireNonNull(guard, "nobody was admitted");
    }

    CallMemory memory() {
        return memory;
    }

    /** Returns the connection's event loop, for short, non-blocking tasks such as the continuation of a write. */
    Executor loop() {
        return connection.lane;
    }

    /**
     * Returns the executor for the handler's work. Without shards, a {@link GrpcMethod#quick} read runs on the event
     * loop, and a quick write on the loop's writer. Everything else runs on the thread pool.
     */
    Executor workers() {
        if (method == null || !method.quick() || server.waitsForMembers) {
            return server.threads;
        }
        return method.access() == GrpcMethod.Access.WRITE ? connection.lane.writer : connection.lane;
    }

    /** Returns the server's thread pool, for tasks that may block. */
    Executor threads() {
        return server.threads;
    }

    /** Marks the request as idempotent, so that an unknown outcome is reported as safe to retry. */
    void markRepeatable() {
        repeatable = true;
    }

    /**
     * Records which ledger the call wrote to. If another member is that ledger's leader, the response trailers name
     * that member.
     */
    void wroteTo(String ledger) {
        leader = server.node.otherLeader(ledger);
    }

    /** Counts the call against the limit for change streams, instead of the limit for requests in progress. */
    void becomeWatcher() {
        memory.keep();
        replaceSlot(server.traffic.limits().beginWatch(ClientAddressGroups.of(metadata.source())));
    }

    private void replaceSlot(Runnable other) {
        Runnable before = releaseSlot;
        releaseSlot = other;
        before.run();
    }

    /** Throws if the call was aborted or has exceeded its time limit. Long-running work calls this method regularly. */
    void check() {
        RuntimeException cause = abortCause;
        if (cause != null) {
            throw cause;
        }
        if (System.nanoTime() - startNanos > timeoutNanos) {
            throw timeoutFailure();
        }
    }

    /**
     * Throws if the call was aborted or timed out, or if the caller's credentials have expired or been revoked. The
     * credentials are checked at most once a second.
     */
    void checkCaller() throws IOException {
        check();
        AccessGuard known = guard;
        if (known != null && System.nanoTime() - credentialsCheckedNanos > RENEWAL_NANOS) {
            if (!known.isAdmitted()) {
                throw new StoreException(
                        ErrorCode.UNAUTHORIZED, "the credentials of this call have expired or were revoked");
            }
            credentialsCheckedNanos = System.nanoTime();
        }
    }

    /** Returns a future that completes when the call is aborted, for example by cancellation or a timeout. */
    CompletableFuture<Void> aborted() {
        return aborted;
    }

    /**
     * Runs a task on {@link #workers}, after calling {@link #checkCaller} there. If that check throws, the task does
     * not run and the future fails.
     */
    <T> CompletableFuture<T> work(Task<CompletableFuture<T>> task) {
        return Task.startIn(workers(), () -> {
            checkCaller();
            return task.run();
        });
    }

    /**
     * Runs an asynchronous step repeatedly, until it completes with false or fails. After each step, the memory that it
     * reserved is released.
     */
    CompletableFuture<Void> repeat(Task<CompletableFuture<Boolean>> step) {
        CompletableFuture<Void> done = new CompletableFuture<>();
        repeat(step, memory.used(), done);
        return done;
    }

    private void repeat(Task<CompletableFuture<Boolean>> step, long before, CompletableFuture<Void> done) {
        CompletableFuture<?> unused = work(step).whenComplete((more, failure) -> {
            memory.release(memory.used() - before);
            if (failure != null) {
                done.completeExceptionally(failure);
            } else if (more) {
                repeat(step, before, done);
            } else {
                done.complete(null);
            }
        });
    }

    /** Receives and parses the next request message. The result is empty once the client has ended its stream. */
    <M extends Message> CompletableFuture<Optional<ReceivedMessage<M>>> receive(Parser<M> parser) {
        CompletableFuture<byte @Nullable []> next = new CompletableFuture<>();
        CompletableFuture<Optional<ReceivedMessage<M>>> parsed =
                next.thenApply(bytes -> bytes == null ? Optional.empty() : Optional.of(parse(bytes, parser)));
        connection.lane.execute(() -> reader.next(next));
        return parsed;
    }

    private <M extends Message> ReceivedMessage<M> parse(byte[] bytes, Parser<M> parser) {
        Descriptor type = Objects.requireNonNull(method).descriptor().getInputType();
        try {
            int messages = isBlockDbService()
                    ? GrpcRequestValidator.check(
                            bytes, type, 2 * server.config.get(LimitSettings.BATCH_OPERATIONS) + OTHER_MESSAGES)
                    : 0;
            long objects = (messages + 1L) * BYTES_PER_MESSAGE;
            memory.acquire(objects);
            return new ReceivedMessage<>(parser.parseFrom(bytes), GrpcMessageReader.cost(bytes) + objects);
        } catch (IOException e) {
            throw new IllegalArgumentException("the request is no " + type.getFullName() + ": " + e.getMessage(), e);
        }
    }

    /**
     * Receives the single request of a method without client streaming. For a unary method, the server's request
     * timeout starts once the request has arrived.
     */
    <M extends Message> CompletableFuture<M> request(Parser<M> parser) {
        return receive(parser)
                .thenCompose(first -> receive(parser).thenApply(second -> {
                    if (first.isEmpty() || second.isPresent()) {
                        throw GrpcStatus.Failure.unimplemented("this method takes exactly one request");
                    }
                    if (!isStream()) {
                        limit(System.nanoTime() - startNanos + server.requestTimeout.toNanos());
                    }
                    return first.get().message();
                }));
    }

    /** Sets the response of a unary call. It is sent together with the status when the handler ends. */
    void reply(Message response) {
        reply = framed(response);
    }

    /**
     * Encodes a response as a gRPC frame, and reserves memory for it. A short response needs no reservation, so that
     * the acknowledgement of a committed write cannot fail for lack of memory.
     */
    private byte[] framed(Message response) {
        if (response.getSerializedSize() > SHORT_RESPONSE_BYTES) {
            memory.acquire(response.getSerializedSize());
        }
        return GrpcFrames.of(response);
    }

    /**
     * Sends one message of a response stream. The future completes once the message has been written to the connection.
     */
    CompletableFuture<Void> send(Message response) {
        return send(ByteBuffer.wrap(framed(response)));
    }

    /**
     * Sends response messages that {@link GrpcFrames} has already encoded. The caller accounts for their memory. The
     * future completes once they have been written to the connection.
     */
    CompletableFuture<Void> send(ByteBuffer frames) {
        CompletableFuture<Void> sent = new CompletableFuture<>();
        connection.lane.execute(() -> {
            writer.add(frames, sent);
            connection.lane.execute(writer::flush); // Queued, so that pending responses join this write.
        });
        return sent;
    }

    /**
     * Converts a failure to the status for the client. Authentication failures, lockouts and denied requests are also
     * written to the security log.
     *
     * @param idempotent whether repeating the request has no further effect
     */
    GrpcStatus explain(Throwable thrown, boolean idempotent) {
        Throwable failure = Task.cause(thrown);
        boolean reopened = ErrorCode.of(failure) == ErrorCode.INTERNAL
                && (failure instanceof IOException || failure instanceof IllegalStateException)
                && openingsAtStart != server.node.openings();
        GrpcStatus explained = GrpcStatus.of(
                reopened
                        ? new StoreException(
                                ErrorCode.UNAVAILABLE, "the database was reopened during this call: repeat it")
                        : failure,
                idempotent,
                metadata.id());
        if (explained.http() == 401 || explained.http() == 403 || failure instanceof LockedOutException) {
            AccessGuard known = guard;
            String claimed = failure instanceof UnauthorizedException unknown ? unknown.principal() : "";
            server.gate
                    .trail()
                    .refused(
                            metadata,
                            explained.http(),
                            known == null ? claimed : known.caller().id(),
                            explained.text());
        }
        return explained;
    }

    /** Ends the call with the status for {@code cause}, without waiting for its handler, which may still be running. */
    void abort(RuntimeException cause) {
        connection.lane.execute(() -> {
            if (abortCause == null) {
                abortCause = cause;
                status = status == null ? explain(cause, repeatable) : status;
                writer.abort(status);
                reader.fail(cause);
                aborted.complete(null);
            }
        });
    }

    // ---- For the server.

    RequestMetadata facts() {
        return metadata;
    }

    /** Lowers the call's time limit to {@code nanos} from its start. A shorter existing limit is kept. */
    void limit(long nanos) {
        timeoutNanos = Math.min(timeoutNanos, nanos);
    }

    /** Counts the call against the limits for requests in progress. Throws if one of them is reached. */
    void acquirePermit() {
        replaceSlot(server.traffic.limits().begin(ClientAddressGroups.of(metadata.source())));
    }

    void admit(AccessGuard admitted) {
        if (method != null && method.quick() && method.access() == GrpcMethod.Access.READ && !isStream()) {
            admitted.deferReads(readLogLines);
        }
        guard = admitted;
    }

    /** Sends the response and status after the handler has ended. A null {@code failure} means success. */
    void finish(@Nullable Throwable failure) {
        // Enqueue the audit lines now but flush them in a later task, so that other calls on the loop share the write.
        ReadLog.LineBatch batch =
                readLogLines.isEmpty() ? null : server.gate.reads().enqueue(readLogLines);
        connection.lane.execute(() -> {
            StoreException logFailure = batch == null ? null : batch.flush();
            if (status == null) {
                Throwable cause = logFailure == null ? failure : logFailure;
                status = cause == null ? GrpcStatus.OK : explain(cause, repeatable);
            }
            byte[] last = reply;
            if (last != null && logFailure == null) {
                writer.add(ByteBuffer.wrap(last), new CompletableFuture<>());
            }
            // Release the request permit before sending the status. Otherwise the client's next call could arrive while
            // the permit is still held.
            if (!isStream()) {
                replaceSlot(server.countOther());
            }
            writer.name(leader);
            writer.end(status);
            endSide();
        });
    }

    private void closed() {
        if (status == null) {
            abort(GrpcStatus.Failure.cancelled());
        }
        endSide();
    }

    private void endSide() {
        if (--openSides > 0) {
            return;
        }
        reader.release();
        memory.release(memory.used());
        releaseSlot.run();
        server.forget(this);
        int http = Objects.requireNonNullElse(status, GrpcStatus.OK).http();
        String route = method == null ? "" : metadata.path();
        server.traffic
                .log()
                .record(
                        new RequestLog.CompletedRequest(
                                route,
                                metadata.method(),
                                http,
                                System.nanoTime() - startNanos,
                                writer.bytes(),
                                isStream()),
                        () -> metadata);
    }

    private boolean isStream() {
        return method != null && method.descriptor().isServerStreaming();
    }

    /**
     * Fails the call if it has exceeded its time limit, or if the client sends or reads too slowly. Also ends streaming
     * calls while the server is stopping. The server calls this method every 100 ms.
     */
    void checkTimeouts(boolean stopping) {
        connection.lane.execute(() -> {
            long now = System.nanoTime();
            long idle = stopping
                    ? STOPPING_NANOS
                    : server.config.get(LimitSettings.IDLE_TIMEOUT).toNanos();
            boolean duplex = method != null && method.descriptor().isClientStreaming();
            if (now - startNanos > timeoutNanos) {
                abort(timeoutFailure());
            }
            if (writer.stalledNanos(now) / (stopping ? 1 : timeoutsToRead()) > idle) {
                status = explain(stallFailure(), repeatable);
                writer.giveUp(status);
            }
            rejectionsSeen = server.memory.refusals();
            if (stopping && isStream()) {
                StoreException cause = new StoreException(ErrorCode.UNAVAILABLE, "the server is stopping: call again");
                if (duplex) {
                    reader.fail(cause); // Requests already received still get their responses.
                } else {
                    abort(cause);
                }
            } else if ((stopping || (duplex && !reader.isInMessage())) && reader.waitingNanos(now) > idle) {
                reader.fail(new StoreException(
                        ErrorCode.UNAVAILABLE,
                        "the client has sent nothing for too long (limits.idle_timeout): call again"));
            } else if ((!duplex || reader.isInMessage())
                    && reader.waitingNanos(now)
                            > server.config.get(LimitSettings.BODY_TIMEOUT).toNanos()) {
                reader.fail(new IllegalArgumentException("the request arrived too slowly (limits.body_timeout)"));
            }
        });
    }

    /**
     * Returns how many idle timeouts a response write may stall before the call is abandoned. A client's gRPC library
     * buffers megabytes, and reopens the flow-control window only when the application has read much of that buffer.
     * Until then, a slow reader looks like a stopped reader. The result is 1 if the call holds part of the memory
     * budget while the budget is rejecting reservations.
     */
    private long timeoutsToRead() {
        boolean blocksOthers = memory.isCounted() && server.memory.refusals() != rejectionsSeen;
        return blocksOthers ? 1 : 1 + Math.min(writer.bytes(), READ_AHEAD_MAX) / SLOWEST_READ;
    }

    private StoreException stallFailure() {
        String message = "the client has read too little for too long (limits.idle_timeout)";
        return method != null && method.access() == GrpcMethod.Access.WRITE
                ? new StoreException(ErrorCode.OUTCOME_UNKNOWN, message + ": the outcome is unknown")
                : new StoreException(ErrorCode.UNAVAILABLE, message + ": call again");
    }

    private RuntimeException timeoutFailure() {
        String message = "no answer within " + TimeUnit.NANOSECONDS.toMillis(timeoutNanos) + " ms";
        return method != null && method.access() == GrpcMethod.Access.WRITE
                ? new StoreException(ErrorCode.OUTCOME_UNKNOWN, message + ": the outcome is unknown")
                : new StoreException(ErrorCode.DEADLINE, message);
    }

    // ---- Callbacks from Jetty.

    @Override
    public void onDataAvailable(Stream stream) {
        connection.arrived(reader::read);
    }

    @Override
    public void onReset(Stream stream, ResetFrame frame, Callback callback) {
        abort(GrpcStatus.Failure.cancelled());
        callback.succeeded();
    }

    @Override
    public void onFailure(Stream stream, int error, String reason, Throwable failure, Callback callback) {
        abort(GrpcStatus.Failure.cancelled());
        callback.succeeded();
    }
}
