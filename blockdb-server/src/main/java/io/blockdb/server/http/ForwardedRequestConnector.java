package io.blockdb.server.http;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.db.OutcomeUnknownException;
import io.blockdb.server.admin.LedgerRequestForwarder;
import io.blockdb.server.admin.LedgerRequestForwarder.Part;
import io.blockdb.server.admin.LedgerRequestForwarder.Reply;
import io.blockdb.server.http.json.HttpProblem;
import io.blockdb.server.net.ChunkedBytes;
import io.blockdb.server.node.UnavailableException;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.LocalConnector;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.util.BufferUtil;

/**
 * The connector in memory for the requests that other members pass on. They fetch a long response in parts. Meanwhile
 * the rest waits as it does for a slow client, so it counts against the memory budget and is not copied.
 *
 * <p>Threading: any thread.
 */
final class ForwardedRequestConnector extends LocalConnector implements LedgerRequestForwarder.Http {
    /** The header of a member that fetches parts. Members of 0.2.0 and older need the whole response at once. */
    static final String IN_PARTS = "X-BlockDB-Parts: true";

    /** Begins the header with the id of a response that has more parts. */
    static final String REST = "X-BlockDB-Rest: ";

    /** A part takes no further write once it has this size. */
    private static final int PART = 2 * ChunkedResponseWriter.PART;

    /** The rest of a response is dropped if nobody fetches a part for this long. */
    private static final long ABANDONED_MILLIS = 10_000;

    private final Map<String, Exchange> unfinished = new ConcurrentHashMap<>();

    ForwardedRequestConnector(Server server, HttpConfiguration http) {
        super(server, null, null, null, 0, new HttpConnectionFactory(http));
        setIdleTimeout(0);
    }

    @Override
    public Reply exchange(byte[] request) throws IOException {
        if (!isRunning() || isShutdown()) {
            throw new UnavailableException("the member takes no requests now");
        }
        Exchange exchange = open(request);
        Part first = exchange.next();
        // HTTP/1.0 has no chunks, so the body is all that follows the headers.
        ByteBuffer response = ByteBuffer.wrap(first.bytes());
        List<String> head = head(response);
        int status = Integer.parseInt(head.remove(0).split(" ", -1)[1]);
        if (status == HttpProblem.Kind.NOT_READY.status()) {
            exchange.close();
            throw new UnavailableException("the member that holds it is not ready, or knows no leader");
        }
        if (!first.last()) {
            head.add(REST + exchange.id);
        }
        return new Reply(status, head, BufferUtil.toArray(response));
    }

    @Override
    public Part more(String id) throws IOException {
        Exchange exchange = unfinished.get(id);
        if (exchange == null) {
            throw new OutcomeUnknownException("the member no longer has the rest of its answer", null);
        }
        exchange.getWriteFlusher().completeWrite();
        return exchange.next();
    }

    @Override
    public void discard(String id) {
        Exchange exchange = unfinished.get(id);
        if (exchange != null) {
            exchange.close();
        }
    }

    private Exchange open(byte[] request) {
        boolean inParts = head(ByteBuffer.wrap(request)).contains(IN_PARTS);
        Exchange exchange = new Exchange(inParts ? PART : Integer.MAX_VALUE);
        unfinished.put(exchange.id, exchange);
        Connection connection = getDefaultConnectionFactory().newConnection(this, exchange);
        exchange.setConnection(connection);
        exchange.addInput(ByteBuffer.wrap(request));
        exchange.onOpen();
        onEndPointOpened(exchange);
        connection.onOpen();
        return exchange;
    }

    /** Reads the lines before the body. */
    private static List<String> head(ByteBuffer message) {
        List<String> lines = new ArrayList<>();
        for (String line; !(line = line(message)).isEmpty(); ) {
            lines.add(line);
        }
        return lines;
    }

    private static String line(ByteBuffer message) {
        StringBuilder line = new StringBuilder();
        for (byte next; (next = message.get()) != '\n'; ) {
            line.append((char) (next & 0xff));
        }
        return line.toString().strip();
    }

    /** The connection of one request. */
    private final class Exchange extends LocalEndPoint {
        private final String id = UUID.randomUUID().toString();
        private final int partSize;

        @GuardedBy("this")
        private ChunkedBytes part = new ChunkedBytes();

        /** Whether a write waits until the part is taken. */
        @GuardedBy("this")
        private boolean full;

        /** Whether nothing more will be written. */
        @GuardedBy("this")
        private boolean ended;

        /** Whether all of the response was written. A connection that is only closed has lost the end. */
        @GuardedBy("this")
        private boolean complete;

        private volatile boolean inSeveralParts;

        Exchange(int partSize) {
            this.partSize = partSize;
        }

        /** Waits for the next part. The connection stays open only if another one follows. */
        Part next() throws IOException {
            boolean more = false;
            try {
                Part next = await();
                more = !next.last();
                if (more && !inSeveralParts) {
                    inSeveralParts = true;
                    notIdle();
                    setIdleTimeout(ABANDONED_MILLIS);
                }
                return next;
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new OutcomeUnknownException("the member stopped before it answered", e);
            } finally {
                if (!more) {
                    close();
                }
            }
        }

        private synchronized Part await() throws InterruptedException, OutcomeUnknownException {
            long end = System.nanoTime() + LedgerRequestForwarder.WORK_PATIENCE.toNanos();
            while (!full && !complete) {
                long left = end - System.nanoTime();
                if (ended || left <= 0) {
                    throw new OutcomeUnknownException("the member did not finish its answer", null);
                }
                TimeUnit.NANOSECONDS.timedWait(this, left);
            }
            Part taken = new Part(part.toByteArray(), !full);
            part = new ChunkedBytes();
            full = false;
            return taken;
        }

        @Override
        public synchronized boolean flush(ByteBuffer... buffers) throws IOException {
            if (!isOpen()) {
                throw new IOException("the connection is closed");
            }
            if (part.length() >= partSize) {
                return BufferUtil.remaining(buffers) == 0;
            }
            for (ByteBuffer buffer : buffers) {
                BufferUtil.writeTo(buffer, part);
            }
            notIdle();
            return true;
        }

        @Override
        protected synchronized void onIncompleteFlush() {
            full = true;
            notifyAll();
        }

        @Override
        public synchronized void doShutdownOutput() {
            complete = part.length() > 0;
            ended = true;
            notifyAll();
        }

        @Override
        protected void onIdleExpired(TimeoutException timeout) {
            if (inSeveralParts) {
                close(timeout);
            } else {
                super.onIdleExpired(timeout);
            }
        }

        @Override
        public void onClose(Throwable cause) {
            unfinished.remove(id);
            super.onClose(cause);
            synchronized (this) {
                ended = true;
                notifyAll();
            }
        }
    }
}
