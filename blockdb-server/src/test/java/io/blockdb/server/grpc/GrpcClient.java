package io.blockdb.server.grpc;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

import com.google.protobuf.Any;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import com.google.protobuf.UnknownFieldSet;
import io.blockdb.v1.BatchRequest;
import io.blockdb.v1.GetRequest;
import io.blockdb.v1.Operation;
import io.blockdb.v1.PutRequest;
import io.grpc.CallOptions;
import io.grpc.ChannelCredentials;
import io.grpc.ClientCall;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.function.Executable;

/** Calls a server with grpc-java. The type of a request names its method. */
public final class GrpcClient implements AutoCloseable {
    public static final String SERVICE = "blockdb.v1.BlockDbService/";

    private static final long PATIENCE_SECONDS = 180;

    private static final io.grpc.MethodDescriptor.Marshaller<byte[]> BYTES =
            new io.grpc.MethodDescriptor.Marshaller<>() {
                @Override
                public InputStream stream(byte[] message) {
                    return new ByteArrayInputStream(message);
                }

                @Override
                public byte[] parse(InputStream message) {
                    try {
                        return message.readAllBytes();
                    } catch (IOException e) {
                        throw new UncheckedIOException(e);
                    }
                }
            };

    private final ManagedChannel channel;
    private final String authorization;
    private final CallOptions options;
    private final String forwardedFor;

    public GrpcClient(int port) {
        this(port, InsecureChannelCredentials.create());
    }

    GrpcClient(int port, ChannelCredentials credentials) {
        this(
                Grpc.newChannelBuilderForAddress("127.0.0.1", port, credentials)
                        .proxyDetector(address -> null)
                        .disableRetry()
                        .maxInboundMessageSize(16 << 20)
                        .build(),
                null,
                CallOptions.DEFAULT,
                null);
    }

    private GrpcClient(ManagedChannel channel, String authorization, CallOptions options, String forwardedFor) {
        this.channel = channel;
        this.authorization = authorization;
        this.options = options;
        this.forwardedFor = forwardedFor;
    }

    /** The same connection with credentials; null for none. */
    public GrpcClient as(String credentials) {
        return new GrpcClient(channel, credentials, options, forwardedFor);
    }

    public GrpcClient with(CallOptions others) {
        return new GrpcClient(channel, authorization, others, forwardedFor);
    }

    /** The same connection, with the header of a proxy. */
    GrpcClient forwardedFor(String client) {
        return new GrpcClient(channel, authorization, options, client);
    }

    static ByteString bytes(String text) {
        return ByteString.copyFromUtf8(text);
    }

    static PutRequest.Builder put(String table, String key, String value) {
        return PutRequest.newBuilder().setTable(table).setKey(bytes(key)).setValue(bytes(value));
    }

    static GetRequest.Builder get(String table, String key) {
        return GetRequest.newBuilder().setTable(table).setKey(bytes(key));
    }

    static Operation.Builder operation(String table, String key, String value) {
        return Operation.newBuilder().setTable(table).setKey(bytes(key)).setValue(bytes(value));
    }

    /** Puts one value under keys that count up from {@code k00000}. */
    static BatchRequest.Builder batch(String table, int from, int to, String value) {
        BatchRequest.Builder batch = BatchRequest.newBuilder();
        for (int i = from; i < to; i++) {
            batch.addOperations(operation(table, "k%05d".formatted(i), value));
        }
        return batch;
    }

    /** Checks the status of a call that fails, and returns its details. */
    static io.blockdb.v1.Error refusal(Status.Code code, Executable call) throws IOException {
        StatusRuntimeException failure = assertThrows(StatusRuntimeException.class, call);
        assertEquals(code, failure.getStatus().getCode(), failure::toString);
        Metadata trailers = failure.getTrailers();
        UnknownFieldSet status = UnknownFieldSet.parseFrom(
                trailers.get(Metadata.Key.of("grpc-status-details-bin", Metadata.BINARY_BYTE_MARSHALLER)));
        io.blockdb.v1.Error error = Any.parseFrom(
                        status.getField(3).getLengthDelimitedList().get(0))
                .unpack(io.blockdb.v1.Error.class);
        assertEquals(List.of((long) code.value()), status.getField(1).getVarintList());
        assertEquals(error.getMessage(), failure.getStatus().getDescription());
        assertEquals(error.getCode(), trailers.get(text("blockdb-error-code")));
        assertEquals(Boolean.toString(error.getRetrySafe()), trailers.get(text("blockdb-retry-safe")));
        return error;
    }

    private static Metadata.Key<String> text(String name) {
        return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
    }

    /** Sends the only request of a call, and returns its only answer. */
    <A> A call(Message.Builder request, Parser<A> answers) {
        List<A> all = start(request, answers).rest();
        assertEquals(1, all.size());
        return all.get(0);
    }

    /** As {@link #call(Message.Builder, Parser)}, if the answers do not matter. */
    void call(Message.Builder request) {
        start(request, com.google.protobuf.Empty.parser()).rest();
    }

    /** Sends the only request of a call. */
    <A> Exchange<A> start(Message.Builder request, Parser<A> answers) {
        return open(SERVICE + request.getDescriptorForType().getName().replaceFirst("Request$", ""), answers)
                .send(request)
                .end();
    }

    public <A> Exchange<A> open(String method, Parser<A> answers) {
        Exchange<A> exchange = new Exchange<>(
                channel.newCall(
                        io.grpc.MethodDescriptor.newBuilder(BYTES, BYTES)
                                .setFullMethodName(method)
                                .setType(io.grpc.MethodDescriptor.MethodType.BIDI_STREAMING)
                                .build(),
                        options),
                answers);
        Metadata headers = new Metadata();
        if (authorization != null) {
            headers.put(text("authorization"), authorization);
        }
        if (forwardedFor != null) {
            headers.put(text("x-forwarded-for"), forwardedFor);
        }
        exchange.call.start(exchange, headers);
        return exchange;
    }

    @Override
    public void close() {
        channel.shutdownNow();
    }

    /** A call in progress. It reads an answer only when the test asks for one. */
    public static final class Exchange<A> extends ClientCall.Listener<byte[]> implements AutoCloseable {
        private final ClientCall<byte[], byte[]> call;
        private final Parser<A> parser;
        private final BlockingQueue<Object> events = new LinkedBlockingQueue<>();
        private volatile Metadata trailers;

        private Exchange(ClientCall<byte[], byte[]> call, Parser<A> parser) {
            this.call = call;
            this.parser = parser;
        }

        Exchange<A> send(Message.Builder request) {
            return send(request.build().toByteArray());
        }

        public Exchange<A> send(byte[] request) {
            call.sendMessage(request);
            return this;
        }

        public Exchange<A> end() {
            call.halfClose();
            return this;
        }

        /** The next answer, or null if the call has ended well. */
        public A next() {
            try {
                call.request(1);
                Object event = events.poll(PATIENCE_SECONDS, TimeUnit.SECONDS);
                assertNotNull(event, "no answer came");
                if (event instanceof StatusRuntimeException end
                        && !end.getStatus().isOk()) {
                    throw end;
                }
                return event instanceof byte[] message ? parser.parseFrom(message) : null;
            } catch (IOException | InterruptedException e) {
                throw new AssertionError(e);
            }
        }

        /** A trailer of the call, once it has ended well. */
        String trailer(String name) {
            rest();
            return trailers.get(text(name));
        }

        boolean hasEvents() {
            return !events.isEmpty();
        }

        List<A> rest() {
            return Stream.generate(this::next).takeWhile(Objects::nonNull).toList();
        }

        @Override
        public void onMessage(byte[] message) {
            events.add(message);
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            this.trailers = trailers;
            events.add(status.asRuntimeException(trailers));
        }

        @Override
        public void close() {
            call.cancel("the test has seen enough", null);
        }
    }
}
