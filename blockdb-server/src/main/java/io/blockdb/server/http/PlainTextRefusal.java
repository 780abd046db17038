package io.blockdb.server.http;

import java.nio.ByteBuffer;
import java.util.Set;
import org.eclipse.jetty.http.HttpException;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpMethod;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.io.AbstractConnection;
import org.eclipse.jetty.io.Connection;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.server.AbstractConnectionFactory;
import org.eclipse.jetty.server.ConnectionFactory;
import org.eclipse.jetty.server.Connector;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.util.BufferUtil;

/**
 * Detects plain HTTP on a TLS port, and responds with an error that tells the client to use https. The first byte
 * decides: a TLS handshake begins with 22, and an HTTP request with a letter. Jetty's own detector is not used, because
 * it keeps a buffer for every idle connection.
 *
 * <p>Only health probes are served without TLS. They need this exception because Kubernetes probes cannot present a
 * client certificate, and the container image has no small program that speaks TLS.
 */
final class PlainTextRefusal extends AbstractConnectionFactory {
    private static final Set<String> PROBES = Set.of("/health/live", "/health/ready", "/health/readable");

    private final ConnectionFactory tls;
    private final ConnectionFactory plain;

    /**
     * Creates a factory that dispatches each connection by its first byte.
     *
     * @param tls creates the connections of clients that use TLS
     * @param http the configuration for parsing plain HTTP requests
     */
    PlainTextRefusal(ConnectionFactory tls, HttpConfiguration http, HeaderDeadline deadline) {
        super("detect-tls");
        this.tls = tls;
        HttpConfiguration refusing = new HttpConfiguration(http);
        refusing.addCustomizer(PlainTextRefusal::refuseUnlessProbe);
        this.plain = new KeyPathConnectionFactory(refusing, deadline);
        installBean(tls);
        installBean(plain);
    }

    private static Request refuseUnlessProbe(Request request, HttpFields.Mutable headers) {
        if ((HttpMethod.GET.is(request.getMethod()) || HttpMethod.HEAD.is(request.getMethod()))
                && PROBES.contains(String.valueOf(request.getHttpURI().getPathQuery()))) {
            request.setAttribute(HttpArguments.PLAIN_PROBE, true);
            return request;
        }
        throw new HttpException.RuntimeException(
                HttpStatus.BAD_REQUEST_400, "this port uses TLS: use https:// instead of http://");
    }

    @Override
    public Connection newConnection(Connector connector, EndPoint endPoint) {
        return configure(new FirstByte(connector, endPoint), connector, endPoint);
    }

    /** A temporary connection that reads one byte, and then replaces itself with a TLS or a plain HTTP connection. */
    private final class FirstByte extends AbstractConnection implements Connection.UpgradeFrom {
        private final Connector connector;
        private ByteBuffer read = BufferUtil.EMPTY_BUFFER;

        FirstByte(Connector connector, EndPoint endPoint) {
            super(endPoint, connector.getExecutor());
            this.connector = connector;
        }

        @Override
        public void onOpen() {
            super.onOpen();
            fillInterested();
        }

        @Override
        public void onFillable() {
            ByteBuffer first = BufferUtil.allocate(1);
            try {
                int count = getEndPoint().fill(first);
                if (count == 0) {
                    fillInterested();
                } else if (count < 0) {
                    close();
                } else {
                    read = first;
                    ConnectionFactory next = Character.isLetter(first.get(first.position())) ? plain : tls;
                    getEndPoint().upgrade(next.newConnection(connector, getEndPoint()));
                }
            } catch (Exception e) {
                getEndPoint().close(e);
            }
        }

        @Override
        public ByteBuffer onUpgradeFrom() {
            return read;
        }
    }
}
