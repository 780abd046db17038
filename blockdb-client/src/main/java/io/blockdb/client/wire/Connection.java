package io.blockdb.client.wire;

import java.net.URI;
import java.util.List;

/**
 * One server, or several members of a cluster. Requests go to one of them until it fails, then to the next.
 *
 * <p>Threading: any thread.
 */
public final class Connection {
    private final List<URI> servers;
    private final Transport transport;
    private volatile int current;

    /** @param servers their addresses, without a slash at the end */
    public Connection(List<URI> servers, Transport transport) {
        this.servers = List.copyOf(servers);
        this.transport = transport;
    }

    /** The host and port of a server, for messages. */
    public static String place(URI server) {
        int usual = "https".equalsIgnoreCase(server.getScheme()) ? 443 : 80;
        return server.getHost() + ":" + (server.getPort() >= 0 ? server.getPort() : usual);
    }

    /** The server that gets the next request. */
    public URI server() {
        return servers.get(current);
    }

    /** Turns to the next server, unless another thread has already left this one. */
    public synchronized void avoid(URI failed) {
        if (server().equals(failed)) {
            current = (current + 1) % servers.size();
        }
    }

    Transport transport() {
        return transport;
    }
}
