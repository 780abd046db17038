package io.blockdb.raft.calls;

import io.blockdb.base.ByteReader;
import io.blockdb.base.ByteWriter;
import io.blockdb.db.OutcomeUnknownException;
import io.blockdb.service.NotServedException;
import java.io.IOException;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.lang.reflect.Proxy;
import java.lang.reflect.Type;
import java.net.ConnectException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.thirdparty.io.grpc.CallOptions;
import org.apache.ratis.thirdparty.io.grpc.Channel;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.ServerServiceDefinition;
import org.apache.ratis.thirdparty.io.grpc.StatusRuntimeException;
import org.apache.ratis.thirdparty.io.grpc.stub.ClientCalls;
import org.apache.ratis.thirdparty.io.grpc.stub.ServerCalls;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A small RPC layer with which members call each other's Java interfaces over the Raft port. The methods of such an
 * interface must have distinct names, declare {@link IOException}, and use only types that {@link WireCodec} supports.
 * A call blocks a thread on both members.
 *
 * <p>Threading: thread-safe.
 */
public final class Calls {
    static final String NAME = "blockdb.Calls";

    private static final Logger LOG = LoggerFactory.getLogger(Calls.class);
    private static final MethodDescriptor<byte[], byte[]> CALL =
            Rpc.method(NAME, "Call", MethodDescriptor.MethodType.UNARY);

    /** The heap, in bytes, that is budgeted for each {@link LargeAnswer} being produced concurrently. */
    private static final long HEAP_PER_LARGE_RESPONSE = 128 << 20;

    static final int TURNS = (int) Math.max(2, Runtime.getRuntime().maxMemory() / HEAP_PER_LARGE_RESPONSE);

    private final Semaphore largeResponsePermits = new Semaphore(TURNS, true);
    private final MemberChannels channels;
    private final Executor workers;
    private final Map<String, Endpoint> served = new ConcurrentHashMap<>();

    /** The name of an interface or method on the wire, if it differs from the Java name. It never changes. */
    @Retention(RetentionPolicy.RUNTIME)
    public @interface ReleasedAs {
        String value();
    }

    /**
     * Marks a method whose response may be several megabytes. Only a few such calls are served concurrently, because
     * each response is copied several times. The method must not call another one with this annotation.
     */
    @Retention(RetentionPolicy.RUNTIME)
    public @interface LargeAnswer {}

    private record Endpoint(Object target, Method method) {}

    public Calls(MemberChannels channels, Executor workers) {
        this.channels = channels;
        this.workers = workers;
    }

    /** Registers an object to serve other members' calls of an interface for one shard. */
    public <T> void serve(Class<T> type, int shard, T target) {
        for (Method method : type.getMethods()) {
            method.setAccessible(true);
            served.put(name(method, shard), new Endpoint(target, method));
        }
    }

    private static String name(Method method, int shard) {
        Class<?> type = method.getDeclaringClass();
        ReleasedAs released = type.getAnnotation(ReleasedAs.class);
        return (released == null ? type.getSimpleName() : released.value()) + "." + wireName(method) + " of shard "
                + shard;
    }

    /** Returns the name by which members call a method: its {@link ReleasedAs} value, or else its Java name. */
    public static String wireName(Method method) {
        ReleasedAs released = method.getAnnotation(ReleasedAs.class);
        return released == null ? method.getName() : released.value();
    }

    /**
     * Returns a proxy for an interface on another member. Its methods throw {@link NotServedException} if the call
     * certainly had no effect, and {@link OutcomeUnknownException} if no response arrives.
     */
    public <T> T at(Voter server, Class<T> type, int shard, Duration timeout) {
        return proxy(type, (proxy, method, arguments) -> call(server, shard, method, arguments, timeout));
    }

    public static <T> T proxy(Class<T> type, InvocationHandler handler) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
    }

    private @Nullable Object call(Voter server, int shard, Method method, Object[] arguments, Duration timeout)
            throws Exception {
        ByteWriter out = new ByteWriter(256).text(name(method, shard));
        Type[] types = method.getGenericParameterTypes();
        for (int i = 0; i < types.length; i++) {
            WireCodec.write(out, types[i], arguments[i]);
        }
        byte[] response = send(server, out.toBytes(), timeout);
        ByteReader in = new ByteReader(server.raftAddress(), 0, response, 0, response.length);
        if (WireCodec.read(in, CallFailure.class) instanceof CallFailure failure) {
            throw failure.exception();
        }
        return WireCodec.read(in, method.getGenericReturnType());
    }

    private byte[] send(Voter server, byte[] request, Duration timeout) throws IOException {
        Channel channel = channels.to(server.raftAddress(), server.peerId());
        try {
            return ClientCalls.blockingUnaryCall(
                    channel,
                    CALL,
                    CallOptions.DEFAULT.withDeadlineAfter(timeout.toMillis(), TimeUnit.MILLISECONDS),
                    request);
        } catch (StatusRuntimeException e) {
            String message = String.valueOf(Rpc.answered(channel, e).getMessage());
            throw e.getCause() instanceof ConnectException || e.getStatus().getCode() == RaftPort.STRANGER.getCode()
                    ? new NotServedException(message)
                    : new OutcomeUnknownException(message, e);
        }
    }

    public ServerServiceDefinition service() {
        return ServerServiceDefinition.builder(NAME)
                .addMethod(
                        CALL,
                        ServerCalls.asyncUnaryCall((request, out) -> workers.execute(() -> respond(request, out))))
                .build();
    }

    private void respond(byte[] request, StreamObserver<byte[]> caller) {
        boolean large = false;
        ByteWriter out = new ByteWriter(256);
        try {
            ByteReader in = new ByteReader("a call between members", 0, request, 0, request.length);
            String name = in.text();
            Endpoint call = served.get(name);
            if (call == null) {
                throw new NotServedException(ReleasedTexts.unknownCall(name));
            }
            Type[] types = call.method.getGenericParameterTypes();
            @Nullable Object[] arguments = new Object[types.length];
            for (int i = 0; i < types.length; i++) {
                arguments[i] = WireCodec.read(in, types[i]);
            }
            large = call.method.isAnnotationPresent(LargeAnswer.class);
            if (large) {
                largeResponsePermits.acquireUninterruptibly();
            }
            WireCodec.write(out, CallFailure.class, null);
            WireCodec.write(out, call.method.getGenericReturnType(), call.method.invoke(call.target, arguments));
        } catch (IOException | ReflectiveOperationException | RuntimeException e) {
            Throwable failure = e instanceof InvocationTargetException thrown ? thrown.getTargetException() : e;
            LOG.debug("a call of another member failed", failure);
            out.clear();
            WireCodec.write(out, CallFailure.class, CallFailure.of(failure));
        }
        try {
            caller.onNext(out.toBytes());
            caller.onCompleted();
        } finally {
            if (large) {
                largeResponsePermits.release();
            }
        }
    }
}
