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
 * Tracks how much of the ledger is visible to readers. An applied proposal stays invisible until it is
 * <i>published</i>.
 *
 * <p>Threading: modified only under the commit lock. Any thread may call {@link #published} and the listener methods.
 */
public final class VisibilityTracker {
    private final LsmIndex index;

    /** Applied proposals that are not published yet, oldest first. */
    private final Deque<PendingProposal> unpublished = new ArrayDeque<>();

    private final List<Runnable> listeners = new CopyOnWriteArrayList<>();
    private volatile PublishedState published;

    /** Whether {@link UnfinishedCopy} has suspended publication. It is set without the commit lock. */
    private volatile boolean held;

    /**
     * The prefix of the ledger that is visible to readers, as a count of entries and of blocks.
     *
     * @param timestamp the timestamp of the newest visible block, in microseconds since the epoch; 0 if there is none
     */
    public record PublishedState(long entries, long blocks, long timestamp) {}

    /**
     * A proposal that is applied but not yet visible to readers.
     *
     * @param head the end of the ledger after the proposal, or null if the ledger has no block
     */
    private record PendingProposal(
            Position position, @Nullable LedgerPoint head) {}

    /**
     * Creates a tracker with no unpublished proposals.
     *
     * @param visibleEnd the end of the last block that is visible at first, or null if there is no block
     */
    VisibilityTracker(LsmIndex index, @Nullable LedgerPoint visibleEnd) {
        this.index = index;
        this.published = visibleEnd == null
                ? new PublishedState(0, 0, 0)
                : new PublishedState(visibleEnd.entries(), visibleEnd.blocks(), visibleEnd.timestamp());
    }

    public PublishedState published() {
        return published;
    }

    boolean isHeld() {
        return held;
    }

    void setHeld(boolean held) {
        this.held = held;
    }

    /** Suspends publication, and hides the blocks after {@code end}. Only for use before the database has readers. */
    void holdAt(LedgerPoint end) {
        held = true;
        published = new PublishedState(end.entries(), end.blocks(), end.timestamp());
    }

    /**
     * Queues an applied proposal for publication. {@code head} is the end of the ledger after it, or null if there is
     * no block.
     */
    public void add(Position position, @Nullable LedgerPoint head) {
        unpublished.add(new PendingProposal(position, head));
    }

    /**
     * Makes all applied proposals up to and including a consensus log position visible to readers. If several proposals
     * share that position, all of them are included.
     *
     * @throws IllegalArgumentException if no unpublished proposal has that position
     */
    public void publish(Position position) {
        PendingProposal last = null;
        int number = 0;
        int through = 0;
        for (PendingProposal next : unpublished) {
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
            unpublished.remove();
        }
        LedgerPoint head = last.head();
        assert head == null || head.entries() >= published.entries() : head + " would hide a part of " + published;
        makeVisible(head);
    }

    /** Makes all applied proposals visible to readers, up to {@code head}, the end of the ledger. */
    public void publishAll(@Nullable LedgerPoint head) {
        unpublished.clear();
        makeVisible(head);
    }

    private void makeVisible(@Nullable LedgerPoint head) {
        assert index.isCommitter();
        if (head != null && !held && index.erasures().tryPublish(head.entries())) {
            published = new PublishedState(head.entries(), head.blocks(), head.timestamp());
            if (index.erasures().pending() > 0) {
                index.wake();
            }
            listeners.forEach(Runnable::run);
        }
    }

    /** Forgets the unpublished proposals, because the database is being closed. */
    public void stop() {
        unpublished.clear();
    }

    /** Adds a listener that runs after every publication, under the commit lock. It must neither block nor throw. */
    public void addListener(Runnable listener) {
        listeners.add(listener);
    }

    /** Stops notifying a listener. A notification may still be in progress. */
    public void removeListener(Runnable listener) {
        listeners.remove(listener);
    }
}
