package io.blockdb.raft.log;

import io.blockdb.io.DiskFileSystem;
import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.ratis.util.FileUtils;

/**
 * Every copy of a shard's Raft log that a server makes. Each may hold a value that is erased later, so only this class
 * names them, and an erasure deletes them all.
 *
 * <pre>
 *   raft/moved-…/groups/ID     the logs of a member that has got a new id, or one that is being deleted
 *   raft/former/groups/ID      the logs from before a recovery
 *   torn-…                     a file as it was before its torn end was cut off
 *   log-behind-ledger-…        made by older releases
 * </pre>
 *
 * The last two are in the replica's own directory.
 */
public final class LogCopies {
    private static final String GROUPS = "groups";
    private static final String MOVED = "moved-";
    private static final String FORMER = "former";
    private static final String TORN = "torn-";

    private final Path raft;
    private final Path replica;
    private final int shard;

    /**
     * @param raft the directory of the server
     * @param replica that of its replica of the shard
     */
    public LogCopies(Path raft, Path replica, int shard) {
        this.raft = raft;
        this.replica = replica;
        this.shard = shard;
    }

    /** Moves the logs of all shards out of the way of Ratis. */
    public static void setAside(Path raft, Path groups) throws IOException {
        Files.move(groups, Files.createTempDirectory(raft, MOVED).resolve(GROUPS));
    }

    /** Deletes a log. It is set aside first, because Ratis would not start with the half that a crash leaves. */
    public static void delete(Path raft, Path log) throws IOException {
        synchronized (LogCopies.class) {
            Path folder = Files.createTempDirectory(raft, MOVED);
            Files.move(log, Files.createDirectory(folder.resolve(GROUPS)).resolve(log.getFileName()));
            new DiskFileSystem().syncDirectory(raft.resolve(GROUPS));
            FileUtils.deleteFully(folder);
        }
    }

    /** As {@link #setAside}, to where {@link #former} finds them. */
    public static void setAsideAsFormer(Path raft, Path groups) throws IOException {
        giveUpFormer(raft);
        Files.move(groups, Files.createDirectories(raft.resolve(FORMER)).resolve(GROUPS));
    }

    /** Sets the logs of an earlier recovery aside, so that {@link #former} does not find them. */
    public static void giveUpFormer(Path raft) throws IOException {
        Path former = raft.resolve(FORMER).resolve(GROUPS);
        if (Files.exists(former)) {
            setAside(raft, former);
        }
    }

    /** The log of this shard from before a recovery, if there is one. */
    public List<Path> former() throws IOException {
        return LogFiles.ofShard(raft.resolve(FORMER).resolve(GROUPS), shard);
    }

    /** Keeps the content of a file that is about to be cut. Returns the copy. */
    public static Path keepTorn(Path replica, Path file, byte[] content) throws IOException {
        return Files.write(Files.createTempFile(replica, TORN, "-" + file.getFileName()), content);
    }

    public boolean exist() throws IOException {
        return !ofFiles().isEmpty() || !ofLogs().isEmpty();
    }

    public void deleteAll() throws IOException {
        for (Path copy : ofFiles()) {
            FileUtils.deleteFully(copy);
        }
        deleteLogs();
    }

    /** Deletes the logs that were set aside. They are of no use once the replica has caught up with its new group. */
    public void deleteLogs() throws IOException {
        synchronized (LogCopies.class) { // The replicas of a server share the folders.
            for (Path log : ofLogs()) {
                FileUtils.deleteFully(log);
            }
            for (Path folder : folders()) {
                if (LogFiles.all(folder.resolve(GROUPS)).isEmpty()) {
                    FileUtils.deleteFully(folder);
                }
            }
        }
    }

    private List<Path> ofFiles() throws IOException {
        return list(replica, "{" + TORN + ",log-behind-ledger-}*");
    }

    private List<Path> ofLogs() throws IOException {
        List<Path> logs = new ArrayList<>();
        synchronized (LogCopies.class) {
            for (Path folder : folders()) {
                logs.addAll(LogFiles.ofShard(folder.resolve(GROUPS), shard));
            }
        }
        return logs;
    }

    private List<Path> folders() throws IOException {
        return list(raft, "{" + MOVED + "*," + FORMER + "}");
    }

    /** The entries of a directory that match a pattern; none if it does not exist. */
    public static List<Path> list(Path directory, String glob) throws IOException {
        List<Path> found = new ArrayList<>();
        if (Files.isDirectory(directory)) {
            try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory, glob)) {
                entries.forEach(found::add);
            }
        }
        return found;
    }
}
