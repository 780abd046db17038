package io.blockdb.raft.log;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.regex.Pattern;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.raftlog.segmented.LogSegment;
import org.apache.ratis.server.raftlog.segmented.LogSegmentPath;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.util.SizeInBytes;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The files of the Raft logs. Each group has a directory that is named by its id. Its folder {@code current} has the files
 * {@code log_FIRST-LAST}, and the one that is being written, {@code log_inprogress_FIRST}.
 */
public final class LogFiles {
    /** The longest entry of the log. A proposal holds at most one block's worth of batches. Must never be lowered. */
    public static final String ENTRY_MAX = "24MB";

    private static final Logger LOG = LoggerFactory.getLogger(LogFiles.class);
    private static final Pattern FILE_NAME = Pattern.compile("log_(?:inprogress_)?(\\d+)(?:-\\d+)?");

    private LogFiles() {}

    /** Says why Raft does not start with the files in its directory, and what to do. */
    public static IOException unusable(Path directory, Throwable failure) {
        Throwable cause = failure;
        while (cause.getCause() != null) {
            cause = cause.getCause();
        }
        return new IOException(
                "Raft does not start: " + cause.getMessage() + ". If a file in " + directory + " is damaged and the"
                        + " other members have a leader, run 'blockdb-cli -d " + directory.getParent()
                        + " cluster recover --rejoin' and start again. This server then keeps its ledger and joins again",
                failure);
    }

    /** The directories of all groups in a directory. */
    public static List<Path> all(Path groups) throws IOException {
        return LogCopies.list(groups, "????????-????-????-????-????????????");
    }

    public static List<Path> ofShard(Path groups, int shard) throws IOException {
        return all(groups).stream()
                .filter(log -> GroupIds.shardOf(groupOf(log)) == shard)
                .toList();
    }

    public static RaftGroupId groupOf(Path log) {
        return RaftGroupId.valueOf(UUID.fromString(String.valueOf(log.getFileName())));
    }

    /** The files of a group's log, in their order. */
    static List<LogSegmentPath> segments(Path log) throws IOException {
        return LogCopies.list(log.resolve("current"), "log_*").stream()
                .map(LogSegmentPath::matchLogSegment)
                .filter(Objects::nonNull)
                .sorted(Comparator.comparingLong(LogFiles::firstIndex))
                .toList();
    }

    /** The entries of one file. */
    static List<LogEntryProto> read(LogSegmentPath file) throws IOException {
        List<LogEntryProto> entries = new ArrayList<>();
        LogSegment.readSegmentFile(
                file.getPath().toFile(),
                file.getStartEnd(),
                SizeInBytes.valueOf(ENTRY_MAX),
                RaftServerConfigKeys.Log.CorruptionPolicy.EXCEPTION,
                null,
                entries::add);
        return entries;
    }

    /** Cuts off an entry that was not written to its end. */
    public static void cutTornEntry(RaftStorage storage, Path directory) throws IOException {
        for (LogSegmentPath file : LogSegmentPath.getLogSegmentPaths(storage)) {
            if (isOpen(file)) {
                TornEntry.cut(file.getPath(), directory);
            }
        }
    }

    static boolean isOpen(LogSegmentPath file) {
        return file.getPath().getFileName().toString().contains("inprogress");
    }

    /**
     * Deletes the log if it does not lead to a point that the ledger has reached, as after a transfer of blocks. If it ends
     * before, Ratis would refuse every further entry because of the gap. If it has another entry there, that one and all
     * later ones were never committed. The files of votes and members stay.
     */
    public static void deleteUnlessItLeadsTo(RaftStorage storage, AppliedPoint point) throws IOException {
        List<LogSegmentPath> files = LogSegmentPath.getLogSegmentPaths(storage);
        List<LogSegmentPath> before =
                files.stream().filter(file -> firstIndex(file) <= point.index()).toList();
        if (before.isEmpty()
                || read(before.get(before.size() - 1)).stream()
                        .anyMatch(entry -> entry.getIndex() == point.index() && entry.getTerm() == point.term())) {
            return;
        }
        // From the end, so that a crash leaves a log without gaps.
        for (int i = files.size() - 1; i >= 0; i--) {
            Files.delete(files.get(i).getPath());
        }
        LOG.info("the ledger is ahead of the Raft log, which begins again after entry {}", point.index());
    }

    /**
     * Whether a file of a running log may have an entry at or before an index. It reads the names itself, because the
     * listing of Ratis deletes an open file that is still empty.
     */
    public static boolean haveEntryUpTo(Path current, long index) throws IOException {
        return LogCopies.list(current, "log_*").stream()
                .map(file -> FILE_NAME.matcher(file.getFileName().toString()))
                .anyMatch(name -> name.matches() && Long.parseLong(name.group(1)) <= index);
    }

    private static long firstIndex(LogSegmentPath file) {
        String name = file.getPath().getFileName().toString();
        return Long.parseLong(name.substring(name.lastIndexOf('_') + 1).split("-", -1)[0]);
    }
}
