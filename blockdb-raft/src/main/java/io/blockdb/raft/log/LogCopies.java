package io.blockdb.raft.log;

import io.blockdb.io.FileSystem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages all copies of a shard's Raft log that a server makes. Any copy may contain a value that is erased later. Only
 * this class therefore chooses their paths, and an erasure deletes them all.
 *
 * <pre>
 *   raft/moved-…/groups/ID     the logs from before the member got a new id, or a log being deleted
 *   raft/former/groups/ID      the logs from before a cluster recovery
 *   torn-…                     a log file as it was before its torn write was truncated
 *   log-behind-ledger-…        made by older releases
 * </pre>
 *
 * <p>The last two are in the replica's own directory.
 *
 * <p>A copy that contains a symbolic link remains until the operator deletes it ({@link FileTrees}). It does not keep
 * a replica from joining a group. Only {@link #deleteAll} fails, so that erasures and shard moves report it.
 */
public final class LogCopies {
    private static final Logger LOG = LoggerFactory.getLogger(LogCopies.class);
    private static final String GROUPS = "groups";
    private static final String MOVED = "moved-";
    private static final String FORMER = "former";
    private static final String TORN = "torn-";

    private final FileSystem disk;
    private final Path raft;
    private final Path replica;
    private final int shard;

    /**
     * Creates the manager for one shard.
     *
     * @param raft the server's Raft directory
     * @param replica the directory with the Raft state of the server's replica of that shard
     */
    public LogCopies(FileSystem disk, Path raft, Path replica, int shard) {
        this.disk = disk;
        this.raft = raft;
        this.replica = replica;
        this.shard = shard;
    }

    /** Moves the logs of all shards into a new {@code moved-} directory, where Ratis does not find them. */
    public void setAside(Path groups) throws IOException {
        move(groups, freeFolder().resolve(GROUPS));
    }

    /**
     * Deletes one group's log. The log is moved away first, because Ratis would not start with a half-deleted log after
     * a crash.
     */
    public void delete(Path log) throws IOException {
        synchronized (LogCopies.class) {
            Path folder = freeFolder();
            move(log, folder.resolve(GROUPS).resolve(log.getFileName()));
            deleteUnlessLinked(folder);
        }
    }

    /** Moves the logs of all shards into the {@code former} directory, where {@link #former} finds them. */
    public void setAsideAsFormer(Path groups) throws IOException {
        giveUpFormer();
        move(groups, raft.resolve(FORMER).resolve(GROUPS));
    }

    /** Moves away any logs of an earlier cluster recovery, so that {@link #former} no longer finds them. */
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

    private void deleteUnlessLinked(Path path) throws IOException {
        try {
            FileTrees.delete(disk, path);
        } catch (FileTrees.LinkedFilesException e) {
            LOG.warn("a copy of the Raft log remains: {}", e.getMessage());
        }
    }

    /** Returns the directory of this shard's log from before a cluster recovery, or an empty list if there is none. */
    public List<Path> former() throws IOException {
        return LogFiles.ofShard(disk, raft.resolve(FORMER).resolve(GROUPS), shard);
    }

    /** Returns the directories of all shards' logs from before a cluster recovery. */
    public List<Path> allFormer() throws IOException {
        return LogFiles.all(disk, raft.resolve(FORMER).resolve(GROUPS));
    }

    /** Saves a copy of a log file whose torn write is about to be truncated, and returns the copy's path. */
    public static Path keepTorn(Path replica, Path file, byte[] content) throws IOException {
        return Files.write(Files.createTempFile(replica, TORN, "-" + file.getFileName()), content);
    }

    public boolean exist() throws IOException {
        return !ofFiles().isEmpty() || !ofLogs().isEmpty();
    }

    /** Deletes all copies of this shard's log, and fails if one remains. */
    public void deleteAll() throws IOException {
        for (Path copy : ofFiles()) {
            FileTrees.delete(disk, copy);
        }
        synchronized (LogCopies.class) {
            for (Path log : ofLogs()) {
                FileTrees.delete(disk, log);
            }
            deleteEmptyFolders();
        }
    }

    /**
     * Deletes this shard's logs that were moved away. They are useless once the replica has caught up with its new Raft
     * group.
     */
    public void deleteLogs() throws IOException {
        synchronized (LogCopies.class) { // All replicas of a server share these directories.
            for (Path log : ofLogs()) {
                deleteUnlessLinked(log);
            }
            deleteEmptyFolders();
        }
    }

    private void deleteEmptyFolders() throws IOException {
        for (Path folder : folders()) {
            Path groups = folder.resolve(GROUPS);
            if (!isBrokenLink(groups) && LogFiles.all(disk, groups).isEmpty()) {
                if (disk.linkTarget(groups) != null) {
                    disk.delete(groups); // Its target has no log left, so this link hides nothing.
                }
                deleteUnlessLinked(folder);
            }
        }
    }

    /** The target of a broken link may be on a volume that is not mounted, and have the logs of any shard. */
    private boolean isBrokenLink(Path groups) throws IOException {
        return disk.linkTarget(groups) != null && !disk.exists(groups);
    }

    private List<Path> ofFiles() throws IOException {
        return list(disk, replica, TORN, "log-behind-ledger-");
    }

    private List<Path> ofLogs() throws IOException {
        List<Path> logs = new ArrayList<>();
        synchronized (LogCopies.class) {
            for (Path folder : folders()) {
                Path groups = folder.resolve(GROUPS);
                logs.addAll(isBrokenLink(groups) ? List.of(groups) : LogFiles.ofShard(disk, groups, shard));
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

    /**
     * Lists the entries of a directory whose names start with one of the prefixes. Returns an empty list if the
     * directory does not exist.
     */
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
