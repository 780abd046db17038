package io.blockdb.server.grpc;

import io.blockdb.server.config.ServerConfig;
import io.blockdb.server.config.ServerSettings;
import io.blockdb.server.net.Http2Protocol;
import io.blockdb.server.net.InputSanitizer;
import io.blockdb.server.net.SharedPortResources;
import io.blockdb.server.node.Node;
import io.blockdb.server.security.Caller;
import io.blockdb.server.security.CallerAuthenticator;
import io.blockdb.server.security.RequestMetadata;
import io.blockdb.service.MemoryBudget;
import io.blockdb.service.Task;
import java.io.IOException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpMethod;
import org.eclipse.jetty.http.MetaData;
import org.eclipse.jetty.http2.HTTP2Stream;
import org.eclipse.jetty.http2.api.Stream;
import org.eclipse.jetty.http2.frames.HeadersFrame;
import org.eclipse.jetty.http2.frames.ResetFrame;
import org.eclipse.jetty.util.Callback;
import org.jspecify.annotations.Nullable;

/**
 * The gRPC server. It receives the streams of all HTTP/2 connections, authenticates each call, and runs its method.
 *
 * <p>Connections are assigned round-robin to one {@link CallLoop} per processor. A loop runs short tasks in order, on a
 * thread borrowed from the HTTP server. A put or a get therefore needs no thread of its own, and many calls share each
 * thread hand-off.
 *
 * <p>Threading: thread-safe.
 */
public final class GrpcServer implements Http2Protocol {
    private static final long TIMEOUT_CHECK_MILLIS = 100;

    /**
     * The maximum number of concurrent calls that count neither as requests nor as change streams. These are health
     * checks, and calls that only wait for their final status to be sent, such as rejected calls.
     */
    private static final int OTHER_CALLS_MAX = 2_000;

    private static final Pattern TIMEOUT = Pattern.compile("([0-9]{1,8})([HMSmun])");
    private static final Pattern TYPE = Pattern.compile("application/grpc(\\+proto)?(;.*)?");

    final ServerConfig config;
    final Duration requestTimeout;
    final SharedPortResources traffic;
    final Executor threads;
    final Node node;
    final CallerAuthenticator gate;
    final MemoryBudget memory;
    final boolean waitsForMembers;

    private final GrpcServices services;
    private final List<CallLoop> lanes;
    private final AtomicInteger otherCalls = new AtomicInteger();
    private final AtomicInteger connections = new AtomicInteger();

    private final Set<GrpcCall> calls = ConcurrentHashMap.newKeySet();
    private final AtomicBoolean timeoutCheckScheduled = new AtomicBoolean();

    /** The methods by HTTP/2 path. Null until the first call, because loading their classes would delay startup. */
    private volatile @Nullable Map<String, GrpcMethod> methods;

    private volatile boolean stopping;

    /** Creates the gRPC server. It opens no port, and serves the connections that the HTTP server passes to it. */
    public GrpcServer(
            ServerConfig config,
            SharedPortResources traffic,
            Node node,
            CallerAuthenticator authenticator,
            MemoryBudget memory,
            GrpcServices services) {
        this.config = config;
        this.requestTimeout = config.get(ServerSettings.REQUEST_TIMEOUT);
        this.traffic = traffic;
        this.threads = traffic.threads();
        this.node = node;
        this.gate = authenticator;
        this.memory = memory;
        this.services = services;
        this.waitsForMembers = authenticator
                .guard(new RequestMetadata("", "", "", "", null), Caller.NOBODY, threads)
                .store()
                .waitsForMembers();
        this.lanes = IntStream.range(0, Runtime.getRuntime().availableProcessors())
                .mapToObj(i -> new CallLoop(threads))
                .toList();
    }

    @Override
    public BiFunction<Stream, HeadersFrame, Stream.Listener> connected(InetAddress peer, Executor afterReading) {
        int number = Math.floorMod(connections.getAndIncrement(), lanes.size());
        GrpcConnection connection = new GrpcConnection(lanes.get(number), afterReading, peer);
        return (stream, frame) -> begin(connection, stream, frame);
    }

    private Stream.Listener begin(GrpcConnection connection, Stream stream, HeadersFrame frame) {
        MetaData.Request request = (MetaData.Request) frame.getMetaData();
        HttpFields headers = request.getHttpFields();
        String type = headers.get(HttpHeader.CONTENT_TYPE);
        if (!HttpMethod.POST.is(request.getMethod())
                || type == null
                || !(type.equals("application/grpc") || TYPE.matcher(type).matches())) {
            // Not a gRPC call. The HTTP API needs HTTP/1.1, and clients that understand this error code fall back to
            // it.
            stream.reset(
                    new ResetFrame(stream.getId(), org.eclipse.jetty.http2.ErrorCode.HTTP_1_1_REQUIRED_ERROR.code),
                    Callback.NOOP);
            return Stream.Listener.AUTO_DISCARD;
        }

        if (otherCalls.get() >= OTHER_CALLS_MAX
                && stream.getSession().getStreams().size() > 1) {
            // Reject the call. A connection's only call is exempt, so that a flood cannot fail a supervisor's health
            // probes.
            stream.reset(
                    new ResetFrame(stream.getId(), org.eclipse.jetty.http2.ErrorCode.REFUSED_STREAM_ERROR.code),
                    Callback.NOOP);
            return Stream.Listener.AUTO_DISCARD;
        }
        String path = String.valueOf(request.getHttpURI().getPath());
        RequestMetadata metadata = new RequestMetadata(
                traffic.log().id(headers.get("x-request-id")),
                "POST",
                path,
                traffic.proxies().clientAddress(connection.peer, headers),
                headers.get(HttpHeader.AUTHORIZATION));
        GrpcMethod method = methods().get(path);
        String encoding = headers.get("grpc-encoding");
        GrpcCall call = new GrpcCall(this, connection, (HTTP2Stream) stream, metadata, method, "gzip".equals(encoding));
        calls.add(call);
        scheduleTimeoutCheck();
        Executor executor = gate.isSlow(metadata.authorization()) ? threads : connection::arrived;
        CompletableFuture<?> unused = Task.start(() -> {
                    GrpcMethod checked = check(call, method, encoding, headers.get("grpc-timeout"));
                    return Task.startIn(executor, () -> run(call, checked).thenRun(() -> {}));
                })
                .whenComplete((done, failure) -> call.finish(failure));
        return call;
    }

    private Map<String, GrpcMethod> methods() {
        Map<String, GrpcMethod> known = methods;
        if (known == null) {
            known = services.methods();
            methods = known;
        }
        return known;
    }

    /**
     * Validates the call's method and headers, applies the client's deadline, and acquires a request permit. Throws if
     * the call cannot be served.
     */
    private GrpcMethod check(
            GrpcCall call, @Nullable GrpcMethod method, @Nullable String encoding, @Nullable String timeout) {
        if (method == null) {
            throw GrpcStatus.Failure.unimplemented(
                    "there is no method " + InputSanitizer.text(call.facts().path()) + ": see blockdb.proto");
        }
        if (encoding != null && !encoding.equals("gzip") && !encoding.equals("identity")) {
            throw GrpcStatus.Failure.unimplemented(
                    "the compression " + InputSanitizer.text(encoding) + " is not supported: use gzip");
        }
        if (timeout != null) {
            call.limit(parseTimeoutNanos(timeout));
        }
        // Unary health checks need no permit, because they must succeed even when the server is overloaded.
        if (method.access() != GrpcMethod.Access.OPEN || method.descriptor().isServerStreaming()) {
            call.acquirePermit();
        }

        return method;
    }

    private static long parseTimeoutNanos(String timeout) {
        Matcher parts = TIMEOUT.matcher(timeout);
        if (!parts.matches()) {
            throw new IllegalArgumentException(
                    "grpc-timeout must be a number and a unit, such as 500m; is " + InputSanitizer.text(timeout));
        }
        TimeUnit unit = switch (parts.group(2)) {
            case "H" -> TimeUnit.HOURS;
            case "M" -> TimeUnit.MINUTES;
            case "S" -> TimeUnit.SECONDS;
            case "m" -> TimeUnit.MILLISECONDS;
            case "u" -> TimeUnit.MICROSECONDS;
            default -> TimeUnit.NANOSECONDS;
        };
        return unit.toNanos(Long.parseLong(parts.group(1)));
    }

    private CompletableFuture<?> run(GrpcCall call, GrpcMethod method) throws IOException {
        if (method.access() != GrpcMethod.Access.OPEN) {
            Caller caller = gate.admit(call.facts(), method.access() == GrpcMethod.Access.READ);
            call.admit(gate.guard(call.facts(), caller, call.workers()));
            if (method.descriptor().isClientStreaming()) {
                call.memory().acquire(Http2Protocol.WINDOW); // Jetty buffers this much unread input.
            }
        }
        return method.handler().handle(call);
    }

    /**
     * Counts a call against {@link #OTHER_CALLS_MAX}, because it holds no request or change stream permit. Run the
     * returned action once the call gets a permit, or ends.
     */
    Runnable countOther() {
        otherCalls.incrementAndGet();
        return otherCalls::decrementAndGet;
    }

    void forget(GrpcCall call) {
        calls.remove(call);
    }

    /**
     * Schedules the next timeout check, unless one is pending. A single timer serves all calls, and runs only while at
     * least one call is open.
     */
    private void scheduleTimeoutCheck() {
        if (!timeoutCheckScheduled.get() && !timeoutCheckScheduled.getAndSet(true)) {
            CompletableFuture.delayedExecutor(TIMEOUT_CHECK_MILLIS, TimeUnit.MILLISECONDS, lanes.get(0))
                    .execute(() -> {
                        timeoutCheckScheduled.set(false);
                        calls.forEach(call -> call.checkTimeouts(stopping));
                        if (!calls.isEmpty()) {
                            scheduleTimeoutCheck();
                        }
                    });
        }
    }

    /** Begins the shutdown: the next timeout check ends all streaming calls. Unary calls may finish. */
    public void stop() {
        stopping = true;
    }
}
