package io.blockdb.client.wire;

import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Chooses which of the configured servers gets the next request. It sticks to one server until that fails, and then
 * fails over to the next. It also switches to the Raft leader, where writes are cheaper. Responses name the leader only
 * by its node id, so requests and their credentials never go to an address that the user has not configured.
 *
 * <p>Thread-safe.
 */
public final class ApiConnection {
    /**
     * The number of consecutive write responses that must name the same leader before the client switches to it. Writes
     * that are spread over shards rarely reach this number.
     */
    static final int WRITES_TO_FOLLOW = 32;

    /** The minimum interval between searches for the leader, whose address may be unreachable or not configured. */
    static final Duration SEARCH_PAUSE = Duration.ofSeconds(30);

    private static final Duration PROBE_TIMEOUT = Duration.ofSeconds(1);

    private final List<URI> servers;
    private final LongSupplier nanos;
    private final Transport transport;
    private volatile int current;

    // ---- Guarded by this.
    private @Nullable String reportedLeader;
    private long consecutiveReports;
    private long nextSearchNanos;

    /**
     * Creates a connection that starts with the first server.
     *
     * @param servers the base URLs, without a trailing slash
     */
    public ApiConnection(List<URI> servers, Transport transport) {
        this(servers, transport, System::nanoTime);
    }

    ApiConnection(List<URI> servers, Transport transport, LongSupplier nanos) {
        this.nanos = nanos;
        this.nextSearchNanos = nanos.getAsLong();
        this.servers = List.copyOf(servers);
        this.transport = transport;
    }

    /** Formats a server's host and port for error messages. */
    public static String hostAndPort(URI server) {
        int defaultPort = "https".equalsIgnoreCase(server.getScheme()) ? 443 : 80;
        return server.getHost() + ":" + (server.getPort() >= 0 ? server.getPort() : defaultPort);
    }

    /** Returns the server that gets the next request. */
    public URI server() {
        return servers.get(current);
    }

    /** Fails over from a server to the next one, unless another thread has already done so. */
    public synchronized void avoid(URI failed) {
        if (server().equals(failed)) {
            current = (current + 1) % servers.size();
        }
    }

    /**
     * Notes which leader a write's response has named. Once enough writes agree, queries the other servers' node ids,
     * and switches to the one that is the leader.
     *
     * @param leader the leader's node id; null if the response names none, as when the server is itself the leader
     */
    void written(URI server, @Nullable String leader) {
        if (!shouldSearchForLeader(server, leader)) {
            return;
        }
        ApiRequest probe = ApiRequest.get("/health/live");
        probe.limitTo(PROBE_TIMEOUT);
        for (URI other : servers) {
            if (!other.equals(server) && server().equals(server)) {
                CompletableFuture<?> unused = transport
                        .exchange(other, probe, null)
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
        consecutiveReports = Objects.equals(leader, reportedLeader) ? consecutiveReports + 1 : 1;
        reportedLeader = leader;
        if (leader == null || consecutiveReports < WRITES_TO_FOLLOW || nanos.getAsLong() - nextSearchNanos < 0) {
            return false;
        }
        nextSearchNanos = nanos.getAsLong() + SEARCH_PAUSE.toNanos();
        return true;
    }

    Transport transport() {
        return transport;
    }
}
