package io.blockdb.server.net;

import io.blockdb.server.config.ClientAuth;
import io.blockdb.server.security.tls.Certificates;
import org.eclipse.jetty.util.ssl.SslContextFactory;

/**
 * The server's certificates in the form that Jetty needs.
 *
 * <p>Threading: any thread.
 */
public final class TlsContext {
    private final SslContextFactory.Server factory = new SslContextFactory.Server();

    /** Uses these certificates until there are others. */
    public TlsContext(Certificates certificates) {
        factory.setIncludeProtocols(Certificates.PROTOCOLS.toArray(new String[0]));
        factory.setExcludeProtocols(); // an empty list, because only the included protocols are enabled
        factory.setRenegotiationAllowed(false);
        take(factory, certificates);
    }

    private static void take(SslContextFactory.Server factory, Certificates certificates) {
        factory.setSslContext(certificates.context());
        factory.setNeedClientAuth(certificates.clientAuth() == ClientAuth.REQUIRED);
        factory.setWantClientAuth(certificates.clientAuth() == ClientAuth.OPTIONAL);
    }

    /** Uses other certificates for new connections. */
    public void replace(Certificates certificates) {
        try {
            factory.reload(reloaded -> take((SslContextFactory.Server) reloaded, certificates));
        } catch (Exception e) {
            throw new IllegalStateException("the TLS context could not be replaced", e);
        }
    }

    /** What Jetty makes connections with. */
    public SslContextFactory.Server factory() {
        return factory;
    }
}
