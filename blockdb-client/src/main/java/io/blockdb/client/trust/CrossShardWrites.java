package io.blockdb.client.trust;

import io.blockdb.client.UnprovedException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The ids of a client's committed transactions that are not <i>located</i> yet: the commit response has only the height
 * in the home shard, and the heights in the other shards must be fetched. A proved read of the current state locates
 * them all first, so that it includes their writes (read-your-writes).
 *
 * <p>No transaction is forgotten silently. If one does not fit, all later such reads fail.
 *
 * <p>Threading: thread-safe.
 */
public final class CrossShardWrites {
    /** How many of the newest transactions are left for the next proved read to locate. */
    private static final int RECENT_MAX = 100;

    private final int capacity;
    private final Set<String> unlocated = new LinkedHashSet<>();

    /** The unlocated transactions that {@link #takeOverdue} has not returned, oldest first. */
    private final Deque<String> recent = new ArrayDeque<>();

    private boolean overflowed;

    /** Creates an empty backlog for up to {@code capacity} transactions. */
    public CrossShardWrites(int capacity) {
        this.capacity = capacity;
    }

    /** Records a committed transaction. */
    public synchronized void add(String transaction) {
        if (unlocated.size() >= capacity) {
            overflowed = true;
        } else if (unlocated.add(transaction)) {
            recent.addLast(transaction);
        }
    }

    /**
     * Returns a transaction that a writer should locate to keep the backlog short, or null if there is none. Each is
     * returned once, and stays in the backlog until it is {@link #located}.
     */
    synchronized @Nullable String takeOverdue() {
        return recent.size() > RECENT_MAX ? recent.removeFirst() : null;
    }

    /**
     * Returns all unlocated transactions, oldest first.
     *
     * @throws UnprovedException if a transaction did not fit
     */
    synchronized List<String> all() {
        if (overflowed) {
            throw UnprovedException.of(
                    "a proved read cannot be shown to include this client's own writes, because the blocks of more than "
                            + capacity + " of its transactions are unknown. Read with a new client or session",
                    "",
                    null);
        }
        return List.copyOf(unlocated);
    }

    /** Returns whether a transaction is still unlocated. */
    synchronized boolean contains(String transaction) {
        return unlocated.contains(transaction);
    }

    synchronized void located(String transaction) {
        unlocated.remove(transaction);
        recent.remove(transaction);
    }
}
