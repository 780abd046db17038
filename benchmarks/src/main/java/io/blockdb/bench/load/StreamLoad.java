package io.blockdb.bench.load;

import io.grpc.CallOptions;
import io.grpc.ChannelCredentials;
import io.grpc.ClientCall;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;

/** Sends batches over one call of {@code StreamWrite} with grpc-java, as fast as the server answers them. */
public final class StreamLoad extends ClientCall.Listener<byte[]> {
    private static final int BATCH = 1_000;

    private static final int IN_FLIGHT = 16;

    /** The first byte of an answer that is a commit. */
    private static final int COMMIT = 0x0a;

    static final MethodDescriptor.Marshaller<byte[]> BYTES = new MethodDescriptor.Marshaller<>() {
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

    private final Semaphore room = new Semaphore(IN_FLIGHT);
    private final CompletableFuture<Status> end = new CompletableFuture<>();

    private StreamLoad() {}

    /** Writes for some time. Returns the entries a second, until the last one is acknowledged. */
    public static double perSecond(InetSocketAddress server, Entries entries, double seconds)
            throws IOException, InterruptedException {
        ManagedChannel channel = channel(server);
        try {
            return new StreamLoad().run(channel, entries, seconds);
        } finally {
            channel.shutdownNow();
        }
    }

    static ManagedChannel channel(InetSocketAddress server) {
        return channel(server, InsecureChannelCredentials.create());
    }

    static ManagedChannel channel(InetSocketAddress server, ChannelCredentials credentials) {
        return Grpc.newChannelBuilderForAddress(server.getAddress().getHostAddress(), server.getPort(), credentials)
                .proxyDetector(address -> null)
                .directExecutor()
                .disableRetry()
                .build();
    }

    private double run(ManagedChannel channel, Entries entries, double seconds)
            throws IOException, InterruptedException {
        RequestTemplate batch = GrpcExchange.batch(BATCH);
        int length = batch.length();
        RequestTemplate request = new RequestTemplate()
                .bytes(0x0a, length | 0x80, length >> 7 | 0x80, length >> 14)
                .add(batch);
        ClientCall<byte[], byte[]> call = channel.newCall(
                MethodDescriptor.newBuilder(BYTES, BYTES)
                        .setFullMethodName("blockdb.v1.BlockDbService/StreamWrite")
                        .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
                        .build(),
                CallOptions.DEFAULT);
        call.start(this, new Metadata());
        call.request(Integer.MAX_VALUE);
        long begun = System.nanoTime();
        long sent = 0;
        for (; System.nanoTime() - begun < seconds * 1e9 && !end.isDone(); sent += BATCH) {
            room.acquire();
            byte[] message = new byte[request.length()];
            request.write(ByteBuffer.wrap(message), entries);
            call.sendMessage(message);
        }
        call.halfClose();
        if (!end.join().isOk()) {
            throw new IOException("the stream failed: " + end.join());
        }
        return sent * 1e9 / (double) (System.nanoTime() - begun);
    }

    @Override
    public void onMessage(byte[] answer) {
        if (answer[0] != COMMIT) {
            end.complete(Status.UNKNOWN.withDescription(new String(answer, StandardCharsets.UTF_8)));
        }
        room.release();
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
        end.complete(status);
        room.release(IN_FLIGHT);
    }
}
