package io.blockdb.raft.calls;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor;
import org.apache.ratis.thirdparty.io.grpc.MethodDescriptor.MethodType;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.ServerServiceDefinition;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(60)
class PipelinedStreamTest {
    private static final MethodDescriptor<byte[], byte[]> ECHO = Rpc.method("test", "Echo", MethodType.BIDI_STREAMING);
    private static final byte[] NEEDLESS = {0};
    private static final byte[] NEEDED = {1};
    private static final byte[] LATE = {2};
    private static final byte[] RELEASE = {3};

    private final CompletableFuture<byte[]> late = new CompletableFuture<>();

    /** Echoes a request. The answer to {@link #LATE} is ready only once {@link #RELEASE} has come. */
    private CompletableFuture<byte[]> echo(byte[] request) {
        if (request[0] == RELEASE[0]) {
            late.complete(LATE);
        }
        return request[0] == LATE[0] ? late : CompletableFuture.completedFuture(request);
    }

    @Test
    void nonUrgentResponsesAreDeferredAndKeepTheirOrder() throws IOException {
        ServerServiceDefinition echo = ServerServiceDefinition.builder("test")
                .addMethod(
                        ECHO, PipelinedStream.answering((caller, request) -> echo(request), answer -> answer[0] == 0))
                .build();
        try (EventLoops loops = new EventLoops("test");
                MemberChannels channels = new MemberChannels(null, shard -> RecipientId.UNKNOWN)) {
            Server server = loops.serve(
                            NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0)))
                    .addService(echo)
                    .build()
                    .start();
            try {
                String address = "127.0.0.1:" + server.getPort();
                PipelinedStream stream = channels.stream(
                        RaftPeer.newBuilder().setId("a").setAddress(address).build(), ECHO);
                CompletableFuture<byte[]> first = stream.send(NEEDLESS);

                assertArrayEquals(NEEDED, stream.send(NEEDED).join());
                assertTrue(first.isDone());
                assertArrayEquals(NEEDLESS, stream.send(NEEDLESS).join());

                CompletableFuture<byte[]> slow = stream.send(LATE);
                CompletableFuture<byte[]> quick = stream.send(NEEDED);
                assertArrayEquals(RELEASE, stream.send(RELEASE).join());
                assertArrayEquals(LATE, slow.join());
                assertArrayEquals(NEEDED, quick.join());
            } finally {
                server.shutdownNow();
            }
        }
    }
}
