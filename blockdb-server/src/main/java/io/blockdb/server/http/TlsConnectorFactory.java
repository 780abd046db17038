package io.blockdb.server.http;

import io.blockdb.server.net.TlsContext;
import io.blockdb.server.security.tls.Certificates;
import javax.net.ssl.SSLEngine;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.ssl.SslConnection;
import org.eclipse.jetty.server.Connector;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.SecureRequestCustomizer;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.server.SslConnectionFactory;

/**
 * Creates the Jetty connector for HTTPS, and replaces its certificates at run time.
 *
 * <p>Threading: thread-safe.
 */
final class TlsConnectorFactory {
    private final TlsContext context;
    private final HeaderDeadline deadline;

    TlsConnectorFactory(Certificates certificates, HeaderDeadline deadline) {
        this.context = new TlsContext(certificates);
        this.deadline = deadline;
    }

    /** Replaces the certificates for new connections. */
    void replace(Certificates certificates) {
        context.replace(certificates);
    }

    /** Creates a connector that serves HTTP over TLS. Plain HTTP is rejected, except for health probes. */
    ServerConnector connector(Server server, HttpConfiguration http) {
        HttpConfiguration secure = new HttpConfiguration(http);
        // Disable the SNI host check, because a client may know the server by an address that the certificate does not
        // list.
        secure.addCustomizer(new SecureRequestCustomizer(false));
        SslConnectionFactory tls = new SslConnectionFactory(context.factory(), "http/1.1") {
            @Override
            protected SslConnection newSslConnection(Connector connector, EndPoint endPoint, SSLEngine engine) {
                // ALPN: select HTTP/2 only if HTTP/1.1 is not offered, as with gRPC clients. For all others, select no
                // protocol, so that they use HTTP/1.1.
                engine.setHandshakeApplicationProtocolSelector(
                        (same, offered) -> offered.contains("h2") && !offered.contains("http/1.1") ? "h2" : "");
                return super.newSslConnection(connector, endPoint, engine);
            }
        };
        return new HttpConnector(
                server, new PlainTextRefusal(tls, http, deadline), new KeyPathConnectionFactory(secure, deadline));
    }
}
