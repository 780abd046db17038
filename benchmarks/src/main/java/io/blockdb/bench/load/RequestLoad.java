package io.blockdb.bench.load;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.util.ArrayList;
import java.util.List;
import org.HdrHistogram.Histogram;

/**
 * Sends requests over many connections.
 *
 * <p>Threading: one thread, which also does the work.
 */
public final class RequestLoad implements Traffic {
    private static final long PATIENCE_SECONDS = 60;

    private final Entries entries;
    private final int depth;
    private final Selector selector = Selector.open();
    private final List<Connection> open = new ArrayList<>();
    private Histogram nanos = new Histogram(3);
    private long left = Long.MAX_VALUE;
    private int waiting;
    private long refused;

    /**
     * Connects.
     *
     * @param targets the connections are shared out among them
     * @param depth the requests that each connection has at once
     */
    public RequestLoad(
            List<InetSocketAddress> targets, Protocol protocol, Work work, int connections, int depth, Entries entries)
            throws IOException {
        this.entries = entries;
        this.depth = depth;
        try {
            for (int i = 0; i < connections; i++) {
                open.add(new Connection(targets.get(i % targets.size()), protocol, work, selector));
            }
        } catch (IOException e) {
            close();
            throw e;
        }
    }

    /** Sends a number of requests, which must all succeed. */
    public void send(long requests) throws IOException {
        left = requests;
        run(PATIENCE_SECONDS);
        if (left + waiting + refused > 0) {
            throw new IOException("%,d requests were not answered and %,d refused".formatted(left + waiting, refused));
        }
    }

    @Override
    public Answers run(double seconds) throws IOException {
        nanos = new Histogram(3);
        refused = 0;
        if (waiting == 0) {
            for (Connection connection : open) {
                for (int i = 0; i < depth; i++) {
                    ask(connection);
                }
                connection.send();
            }
        }
        long end = System.nanoTime() + (long) (seconds * 1e9);
        for (long rest; waiting > 0 && (rest = end - System.nanoTime()) > 0; ) {
            selector.select(this::read, rest / 1_000_000 + 1);
        }
        return new Answers(nanos, refused);
    }

    private void ask(Connection connection) {
        if (left > 0) {
            left--;
            waiting++;
            connection.ask(entries);
        }
    }

    private void read(SelectionKey key) {
        Connection connection = (Connection) key.attachment();
        try {
            connection.read((answer, asked) -> {
                if (answer == Exchange.Answer.OK) {
                    nanos.recordValue(System.nanoTime() - asked);
                } else {
                    refused++;
                }
                waiting--;
                ask(connection);
            });
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Waits a little for the open requests. Otherwise the JVM of a server compiles its code again for lost clients. */
    @Override
    public void close() throws IOException {
        left = 0;
        try (selector) {
            run(1);
        } finally {
            for (Connection connection : open) {
                connection.close();
            }
        }
    }
}
