package io.blockdb.server.net;

import java.net.InetAddress;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import org.eclipse.jetty.http2.api.Stream;
import org.eclipse.jetty.http2.frames.HeadersFrame;

/**
 * A protocol that runs over HTTP/2 on the HTTP server's port. Through this interface, the HTTP server hands connections
 * to gRPC without depending on the gRPC package.
 */
@FunctionalInterface
public interface Http2Protocol {
    /**
     * The HTTP/2 flow-control window of a stream: the number of bytes that a client may send before the server consumes
     * any.
     */
    int WINDOW = 256 << 10;

    /**
     * Accepts a new connection, and returns a function that creates the listener for each of its streams. The function
     * must not block.
     *
     * @param peer the other end of the connection, which may be a proxy
     * @param afterReading runs non-blocking tasks on the selector thread, after it has read all ready connections
     */
    BiFunction<Stream, HeadersFrame, Stream.Listener> connected(InetAddress peer, Executor afterReading);
}
