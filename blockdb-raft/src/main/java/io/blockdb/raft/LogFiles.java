package io.blockdb.raft;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.server.raftlog.segmented.LogSegment;
import org.apache.ratis.server.raftlog.segmented.LogSegmentPath;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.util.SizeInBytes;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The files of the Raft log. */
final class LogFiles {
    private static final Logger LOG = LoggerFactory.getLogger(LogFiles.class);
    private static final SizeInBytes ENTRY_MAX = SizeInBytes.valueOf(RaftSettings.ENTRY_MAX);

    private LogFiles() {}

    /** Says why Raft does not start with the files in its directory, and what to do. */
    static IOException unusable(Path directory, Throwable failure) {
        Throwable cause = failure;
        while (cause.getCause() != null) {
            cause = cause.getCause();
        }
        return new IOException(
                "Raft does not start: " + cause.getMessage() + ". If a file in " + directory + " is damaged and the"
                        + " other members have a leader, move that directory away and start again with --peers or"
                        + " --join. This server then keeps its ledger and joins again",
                failure);
    }

    /** Cuts off an entry that was not written to its end. */
    static void cutTornEntry(RaftStorage storage, Path directory) throws IOException {
        for (LogSegmentPath file : LogSegmentPath.getLogSegmentPaths(storage)) {
            if (isOpen(file)) {
                TornEntry.cut(file.getPath(), directory);
            }
        }
    }

    private static boolean isOpen(LogSegmentPath file) {
        return file.getPath().getFileName().toString().contains("inprogress");
    }

    /**
     * Moves the log aside if it ends before an index that was applied. The ledger then holds all that the log holds, but Ratis would
     * refuse every further entry because of the gap. The files of votes and members stay.
     */
    static void moveAsideIfBehind(RaftStorage storage, long appliedIndex, Path directory) throws IOException {
        List<LogSegmentPath> files = LogSegmentPath.getLogSegmentPaths(storage);
        if (files.isEmpty() || lastIndex(files.get(files.size() - 1)) >= appliedIndex) {
            return;
        }
        Path aside = Files.createTempDirectory(directory, "log-behind-ledger-");
        for (LogSegmentPath file : files) {
            Files.move(file.getPath(), aside.resolve(file.getPath().getFileName()));
        }
        LOG.warn(
                "the Raft log ended before entry {}, which the ledger holds; its {} files were moved to {}",
                appliedIndex,
                files.size(),
                aside);
    }

    /** Whether a file of the log may have an entry at or before an index. */
    static boolean haveEntryUpTo(RaftStorage storage, long index) {
        try {
            List<LogSegmentPath> files = LogSegmentPath.getLogSegmentPaths(storage);
            return !files.isEmpty() && firstIndex(files.get(0)) <= index;
        } catch (IOException e) {
            LOG.warn("the files of the Raft log cannot be listed: {}", e.toString());
            return true;
        }
    }

    private static long firstIndex(LogSegmentPath file) {
        String name = file.getPath().getFileName().toString();
        return Long.parseLong(name.substring(name.lastIndexOf('_') + 1).split("-", -1)[0]);
    }

    /** The last index of a file named {@code log_FIRST-LAST}, or of one that is being written, {@code log_inprogress_FIRST}. */
    private static long lastIndex(LogSegmentPath file) throws IOException {
        String name = file.getPath().getFileName().toString();
        String number = name.substring(Math.max(name.lastIndexOf('_'), name.lastIndexOf('-')) + 1);
        if (!isOpen(file)) {
            return Long.parseLong(number);
        }
        long[] last = {Long.parseLong(number) - 1};
        LogSegment.readSegmentFile(
                file.getPath().toFile(),
                file.getStartEnd(),
                ENTRY_MAX,
                RaftServerConfigKeys.Log.CorruptionPolicy.EXCEPTION,
                null,
                entry -> last[0] = entry.getIndex());
        return last[0];
    }
}
