package io.blockdb.server.http;

import io.blockdb.server.net.Http2Protocol;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.function.BiFunction;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpMethod;
import org.eclipse.jetty.http.MetaData;
import org.eclipse.jetty.http2.api.Session;
import org.eclipse.jetty.http2.api.Stream;
import org.eclipse.jetty.http2.api.server.ServerSessionListener;
import org.eclipse.jetty.http2.frames.HeadersFrame;
import org.eclipse.jetty.http2.server.AbstractHTTP2ServerConnectionFactory;
import org.eclipse.jetty.http2.server.internal.HTTP2ServerConnection;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.WindowRateControl;
import org.eclipse.jetty.io.ssl.SslConnection;
import org.eclipse.jetty.server.ConnectionFactory;
import org.eclipse.jetty.server.Connector;
import org.eclipse.jetty.server.HttpConfiguration;
import org.jspecify.annotations.Nullable;

/**
 * Hands a connection to the gRPC server if the client begins with the HTTP/2 connection preface (prior knowledge). An
 * offer to upgrade to HTTP/2 is ignored. The HTTP routes must stay on HTTP/1.1, because only HTTP/1.1 connections
 * support arbitrary keys in a path ({@link KeyPathConnectionFactory}).
 */
final class GrpcConnectionFactory extends AbstractHTTP2ServerConnectionFactory implements ConnectionFactory.Upgrading {
    private static final int STREAMS_MAX = 1_000;

    /**
     * The maximum header size of a gRPC call. It is low because headers stay in memory for the whole call, and contain
     * no record keys.
     */
    private static final int HEADER_BYTES_MAX = 16 << 10;

    /**
     * The connection's flow-control window in bytes. It is much larger than a stream's window, so that a few stalled
     * calls do not block the connection's other calls.
     */
    private static final int CONNECTION_WINDOW = 16 * Http2Protocol.WINDOW;

    /**
     * The maximum number of pings, cancellations and empty frames per connection and second. Jetty's default of 128 is
     * too low, because gRPC clients send a ping whenever data arrives, to measure the connection.
     */
    private static final int SMALL_FRAMES_MAX = 20_000;

    private final Http2Protocol grpc;
    private final boolean tls;

    /**
     * Creates a factory for the gRPC connections of a port.
     *
     * @param tls whether the port accepts only TLS
     */
    GrpcConnectionFactory(HttpConfiguration http, Http2Protocol grpc, boolean tls) {
        super(new HttpConfiguration(http), "h2c");
        getHttpConfiguration().setRequestHeaderSize(Math.min(HEADER_BYTES_MAX, http.getRequestHeaderSize()));
        this.grpc = grpc;
        this.tls = tls;
        setMaxConcurrentStreams(STREAMS_MAX);
        setInitialStreamRecvWindow(Http2Protocol.WINDOW);
        setInitialSessionRecvWindow(CONNECTION_WINDOW);
        setStreamIdleTimeout(-1); // gRPC calls have their own timeouts.
        setFlowControlStrategyFactory(GrpcFlowControl::new);
        setConnectProtocolEnabled(false);
        setRateControlFactory(new WindowRateControl.Factory(SMALL_FRAMES_MAX));
    }

    @Override
    protected ServerSessionListener newSessionListener(Connector connector, EndPoint endPoint) {
        InetAddress peer = ((InetSocketAddress) endPoint.getRemoteSocketAddress()).getAddress();
        BiFunction<Stream, HeadersFrame, Stream.Listener> calls =
                grpc.connected(peer, HttpConnector.readInSelector(endPoint));
        return new ServerSessionListener() {
            @Override
            public Map<Integer, Integer> onPreface(Session session) {
                return newSettings();
            }

            @Override
            public Stream.Listener onNewStream(Stream stream, HeadersFrame frame) {
                return calls.apply(stream, frame);
            }

            // Closes an idle connection only if it has no calls in progress, because each call has its own timeouts.
            @Override
            public boolean onIdleTimeout(Session session) {
                return session.getStreams().isEmpty();
            }
        };
    }

    @Override
    public @Nullable Connection upgradeConnection(
            Connector connector, EndPoint endPoint, MetaData.Request request, HttpFields.Mutable response) {
        if (!HttpMethod.PRI.is(request.getMethod()) || tls != (endPoint instanceof SslConnection.SslEndPoint)) {
            return null;
        }
        HTTP2ServerConnection connection = (HTTP2ServerConnection) newConnection(connector, endPoint);
        connection.getSession().addEventListener((GrpcFlowControl)
                connection.getSession().getFlowControlStrategy());
        return connection.upgrade(request, response) ? connection : null;
    }
}
