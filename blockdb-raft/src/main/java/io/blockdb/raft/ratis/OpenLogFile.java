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
 * The file of the Raft log that is being written. Ratis deletes only closed files, and closes one only when it is full
 * or another term begins. It has no public call for that, so {@link #close} makes the calls with which Ratis closes a
 * full file.
 */
public final class OpenLogFile {
    /** The private members of Ratis that are needed. */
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
     * Change "eviction ends first": ends the thread that evicts entries from the cache of a log that is about to be
     * closed. Ratis would wait for that thread while it holds the lock that the thread waits for.
     */
    public static void prepareClosing(RaftLog log) {
        try {
            ((AwaitToRun) RatisInternals.EVICTION.get(log)).close();
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }

    /**
     * Whether an entry is in this file or comes later. Ratis reads older entries from the disk unless it has cached
     * them.
     */
    public static boolean covers(RaftLog log, long index) {
        try {
            @Nullable Object segment = RatisInternals.SEGMENT.invoke(RatisInternals.CACHE.invoke(log));
            return segment != null && (long) RatisInternals.START.invoke(segment) <= index;
        } catch (ReflectiveOperationException e) {
            throw new IllegalStateException(e);
        }
    }

    /** What Ratis writes the file with: another object for each file. Only the thread that writes may ask. */
    static Object stream(RaftLog log) {
        try {
            return RatisInternals.STREAM.get(RatisInternals.WRITER.get(log));
        } catch (IllegalAccessException e) {
            throw new IllegalStateException(e);
        }
    }

    /**
     * Change "close a file early": closes the file and begins the next one, if it has an entry at or before an index.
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
