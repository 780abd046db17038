package io.blockdb.server.http;

import org.eclipse.jetty.http.HttpVersion;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.Connector;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.internal.HttpConnection;

/**
 * Creates HTTP/1.1 connections that encode the key in a request's path ({@link KeyPath}) before Jetty parses the path.
 * Jetty's parser would otherwise reject keys that look like an attack, such as zero bytes or path traversal, before any
 * handler is called.
 */
final class KeyPathConnectionFactory extends HttpConnectionFactory {
    private final HeaderDeadline deadline;

    KeyPathConnectionFactory(HttpConfiguration configuration, HeaderDeadline deadline) {
        super(configuration);
        this.deadline = deadline;
    }

    @Override
    public Connection newConnection(Connector connector, EndPoint endPoint) {
        return configure(
                new KeyPathConnection(getHttpConfiguration(), connector, endPoint, deadline), connector, endPoint);
    }

    /** A connection that records when the headers of a request began to arrive. */
    static final class KeyPathConnection extends HttpConnection {
        private static final long NONE = 0;

        private final HeaderDeadline deadline;
        /**
         * The {@link System#nanoTime} at which the current request's headers began to arrive; 0 if no headers are
         * incomplete.
         */
        private volatile long headerSince = NONE;

        KeyPathConnection(
                HttpConfiguration configuration, Connector connector, EndPoint endPoint, HeaderDeadline deadline) {
            super(configuration, connector, endPoint);
            this.deadline = deadline;
        }

        @Override
        protected HttpStreamOverHTTP1 newHttpStream(String method, String uri, HttpVersion version) {
            return super.newHttpStream(method, KeyPath.wrap(uri), version);
        }

        @Override
        public void onOpen() {
            deadline.opened(this);
            super.onOpen();
        }

        @Override
        public void onClose(Throwable cause) {
            deadline.closed(this);
            super.onClose(cause);
        }

        @Override
        public void onFillable() {
            if (headerSince == NONE) {
                headerSince = System.nanoTime() | 1;
            }
            super.onFillable();
            if (getParser().isStart()) {
                headerSince = NONE; // These bytes were not headers, but for example the end of a TLS handshake.
            }
        }

        void headerCame() {
            headerSince = NONE;
        }

        boolean headerIsLate(long now, long limitNanos) {
            long since = headerSince;
            return since != NONE && now - since > limitNanos;
        }
    }
}
