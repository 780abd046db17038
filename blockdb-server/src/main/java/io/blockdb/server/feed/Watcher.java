package io.blockdb.server.feed;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.base.TableName;
import io.blockdb.db.LedgerFeed;
import io.blockdb.server.net.ChunkedBytes;
import io.blockdb.service.StoreException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import org.jspecify.annotations.Nullable;

/**
 * A watcher: its buffer of events to send, and its position in the ledger.
 *
 * <p>A watcher is fed by a worker while it is behind, and by the dispatcher once it is up to date. They pass it on
 * through their queues, and only the current feeder may use the feeder's fields. The buffer holds a limited number of
 * whole events. If an event does not fit, the watcher is fed from the ledger again after it has received these. So a
 * slow watcher takes only the memory of its buffer, and nobody waits for it.
 *
 * <p>Threading: only the current feeder may call {@link #offer} and use the feeder's fields. Any thread may call the
 * rest.
 */
final class Watcher implements EventSink.WriteCallback {
    /** Maximum bytes of one write. Short events are combined up to this size, and long ones are split. */
    private static final int WRITE_BYTES = 32 << 10;

    /** Is notified about the watcher. */
    interface Owner {
        /** Everything was sent, after {@link #tellWhenSent} had asked for this notification. */
        void sent(Watcher watcher);

        /** The watcher is gone, or has received its last event. May be called more than once. */
        void onClosed(Watcher watcher);
    }

    private final WatchParameters request;
    private final EventSink sink;
    private final FeedMemoryBudget room;
    private final int bytesMax;
    private final Owner owner;

    // ---- Used by the feeder.

    /** Sequence number of the first entry that was not considered yet. */
    private long next;
    /** The {@link EventId#block} for that position. */
    private long block;
    /** The feed that this position was last checked against. */
    private @Nullable LedgerFeed known;

    private volatile boolean live;
    private volatile boolean denied;
    private boolean dirty;
    private int failures;

    // ---- The buffer.

    @GuardedBy("this")
    private final ArrayDeque<SharedEvent> queue = new ArrayDeque<>();

    /** What is left of the first event, if a part of it was taken. */
    @GuardedBy("this")
    private ChunkedBytes.@Nullable Stream firstRest;

    /** Bytes in the queue and bytes being written. */
    @GuardedBy("this")
    private int waiting;

    @GuardedBy("this")
    private int writing;

    /** The event whose last part is being written; null: none, or several events combined. */
    @GuardedBy("this")
    private @Nullable SharedEvent held;

    /** Memory for combining several events in one write. */
    @GuardedBy("this")
    private int joined;

    /** The thread that is in {@link #send}. A write that completes immediately must not call it again recursively. */
    @GuardedBy("this")
    private @Nullable Thread sender;

    /** When the current write started, or the last one ended. */
    @GuardedBy("this")
    private long movedNanos = System.nanoTime();

    @GuardedBy("this")
    private boolean tellWhenSent;

    /** Why the stream is ending; null while it is not. */
    @GuardedBy("this")
    private @Nullable StoreException ending;

    @GuardedBy("this")
    private long endingNanos;

    @GuardedBy("this")
    private boolean over;

    Watcher(WatchParameters request, EventSink sink, FeedMemoryBudget room, int bytesMax, Owner owner) {
        this.request = request;
        this.sink = sink;
        this.room = room;
        this.bytesMax = bytesMax;
        this.owner = owner;
    }

    WatchFilter selection() {
        return request.selection();
    }

    EventFormat form() {
        return request.form();
    }

    // ---- Used by the feeder.

    long next() {
        return next;
    }

    long block() {
        return block;
    }

    /** Sets the position: everything before this sequence number has been considered. */
    void advanceTo(long sequence, long shortHash) {
        next = sequence;
        block = shortHash;
    }

    /** Whether the position was checked against this feed. */
    boolean knows(LedgerFeed feed) {
        return known == feed;
    }

    void setKnown(LedgerFeed feed) {
        known = feed;
    }

    boolean isLive() {
        return live;
    }

    void setLive(boolean upToDate) {
        live = upToDate;
    }

    /** Marks the watcher as having something to send. Returns false if it already was. */
    boolean mark() {
        boolean first = !dirty;
        dirty = true;
        return first;
    }

    void unmark() {
        dirty = false;
    }

    /** Counts a failure to feed the watcher. Returns how many there were in a row. */
    int countFailure() {
        return ++failures;
    }

    void countSuccess() {
        failures = 0;
    }

    FeedPermissions rights() {
        return request.rights();
    }

    /** What it gets of an entry that it has selected. Call this only to deliver the entry. */
    FeedPermissions.EntryVisibility admit(TableName table) {
        FeedPermissions.EntryVisibility extent = rights().of(table);
        if (extent == FeedPermissions.EntryVisibility.NOTHING
                && !selection().named().isEmpty()) {
            denied = true;
        }
        return extent;
    }

    /**
     * Whether it was denied an entry of a table that it has named. It gets no later position, which would hide the gap.
     */
    boolean isDenied() {
        return denied;
    }

    boolean maySee(TableName table) {
        return rights().of(table) != FeedPermissions.EntryVisibility.NOTHING;
    }

    /** Sends its position to a watcher of a list of tables, so that it knows that it has caught up. */
    void caughtUp(String id) {
        if (!selection().listed().isEmpty()) {
            heartbeat(id);
        }
    }

    /** Adds an event to the buffer without sending it. Returns false if the buffer is full. */
    boolean offer(SharedEvent event) {
        return offer(null, event);
    }

    /** Adds the start of the stream to the buffer. */
    void open(String id) {
        offer(new SharedEvent(form().opening(id)));
    }

    /** Adds a heartbeat to the buffer, with the current position if it is known. */
    void heartbeat(@Nullable String id) {
        offer(new SharedEvent(form().heartbeat(id)));
    }

    /** As {@link #offer(SharedEvent)}, for an event that may begin with a few bytes for this watcher alone. */
    synchronized boolean offer(@Nullable SharedEvent beginning, SharedEvent event) {
        int length = event.length() + (beginning == null ? 0 : beginning.length());
        if (isEnding() || denied) {
            return true;
        }
        if (waiting > 0 && waiting + length > bytesMax) {
            return false;
        }
        if (!event.hold(room)) {
            return false;
        }
        if (beginning != null) {
            beginning.holdAnyway(room);
            queue.add(beginning);
        }
        queue.add(event);
        waiting += length;
        return true;
    }

    /**
     * Asks for a notification of the owner once everything is sent.
     *
     * @return false if everything is sent already; there is no notification then
     */
    synchronized boolean notifyWhenSent() {
        if (waiting == 0 && !over) {
            return false;
        }
        tellWhenSent = true;
        return true;
    }

    // ---- Sending.

    /** Sends as many buffered events as the connection accepts now. The rest follows when it accepts more. */
    void send() {
        StoreException cause;
        for (; ; ) {
            ByteBuffer part;
            synchronized (this) {
                if (queue.isEmpty() && writing == 0 && !over && ending != null) {
                    cause = ending;
                    over = true;
                    leave();
                    break;
                }
                if (writing > 0 || over || queue.isEmpty()) {
                    leave();
                    return;
                }
                part = take();
                writing = part.remaining();
                movedNanos = System.nanoTime();
                sender = Thread.currentThread();
            }
            sink.write(part, this);
        }
        sink.end(cause);
        owner.onClosed(this);
    }

    @GuardedBy("this")
    private void leave() {
        if (sender == Thread.currentThread()) {
            sender = null;
        }
    }

    /** The next bytes to write: part of a long event, one event, or several combined. */
    @GuardedBy("this")
    private ByteBuffer take() {
        ChunkedBytes.Stream first = firstRest == null ? queue.element().stream() : firstRest;
        int together = firstRest == null ? lengthTogether() : 0;
        if (together > first.available() && room.tryAcquire(together)) {
            joined = together;
            return join(together);
        }
        ByteBuffer part = first.next(WRITE_BYTES).slice();
        firstRest = first.available() > 0 ? first : null;
        if (firstRest == null) {
            held = queue.remove();
        }
        return part;
    }

    /** Total length of the events that fit into one write. */
    @GuardedBy("this")
    private int lengthTogether() {
        int together = 0;
        for (SharedEvent event : queue) {
            if (together + event.length() > WRITE_BYTES) {
                break;
            }
            together += event.length();
        }
        return together;
    }

    @GuardedBy("this")
    private ByteBuffer join(int length) {
        ByteBuffer copy = ByteBuffer.allocate(length);
        while (copy.hasRemaining()) {
            SharedEvent event = queue.remove();
            for (ChunkedBytes.Stream bytes = event.stream(); bytes.available() > 0; ) {
                copy.put(bytes.next(WRITE_BYTES));
            }
            event.release(room);
        }
        return copy.flip();
    }

    /** Called by the outlet when a write has ended. */
    @Override
    public void onWriteComplete(@Nullable Throwable failure) {
        boolean tell;
        boolean again;
        synchronized (this) {
            waiting -= writing;
            writing = 0;
            room.release(joined);
            joined = 0;
            SharedEvent written = held;
            held = null;
            if (written != null) {
                written.release(room);
            }
            movedNanos = System.nanoTime();
            if (failure != null) {
                release();
            }
            tell = tellWhenSent && waiting == 0;
            tellWhenSent &= !tell;
            again = sender != Thread.currentThread();
        }
        if (failure != null) {
            sink.abort();
            owner.onClosed(this);
            return;
        }
        if (tell) {
            owner.sent(this);
        }
        if (again) {
            send();
        }
    }

    @GuardedBy("this")
    private void release() {
        over = true;
        queue.forEach(event -> event.release(room));
        waiting = writing;
        queue.clear();
        firstRest = null;
    }

    /**
     * Sends the buffered events and a last one, then ends the stream.
     *
     * @return false if the stream was already ending
     */
    boolean end(StoreException cause) {
        SharedEvent last = new SharedEvent(form().ending(cause));
        synchronized (this) {
            if (isEnding()) {
                return false;
            }
            ending = cause;
            endingNanos = System.nanoTime();
            last.holdAnyway(room);
            waiting += last.length();
            queue.add(last);
        }
        send();
        return true;
    }

    /** Closes the connection immediately. */
    void abort() {
        synchronized (this) {
            if (over && waiting == 0) {
                return;
            }
            release();
        }
        sink.abort();
        owner.onClosed(this);
    }

    synchronized boolean isEnding() {
        return ending != null || over;
    }

    /** Nanoseconds since the last event was added; 0: the stream is not ending. */
    synchronized long endingNanos(long now) {
        return ending != null && !over ? Math.max(1, now - endingNanos) : 0;
    }

    /** Nanoseconds for which the client has read nothing; 0: no write is in progress, or the feed need not care. */
    synchronized long stalledNanos(long now) {
        return writing > 0 && (!sink.limitsStalls() || room.isShort()) ? Math.max(0, now - movedNanos) : 0;
    }

    /** Nanoseconds for which there has been nothing to send; 0: there is something. */
    synchronized long idleNanos(long now) {
        return waiting == 0 ? Math.max(0, now - movedNanos) : 0;
    }
}
