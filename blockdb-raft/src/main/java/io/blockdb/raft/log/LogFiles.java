package io.blockdb.raft.log;

import io.blockdb.io.DiskFileSystem;
import io.blockdb.io.FileSystem;
import io.blockdb.io.Volumes;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.regex.Pattern;
import org.apache.ratis.protocol.RaftGroupId;

/**
 * Locates the files of Ratis's logs. Each Raft group has a directory named after its id. Its subdirectory
 * {@code current} contains the closed segments, {@code log_FIRST-LAST}, and the open one, {@code log_inprogress_FIRST}.
 */
public final class LogFiles {
    private static final Pattern FILE_NAME = Pattern.compile("log_(?:inprogress_)?(\\d+)(?:-\\d+)?");
    private static final Pattern GROUP_NAME = Pattern.compile(".{8}-.{4}-.{4}-.{4}-.{12}");

    private LogFiles() {}

    /**
     * Creates the exception for a failed start of Raft, with the root cause and advice on recovering from a full
     * disk or a corrupt file.
     */
    public static IOException unusable(Path directory, Throwable failure) {
        Throwable cause = failure;
        while (cause.getCause() != null) {
            cause = cause.getCause();
        }
        String advice = Volumes.isOutOfSpace(cause)
                ? "Free some space on the disk of " + directory
                        + ", and start again. Delete nothing in the data directory"
                : "If a file in " + directory + " is damaged and the other members have a leader, run 'blockdb-cli -d "
                        + directory.getParent() + " cluster recover --rejoin' and start again. This server then keeps"
                        + " its ledger and joins again";
        return new IOException("Raft does not start: " + cause.getMessage() + ". " + advice, failure);
    }

    /** Returns the log directories of all Raft groups under {@code groups}. */
    public static List<Path> all(FileSystem disk, Path groups) throws IOException {
        return LogCopies.list(disk, groups, "").stream()
                .filter(log ->
                        GROUP_NAME.matcher(String.valueOf(log.getFileName())).matches())
                .toList();
    }

    public static List<Path> ofShard(FileSystem disk, Path groups, int shard) throws IOException {
        return all(disk, groups).stream()
                .filter(log -> GroupIds.shardOf(groupOf(log)) == shard)
                .toList();
    }

    public static RaftGroupId groupOf(Path log) {
        return RaftGroupId.valueOf(UUID.fromString(String.valueOf(log.getFileName())));
    }

    /**
     * Returns whether a segment file of a running log may contain an entry at or before an index. It parses the file
     * names itself, because Ratis's listing deletes an open segment that is still empty.
     */
    public static boolean haveEntryUpTo(Path current, long index) throws IOException {
        return LogCopies.list(new DiskFileSystem(), current, "log_").stream()
                .map(file -> FILE_NAME.matcher(file.getFileName().toString()))
                .anyMatch(name -> name.matches() && Long.parseLong(name.group(1)) <= index);
    }
}
