package io.blockdb.bench.load;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.util.ArrayList;
import java.util.List;

/**
 * Waits until a cluster takes a write. Every 10 ms a new put goes to one of the members in turn, because an earlier one
 * may wait for a dead leader. The first acknowledgement of any counts.
 */
public final class FirstWrite {
    private static final long INTERVAL_NANOS = 10_000_000;
    private static final long PATIENCE_NANOS = 15_000_000_000L;

    private boolean acknowledged;

    private FirstWrite() {}

    /** Returns at the first acknowledgement. */
    public static void await(List<InetSocketAddress> members, Protocol protocol, Entries entries) throws IOException {
        new FirstWrite().write(members, protocol, entries);
    }

    private void write(List<InetSocketAddress> members, Protocol protocol, Entries entries) throws IOException {
        List<Connection> open = new ArrayList<>();
        try (Selector selector = Selector.open()) {
            long begun = System.nanoTime();
            while (!acknowledged) {
                long now = System.nanoTime();
                if (now - begun > PATIENCE_NANOS) {
                    throw new IOException("the cluster took no write for 15 s");
                }
                if (now - begun >= open.size() * INTERVAL_NANOS) {
                    Connection connection =
                            new Connection(members.get(open.size() % members.size()), protocol, Work.PUT, selector);
                    open.add(connection);
                    connection.ask(entries);
                    connection.send();
                }
                selector.select(this::read, 1);
            }
        } finally {
            for (Connection connection : open) {
                connection.close();
            }
        }
    }

    private void read(SelectionKey key) {
        try {
            ((Connection) key.attachment()).read((answer, asked) -> acknowledged |= answer == Exchange.Answer.OK);
        } catch (IOException e) {
            // The member gave up this request. A later one counts.
            key.cancel();
        }
    }
}
