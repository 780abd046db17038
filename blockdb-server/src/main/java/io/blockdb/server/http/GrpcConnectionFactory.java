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
 * Hands a connection to gRPC if the client begins it with the preface of HTTP/2. The routes stay on HTTP/1.1, because
 * only there can a path hold any key. So a client that merely offers HTTP/2 does not get it.
 */
final class GrpcConnectionFactory extends AbstractHTTP2ServerConnectionFactory implements ConnectionFactory.Upgrading {
    private static final int STREAMS_MAX = 1_000;

    /** Each call keeps its headers, and those of gRPC have no keys in them. */
    private static final int HEADER_BYTES_MAX = 16 << 10;

    /** A few calls that must wait do not stop the others of their connection. */
    private static final int CONNECTION_WINDOW = 16 * Http2Protocol.WINDOW;

    /**
     * Pings, cancellations and empty frames of one connection in a second. Jetty's 128 are too few: gRPC's clients
     * measure the connection with a ping whenever data arrives.
     */
    private static final int SMALL_FRAMES_MAX = 20_000;

    private final Http2Protocol grpc;
    private final boolean tls;

    /** @param tls whether the port accepts only TLS */
    GrpcConnectionFactory(HttpConfiguration http, Http2Protocol grpc, boolean tls) {
        super(new HttpConfiguration(http), "h2c");
        getHttpConfiguration().setRequestHeaderSize(Math.min(HEADER_BYTES_MAX, http.getRequestHeaderSize()));
        this.grpc = grpc;
        this.tls = tls;
        setMaxConcurrentStreams(STREAMS_MAX);
        setInitialStreamRecvWindow(Http2Protocol.WINDOW);
        setInitialSessionRecvWindow(CONNECTION_WINDOW);
        setStreamIdleTimeout(-1); // gRPC limits the time of its calls.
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

            /** A connection with calls stays open, because each call has its own time limits. */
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
