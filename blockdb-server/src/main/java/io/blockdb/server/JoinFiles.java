package io.blockdb.server;

import io.blockdb.db.MemberFiles;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.io.DirectoryLock;
import io.blockdb.io.Environment;
import io.blockdb.io.FileSystem;
import io.blockdb.io.Volumes;
import io.blockdb.io.WritableFile;
import io.blockdb.server.config.ServerConfig;
import io.blockdb.settings.Peer;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * The crash-safe changes that {@link ClusterJoin} makes to a data directory. The server's own database moves to
 * {@code raft/before-join}, and is never deleted. A marker file in {@code raft} holds the address of a cluster member.
 * The marker's name is the state of the join, so that the next start can recover after a crash:
 *
 * <pre>
 *   MOVING    the server's own database is being moved, in either direction; the next start moves it back
 *   JOINING   the member has started; the next start continues if it has copied a block, and undoes the join if not
 *   UNDOING   the member's files are being deleted; the next start finishes deleting them
 *   JOINED    the server is a member
 * </pre>
 *
 * <p>Threading: not thread-safe.
 */
final class JoinFiles {
    private static final List<String> DATABASE =
            List.of("ledger", "keys", "index", "tree", "quarantine", "BACKUPS", "BACKUPS_ALL");

    private final FileSystem files = Environment.system().fileSystem();
    private final Path root;
    private final Path raft;
    private final Path aside;
    private final Path moving;
    private final Path joining;
    private final Path undoing;
    private final Path joined;

    JoinFiles(Path root) {
        this.root = root;
        this.raft = DataDirectory.raftIn(root);
        this.aside = raft.resolve("before-join");
        this.moving = raft.resolve("MOVING");
        this.joining = raft.resolve("JOINING");
        this.undoing = raft.resolve("UNDOING");
        this.joined = raft.resolve("JOINED");
    }

    /**
     * Returns the settings, completed with the cluster that this data directory belongs to, unless they already name a
     * cluster. A detached copy joins no cluster. Neither does a directory whose shards were restored to an earlier
     * point in time, because other members would write to those shards.
     */
    ServerConfig applyTo(ServerConfig config) throws IOException {
        if (MemberFiles.isHalfMoved(root)) {
            throw new IOException("'cluster choose --other' was interrupted in " + root + "; run it again");
        }
        if (MemberFiles.isDetached(root)
                || !MemberFiles.refusalOfPastShards(root).isEmpty()) {
            return MemberDirectory.applyTo(config.detached());
        }
        Path file = Files.exists(joining) ? joining : joined;
        if (config.clustered() || !Files.exists(file)) {
            return MemberDirectory.applyTo(config);
        }
        String address = new String(Files.readAllBytes(file), StandardCharsets.UTF_8).strip();
        if (!Peer.isAddress(address)) {
            throw new IOException(file + ": expected host:port of a member, found '" + address
                    + "'. Correct the file, or start the server with --join");
        }
        return config.joining(address);
    }

    /** Returns whether the joining member has received any block of the cluster's ledger. */
    boolean hasCopied() throws IOException {
        Path ledger = root.resolve("ledger");
        return Files.exists(ledger) && files.list(ledger).stream().anyMatch(name -> name.endsWith(".seg"));
    }

    /** Takes the data directory's exclusive lock, which keeps other writers out. The database must be closed. */
    DirectoryLock lock() throws IOException {
        DirectoryLock lock = DirectoryLock.exclusive(files, root);
        if (lock == null) {
            throw new IOException("the database at " + root + " is in use by another process: stop that process");
        }
        return lock;
    }

    /** Throws if the database cannot be moved aside, because part of it is a mount point or a symbolic link. */
    void requireMovable(String address) throws IOException {
        Volumes.requireMovable(
                files,
                root,
                Stream.concat(DATABASE.stream(), Stream.of("raft")).toList(),
                "To join, start a server with an empty data directory, an empty volume and --join " + address);
    }

    /**
     * Begins a join: records the member's address, and moves the server's own database aside. The caller must hold the
     * {@link #lock}.
     */
    void begin(String address) throws IOException {
        requireMovable(address);
        files.createDirectories(aside);
        byte[] text = (address + "\n").getBytes(StandardCharsets.UTF_8);
        try (WritableFile file = files.create(moving)) {
            file.write(0, text, 0, text.length);
            file.sync();
        }
        files.syncDirectory(raft);
        files.syncDirectory(root);
        move(root, aside);
        advance(moving, joining);
    }

    /** Records that the join has succeeded, and the server is a member. */
    void finish() throws IOException {
        advance(joining, joined);
    }

    /** Records that the cluster has rejected this server, so that {@link #recover} undoes the join. */
    void abandon() throws IOException {
        advance(joining, undoing);
    }

    /** Completes or undoes an interrupted join, depending on its marker file. The database must be closed. */
    void recover() throws IOException {
        if (Stream.of(moving, joining, undoing).noneMatch(Files::exists)) {
            return;
        }
        DirectoryLock lock = lock();
        try (lock) {
            if (Files.exists(joining)) {
                advance(joining, hasCopied() ? joined : undoing);
            }
            if (Files.exists(undoing)) {
                deleteMember();
                advance(undoing, moving);
            }
            if (Files.exists(moving)) {
                move(aside, root);
                Files.delete(moving);
                files.syncDirectory(raft);
                Files.delete(aside);
            }
        }
    }

    private void deleteMember() throws IOException {
        for (String name : DATABASE) {
            deleteTree(root.resolve(name));
        }
        for (String name : files.list(raft)) {
            Path path = raft.resolve(name);
            if (!path.equals(aside) && !path.equals(undoing)) {
                deleteTree(path);
            }
        }
        files.syncDirectory(root);
        files.syncDirectory(raft);
    }

    private static void deleteTree(Path top) throws IOException {
        if (Files.exists(top)) {
            try (Stream<Path> paths = Files.walk(top)) {
                for (Path path : paths.sorted(Comparator.reverseOrder()).toList()) {
                    Files.delete(path);
                }
            }
        }
    }

    /**
     * Moves the database's files from one directory to another, and syncs both directories. Fails rather than overwrite
     * a file.
     */
    private void move(Path from, Path to) throws IOException {
        for (String name : DATABASE) {
            if (Files.exists(from.resolve(name), LinkOption.NOFOLLOW_LINKS)) {
                Files.move(from.resolve(name), to.resolve(name));
            }
        }
        files.syncDirectory(to);
        files.syncDirectory(from);
    }

    private void advance(Path state, Path next) throws IOException {
        files.rename(state, next);
        files.syncDirectory(raft);
    }
}
