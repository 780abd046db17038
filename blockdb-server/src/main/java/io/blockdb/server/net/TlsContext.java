package io.blockdb.server.net;

import io.blockdb.server.config.ClientAuth;
import io.blockdb.server.security.tls.Certificates;
import org.eclipse.jetty.util.ssl.SslContextFactory;

/**
 * Adapts the server's certificates and client authentication mode to Jetty's {@link SslContextFactory}.
 *
 * <p>Threading: thread-safe.
 */
public final class TlsContext {
    private final SslContextFactory.Server factory = new SslContextFactory.Server();

    /** Creates a context that uses the given certificates until {@link #replace} is called. */
    public TlsContext(Certificates certificates) {
        factory.setIncludeProtocols(Certificates.PROTOCOLS.toArray(new String[0]));
        factory.setExcludeProtocols(); // Exclude nothing: only the included protocols are enabled anyway.
        factory.setRenegotiationAllowed(false);
        configure(factory, certificates);
    }

    private static void configure(SslContextFactory.Server factory, Certificates certificates) {
        factory.setSslContext(certificates.context());
        factory.setNeedClientAuth(certificates.clientAuth() == ClientAuth.REQUIRED);
        factory.setWantClientAuth(certificates.clientAuth() == ClientAuth.OPTIONAL);
    }

    /** Replaces the certificates for new connections. */
    public void replace(Certificates certificates) {
        try {
            factory.reload(reloaded -> configure((SslContextFactory.Server) reloaded, certificates));
        } catch (Exception e) {
            throw new IllegalStateException("the TLS context could not be replaced", e);
        }
    }

    /** Returns the factory with which Jetty creates TLS connections. */
    public SslContextFactory.Server factory() {
        return factory;
    }
}
