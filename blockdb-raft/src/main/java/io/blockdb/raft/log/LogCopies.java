package io.blockdb.raft.log;

import io.blockdb.io.FileSystem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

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

    private final FileSystem disk;
    private final Path raft;
    private final Path replica;
    private final int shard;

    /**
     * @param raft the directory of the server
     * @param replica that of its replica of the shard
     */
    public LogCopies(FileSystem disk, Path raft, Path replica, int shard) {
        this.disk = disk;
        this.raft = raft;
        this.replica = replica;
        this.shard = shard;
    }

    /** Moves the logs of all shards out of the way of Ratis. */
    public void setAside(Path groups) throws IOException {
        move(groups, freeFolder().resolve(GROUPS));
    }

    /** Deletes a log. It is set aside first, because Ratis would not start with the half that a crash leaves. */
    public void delete(Path log) throws IOException {
        synchronized (LogCopies.class) {
            Path folder = freeFolder();
            move(log, folder.resolve(GROUPS).resolve(log.getFileName()));
            deleteTree(folder);
        }
    }

    /** As {@link #setAside}, to where {@link #former} finds them. */
    public void setAsideAsFormer(Path groups) throws IOException {
        giveUpFormer();
        move(groups, raft.resolve(FORMER).resolve(GROUPS));
    }

    /** Sets the logs of an earlier recovery aside, so that {@link #former} does not find them. */
    public void giveUpFormer() throws IOException {
        Path former = raft.resolve(FORMER).resolve(GROUPS);
        if (disk.exists(former)) {
            setAside(former);
        }
    }

    private Path freeFolder() throws IOException {
        int number = 1;
        while (disk.exists(raft.resolve(MOVED + number))) {
            number++;
        }
        return raft.resolve(MOVED + number);
    }

    private void move(Path from, Path to) throws IOException {
        disk.createDirectories(DurableFile.parent(to));
        disk.move(from, to);
        disk.syncDirectory(DurableFile.parent(to));
        disk.syncDirectory(DurableFile.parent(from));
    }

    /** Follows no symbolic link. */
    private void deleteTree(Path path) throws IOException {
        for (Path child : disk.linkTarget(path) == null ? list(disk, path, "") : List.<Path>of()) {
            deleteTree(child);
        }
        disk.delete(path);
    }

    /** The log of this shard from before a recovery, if there is one. */
    public List<Path> former() throws IOException {
        return LogFiles.ofShard(disk, raft.resolve(FORMER).resolve(GROUPS), shard);
    }

    /** The same, of all shards. */
    public List<Path> allFormer() throws IOException {
        return LogFiles.all(disk, raft.resolve(FORMER).resolve(GROUPS));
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
            deleteTree(copy);
        }
        deleteLogs();
    }

    /** Deletes the logs that were set aside. They are of no use once the replica has caught up with its new group. */
    public void deleteLogs() throws IOException {
        synchronized (LogCopies.class) { // The replicas of a server share the folders.
            for (Path log : ofLogs()) {
                deleteTree(log);
            }
            for (Path folder : folders()) {
                if (LogFiles.all(disk, folder.resolve(GROUPS)).isEmpty()) {
                    deleteTree(folder);
                }
            }
        }
    }

    private List<Path> ofFiles() throws IOException {
        return list(disk, replica, TORN, "log-behind-ledger-");
    }

    private List<Path> ofLogs() throws IOException {
        List<Path> logs = new ArrayList<>();
        synchronized (LogCopies.class) {
            for (Path folder : folders()) {
                logs.addAll(LogFiles.ofShard(disk, folder.resolve(GROUPS), shard));
            }
        }
        return logs;
    }

    private List<Path> folders() throws IOException {
        List<Path> folders = list(disk, raft, MOVED);
        if (disk.exists(raft.resolve(FORMER))) {
            folders.add(raft.resolve(FORMER));
        }
        return folders;
    }

    /** The entries of a directory whose names have one of some prefixes; none if it does not exist. */
    public static List<Path> list(FileSystem disk, Path directory, String... prefixes) throws IOException {
        List<Path> found = new ArrayList<>();
        for (String name : disk.isDirectory(directory) ? disk.list(directory) : List.<String>of()) {
            if (Stream.of(prefixes).anyMatch(name::startsWith)) {
                found.add(directory.resolve(name));
            }
        }
        return found;
    }
}
