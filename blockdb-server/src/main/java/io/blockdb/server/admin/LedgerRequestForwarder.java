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
 * Passes a request for one ledger to a member that holds it. Members of every release understand this.
 *
 * <p>Threading: any thread.
 */
public final class LedgerRequestForwarder {
    /** For verifying and erasing. */
    public static final Duration WORK_PATIENCE = Duration.ofDays(1);

    /** A read that takes longer is made on another member. */
    private static final Duration READ_PATIENCE = Duration.ofSeconds(8);

    private final @Nullable NodeShards shards;
    private final NodeShards.@Nullable ServiceLocator<Http> members;
    private volatile @Nullable Http own;

    /** What a member offers for each shard that it holds. */
    public interface Http {
        /**
         * Answers a request in HTTP/1.0.
         *
         * @throws UnavailableException if another member should be asked
         */
        Reply exchange(byte[] request) throws IOException;

        /** The next part of a response whose headers have given an id. Members of 0.2.0 and older give none. */
        Part more(String id) throws IOException;

        /** Frees the parts of a response that will not be fetched. */
        void discard(String id) throws IOException;
    }

    /**
     * Gets an answer from one member.
     *
     * @param <R> the answer
     */
    public interface Question<R> {
        /** Asks that member. */
        R ask(Http holder) throws IOException;
    }

    /** Further bytes of a response. */
    public record Part(byte[] bytes, boolean last) {}

    /**
     * A response.
     *
     * @param status its status
     * @param headers lines such as {@code ETag: "1"}
     * @param body its body, or the first part of it
     */
    public record Reply(int status, List<String> headers, byte[] body) {}

    LedgerRequestForwarder(Node node) {
        this.shards = node.shards();
        this.members = shards == null ? null : shards.offer(Http.class, READ_PATIENCE, shard -> new LocalHttp());
    }

    /** Sets what answers the other members. */
    public void answerWith(Http server) {
        own = server;
    }

    /** Without shards, every member holds everything, and none will ask. */
    public boolean hasShards() {
        return shards != null;
    }

    /** Answers the other members. It is a class of its own, so that a single server loads nothing of Raft. */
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
            Http server = own;
            if (server == null) {
                throw new NotServedException("the member takes no requests now");
            }
            return server;
        }
    }

    /** Whether this member serves a shard itself. */
    public boolean isHere(int shard) throws IOException {
        return shards == null || shards.store().isHere(shard);
    }

    /**
     * Has a holder of a shard answer a request.
     *
     * @param reads whether the request only reads, so that it may run twice
     */
    public <R> CompletableFuture<R> ask(int shard, boolean reads, Question<R> question) throws IOException {
        ShardService<Http> service = Objects.requireNonNull(members).service();
        return Objects.requireNonNull(shards)
                .all()
                .start(() -> reads
                        ? service.call(shard, question::ask)
                        : service.within(WORK_PATIENCE).callOnce(shard, question::ask));
    }
}
