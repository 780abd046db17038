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
 * An in-memory Jetty connector that serves HTTP requests forwarded by other cluster members. The forwarding member
 * fetches a long response in chunks (parts). To the HTTP server, that member looks like a slow client: the unsent
 * remainder is not copied, and stays counted against the memory budget.
 *
 * <p>Threading: thread-safe.
 */
final class ForwardedRequestConnector extends LocalConnector implements LedgerRequestForwarder.Http {
    /**
     * The request header by which the forwarding member declares that it can fetch a response in chunks. Releases up to
     * 0.2.0 omit it, and need the whole response at once, which the memory budget does not count.
     */
    static final String IN_PARTS = "X-BlockDB-Parts: true";

    /** The start of the response header that announces further chunks. Its value is the id with which to fetch them. */
    static final String REST = "X-BlockDB-Rest: ";

    /** The size in bytes at which a response chunk is full. The last write may exceed it. */
    private static final int CHUNK_BYTES = 2 * ChunkedResponseWriter.PART;

    /** The remainder of a response is discarded if no chunk is fetched for this long. */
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
        // HTTP/1.0 has no chunked transfer encoding, so the body is everything after the headers.
        ByteBuffer response = ByteBuffer.wrap(first.bytes());
        List<String> head = readHead(response);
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
        boolean inParts = readHead(ByteBuffer.wrap(request)).contains(IN_PARTS);
        Exchange exchange = new Exchange(inParts ? CHUNK_BYTES : Integer.MAX_VALUE);
        unfinished.put(exchange.id, exchange);
        Connection connection = getDefaultConnectionFactory().newConnection(this, exchange);
        exchange.setConnection(connection);
        exchange.addInput(ByteBuffer.wrap(request));
        exchange.onOpen();
        onEndPointOpened(exchange);
        connection.onOpen();
        return exchange;
    }

    /** Consumes and returns the start line and header lines of an HTTP message. */
    private static List<String> readHead(ByteBuffer message) {
        List<String> lines = new ArrayList<>();
        for (String line; !(line = readLine(message)).isEmpty(); ) {
            lines.add(line);
        }
        return lines;
    }

    private static String readLine(ByteBuffer message) {
        StringBuilder line = new StringBuilder();
        for (byte next; (next = message.get()) != '\n'; ) {
            line.append((char) (next & 0xff));
        }
        return line.toString().strip();
    }

    /** The in-memory connection for one forwarded request. It buffers the response one chunk at a time. */
    private final class Exchange extends LocalEndPoint {
        private final String id = UUID.randomUUID().toString();
        private final int partSize;

        @GuardedBy("this")
        private ChunkedBytes part = new ChunkedBytes();

        /** Whether a write is blocked until the current chunk has been fetched. */
        @GuardedBy("this")
        private boolean full;

        /** Whether the output was shut down or the connection closed, so that nothing more will be written. */
        @GuardedBy("this")
        private boolean ended;

        /**
         * Whether the whole response was written. If the connection was closed without this being set, the response is
         * truncated.
         */
        @GuardedBy("this")
        private boolean complete;

        private volatile boolean inSeveralParts;

        Exchange(int partSize) {
            this.partSize = partSize;
        }

        /**
         * Waits for the next chunk of the response and returns it. Closes the connection unless another chunk follows.
         */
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
            long deadline = System.nanoTime() + LedgerRequestForwarder.WORK_PATIENCE.toNanos();
            while (!full && !complete) {
                long remainingNanos = deadline - System.nanoTime();
                if (ended || remainingNanos <= 0) {
                    throw new OutcomeUnknownException("the member did not finish its answer", null);
                }
                TimeUnit.NANOSECONDS.timedWait(this, remainingNanos);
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
