package io.blockdb.client.wire;

import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * One server, or several members of a cluster. Requests go to one of them until it fails, then to the next. They
 * also turn to the leader, where a write costs less. Servers name the leader only by its id, so requests and their
 * credentials never go to an address that the user has not given.
 *
 * <p>Threading: any thread.
 */
public final class ApiConnection {
    /** So many writes in a row must name one leader. Writes that are spread over shards hardly ever do. */
    static final int WRITES_TO_FOLLOW = 32;

    /** The leader may have no address here, or one that fails. */
    static final Duration SEARCH_PAUSE = Duration.ofSeconds(30);

    private static final Duration NAME_TIMEOUT = Duration.ofSeconds(1);

    private final List<URI> servers;
    private final LongSupplier nanos;
    private final Transport transport;
    private volatile int current;

    // ---- Guarded by this.
    private @Nullable String named;
    private long namedInARow;
    private long nextSearch;

    /** @param servers their addresses, without a slash at the end */
    public ApiConnection(List<URI> servers, Transport transport) {
        this(servers, transport, System::nanoTime);
    }

    ApiConnection(List<URI> servers, Transport transport, LongSupplier nanos) {
        this.nanos = nanos;
        this.nextSearch = nanos.getAsLong();
        this.servers = List.copyOf(servers);
        this.transport = transport;
    }

    /** The host and port of a server, for messages. */
    public static String hostAndPort(URI server) {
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

    /**
     * Takes the answer to a write, and the leader that it names. Asks the other servers for their names if it is time.
     */
    void written(URI server, @Nullable String leader) {
        if (!shouldSearchForLeader(server, leader)) {
            return;
        }
        ApiRequest question = ApiRequest.get("/health/live");
        question.limitTo(NAME_TIMEOUT);
        for (URI other : servers) {
            if (!other.equals(server) && server().equals(server)) {
                CompletableFuture<?> unused = transport
                        .exchange(other, question, null)
                        .thenAccept(response -> {
                            if (response.isGood() && Objects.equals(leader, response.node())) {
                                current = servers.indexOf(other);
                            }
                        });
            }
        }
    }

    private synchronized boolean shouldSearchForLeader(URI server, @Nullable String leader) {
        if (!server().equals(server)) {
            return false;
        }
        namedInARow = Objects.equals(leader, named) ? namedInARow + 1 : 1;
        named = leader;
        if (leader == null || namedInARow < WRITES_TO_FOLLOW || nanos.getAsLong() - nextSearch < 0) {
            return false;
        }
        nextSearch = nanos.getAsLong() + SEARCH_PAUSE.toNanos();
        return true;
    }

    Transport transport() {
        return transport;
    }
}
