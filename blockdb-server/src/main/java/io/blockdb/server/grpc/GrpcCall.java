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
 * One call, as its handler sees it. Its state belongs to the lane of its connection: each method hands its work to that
 * lane, and the futures complete there. No thread waits for the client.
 *
 * <p>Threading: any thread, unless a method says otherwise.
 */
final class GrpcCall implements Stream.Listener {
    /** What the objects of one operation take. */
    private static final int BYTES_OF_MESSAGE = 200;

    /** Messages of a request besides its operations and conditions. */
    private static final int OTHER_MESSAGES = 4;

    private static final int STANDARD_LENGTH_MAX = 4 << 10;
    private static final int SHORT_ANSWER = 512;

    /** A client must read at least this number of bytes in each idle timeout. */
    private static final int SLOWEST_READ = 64 << 10;

    /** The most bytes that a client library takes ahead of its program. */
    private static final int READ_AHEAD_MAX = 16 << 20;

    private static final long RENEWAL_NANOS = TimeUnit.SECONDS.toNanos(1);
    private static final long STOPPING_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final GrpcServer server;
    private final GrpcConnection connection;
    private final RequestMetadata facts;
    private final @Nullable GrpcMethod method;
    private final CallMemory memory;
    private final GrpcMessageReader reader;
    private final GrpcResponseWriter writer;
    private final long begun = System.nanoTime();
    private final long openings;
    private final CompletableFuture<Void> aborted = new CompletableFuture<>();

    /** How long the call may take. */
    private volatile long allowedNanos = Long.MAX_VALUE;

    private volatile @Nullable RuntimeException abortion;
    private volatile @Nullable AccessGuard guard;
    private volatile long admittedAt = begun;
    private volatile boolean repeatable;
    private volatile String leader = "";

    /** Ends the counting of this call. */
    private volatile Runnable place;

    private volatile byte @Nullable [] reply;

    /** The lines of a quick read, until they go to the log of reads. */
    private final StringBuilder reads = new StringBuilder(0);

    // ---- Used by the lane.
    private @Nullable GrpcStatus status;

    /** The call is over once its handler and its outbox have both ended. */
    private int running = 2;

    /** The refusals of the memory budget at the last check of the timeouts. */
    private long refusalsSeen;

    /**
     * A request.
     *
     * @param bytes the memory that it has taken
     */
    record ReceivedMessage<M>(M message, long bytes) {}

    /** @param method null if there is no such method */
    GrpcCall(
            GrpcServer server,
            GrpcConnection connection,
            HTTP2Stream stream,
            RequestMetadata facts,
            @Nullable GrpcMethod method,
            boolean gzip) {
        this.server = server;
        this.connection = connection;
        this.facts = facts;
        this.method = method;
        this.memory = new CallMemory(server.memory);
        this.reader = new GrpcMessageReader(
                stream, isOwn() ? server.config.get(LimitSettings.BODY_SIZE) : STANDARD_LENGTH_MAX, gzip, memory);
        this.writer = new GrpcResponseWriter(stream, connection, facts.id(), this::closed);
        this.place = server.countOther();
        this.openings = server.node.openings();
        this.repeatable = method == null || method.access() != GrpcMethod.Access.WRITE;
    }

    /** Whether it is a call of BlockDB's own service. */
    private boolean isOwn() {
        return method != null && method.access() != GrpcMethod.Access.OPEN;
    }

    // ---- For handlers.

    /** The way to the data for the caller. */
    AccessGuard guard() {
        return Objects.requireNonNull(guard, "nobody was admitted");
    }

    CallMemory memory() {
        return memory;
    }

    /** Runs short tasks in order, such as what follows a write. */
    Executor loop() {
        return connection.lane;
    }

    /** Runs the work of this call. */
    Executor workers() {
        if (method == null || !method.quick() || server.waitsForMembers) {
            return server.threads;
        }
        return method.access() == GrpcMethod.Access.WRITE ? connection.lane.writer : connection.lane;
    }

    /** Runs tasks that may block. */
    Executor threads() {
        return server.threads;
    }

    /** Says that the request has no further effect if it is carried out twice. */
    void markRepeatable() {
        repeatable = true;
    }

    /** Says to which ledger the call has written, so that its trailers can name the leader. */
    void wroteTo(String ledger) {
        leader = server.node.otherLeader(ledger);
    }

    /** Counts the call as a live feed instead of a request. */
    void becomeWatcher() {
        memory.keep();
        moveTo(server.traffic.limits().beginWatch(ClientAddressGroups.of(facts.source())));
    }

    private void moveTo(Runnable other) {
        Runnable before = place;
        place = other;
        before.run();
    }

    /** Fails if the call was cancelled or its time is up. Long work calls this regularly. */
    void check() {
        RuntimeException cause = abortion;
        if (cause != null) {
            throw cause;
        }
        if (System.nanoTime() - begun > allowedNanos) {
            throw timeoutFailure();
        }
    }

    /** As {@link #check}, and fails if the caller's credentials have expired during the call. */
    void checkCaller() throws IOException {
        check();
        AccessGuard known = guard;
        if (known != null && System.nanoTime() - admittedAt > RENEWAL_NANOS) {
            if (!known.isAdmitted()) {
                throw new StoreException(
                        ErrorCode.UNAUTHORIZED, "the credentials of this call have expired or were revoked");
            }
            admittedAt = System.nanoTime();
        }
    }

    /** Completes if the call ends before its handler does. */
    CompletableFuture<Void> aborted() {
        return aborted;
    }

    /** Starts work with the {@link #workers}, unless the call has ended by then. */
    <T> CompletableFuture<T> work(Task<CompletableFuture<T>> task) {
        return Task.startIn(workers(), () -> {
            checkCaller();
            return task.run();
        });
    }

    /**
     * Runs a step again and again, until it completes with false. The memory that a step takes is released after it.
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

    /** The next request, or none after the last one. */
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
            int messages = isOwn()
                    ? GrpcRequestValidator.check(
                            bytes, type, 2 * server.config.get(LimitSettings.BATCH_OPERATIONS) + OTHER_MESSAGES)
                    : 0;
            long objects = (messages + 1L) * BYTES_OF_MESSAGE;
            memory.acquire(objects);
            return new ReceivedMessage<>(parser.parseFrom(bytes), GrpcMessageReader.cost(bytes) + objects);
        } catch (IOException e) {
            throw new IllegalArgumentException("the request is no " + type.getFullName() + ": " + e.getMessage(), e);
        }
    }

    /** The only request. From then on, a call with one answer has the server's time limit. */
    <M extends Message> CompletableFuture<M> request(Parser<M> parser) {
        return receive(parser)
                .thenCompose(first -> receive(parser).thenApply(second -> {
                    if (first.isEmpty() || second.isPresent()) {
                        throw GrpcStatus.Failure.unimplemented("this method takes exactly one request");
                    }
                    if (!isStream()) {
                        limit(System.nanoTime() - begun + server.requestTimeout.toNanos());
                    }
                    return first.get().message();
                }));
    }

    /** Sets the only answer. It is sent with the status. */
    void reply(Message answer) {
        reply = framed(answer);
    }

    /** A short answer is never refused, because it may say that a write is done. */
    private byte[] framed(Message answer) {
        if (answer.getSerializedSize() > SHORT_ANSWER) {
            memory.acquire(answer.getSerializedSize());
        }
        return GrpcFrames.of(answer);
    }

    /** Sends an answer. The future completes once the connection has taken it. */
    CompletableFuture<Void> send(Message answer) {
        return send(ByteBuffer.wrap(framed(answer)));
    }

    /** As {@link #send(Message)}, for bytes of {@link GrpcFrames} that the caller has counted. */
    CompletableFuture<Void> send(ByteBuffer frames) {
        CompletableFuture<Void> sent = new CompletableFuture<>();
        connection.lane.execute(() -> {
            writer.add(frames, sent);
            connection.lane.execute(writer::flush); // Answers that are waiting in the lane join this write.
        });
        return sent;
    }

    /**
     * Converts a failure for the client, and writes a refusal to the security log.
     *
     * @param harmless whether the request has no further effect if it is carried out twice
     */
    GrpcStatus explain(Throwable thrown, boolean harmless) {
        Throwable failure = Task.cause(thrown);
        boolean reopened = ErrorCode.of(failure) == ErrorCode.INTERNAL
                && (failure instanceof IOException || failure instanceof IllegalStateException)
                && openings != server.node.openings();
        GrpcStatus explained = GrpcStatus.of(
                reopened
                        ? new StoreException(
                                ErrorCode.UNAVAILABLE, "the database was reopened during this call: repeat it")
                        : failure,
                harmless,
                facts.id());
        if (explained.http() == 401 || explained.http() == 403 || failure instanceof LockedOutException) {
            AccessGuard known = guard;
            String claimed = failure instanceof UnauthorizedException unknown ? unknown.principal() : "";
            server.gate
                    .trail()
                    .refused(
                            facts,
                            explained.http(),
                            known == null ? claimed : known.caller().id(),
                            explained.text());
        }
        return explained;
    }

    /** Ends the call now, although its handler may still work. */
    void abort(RuntimeException cause) {
        connection.lane.execute(() -> {
            if (abortion == null) {
                abortion = cause;
                status = status == null ? explain(cause, repeatable) : status;
                writer.abort(status);
                reader.fail(cause);
                aborted.complete(null);
            }
        });
    }

    // ---- For the server.

    RequestMetadata facts() {
        return facts;
    }

    /** Shortens the time that the call may take. */
    void limit(long nanos) {
        allowedNanos = Math.min(allowedNanos, nanos);
    }

    /** Counts the call among the requests in progress. */
    void acquirePermit() {
        moveTo(server.traffic.limits().begin(ClientAddressGroups.of(facts.source())));
    }

    void admit(AccessGuard admitted) {
        if (method != null && method.quick() && method.access() == GrpcMethod.Access.READ && !isStream()) {
            admitted.deferReads(reads);
        }
        guard = admitted;
    }

    /** Ends the call, because its handler has ended. */
    void finish(@Nullable Throwable failure) {
        // Calls that are waiting in the lane add their lines before the batch is written.
        ReadLog.LineBatch batch = reads.isEmpty() ? null : server.gate.reads().enqueue(reads);
        connection.lane.execute(() -> {
            StoreException refusal = batch == null ? null : batch.flush();
            if (status == null) {
                Throwable cause = refusal == null ? failure : refusal;
                status = cause == null ? GrpcStatus.OK : explain(cause, repeatable);
            }
            byte[] last = reply;
            if (last != null && refusal == null) {
                writer.add(ByteBuffer.wrap(last), new CompletableFuture<>());
            }
            // A client begins its next call when it has the status, which can be before this lane hears of that.
            if (!isStream()) {
                moveTo(server.countOther());
            }
            writer.name(leader);
            writer.end(status);
            leave();
        });
    }

    private void closed() {
        if (status == null) {
            abort(GrpcStatus.Failure.cancelled());
        }
        leave();
    }

    private void leave() {
        if (--running > 0) {
            return;
        }
        reader.release();
        memory.release(memory.used());
        place.run();
        server.forget(this);
        int http = Objects.requireNonNullElse(status, GrpcStatus.OK).http();
        String route = method == null ? "" : facts.path();
        server.traffic
                .log()
                .record(
                        new RequestLog.CompletedRequest(
                                route, facts.method(), http, System.nanoTime() - begun, writer.bytes(), isStream()),
                        () -> facts);
    }

    private boolean isStream() {
        return method != null && method.descriptor().isServerStreaming();
    }

    /** Ends the call if it, or its client, takes too long. The server calls this several times a second. */
    void checkTimeouts(boolean stopping) {
        connection.lane.execute(() -> {
            long now = System.nanoTime();
            long idle = stopping
                    ? STOPPING_NANOS
                    : server.config.get(LimitSettings.IDLE_TIMEOUT).toNanos();
            boolean duplex = method != null && method.descriptor().isClientStreaming();
            if (now - begun > allowedNanos) {
                abort(timeoutFailure());
            }
            if (writer.stalledNanos(now) / (stopping ? 1 : timeoutsToRead()) > idle) {
                status = explain(stallFailure(), repeatable);
                writer.giveUp(status);
            }
            refusalsSeen = server.memory.refusals();
            if (stopping && isStream()) {
                StoreException cause = new StoreException(ErrorCode.UNAVAILABLE, "the server is stopping: call again");
                if (duplex) {
                    reader.fail(cause); // What was received is still answered.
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
     * How many idle timeouts a write may wait for the client. A library takes megabytes ahead, and asks for more only
     * when its program has read much of them. Until then, a slow reader looks like one that has stopped. It gets no
     * such patience if it holds memory that others lack.
     */
    private long timeoutsToRead() {
        boolean inTheWay = memory.isCounted() && server.memory.refusals() != refusalsSeen;
        return inTheWay ? 1 : 1 + Math.min(writer.bytes(), READ_AHEAD_MAX) / SLOWEST_READ;
    }

    private StoreException stallFailure() {
        String message = "the client has read too little for too long (limits.idle_timeout)";
        return method != null && method.access() == GrpcMethod.Access.WRITE
                ? new StoreException(ErrorCode.OUTCOME_UNKNOWN, message + ": the outcome is unknown")
                : new StoreException(ErrorCode.UNAVAILABLE, message + ": call again");
    }

    private RuntimeException timeoutFailure() {
        String message = "no answer within " + TimeUnit.NANOSECONDS.toMillis(allowedNanos) + " ms";
        return method != null && method.access() == GrpcMethod.Access.WRITE
                ? new StoreException(ErrorCode.OUTCOME_UNKNOWN, message + ": the outcome is unknown")
                : new StoreException(ErrorCode.DEADLINE, message);
    }

    // ---- For Jetty.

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
