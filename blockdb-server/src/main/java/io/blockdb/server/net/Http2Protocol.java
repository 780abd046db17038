package io.blockdb.server.net;

import java.net.InetAddress;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import org.eclipse.jetty.http2.api.Stream;
import org.eclipse.jetty.http2.frames.HeadersFrame;

/** A protocol over HTTP/2, on the port of the HTTP server. */
@FunctionalInterface
public interface Http2Protocol {
    /** The bytes that a client may send ahead on one stream. */
    int WINDOW = 256 << 10;

    /**
     * Called for each new connection. The result takes each of its streams, and must not block.
     *
     * @param peer the other end of the connection, which may be a proxy
     * @param afterReading runs a task that does not block, once all connections that are ready were read
     */
    BiFunction<Stream, HeadersFrame, Stream.Listener> connected(InetAddress peer, Executor afterReading);
}
