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
 * One subscriber of the change stream: its position in the ledger, and its buffer of events to send.
 *
 * <p>A watcher has only one <i>feeder</i> at a time: a catch-up worker while it lags, and the dispatcher once it is
 * <i>live</i>, that is, has caught up. The two hand the watcher over through their queues. The buffer is bounded, and
 * holds whole events. If an event does not fit, the watcher returns to catch-up reading once the buffer has drained. A
 * slow watcher therefore uses only the memory of its buffer, and blocks nobody.
 *
 * <p>Threading: only the current feeder may call {@link #offer} and use the feeder's fields. Any thread may call the
 * other methods.
 */
final class Watcher implements EventSink.WriteCallback {
    /**
     * The maximum size of one write to the sink. Small events are coalesced up to this size, and large ones are split.
     */
    private static final int WRITE_BYTES = 32 << 10;

    /** Receives notifications when a watcher's buffer has drained, and when its stream has closed. */
    interface Owner {
        /** Reports that the watcher's buffer has drained, if {@link #notifyWhenSent} requested this notification. */
        void sent(Watcher watcher);

        /** Reports that the watcher has disconnected, or has been sent its last event. May be called more than once. */
        void onClosed(Watcher watcher);
    }

    private final WatchParameters request;
    private final EventSink sink;
    private final FeedMemoryBudget memoryBudget;
    private final int bytesMax;
    private final Owner owner;

    // ---- Fields that only the thread currently feeding this watcher may use.

    /** The sequence of the first entry that has not been processed for this watcher. */
    private long next;
    /** The short hash of the block that contains entry {@code next - 1}; see {@link EventId#block}. */
    private long block;
    /**
     * The {@link LedgerFeed} against which the position was last validated. A reopened database has a new one, and
     * needs a new {@link ResumeCheck}.
     */
    private @Nullable LedgerFeed validatedFeed;

    private volatile boolean live;
    private volatile boolean denied;
    private boolean dirty;
    private int failures;

    // ---- The send buffer.

    @GuardedBy("this")
    private final ArrayDeque<SharedEvent> queue = new ArrayDeque<>();

    /** The unsent remainder of the first queued event; null unless that event is partly written. */
    @GuardedBy("this")
    private ChunkedBytes.@Nullable Stream firstRemainder;

    /** The total number of bytes that are queued or being written. */
    @GuardedBy("this")
    private int bufferedBytes;

    @GuardedBy("this")
    private int writingBytes;

    /**
     * The dequeued event whose last part is being written, to be released when the write completes. Null if there is
     * none, or if the write is a coalesced copy.
     */
    @GuardedBy("this")
    private @Nullable SharedEvent eventInFlight;

    /** The number of bytes reserved for the coalesced copy that is being written; 0 if there is none. */
    @GuardedBy("this")
    private int coalescedBytes;

    /**
     * The thread that is currently in {@link #send}. It is recorded so that a write that completes synchronously does
     * not call that method recursively.
     */
    @GuardedBy("this")
    private @Nullable Thread sender;

    /** The {@link System#nanoTime} at which the current write started, or the last one completed. */
    @GuardedBy("this")
    private long lastProgressNanos = System.nanoTime();

    @GuardedBy("this")
    private boolean notifyOnDrain;

    /** The reason for which the server is ending the stream; null until it does so. */
    @GuardedBy("this")
    private @Nullable StoreException ending;

    @GuardedBy("this")
    private long endingNanos;

    @GuardedBy("this")
    private boolean closed;

    Watcher(WatchParameters request, EventSink sink, FeedMemoryBudget memoryBudget, int bytesMax, Owner owner) {
        this.request = request;
        this.sink = sink;
        this.memoryBudget = memoryBudget;
        this.bytesMax = bytesMax;
        this.owner = owner;
    }

    WatchFilter selection() {
        return request.selection();
    }

    EventFormat form() {
        return request.form();
    }

    // ---- Methods for the thread that currently feeds this watcher.

    long next() {
        return next;
    }

    long block() {
        return block;
    }

    /** Sets the watcher's position: all entries before {@code sequence} have been processed. */
    void advanceTo(long sequence, long shortHash) {
        next = sequence;
        block = shortHash;
    }

    /** Returns whether the watcher's position has been validated against this instance of the ledger's feed. */
    boolean knows(LedgerFeed feed) {
        return validatedFeed == feed;
    }

    void setKnown(LedgerFeed feed) {
        validatedFeed = feed;
    }

    boolean isLive() {
        return live;
    }

    void setLive(boolean upToDate) {
        live = upToDate;
    }

    /** Marks the watcher as needing a flush. Returns false if it was already marked. */
    boolean mark() {
        boolean first = !dirty;
        dirty = true;
        return first;
    }

    void unmark() {
        dirty = false;
    }

    /** Counts a failed attempt to read entries for this watcher, and returns the number of consecutive failures. */
    int countFailure() {
        return ++failures;
    }

    void countSuccess() {
        failures = 0;
    }

    FeedPermissions rights() {
        return request.rights();
    }

    /**
     * Returns how much the watcher may see of a matching entry in a table. Call this only when delivering an entry,
     * because it has a side effect: a watcher that asked for the table by name, but may see nothing, becomes
     * {@linkplain #isDenied denied}.
     */
    FeedPermissions.EntryVisibility admit(TableName table) {
        FeedPermissions.EntryVisibility visibility = rights().of(table);
        if (visibility == FeedPermissions.EntryVisibility.NOTHING
                && !selection().named().isEmpty()) {
            denied = true;
        }
        return visibility;
    }

    /**
     * Returns whether an entry was withheld from the watcher, in a table that it asked for by name. The watcher then
     * receives no further events or heartbeats, because resuming from their ids would silently skip that entry.
     */
    boolean isDenied() {
        return denied;
    }

    boolean maySee(TableName table) {
        return rights().of(table) != FeedPermissions.EntryVisibility.NOTHING;
    }

    /**
     * Buffers a heartbeat with the watcher's position, to signal that the watcher has caught up. Does nothing unless
     * the watcher's filter is a list of tables.
     */
    void caughtUp(String id) {
        if (!selection().listed().isEmpty()) {
            heartbeat(id);
        }
    }

    /**
     * Adds an event to the buffer without sending it. Returns false if the buffer is full, or the memory budget is
     * exhausted.
     */
    boolean offer(SharedEvent event) {
        return offer(null, event);
    }

    /** Adds the stream's opening message to the buffer. */
    void open(String id) {
        offer(new SharedEvent(form().opening(id)));
    }

    /**
     * Adds a heartbeat to the buffer.
     *
     * @param id the event id of the watcher's current position; null if unknown
     */
    void heartbeat(@Nullable String id) {
        offer(new SharedEvent(form().heartbeat(id)));
    }

    /**
     * Adds a shared event to the buffer, after an optional short prefix that is specific to this watcher. Returns false
     * if the buffer is full, or the memory budget is exhausted. If the stream is ending or denied, discards the event
     * and returns true.
     */
    synchronized boolean offer(@Nullable SharedEvent beginning, SharedEvent event) {
        int length = event.length() + (beginning == null ? 0 : beginning.length());
        if (isEnding() || denied) {
            return true;
        }
        if (bufferedBytes > 0 && bufferedBytes + length > bytesMax) {
            return false;
        }
        if (!event.hold(memoryBudget)) {
            return false;
        }
        if (beginning != null) {
            beginning.holdAnyway(memoryBudget);
            queue.add(beginning);
        }
        queue.add(event);
        bufferedBytes += length;
        return true;
    }

    /**
     * Requests a call of {@link Owner#sent} once the buffer has drained.
     *
     * @return false if the buffer is already empty, in which case no call follows
     */
    synchronized boolean notifyWhenSent() {
        if (bufferedBytes == 0 && !closed) {
            return false;
        }
        notifyOnDrain = true;
        return true;
    }

    // ---- Sending.

    /**
     * Sends as many buffered events as the connection accepts now, without blocking. The remaining events are sent as
     * writes complete.
     */
    void send() {
        StoreException cause;
        for (; ; ) {
            ByteBuffer part;
            synchronized (this) {
                if (queue.isEmpty() && writingBytes == 0 && !closed && ending != null) {
                    cause = ending;
                    closed = true;
                    clearSender();
                    break;
                }
                if (writingBytes > 0 || closed || queue.isEmpty()) {
                    clearSender();
                    return;
                }
                part = nextWrite();
                writingBytes = part.remaining();
                lastProgressNanos = System.nanoTime();
                sender = Thread.currentThread();
            }
            sink.write(part, this);
        }
        sink.end(cause);
        owner.onClosed(this);
    }

    @GuardedBy("this")
    private void clearSender() {
        if (sender == Thread.currentThread()) {
            sender = null;
        }
    }

    /**
     * Removes and returns the bytes for the next write: part of a large event, one whole event, or a coalesced copy of
     * several small ones.
     */
    @GuardedBy("this")
    private ByteBuffer nextWrite() {
        ChunkedBytes.Stream first = firstRemainder == null ? queue.element().stream() : firstRemainder;
        int together = firstRemainder == null ? coalescibleLength() : 0;
        if (together > first.available() && memoryBudget.tryAcquire(together)) {
            coalescedBytes = together;
            return coalesce(together);
        }
        ByteBuffer part = first.next(WRITE_BYTES).slice();
        firstRemainder = first.available() > 0 ? first : null;
        if (firstRemainder == null) {
            eventInFlight = queue.remove();
        }
        return part;
    }

    /** Returns the total length in bytes of the leading queued events that fit into one write. */
    @GuardedBy("this")
    private int coalescibleLength() {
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
    private ByteBuffer coalesce(int length) {
        ByteBuffer copy = ByteBuffer.allocate(length);
        while (copy.hasRemaining()) {
            SharedEvent event = queue.remove();
            for (ChunkedBytes.Stream bytes = event.stream(); bytes.available() > 0; ) {
                copy.put(bytes.next(WRITE_BYTES));
            }
            event.release(memoryBudget);
        }
        return copy.flip();
    }

    /**
     * Releases the memory of a completed write, and continues sending. After a failed write, closes the connection
     * instead.
     */
    @Override
    public void onWriteComplete(@Nullable Throwable failure) {
        boolean drained;
        boolean again;
        synchronized (this) {
            bufferedBytes -= writingBytes;
            writingBytes = 0;
            memoryBudget.release(coalescedBytes);
            coalescedBytes = 0;
            SharedEvent written = eventInFlight;
            eventInFlight = null;
            if (written != null) {
                written.release(memoryBudget);
            }
            lastProgressNanos = System.nanoTime();
            if (failure != null) {
                discardBuffer();
            }
            drained = notifyOnDrain && bufferedBytes == 0;
            notifyOnDrain &= !drained;
            again = sender != Thread.currentThread();
        }
        if (failure != null) {
            sink.abort();
            owner.onClosed(this);
            return;
        }
        if (drained) {
            owner.sent(this);
        }
        if (again) {
            send();
        }
    }

    @GuardedBy("this")
    private void discardBuffer() {
        closed = true;
        queue.forEach(event -> event.release(memoryBudget));
        bufferedBytes = writingBytes;
        queue.clear();
        firstRemainder = null;
    }

    /**
     * Ends the stream gracefully: sends the buffered events, and then a final message with the cause.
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
            last.holdAnyway(memoryBudget);
            bufferedBytes += last.length();
            queue.add(last);
        }
        send();
        return true;
    }

    /** Discards the buffered events, and closes the connection immediately. */
    void abort() {
        synchronized (this) {
            if (closed && bufferedBytes == 0) {
                return;
            }
            discardBuffer();
        }
        sink.abort();
        owner.onClosed(this);
    }

    synchronized boolean isEnding() {
        return ending != null || closed;
    }

    /** Returns the nanoseconds since {@link #end} was called; 0 if it has not been, or if the stream has closed. */
    synchronized long endingNanos(long now) {
        return ending != null && !closed ? Math.max(1, now - endingNanos) : 0;
    }

    /**
     * Returns the nanoseconds for which the current write has been waiting for the client. Returns 0 if no write is in
     * progress, or if the sink has its own stall timeout and memory is not running low.
     */
    synchronized long stalledNanos(long now) {
        return writingBytes > 0 && (!sink.limitsStalls() || memoryBudget.isShort())
                ? Math.max(0, now - lastProgressNanos)
                : 0;
    }

    /** Returns the nanoseconds since the last write completed; 0 if there are still bytes to send. */
    synchronized long idleNanos(long now) {
        return bufferedBytes == 0 ? Math.max(0, now - lastProgressNanos) : 0;
    }
}
