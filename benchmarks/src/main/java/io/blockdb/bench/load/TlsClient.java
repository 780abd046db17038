package io.blockdb.bench.load;

import io.grpc.CallOptions;
import io.grpc.ChannelCredentials;
import io.grpc.ClientCall;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.TlsChannelCredentials;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;

/**
 * Puts new keys into BlockDB or etcd with grpc-java, over TLS and with a token. Each call goes to the next member, as behind
 * a load balancer. No call is repeated.
 *
 * <p>Threading: one thread puts. Another one may leave out a member meanwhile, and take it back.
 */
public final class TlsClient implements AutoCloseable {
    /** A multiple of the number of members. */
    private static final int CONNECTIONS = 15;

    private static final long START_NANOS = 120_000_000_000L;
    private static final long PAUSE_MILLIS = 200;
    private static final long CONNECT_PAUSE_MILLIS = 10;
    private static final int NOBODY = -1;
    private static final Metadata.Key<String> AUTHORIZATION =
            Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

    private final List<ManagedChannel> channels = new ArrayList<>();
    private final Entries entries = Entries.fresh(0);
    private final String putMethod;
    private final RequestTemplate put;
    private final int members;
    private volatile String authorization = "";
    private volatile int leftOut = NOBODY;
    private String etcdPassword = "";
    private int calls;

    /** @param authority the PEM file of the authority that has issued the members' certificates */
    public TlsClient(List<InetSocketAddress> members, Protocol protocol, Path authority) throws IOException {
        this.members = members.size();
        this.putMethod = protocol == Protocol.ETCD ? "etcdserverpb.KV/Put" : "blockdb.v1.BlockDbService/Put";
        this.put = protocol == Protocol.ETCD ? GrpcExchange.put() : GrpcExchange.operation();
        ChannelCredentials tls = TlsChannelCredentials.newBuilder()
                .trustManager(authority.toFile())
                .build();
        for (int i = 0; i < CONNECTIONS; i++) {
            channels.add(StreamLoad.channel(members.get(i % members.size()), tls));
        }
    }

    /** Switches on the authentication of a new etcd, and returns a token of its admin. */
    public String enableEtcdAuthentication() throws IOException, InterruptedException {
        awaitServing();
        etcdPassword = UUID.randomUUID().toString();
        callEtcdAuth("UserAdd", "root", etcdPassword);
        callEtcdAuth("RoleAdd", "root");
        callEtcdAuth("UserGrantRole", "root", "root");
        callEtcdAuth("AuthEnable");
        return logInToEtcd();
    }

    private String logInToEtcd() {
        byte[] answer = callEtcdAuth("Authenticate", "root", etcdPassword);
        // The answer has a header and then the token. Each begins with a byte for its tag and one for its length.
        int token = 2 + answer[1] + 2;
        return new String(answer, token, answer[token - 1], StandardCharsets.US_ASCII);
    }

    /** @param fields the short strings of the request, which are numbered from 1 */
    private byte[] callEtcdAuth(String method, String... fields) {
        RequestTemplate request = new RequestTemplate();
        for (int i = 0; i < fields.length; i++) {
            request.bytes((i + 1) << 3 | 2, fields[i].length()).text(fields[i]);
        }
        byte[] message = new byte[request.length()];
        request.write(ByteBuffer.wrap(message), Entries.fresh(0));
        return call(channels.get(0), "etcdserverpb.Auth/" + method, message, START_NANOS)
                .join();
    }

    /** Sends this header from now on. Waits until every connection takes a put with it, and checks that it is needed. */
    public void authorize(String header) throws IOException, InterruptedException {
        authorization = header;
        awaitServing();
        authorization = "";
        if (put(START_NANOS).handle((answer, failure) -> failure == null).join()) {
            throw new IOException("the cluster took a put without a token, so its authentication is off");
        }
        authorization = header;
    }

    private void awaitServing() throws IOException, InterruptedException {
        long begun = System.nanoTime();
        for (int served = 0; served < CONNECTIONS; ) {
            try {
                put(FixedRate.TIMEOUT_NANOS).get();
                served++;
            } catch (ExecutionException e) {
                if (System.nanoTime() - begun > START_NANOS) {
                    throw new IOException("a member takes no put", e.getCause());
                }
                served = 0;
                Thread.sleep(PAUSE_MILLIS);
            }
        }
    }

    /** Sends nothing new to a member. Its open calls go on. */
    public void leaveOut(int member) {
        leftOut = member;
    }

    /** Connects again to the member that was left out, and then sends it its share of the puts. */
    public void takeBack() throws IOException, InterruptedException {
        long begun = System.nanoTime();
        for (int i = leftOut; i < CONNECTIONS; i += members) {
            ManagedChannel channel = channels.get(i);
            while (channel.getState(true) != ConnectivityState.READY) {
                if (System.nanoTime() - begun > START_NANOS) {
                    throw new IOException("member " + leftOut + " is ready, but takes no connection");
                }
                channel.resetConnectBackoff();
                Thread.sleep(CONNECT_PAUSE_MILLIS);
            }
        }
        if (!etcdPassword.isEmpty()) {
            // A member of etcd forgets its tokens when it stops.
            authorization = logInToEtcd();
        }
        leftOut = NOBODY;
    }

    /** Starts a put. */
    public CompletableFuture<byte[]> put(long timeoutNanos) {
        byte[] message = new byte[put.length()];
        put.write(ByteBuffer.wrap(message), entries);
        if (calls % members == leftOut) {
            calls++;
        }
        return call(channels.get(calls++ % CONNECTIONS), putMethod, message, timeoutNanos);
    }

    private CompletableFuture<byte[]> call(ManagedChannel channel, String method, byte[] message, long timeoutNanos) {
        ClientCall<byte[], byte[]> call = channel.newCall(
                MethodDescriptor.newBuilder(StreamLoad.BYTES, StreamLoad.BYTES)
                        .setFullMethodName(method)
                        .setType(MethodDescriptor.MethodType.UNARY)
                        .build(),
                CallOptions.DEFAULT.withDeadlineAfter(timeoutNanos, TimeUnit.NANOSECONDS));
        Metadata headers = new Metadata();
        if (!authorization.isEmpty()) {
            headers.put(AUTHORIZATION, authorization);
        }
        Answer answer = new Answer();
        call.start(answer, headers);
        call.request(1);
        call.sendMessage(message);
        call.halfClose();
        return answer.future;
    }

    private static final class Answer extends ClientCall.Listener<byte[]> {
        private final CompletableFuture<byte[]> future = new CompletableFuture<>();
        private byte[] message = {};

        @Override
        public void onMessage(byte[] received) {
            message = received;
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            if (status.isOk()) {
                future.complete(message);
            } else {
                future.completeExceptionally(status.asException());
            }
        }
    }

    @Override
    public void close() {
        channels.forEach(ManagedChannel::shutdownNow);
    }
}
