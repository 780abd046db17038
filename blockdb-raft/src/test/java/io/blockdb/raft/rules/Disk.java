package io.blockdb.raft.rules;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.CopyOption;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A member's directory, and a record of what a power failure would leave of it. The real files stand for the page cache.
 * A sync of a file records its bytes, and a sync of a directory its names. Nothing else is durable.
 *
 * <p>Threading: any thread.
 */
final class Disk {
    final Path root;
    private final Map<Path, Inode> inodes = new HashMap<>();
    private final Inode top;
    private volatile boolean crashed;

    /** A file or directory, under whatever name. */
    static final class Inode {
        private final boolean directory;

        /** Null once it is deleted. */
        private volatile Path path;

        private volatile byte[] content = {};
        private volatile Map<String, Inode> names = Map.of();

        private Inode(boolean directory) {
            this.directory = directory;
        }

        Path path() {
            return path;
        }

        /** The durable bytes. */
        byte[] content() {
            return content;
        }

        /** The durable names. */
        Map<String, Inode> names() {
            return names;
        }

        /** What has a durable name here; an empty directory if nothing has. */
        Inode child(String name) {
            return names.getOrDefault(name, new Inode(true));
        }
    }

    /** An empty disk. */
    Disk(Path root) throws IOException {
        this(root, new Inode(true));
        place(top, root);
    }

    private Disk(Path root, Inode top) throws IOException {
        this.root = Files.createDirectories(root);
        this.top = top;
    }

    private void place(Inode inode, Path path) {
        inode.path = path;
        inodes.put(path, inode);
    }

    synchronized Inode inode(Path path) {
        Inode inode = crashed ? null : inodes.get(path);
        if (inode == null) {
            inode = new Inode(Files.isDirectory(path));
            place(inode, path);
        }
        return inode;
    }

    /** What is durable of the Raft group with a name. */
    synchronized DurableState stateOf(String group) {
        return new DurableState(top.child("raft"), group);
    }

    boolean hasCrashed() {
        return crashed;
    }

    synchronized void sync(Inode inode) throws IOException {
        Path path = inode.path;
        if (crashed || path == null) {
            return;
        }
        if (inode.directory) {
            Map<String, Inode> names = new TreeMap<>();
            list(path).forEach(child -> names.put(child.getFileName().toString(), inode(child)));
            inode.names = names;
        } else {
            inode.content = Files.readAllBytes(path);
        }
    }

    synchronized Path move(Path from, Path to, CopyOption... options) throws IOException {
        Files.move(from, to, options);
        if (!crashed) {
            forget(to);
            for (Path path : List.copyOf(inodes.keySet())) {
                if (path.startsWith(from)) {
                    place(inodes.remove(path), to.resolve(from.relativize(path)));
                }
            }
        }
        return to;
    }

    synchronized void delete(Path path) throws IOException {
        Files.delete(path);
        if (!crashed) {
            forget(path);
        }
    }

    private void forget(Path path) {
        Inode gone = inodes.remove(path);
        if (gone != null) {
            gone.path = null;
        }
    }

    /**
     * Ends the record, and returns the disk that the next process finds in another directory. The threads of the crashed
     * member can then end in peace.
     *
     * @param powerFails whether all that is not durable is lost; otherwise it stays, and is still not durable
     */
    synchronized Disk crash(Path next, boolean powerFails) {
        try {
            Disk found = new Disk(next, top);
            if (powerFails) {
                found.restore(top, next);
            } else {
                copy(root, found, next);
            }
            crashed = true;
            return found;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void restore(Inode inode, Path path) throws IOException {
        // A file that has moved between directories can be durable in both.
        Inode own = inodes.containsValue(inode) ? duplicate(inode) : inode;
        place(own, path);
        if (own.directory) {
            Files.createDirectories(path);
            for (Map.Entry<String, Inode> child : own.names.entrySet()) {
                restore(child.getValue(), path.resolve(child.getKey()));
            }
        } else {
            Files.write(path, own.content);
        }
    }

    private static Inode duplicate(Inode inode) {
        Inode copy = new Inode(inode.directory);
        copy.content = inode.content;
        copy.names = inode.names;
        return copy;
    }

    private void copy(Path from, Disk target, Path to) throws IOException {
        Inode inode = inode(from);
        if (inode.directory) {
            Files.createDirectories(to);
            for (Path child : list(from)) {
                copy(child, target, to.resolve(child.getFileName()));
            }
        } else {
            try {
                Files.copy(from, to);
            } catch (NoSuchFileException deletedMeanwhile) {
                return;
            }
        }
        target.place(inode, to);
    }

    private static List<Path> list(Path directory) throws IOException {
        List<Path> children = new ArrayList<>();
        try (DirectoryStream<Path> stream = Files.newDirectoryStream(directory)) {
            stream.forEach(children::add);
        }
        return children;
    }
}
