package io.blockdb.server.grpc;

import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import io.blockdb.v1.BlockDbProto;
import java.io.IOException;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/**
 * A gRPC method that the server implements.
 *
 * @param descriptor the method's definition in its proto file
 * @param access the authentication that a caller needs
 * @param quick whether the handler can run without a pool thread, because it blocks on nothing except a full commit
 *     queue. Ignored with shards, where reads may wait for other members
 * @param handler serves one call
 */
record GrpcMethod(MethodDescriptor descriptor, Access access, boolean quick, Handler handler) {
    /** The authentication that a method requires. Table permissions are checked later, by the store. */
    enum Access {
        /** The method needs no credentials. */
        OPEN,
        /** The method only reads, so the settings may allow it without credentials. */
        READ,
        /** The method may write. */
        WRITE
    }

    /** Serves one gRPC call. The call ends when the returned future completes. */
    @FunctionalInterface
    interface Handler {
        CompletableFuture<?> handle(GrpcCall call) throws IOException;
    }

    /**
     * Serves a gRPC call that has exactly one request message.
     *
     * @param <Q> the type of the request
     * @param <A> the type of the response. A handler that streams its responses sends them itself, and its result is
     *     ignored
     */
    @FunctionalInterface
    interface UnaryCallHandler<Q, A> {
        CompletableFuture<? extends A> on(GrpcCall call, Q request) throws IOException;
    }

    /** Returns the descriptor of the BlockDB service's method with the given name. */
    static MethodDescriptor named(String name) {
        return Objects.requireNonNull(
                BlockDbProto.getDescriptor().getServices().get(0).findMethodByName(name), name);
    }

    /** Defines a unary method, which has one request and one response. */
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

    /** Defines a server-streaming method, which has one request and any number of responses. */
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

    /** Defines a bidirectional streaming method. Its handler must not block. */
    static GrpcMethod duplex(MethodDescriptor descriptor, Access access, Handler handler) {
        return new GrpcMethod(descriptor, access, false, handler);
    }

    /** Returns a copy of this method that is marked as {@link #quick}, so that it runs without a pool thread. */
    GrpcMethod quickly() {
        return new GrpcMethod(descriptor, access, true, handler);
    }

    /** Returns the HTTP/2 path under which clients call the method: {@code /package.Service/Method}. */
    String path() {
        return "/" + descriptor.getService().getFullName() + "/" + descriptor.getName();
    }
}
