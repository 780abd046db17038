package io.blockdb.server.net;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(120)
@Tag("gate")
final class SlicingEndPointTest {
    private static long directMemory() {
        return ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
                .filter(pool -> pool.getName().equals("direct"))
                .mapToLong(BufferPoolMXBean::getMemoryUsed)
                .sum();
    }

    @Test
    void longOutputArrivesWholeAndTakesLittleDirectMemory() throws IOException {
        byte[] all = new byte[32 << 20];
        new Random(1).nextBytes(all);
        int[] ends = {0, 0, 9, 128 << 10, 200_000, 200_000, all.length - 1, all.length, all.length};
        ByteBuffer[] buffers = IntStream.range(1, ends.length)
                .mapToObj(i -> ByteBuffer.wrap(all, ends[i - 1], ends[i] - ends[i - 1]))
                .toArray(ByteBuffer[]::new);
        byte[] received = new byte[all.length];
        try (ServerSocketChannel port =
                        ServerSocketChannel.open().bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
                SocketChannel reader = SocketChannel.open(port.getLocalAddress());
                SocketChannel writer = port.accept()) {
            writer.configureBlocking(false);
            reader.configureBlocking(false);
            SlicingEndPoint socket = new SlicingEndPoint(writer, null, null, null);
            long before = directMemory();
            boolean sent = socket.flush(buffers);
            long taken = directMemory() - before;
            assertTrue(taken < all.length / 2, "the write took " + taken + " bytes");
            for (int at = 0; at < all.length && !Thread.interrupted(); sent = sent || socket.flush(buffers)) {
                at += reader.read(ByteBuffer.wrap(received, at, Math.min(50_000, all.length - at)));
            }
            assertTrue(sent);
        }
        assertArrayEquals(all, received);
    }
}
