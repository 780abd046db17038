package io.blockdb.bench.load;

import java.io.EOFException;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.function.ObjLongConsumer;

/**
 * A connection to a server, with one request at a time or, in gRPC and the Redis protocol, several.
 *
 * <p>Threading: one thread.
 */
final class Connection implements AutoCloseable {
    private static final int BUFFER_BYTES = 64 << 10;

    private final SocketChannel channel;
    private final Exchange exchange;
    private final ByteBuffer in = ByteBuffer.allocate(BUFFER_BYTES);
    private final ByteBuffer out;
    private final Queue<Long> asked = new ArrayDeque<>();

    /** Connects. The connection is the attachment of its key in the selector. */
    Connection(InetSocketAddress member, Protocol protocol, Work work, Selector selector) throws IOException {
        this.channel = SocketChannel.open(member);
        this.exchange = protocol.exchange(work);
        this.out = ByteBuffer.allocate(BUFFER_BYTES + (work == Work.MEGABYTE ? 1 << 20 : 0));
        channel.setOption(StandardSocketOptions.TCP_NODELAY, true);
        channel.configureBlocking(false);
        channel.register(selector, SelectionKey.OP_READ, this);
    }

    /** Adds a request to those that the next {@link #send} or {@link #read} sends. */
    void ask(Entries entries) {
        exchange.request(out, entries);
        asked.add(System.nanoTime());
    }

    /**
     * Reads what has arrived.
     *
     * @param answers gets each answer, and when the oldest open request was made, by {@link System#nanoTime}
     */
    void read(ObjLongConsumer<Exchange.Answer> answers) throws IOException {
        if (channel.read(in) < 0) {
            throw new EOFException("the server closed the connection");
        }
        in.flip();
        for (Exchange.Answer answer; (answer = exchange.take(in, out)) != Exchange.Answer.INCOMPLETE; ) {
            answers.accept(answer, asked.remove());
        }
        in.compact();
        send();
    }

    /** A request that is measured fits into the socket's buffer, so this does not wait. */
    void send() throws IOException {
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
