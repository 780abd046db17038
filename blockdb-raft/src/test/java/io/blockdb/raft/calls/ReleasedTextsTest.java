package io.blockdb.raft.calls;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import io.blockdb.raft.group.MemberService;
import io.blockdb.service.NotServedException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Map;
import org.apache.ratis.thirdparty.io.grpc.Server;
import org.apache.ratis.thirdparty.io.grpc.ServerServiceDefinition;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.netty.NettyServerBuilder;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The refusals that members tell apart. {@code BootstrapPlannerTest} has the texts of the intents. */
@Tag("gate")
final class ReleasedTextsTest {
    private final MemberChannels channels = new MemberChannels(null, shard -> RecipientId.UNKNOWN);
    private final Calls calls = new Calls(channels, Runnable::run);
    private Server server;
    private String address;

    interface Later {
        void call() throws IOException;
    }

    /** Starts a server that knows no call, and has only a replica of shard 0, which fails. */
    @BeforeEach
    void start() throws IOException {
        MemberService.Handler failing = Calls.proxy(MemberService.Handler.class, (proxy, method, arguments) -> {
            throw new IOException("a failure that the test has made");
        });
        ServerServiceDefinition first = MemberService.define(failing, Runnable::run);
        server = NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                .addService(ShardHeader.dispatching(Map.of(0, first)))
                .addService(calls.service())
                .build()
                .start();
        address = "127.0.0.1:" + server.getPort();
    }

    @AfterEach
    void stop() {
        channels.close();
        server.shutdownNow();
    }

    private IOException refusalOf(int shard) {
        return assertThrows(
                IOException.class, () -> MemberService.info(new MemberChannels(channels, shard).to(address), 60_000));
    }

    @Test
    void onlyAnOlderLeaderCountsAsNotPackingWithoutAnAnswer() throws IOException {
        assertThrows(IOException.class, () -> MemberService.isPacking(channels.to(address), 60_000));
        Server older = NettyServerBuilder.forAddress(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0))
                .build()
                .start();
        try {
            assertFalse(MemberService.isPacking(channels.to("127.0.0.1:" + older.getPort()), 60_000));
        } finally {
            older.shutdownNow();
        }
    }

    @Test
    void aMissingReplicaIsRecognizedByItsTrailerOrByTheLegacyMessage() {
        IOException refusal = refusalOf(2);
        assertEquals("the member does not hold shard 2", refusal.getMessage());
        Exception onlyValue = Status.ABORTED.asException(Status.trailersFromThrowable(refusal));
        assertTrue(ShardHeader.isNotHeld(new IOException("other words", onlyValue)));
        assertTrue(ShardHeader.isNotHeld(new IOException("the member does not hold shard 2")));
        assertFalse(ShardHeader.isNotHeld(refusalOf(0)));
    }

    @Test
    void anUnknownCallIsToldFromOtherRefusals() {
        Later later = calls.at(new Voter("a", "", address), Later.class, 2, Duration.ofMinutes(1));
        NotServedException refusal = assertThrows(NotServedException.class, later::call);
        assertEquals("the member does not serve Later.call of shard 2", refusal.getMessage());
        assertTrue(ReleasedTexts.saysUnknownCall(refusal, "Later.call"));
        assertFalse(ReleasedTexts.saysUnknownCall(refusal, "Later.cal"));
        assertFalse(ReleasedTexts.saysUnknownCall(
                new NotServedException("the member does not serve shard 2"), "Later.call"));
    }
}
