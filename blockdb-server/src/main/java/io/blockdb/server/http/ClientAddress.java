package io.blockdb.server.http;

import io.blockdb.server.net.TrustedProxies;
import java.net.InetSocketAddress;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.server.ConnectionMetaData;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.Request;

/** Attaches the client's address to each request, before any handler sees it. */
record ClientAddress(TrustedProxies proxies) implements HttpConfiguration.Customizer {
    private static final String ATTRIBUTE = "io.blockdb.client-address";

    @Override
    public Request customize(Request request, HttpFields.Mutable responseHeaders) {
        ConnectionMetaData connection = request.getConnectionMetaData();
        if (connection.getConnector() instanceof ForwardedRequestConnector) {
            // The member that forwarded the request has already determined the client's address.
            request.setAttribute(ATTRIBUTE, request.getHeaders().get(HttpForwarder.SOURCE));
        } else if (connection.getRemoteSocketAddress() instanceof InetSocketAddress peer) {
            request.setAttribute(ATTRIBUTE, proxies.clientAddress(peer.getAddress(), request.getHeaders()));
        }
        return request;
    }

    /**
     * Returns the client's IP address. For a request that Jetty could not parse, this is the address of the
     * connection's peer.
     */
    static String of(Request request) {
        return request.getAttribute(ATTRIBUTE) instanceof String address ? address : Request.getRemoteAddr(request);
    }
}
