package io.blockdb.server.grpc;

import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import io.blockdb.v1.BlockDbProto;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/**
 * A method of a service.
 *
 * @param descriptor its definition in a proto file
 * @param access how its caller is admitted
 * @param quick whether its handler waits for nothing but room in the queue of commits, unless there are shards
 * @param handler does its work
 */
record GrpcMethod(MethodDescriptor descriptor, Access access, boolean quick, Handler handler) {
    /** How a caller is admitted. The store checks the rights to tables. */
    enum Access {
        /** Anybody may call. */
        OPEN,
        /** The call only reads, which the settings may allow without credentials. */
        READ,
        /** The call may write. */
        WRITE
    }

    /** Does the work of a call. The call ends when the future completes. */
    @FunctionalInterface
    interface Handler {
        CompletableFuture<?> handle(GrpcCall call) throws IOException;
    }

    /**
     * Does the work of a call that has one request.
     *
     * @param <Q> the request
     * @param <A> the answer, unless the work sends its answers itself
     */
    @FunctionalInterface
    interface UnaryCallHandler<Q, A> {
        CompletableFuture<? extends A> on(GrpcCall call, Q request) throws IOException;
    }

    /** A method of BlockDB's own service. */
    static MethodDescriptor named(String name) {
        return Objects.requireNonNull(
                BlockDbProto.getDescriptor().getServices().get(0).findMethodByName(name), name);
    }

    /** A method with one request and one answer. */
    static <Q extends Message> GrpcMethod unary(
            MethodDescriptor descriptor, Access access, Parser<Q> parser, UnaryCallHandler<Q, Message> work) {
        return new GrpcMethod(
                descriptor,
                access,
                false,
                call -> call.request(parser)
                        .thenCompose(request ->
                                call.work(() -> work.on(call, request).thenAccept(call::reply))));
    }

    /** A method with one request and many answers. */
    static <Q extends Message> GrpcMethod streaming(
            MethodDescriptor descriptor, Access access, Parser<Q> parser, UnaryCallHandler<Q, ?> work) {
        return new GrpcMethod(
                descriptor,
                access,
                false,
                call -> call.request(parser)
                        .thenCompose(request ->
                                call.work(() -> work.on(call, request).thenRun(() -> {}))));
    }

    /** A method with many requests and many answers. Its handler must not block. */
    static GrpcMethod duplex(MethodDescriptor descriptor, Access access, Handler handler) {
        return new GrpcMethod(descriptor, access, false, handler);
    }

    /** The same method as a {@link #quick} one. It then needs no thread of its own. */
    GrpcMethod quickly() {
        return new GrpcMethod(descriptor, access, true, handler);
    }

    /** The path in a request. */
    String path() {
        return "/" + descriptor.getService().getFullName() + "/" + descriptor.getName();
    }
}
