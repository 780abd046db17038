package io.blockdb.raft.ratis;

import static io.blockdb.raft.ratis.Reflection.field;
import static io.blockdb.raft.ratis.Reflection.method;

import java.io.IOException;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.raftlog.segmented.LogSegment;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLog;
import org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogCache;
import org.apache.ratis.util.AutoCloseableLock;
import org.apache.ratis.util.AwaitToRun;
import org.jspecify.annotations.Nullable;

/**
 * Gives access to the open segment of a Raft log, which is the file being appended to. Ratis purges only closed
 * segments, and rolls over only when a segment is full or a new term begins. It has no public method to roll over
 * early, so {@link #close} makes the same internal calls by reflection.
 */
public final class OpenLogFile {
    /** Reflective handles for the private methods and fields of Ratis that this class uses. */
    private static final class RatisInternals {
        private static final Method CACHE = method(SegmentedRaftLog.class, "getRaftLogCache");
        private static final Method SEGMENT = method(SegmentedRaftLogCache.class, "getOpenSegment");
        private static final Method ROLL = method(SegmentedRaftLogCache.class, "rollOpenSegment", boolean.class);
        private static final Method HAS_ENTRIES = method(LogSegment.class, "hasEntries");
        private static final Method START = method(LogSegment.class, "getStartIndex");
        private static final Field WRITER = field(SegmentedRaftLog.class, "fileLogWorker");
        private static final Field EVICTION = field(SegmentedRaftLog.class, "cacheEviction");
        private static final Field STREAM = field(WRITER.getType(), "out");
        private static final Method ROLL_FILE = method(WRITER.getType(), "rollLogSegment", LogSegment.class);
    }

    private OpenLogFile() {}

    /**
     * Ratis patch "eviction ends first": stops the cache eviction thread of a log that is about to be closed. Ratis
     * would join that thread while holding a lock that the thread is waiting for, and deadlock.
     */
    public static void prepareClosing(RaftLog log) {
        try {
            ((AwaitToRun) RatisInternals.EVICTION.get(log)).close();
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }

    /**
     * Returns whether {@code index} is at or after the start of the open segment. Ratis may have to read older entries
     * from disk.
     */
    public static boolean covers(RaftLog log, long index) {
        try {
            @Nullable Object segment = RatisInternals.SEGMENT.invoke(RatisInternals.CACHE.invoke(log));
            return segment != null && (long) RatisInternals.START.invoke(segment) <= index;
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    /**
     * Returns Ratis's output stream for the open segment, which is a different object for each segment. Only the log
     * writer thread may call this method.
     */
    static Object stream(RaftLog log) {
        try {
            return RatisInternals.STREAM.get(RatisInternals.WRITER.get(log));
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }

    /**
     * Ratis patch "close a file early": rolls over to a new segment if the open one has an entry at or before
     * {@code index}, so that the entry can be purged.
     */
    public static void close(RaftLog log, long index) throws IOException {
        SegmentedRaftLog files = (SegmentedRaftLog) log;
        AutoCloseableLock lock = files.writeLock();
        try (lock) {
            Object cache = RatisInternals.CACHE.invoke(files);
            @Nullable Object segment = RatisInternals.SEGMENT.invoke(cache);
            if (segment != null
                    && (boolean) RatisInternals.HAS_ENTRIES.invoke(segment)
                    && (long) RatisInternals.START.invoke(segment) <= index) {
                RatisInternals.ROLL.invoke(cache, true);
                RatisInternals.ROLL_FILE.invoke(RatisInternals.WRITER.get(files), segment);
            }
        } catch (ReflectiveOperationException e) {
            throw new IOException("the Raft log cannot begin another file: " + e, e);
        }
    }
}
