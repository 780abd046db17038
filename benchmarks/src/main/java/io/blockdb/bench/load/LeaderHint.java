package io.blockdb.bench.load;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;

/** Follows the trailer in which BlockDB's answer to a write names the leader. */
public final class LeaderHint extends ClientCall.Listener<byte[]> {
    private static final Metadata.Key<String> LEADER =
            Metadata.Key.of("blockdb-leader", Metadata.ASCII_STRING_MARSHALLER);

    private final CompletableFuture<Metadata> trailers = new CompletableFuture<>();

    private LeaderHint() {}

    /**
     * Sends one put to each member. Returns where a client of each member sends its next one.
     *
     * @param members those with the ids {@code node0}, {@code node1} and so on
     */
    public static List<InetSocketAddress> follow(List<InetSocketAddress> members, Entries entries) throws IOException {
        List<InetSocketAddress> targets = new ArrayList<>();
        for (InetSocketAddress member : members) {
            String leader = new LeaderHint().put(member, entries).get(LEADER);
            targets.add(leader == null ? member : members.get(Integer.parseInt(leader.replace("node", ""))));
        }
        return targets;
    }

    private Metadata put(InetSocketAddress member, Entries entries) throws IOException {
        RequestTemplate put = GrpcExchange.operation();
        byte[] message = new byte[put.length()];
        put.write(ByteBuffer.wrap(message), entries);
        ManagedChannel channel = StreamLoad.channel(member);
        try {
            ClientCall<byte[], byte[]> call = channel.newCall(
                    MethodDescriptor.newBuilder(StreamLoad.BYTES, StreamLoad.BYTES)
                            .setFullMethodName("blockdb.v1.BlockDbService/Put")
                            .setType(MethodDescriptor.MethodType.UNARY)
                            .build(),
                    CallOptions.DEFAULT.withDeadlineAfter(10, TimeUnit.SECONDS));
            call.start(this, new Metadata());
            call.request(1);
            call.sendMessage(message);
            call.halfClose();
            return trailers.join();
        } catch (CompletionException e) {
            throw new IOException("a put to " + member + " failed", e.getCause());
        } finally {
            channel.shutdownNow();
        }
    }

    @Override
    public void onClose(Status status, Metadata found) {
        if (status.isOk()) {
            trailers.complete(found);
        } else {
            trailers.completeExceptionally(status.asException());
        }
    }
}
