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

/** Reads, repairs and syncs the files of a group's log. The parameter {@code log} is the directory of the group. */
public final class LogSegments {
    /** The longest entry of the log. A proposal holds at most one block's worth of batches. Must never be lowered. */
    public static final String ENTRY_MAX = "24MB";

    private static final Logger LOG = LoggerFactory.getLogger(LogSegments.class);
    private static final String CURRENT = "current";

    /** From {@code raft/groups/ID/current} up to the data directory. */
    private static final int DIRECTORIES = 5;

    private LogSegments() {}

    /** The files of a log, in their order. */
    public static List<Path> list(Path log) throws IOException {
        return LogCopies.list(new DiskFileSystem(), log.resolve(CURRENT), "log_").stream()
                .filter(file -> LogSegmentPath.matchLogSegment(file) != null)
                .sorted(Comparator.comparingLong(LogSegments::firstIndex))
                .toList();
    }

    /** The entries of one file. */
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

    /** The entry with the members that a log keeps beside its files. It names nobody if that is missing or damaged. */
    public static LogEntryProto storedMembers(Path log) {
        try {
            return LogEntryProto.parseFrom(Files.readAllBytes(log.resolve(DurableStateMachine.MEMBERS)));
        } catch (IOException e) {
            LOG.debug("{} names no members", log, e);
            return LogEntryProto.getDefaultInstance();
        }
    }

    /**
     * Prepares a log before Ratis opens it.
     *
     * @param copies where the copy of a file that is cut goes
     * @param applied how far the ledger has the log; null if it has nothing
     */
    public static void recover(Path log, Path copies, @Nullable AppliedPoint applied) throws IOException {
        cutTornEntry(log, copies);
        if (applied != null) {
            deleteUnlessItLeadsTo(log, applied);
        }
        syncAll(log);
    }

    /** Cuts off an entry that was not written to its end, and keeps a copy of the file in a directory. */
    public static void cutTornEntry(Path log, Path copies) throws IOException {
        for (Path file : list(log)) {
            if (isOpen(file)) {
                TornEntry.cut(file, copies);
            }
        }
    }

    /**
     * Change "log behind the ledger": deletes the log if it does not lead to a point that the ledger has reached, as
     * after a transfer of blocks. If it ends before, Ratis would refuse every further entry because of the gap. If it
     * has another entry there, that one and all later ones were never committed. The files of votes and members stay.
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
        // From the end, so that a crash leaves a log without gaps.
        for (int i = files.size() - 1; i >= 0; i--) {
            Files.delete(files.get(i));
        }
        LOG.info("the ledger is ahead of the Raft log, which begins again after entry {}", point.index());
    }

    /**
     * Change "sync at the start": Ratis takes all entries that it finds for synced, but a killed process may have left
     * some only in the kernel's cache. The open file is also written again: after a failed sync, the kernel no longer
     * knows that it must.
     */
    private static void syncAll(Path log) throws IOException {
        for (Path file : list(log)) {
            if (isOpen(file)) {
                Files.write(file, Files.readAllBytes(file), StandardOpenOption.WRITE);
            }
            sync(file);
        }
        Path directory = log.toAbsolutePath().resolve(CURRENT);
        for (int i = 0; i < DIRECTORIES && directory != null; i++, directory = directory.getParent()) {
            new DiskFileSystem().syncDirectory(directory);
        }
    }

    /** Syncs the newest closed file, which may just have been truncated, and the names of all files. */
    static void syncClosed(Path log) throws IOException {
        List<Path> closed = list(log).stream().filter(file -> !isOpen(file)).toList();
        if (!closed.isEmpty()) {
            sync(closed.get(closed.size() - 1));
        }
        syncNames(log);
    }

    /** Syncs the names of the files, also of the one with term and vote. */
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
