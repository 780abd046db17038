package io.blockdb.client.wire;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** When requests turn to the leader. The member at an address is called like its host, and "dead" does not answer. */
class ApiConnectionTest implements Transport {
    private static final URI A = URI.create("http://a");
    private static final URI DEAD = URI.create("http://dead");
    private static final URI B = URI.create("http://b");

    private final List<URI> asked = new ArrayList<>();
    private long now;
    private final ApiConnection connection = new ApiConnection(List.of(A, DEAD, B), this, () -> now);

    private void write(int count, String leader) {
        for (int i = 0; i < count; i++) {
            connection.written(connection.server(), leader);
        }
    }

    @Test
    void switchesToTheLeaderOnceEnoughWritesNameIt() {
        write(ApiConnection.WRITES_TO_FOLLOW - 1, "b");
        assertEquals(List.of(), asked);
        write(1, "b");
        assertEquals(B, connection.server());
    }

    @Test
    void staysWhileShardsHaveDifferentLeaders() {
        for (int i = 0; i < 100; i++) {
            write(ApiConnection.WRITES_TO_FOLLOW - 1, "b");
            write(1, i % 2 == 0 ? null : "c");
        }
        write(100, null);
        assertEquals(List.of(), asked);
    }

    @Test
    void usesOnlyItsOwnAddressesAndAsksThemSeldom() {
        write(1_000, "http://elsewhere");
        assertEquals(A, connection.server());
        assertEquals(List.of(DEAD, B), asked);
    }

    @Test
    void leavesALeaderThatFailsAndFollowsAgainLater() {
        write(ApiConnection.WRITES_TO_FOLLOW, "b");
        connection.avoid(B);
        write(1_000, "b");
        assertEquals(A, connection.server());

        now += ApiConnection.SEARCH_PAUSE.toNanos();
        write(1, "b");
        assertEquals(B, connection.server());

        now += ApiConnection.SEARCH_PAUSE.toNanos();
        write(ApiConnection.WRITES_TO_FOLLOW, "a");
        assertEquals(A, connection.server());
    }

    @Override
    public CompletableFuture<ApiResponse> exchange(URI server, ApiRequest request, String token) {
        asked.add(server);
        return server.equals(DEAD)
                ? CompletableFuture.failedFuture(new CallException(CallException.Kind.NOT_SENT, request, "dead", null))
                : CompletableFuture.completedFuture(
                        ApiResponse.of(200, Map.of("X-BlockDB-Node", server.getHost())::get, new byte[0]));
    }

    @Override
    public String token() {
        return null;
    }

    @Override
    public RetryPolicy retryPolicy() {
        return failure -> null;
    }

    @Override
    public void after(Duration pause, Runnable attempt) {
        attempt.run();
    }

    @Override
    public String newIdempotencyKey() {
        return "key";
    }
}
