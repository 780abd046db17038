package io.blockdb.db.state;

import io.blockdb.base.LedgerPoint;
import io.blockdb.base.Position;
import io.blockdb.db.index.LsmIndex;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/**
 * Tracks how much of the ledger readers see. An applied proposal becomes visible when it is published.
 *
 * <p>Threading: changed under the engine's commit lock. {@link #published} and the listener methods may be called from
 * any thread.
 */
public final class VisibilityTracker {
    private final LsmIndex index;

    /** Applied proposals that are not published yet, oldest first. */
    private final Deque<PendingProposal> waiting = new ArrayDeque<>();

    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private volatile PublishedState published;

    /**
     * What readers see.
     *
     * @param timestamp time of the newest block
     */
    public record PublishedState(long entries, long blocks, long timestamp) {}

    /** @param head end of the ledger after the proposal, or null if the ledger has no block */
    private record PendingProposal(
            Position position, @Nullable LedgerPoint head) {}

    /** @param seen the end of what readers see at first, or null if there is no block */
    VisibilityTracker(LsmIndex index, @Nullable LedgerPoint seen) {
        this.index = index;
        this.published = seen == null
                ? new PublishedState(0, 0, 0)
                : new PublishedState(seen.entries(), seen.blocks(), seen.timestamp());
    }

    public PublishedState published() {
        return published;
    }

    /** Adds an applied proposal. */
    public void add(Position position, @Nullable LedgerPoint head) {
        waiting.add(new PendingProposal(position, head));
    }

    /** As {@code Engine.publish}. */
    public void publish(Position position) {
        PendingProposal last = null;
        int number = 0;
        int through = 0;
        for (PendingProposal next : waiting) {
            number++;
            if (next.position().equals(position)) {
                last = next;
                through = number;
            }
        }
        if (last == null) {
            throw new IllegalArgumentException("no applied proposal waits for publication at position " + position);
        }
        for (int i = 0; i < through; i++) {
            waiting.remove();
        }
        LedgerPoint head = last.head();
        assert head == null || head.entries() >= published.entries() : head + " would hide a part of " + published;
        show(head);
    }

    /** Publishes everything up to the end of the ledger. */
    public void publishAll(@Nullable LedgerPoint head) {
        waiting.clear();
        show(head);
    }

    private void show(@Nullable LedgerPoint head) {
        assert index.isCommitter();
        if (head != null && index.erasures().tryPublish(head.entries())) {
            published = new PublishedState(head.entries(), head.blocks(), head.timestamp());
            if (index.erasures().pending() > 0) {
                index.wake();
            }
            listeners.forEach(Runnable::run);
        }
    }

    /** Forgets the unpublished proposals, because the database is being closed. */
    public void stop() {
        waiting.clear();
    }

    /**
     * Notifies a listener after every publication, in the committing thread: the listener must neither block nor throw.
     */
    public void addListener(Runnable listener) {
        listeners.add(listener);
    }

    /** Stops notifying a listener. A notification may still be in progress. */
    public void removeListener(Runnable listener) {
        listeners.remove(listener);
    }
}
