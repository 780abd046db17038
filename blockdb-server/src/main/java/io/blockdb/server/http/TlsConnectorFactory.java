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
 * TLS in front of HTTP.
 *
 * <p>Threading: any thread.
 */
final class TlsConnectorFactory {
    private final TlsContext context;
    private final HeaderDeadline deadline;

    TlsConnectorFactory(Certificates certificates, HeaderDeadline deadline) {
        this.context = new TlsContext(certificates);
        this.deadline = deadline;
    }

    /** Uses other certificates for new connections. */
    void replace(Certificates certificates) {
        context.replace(certificates);
    }

    /** A connector that uses TLS. */
    ServerConnector connector(Server server, HttpConfiguration http) {
        HttpConfiguration secure = new HttpConfiguration(http);
        // The server does not check that the client's host name matches the certificate: the client may know it by an
        // address.
        secure.addCustomizer(new SecureRequestCustomizer(false));
        SslConnectionFactory tls = new SslConnectionFactory(context.factory(), "http/1.1") {
            @Override
            protected SslConnection newSslConnection(Connector connector, EndPoint endPoint, SSLEngine engine) {
                // Only gRPC's clients offer nothing but HTTP/2. All others get no choice, and speak HTTP/1.1.
                engine.setHandshakeApplicationProtocolSelector(
                        (same, offered) -> offered.contains("h2") && !offered.contains("http/1.1") ? "h2" : "");
                return super.newSslConnection(connector, endPoint, engine);
            }
        };
        return new HttpConnector(
                server, new PlainTextRefusal(tls, http, deadline), new KeyPathConnectionFactory(secure, deadline));
    }
}
