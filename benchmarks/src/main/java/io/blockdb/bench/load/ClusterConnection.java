package io.blockdb.bench.load;

import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;

/**
 * A connection to a member of a cluster, with one request at a time.
 *
 * <p>Threading: one thread.
 */
final class ClusterConnection implements AutoCloseable {
    private static final int BUFFER_BYTES = 64 << 10;

    private final SocketChannel channel;
    private final ClusterExchange exchange;
    private final ByteBuffer in = ByteBuffer.allocate(BUFFER_BYTES);
    private final ByteBuffer out;
    private long asked;

    /** Connects. The connection is the attachment of its key in the selector. */
    ClusterConnection(InetSocketAddress member, Protocol protocol, ClusterWork work, Selector selector)
            throws IOException {
        this.channel = SocketChannel.open(member);
        this.exchange = protocol.exchange(work);
        this.out = ByteBuffer.allocate(BUFFER_BYTES + (work == ClusterWork.MEGABYTE ? 1 << 20 : 0));
        channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
        channel.configureBlocking(false);
        channel.register(selector, SelectionKey.OP_READ, this);
    }

    /** Sends the next request. */
    void ask(ClusterEntries entries) throws IOException {
        exchange.request(out, entries);
        asked = System.nanoTime();
        send();
    }

    /** When the last request was sent, by {@link System#nanoTime}. */
    long asked() {
        return asked;
    }

    /** Reads what has arrived. */
    ClusterExchange.Answer read() throws IOException {
        if (channel.read(in) < 0) {
            throw new EOFException("the server closed the connection");
        }
        ClusterExchange.Answer answer = exchange.take(in.flip(), out);
        in.compact();
        if (out.position() > 0) {
            send();
        }
        return answer;
    }

    /** A request that is measured fits into the socket's buffer, so this does not wait. */
    private void send() throws IOException {
        out.flip();
        while (out.hasRemaining()) {
            channel.write(out);
        }
        out.clear();
    }

    @Override
    public void close() throws IOException {
        channel.close();
    }
}
