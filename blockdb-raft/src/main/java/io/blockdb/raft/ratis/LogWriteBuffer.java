package io.blockdb.raft.ratis;

import java.nio.ByteBuffer;
import java.util.LinkedList;
import java.util.Queue;
import java.util.concurrent.locks.Lock;
import java.util.function.ToLongFunction;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.thirdparty.io.netty.util.internal.PlatformDependent;
import org.apache.ratis.util.SizeInBytes;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Ratis patch "growing write buffer": gives each Raft log a small write buffer, and a larger one only while it writes a
 * larger entry. Ratis would give each log a direct buffer for the maximum entry size, which is 25 MB per shard.
 *
 * <p>Only the log writer thread uses the buffer, so only that thread can replace it. Ratis has no callback before a
 * write. This class therefore replaces the list behind that thread's task queue, and resizes the buffer when a task is
 * dequeued.
 *
 * <p>Threading: any thread may call {@link #install}. Resizing is confined to the log writer thread.
 */
public final class LogWriteBuffer {
    private static final Logger LOG = LoggerFactory.getLogger(LogWriteBuffer.class);

    /** The entry size that fits into the initial write buffer of any log. */
    static final int ALWAYS_FITS_BYTES = 256 << 10;

    private static final String WRITER_CLASS = "org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogWorker";

    /** An upper bound on the bytes that the length prefix and the checksum add to an entry in a segment file. */
    private static final int FRAMING_BYTES = 16;

    /** Ratis's {@code SegmentedRaftLogWorker}, whose class is not public. */
    private final Object writer;

    private final ByteBuffer small;
    private ByteBuffer current;

    private LogWriteBuffer(Object writer) {
        this.writer = writer;
        this.small = (ByteBuffer) Reflection.get(writer, "writeBuffer");
        this.current = small;
    }

    /**
     * Returns empty Ratis properties that permit a write buffer smaller than the maximum entry size. The log writer
     * reads that maximum only to validate its buffer size, so the properties return 0 to that one caller.
     */
    public static RaftProperties newProperties() {
        return new RaftProperties() {
            @Override
            public SizeInBytes getSizeInBytes(String name, SizeInBytes defaultValue) {
                boolean comparedWithBuffer = name.equals(RaftServerConfigKeys.Log.Appender.BUFFER_BYTE_LIMIT_KEY)
                        && StackWalker.getInstance()
                                .walk(frames -> frames.anyMatch(
                                        frame -> frame.getClassName().equals(WRITER_CLASS)));
                return comparedWithBuffer ? SizeInBytes.ZERO : super.getSizeInBytes(name, defaultValue);
            }
        };
    }

    /** Enables buffer growth for a log. Call it once per log, before the first large entry is appended. */
    @SuppressWarnings("unchecked") // The tasks' class is private to Ratis.
    static void install(RaftLog log) {
        Object writer = Reflection.get(log, "fileLogWorker");
        Object queue = Reflection.get(writer, "queue");
        Lock lock = (Lock) Reflection.get(queue, "lock");
        lock.lock();
        try {
            ToLongFunction<Object> entryBytes = (ToLongFunction<Object>) Reflection.get(queue, "getNumBytes");
            Queue<Object> tasks = new LogWriteBuffer(writer).new Tasks(entryBytes);
            tasks.addAll((Queue<Object>) Reflection.get(queue, "q"));
            Reflection.set(queue, "q", tasks);
        } finally {
            lock.unlock();
        }
    }

    @SuppressWarnings({"serial", "JdkObsolete"}) // Ratis uses a LinkedList, and never serialises it.
    private final class Tasks extends LinkedList<Object> {
        private final ToLongFunction<Object> entryBytes;

        Tasks(ToLongFunction<Object> entryBytes) {
            this.entryBytes = entryBytes;
        }

        @Override
        public @Nullable Object poll() {
            Object task = super.poll();
            // An idle writer polls once a second, which releases a large buffer.
            fit(task == null ? 0 : (int) entryBytes.applyAsLong(task) + FRAMING_BYTES);
            return task;
        }
    }

    /**
     * Grows the write buffer to hold {@code bytes}, or returns to the small buffer if that suffices. Runs under the
     * task queue's lock, so it does no I/O: unwritten bytes are copied to the new buffer.
     */
    private void fit(int bytes) {
        if (bytes > current.capacity()) {
            try {
                switchTo(ByteBuffer.allocateDirect(bytes));
            } catch (OutOfMemoryError e) {
                // Rethrowing would kill the writer thread silently. Instead Ratis fails the write, and the member
                // reports that.
                LOG.error(
                        "no direct memory is left for a Raft log entry of {} bytes. Raise -XX:MaxDirectMemorySize: {}",
                        bytes,
                        e.getMessage());
            }
        } else if (current.capacity() > small.capacity() && bytes <= small.capacity() && current.position() == 0) {
            switchTo(small);
        }
    }

    private void switchTo(ByteBuffer next) {
        ByteBuffer previous = current;
        next.put(previous.flip());
        previous.clear();
        current = next;
        Reflection.set(writer, "writeBuffer", next);
        @Nullable Object stream = Reflection.get(writer, "out");
        if (stream != null) {
            Reflection.set(Reflection.get(stream, "out"), "writeBuffer", next);
        }
        if (previous.capacity() > small.capacity()) {
            PlatformDependent.freeDirectBuffer(previous);
        }
    }
}
