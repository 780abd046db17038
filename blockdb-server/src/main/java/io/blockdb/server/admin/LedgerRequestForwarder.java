package io.blockdb.server.admin;

import io.blockdb.raft.ShardService;
import io.blockdb.server.node.Node;
import io.blockdb.server.node.NodeShards;
import io.blockdb.server.node.UnavailableException;
import io.blockdb.service.NotServedException;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Carries HTTP requests for one shard between cluster members. It sends a request to a member that has a replica of the
 * shard, and passes requests from other members to the local HTTP server. Members of every release support this.
 *
 * <p>Threading: thread-safe.
 */
public final class LedgerRequestForwarder {
    /** The timeout for a forwarded request that may run for a long time, such as a verification or an erasure. */
    public static final Duration WORK_PATIENCE = Duration.ofDays(1);

    /** The timeout for a forwarded read, after which the read is retried on another member. */
    private static final Duration READ_TIMEOUT = Duration.ofSeconds(8);

    private final @Nullable NodeShards shards;
    private final NodeShards.@Nullable ServiceLocator<Http> members;
    private volatile @Nullable Http localServer;

    /**
     * The remote interface through which a member serves forwarded HTTP requests for each shard that it has a replica
     * of.
     */
    public interface Http {
        /**
         * Executes a request, given as the bytes of an HTTP/1.0 message, and returns the response or its first chunk.
         *
         * @throws UnavailableException if the request should be sent to another member
         */
        Reply exchange(byte[] request) throws IOException;

        /**
         * Returns the next chunk of the response whose headers contained {@code id}. Members of release 0.2.0 and older
         * never split a response.
         */
        Part more(String id) throws IOException;

        /** Discards the remaining chunks of a response, which the caller will not fetch. */
        void discard(String id) throws IOException;
    }

    /**
     * A request that is executed against one member's {@link Http} service.
     *
     * @param <R> the type of the result
     */
    public interface Question<R> {
        /** Sends the request to a member that has a replica of the shard, and returns the result. */
        R ask(Http holder) throws IOException;
    }

    /** A chunk of a long response body. */
    public record Part(byte[] bytes, boolean last) {}

    /**
     * The HTTP response to a forwarded request.
     *
     * @param status the HTTP status
     * @param headers lines such as {@code ETag: "1"}
     * @param body the body, or its first chunk
     */
    public record Reply(int status, List<String> headers, byte[] body) {}

    LedgerRequestForwarder(Node node) {
        this.shards = node.shards();
        this.members = shards == null ? null : shards.offer(Http.class, READ_TIMEOUT, shard -> new LocalHttp());
    }

    /** Sets the local HTTP server that executes the requests of other members. */
    public void answerWith(Http server) {
        localServer = server;
    }

    /**
     * Returns whether the database has shards. Without shards, every member has all data, so no request is forwarded.
     */
    public boolean hasShards() {
        return shards != null;
    }

    /**
     * Passes other members' requests to the local HTTP server. It is a separate class, so that a standalone server
     * loads no Raft classes.
     */
    private final class LocalHttp implements Http {
        @Override
        public Reply exchange(byte[] request) throws IOException {
            try {
                return server().exchange(request);
            } catch (UnavailableException e) {
                throw new NotServedException(String.valueOf(e.getMessage()));
            }
        }

        @Override
        public Part more(String id) throws IOException {
            return server().more(id);
        }

        @Override
        public void discard(String id) throws IOException {
            server().discard(id);
        }

        private Http server() throws NotServedException {
            Http server = localServer;
            if (server == null) {
                throw new NotServedException("the member takes no requests now");
            }
            return server;
        }
    }

    /** Returns whether this member serves a shard from its own replica. */
    public boolean isHere(int shard) throws IOException {
        return shards == null || shards.store().isHere(shard);
    }

    /**
     * Sends a request asynchronously to a member that has a replica of the shard.
     *
     * @param readOnly whether the request only reads, so that it may be retried on another member
     */
    public <R> CompletableFuture<R> ask(int shard, boolean readOnly, Question<R> question) throws IOException {
        ShardService<Http> service = Objects.requireNonNull(members).service();
        return Objects.requireNonNull(shards)
                .all()
                .start(() -> readOnly
                        ? service.call(shard, question::ask)
                        : service.within(WORK_PATIENCE).callOnce(shard, question::ask));
    }
}
