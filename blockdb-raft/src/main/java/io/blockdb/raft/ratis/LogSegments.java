package io.blockdb.raft.ratis;

import io.blockdb.io.DiskFileSystem;
import io.blockdb.raft.log.AppliedPoint;
import io.blockdb.raft.log.LogCopies;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.raftlog.segmented.LogSegment;
import org.apache.ratis.server.raftlog.segmented.LogSegmentPath;
import org.apache.ratis.util.SizeInBytes;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads, repairs and syncs the segment files of a Raft log. The parameter {@code log} is always the storage directory
 * of one Raft group.
 */
public final class LogSegments {
    /**
     * The maximum size of a Raft log entry. A proposal holds at most one block's worth of batches. Never lower this
     * limit, because existing logs may contain entries of this size.
     */
    public static final String ENTRY_MAX = "24MB";

    private static final Logger LOG = LoggerFactory.getLogger(LogSegments.class);
    private static final String CURRENT = "current";

    /** How many directories are synced, from {@code raft/groups/ID/current} up to the data directory. */
    private static final int SYNCED_DIRECTORY_LEVELS = 5;

    private LogSegments() {}

    /** Returns the segment files of a log, ordered by their first index. */
    public static List<Path> list(Path log) throws IOException {
        return LogCopies.list(new DiskFileSystem(), log.resolve(CURRENT), "log_").stream()
                .filter(file -> LogSegmentPath.matchLogSegment(file) != null)
                .sorted(Comparator.comparingLong(LogSegments::firstIndex))
                .toList();
    }

    /** Reads all entries of one segment file. */
    public static List<LogEntryProto> read(Path file) throws IOException {
        List<LogEntryProto> entries = new ArrayList<>();
        LogSegment.readSegmentFile(
                file.toFile(),
                LogSegmentPath.matchLogSegment(file).getStartEnd(),
                SizeInBytes.valueOf(ENTRY_MAX),
                RaftServerConfigKeys.Log.CorruptionPolicy.EXCEPTION,
                null,
                entries::add);
        return entries;
    }

    /**
     * Returns the configuration entry that Ratis stores beside a log's segments, or an empty entry if that file is
     * missing or corrupt.
     */
    public static LogEntryProto storedMembers(Path log) {
        try {
            return LogEntryProto.parseFrom(Files.readAllBytes(log.resolve(ConfigurationFiles.APPLIED)));
        } catch (IOException e) {
            LOG.debug("{} names no members", log, e);
            return LogEntryProto.getDefaultInstance();
        }
    }

    /**
     * Repairs and syncs a log before Ratis opens it.
     *
     * @param copies the directory that receives a copy of a segment before its torn write is truncated
     * @param applied the last entry that the ledger has applied; null if it has applied none
     */
    public static void recover(Path log, Path copies, @Nullable AppliedPoint applied) throws IOException {
        cutTornEntry(log, copies);
        if (applied != null) {
            deleteUnlessItLeadsTo(log, applied);
        }
        syncAll(log);
    }

    /**
     * Truncates a torn write at the end of the open segment, and keeps a copy of the original file in the directory
     * {@code copies}.
     */
    public static void cutTornEntry(Path log, Path copies) throws IOException {
        for (Path file : list(log)) {
            if (isOpen(file)) {
                TornEntry.cut(file, copies);
            }
        }
    }

    /**
     * Ratis patch "log behind the ledger": deletes the log's segments if they start at or before the ledger's last
     * applied entry, but do not contain that entry. This happens after a block transfer. If the log ends before that
     * entry, Ratis would reject all further entries because of the gap. If the log has a different entry at that index,
     * that entry and all later ones were never committed. The vote and configuration files are kept.
     */
    private static void deleteUnlessItLeadsTo(Path log, AppliedPoint point) throws IOException {
        List<Path> files = list(log);
        List<Path> before =
                files.stream().filter(file -> firstIndex(file) <= point.index()).toList();
        if (before.isEmpty()
                || read(before.get(before.size() - 1)).stream()
                        .anyMatch(entry -> entry.getIndex() == point.index() && entry.getTerm() == point.term())) {
            return;
        }
        // Delete the newest segment first, so that a crash leaves a log without gaps.
        for (int i = files.size() - 1; i >= 0; i--) {
            Files.delete(files.get(i));
        }
        LOG.info("the ledger is ahead of the Raft log, which begins again after entry {}", point.index());
    }

    /**
     * Ratis patch "sync at the start": syncs all segments and their parent directories. Ratis treats every entry that
     * it finds as synced, but a killed process may have left some only in the page cache. The open segment is also
     * rewritten, because after a failed fsync the kernel no longer marks its pages as dirty.
     */
    private static void syncAll(Path log) throws IOException {
        for (Path file : list(log)) {
            if (isOpen(file)) {
                Files.write(file, Files.readAllBytes(file), StandardOpenOption.WRITE);
            }
            sync(file);
        }
        Path directory = log.toAbsolutePath().resolve(CURRENT);
        for (int i = 0; i < SYNCED_DIRECTORY_LEVELS && directory != null; i++, directory = directory.getParent()) {
            new DiskFileSystem().syncDirectory(directory);
        }
    }

    /** Syncs the newest closed segment, which may just have been truncated, and then the log's directory. */
    static void syncClosed(Path log) throws IOException {
        List<Path> closed = list(log).stream().filter(file -> !isOpen(file)).toList();
        if (!closed.isEmpty()) {
            sync(closed.get(closed.size() - 1));
        }
        syncNames(log);
    }

    /** Syncs the log's directory, which makes the names of the segments and the vote file durable. */
    static void syncNames(Path log) throws IOException {
        new DiskFileSystem().syncDirectory(log.resolve(CURRENT));
    }

    private static void sync(Path file) throws IOException {
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            channel.force(true);
        }
    }

    private static boolean isOpen(Path file) {
        return String.valueOf(file.getFileName()).contains("inprogress");
    }

    private static long firstIndex(Path file) {
        String name = String.valueOf(file.getFileName());
        return Long.parseLong(name.substring(name.lastIndexOf('_') + 1).split("-", -1)[0]);
    }
}
