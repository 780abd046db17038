package io.blockdb.bucket;

import io.blockdb.io.Environment;
import io.blockdb.io.FileSystem;
import io.blockdb.io.ReadableFile;
import io.blockdb.io.WritableFile;
import java.io.IOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.locks.ReadWriteLock;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import org.jspecify.annotations.Nullable;

/**
 * A bucket stored in a directory, with one file for each object. An object is written to a temporary file and synced,
 * and only then gets its name. There are no versions or object locks.
 */
final class DirectoryBucket implements Bucket {
    static final String UNFINISHED = ".unfinished-";
    private static final String ONLY_VERSION = "null";
    private static final int PAGE = 1000;

    private final FileSystem files;
    private final Path root;

    /**
     * Writes take the shared lock. A delete takes the exclusive lock, because it also removes temporary files and empty
     * directories.
     */
    private final ReadWriteLock lock;

    private final Guard guard;

    DirectoryBucket(Environment environment, Path root) {
        this(environment.fileSystem(), root, new ReentrantReadWriteLock(), () -> {});
    }

    private DirectoryBucket(FileSystem files, Path root, ReadWriteLock lock, Guard guard) {
        this.files = files;
        this.root = root;
        this.lock = lock;
        this.guard = guard;
    }

    @Override
    public Bucket guardedBy(Guard next) {
        return new DirectoryBucket(files, root, lock, next);
    }

    /**
     * Runs file operations, and then the guard that detects an unmounted disk. If the guard throws, its exception
     * replaces the outcome of the operations, which is meaningless after an unmount.
     */
    private <T extends @Nullable Object> T guarded(FileOperations<T> operations) throws IOException {
        T result;
        try {
            result = operations.run();
        } catch (IOException e) {
            guard.check();
            throw e;
        }
        guard.check();
        return result;
    }

    private interface FileOperations<T extends @Nullable Object> {
        T run() throws IOException;
    }

    @Override
    public String location() {
        return BucketLocations.realPath(root).toString();
    }

    @Override
    public String url() {
        return root.toString();
    }

    @Override
    public boolean put(String name, byte[] content, @Nullable Instant lockedUntil) throws IOException {
        if (lockedUntil != null) {
            throw cannotLock();
        }
        Path file = root.resolve(Buckets.checkName(name));
        Path directory = parent(file);
        lock.readLock().lock();
        try {
            guard.check();
            return guarded(() -> {
                create(directory);
                boolean written = !files.exists(file) && write(file, content);
                files.syncDirectory(directory);
                return written
                        || (files.size(file) == content.length && Arrays.equals(get(name, content.length), content));
            });
        } finally {
            lock.readLock().unlock();
        }
    }

    @Override
    public void renewLock(String name, @Nullable String version, Instant until) throws IOException {
        throw cannotLock();
    }

    private RefusedException cannotLock() {
        return new RefusedException(root + " is a directory, which cannot lock objects. Use an S3 bucket", false);
    }

    /** Always passes, because a directory has no versions, locks or encryption that could be misconfigured. */
    @Override
    public @Nullable String selfTest(String prefix) {
        return null;
    }

    private void create(Path directory) throws IOException {
        if (!files.isDirectory(directory)) {
            create(parent(directory));
            files.createDirectories(directory);
            files.syncDirectory(parent(directory));
        }
    }

    private static Path parent(Path path) {
        return Objects.requireNonNull(path.getParent());
    }

    private boolean write(Path file, byte[] content) throws IOException {
        Path unfinished = file.resolveSibling(UNFINISHED + UUID.randomUUID());
        try {
            try (WritableFile out = files.create(unfinished)) {
                // If the disk was unmounted before this check, the temporary file is in the mount point, and stays
                // empty. If the disk is unmounted later, the link below fails, because the mount point lacks the
                // temporary file.
                guard.check();
                out.write(0, content, 0, content.length);
                out.sync();
            }
            // A hard link fails atomically if the name exists, which a rename does not. On a file system without links,
            // the fallback can race with a second writer.
            if (!files.link(unfinished, file)) {
                if (files.exists(file)) {
                    return false;
                }
                files.rename(unfinished, file);
            }
            return true;
        } catch (FileAlreadyExistsException taken) {
            return false;
        } finally {
            if (files.exists(unfinished)) {
                files.delete(unfinished);
            }
        }
    }

    @Override
    public @Nullable Content read(String name, @Nullable String version, int limit) throws IOException {
        Path file = root.resolve(Buckets.checkName(name));
        if (version != null && !version.equals(ONLY_VERSION)) {
            return null;
        }
        try (ReadableFile in = files.openForReading(file)) {
            long size = in.size();
            return new Content(size > limit ? null : bytes(in, 0, limit), null);
        } catch (NoSuchFileException absent) {
            guard.check();
            return null;
        }
    }

    @Override
    public byte @Nullable [] readRange(String name, @Nullable String version, long offset, int length)
            throws IOException {
        try (ReadableFile in = files.openForReading(root.resolve(Buckets.checkName(name)))) {
            return version == null || version.equals(ONLY_VERSION) ? bytes(in, offset, length) : null;
        } catch (NoSuchFileException absent) {
            guard.check();
            return null;
        }
    }

    private static byte[] bytes(ReadableFile in, long offset, int limit) throws IOException {
        byte[] content = new byte[(int) Math.max(0, Math.min(limit, in.size() - offset))];
        int read = in.read(offset, content, 0, content.length);
        return read == content.length ? content : Arrays.copyOf(content, read);
    }

    @Override
    public List<String> list(String prefix, String after, int limit) throws IOException {
        return guarded(() -> {
            List<String> names = new ArrayList<>();
            String start = prefix.substring(0, prefix.lastIndexOf('/') + 1);
            if (files.isDirectory(root.resolve(start))) {
                collect(start, prefix, after, limit, names);
            }
            return names;
        });
    }

    private List<String> childrenOf(Path directory) throws IOException {
        try {
            return files.list(directory);
        } catch (NoSuchFileException deletedMeanwhile) {
            return List.of();
        }
    }

    /**
     * Adds the matching object names below a directory to {@code names}, in listing order, until there are
     * {@code limit}.
     *
     * @param directory the path relative to the root, ending with a slash; empty for the root
     */
    private void collect(String directory, String prefix, String after, int limit, List<String> names)
            throws IOException {
        List<String> children = new ArrayList<>();
        for (String child : childrenOf(root.resolve(directory))) {
            String name = directory + child;
            if (name.startsWith(prefix) && Buckets.isName(child) && !child.equals(FileSystem.LOST_AND_FOUND)) {
                children.add(files.isDirectory(root.resolve(name)) ? name + "/" : name);
            }
        }
        children.sort(Buckets.ORDER);
        for (String name : children) {
            boolean later = Buckets.ORDER.compare(name, after) > 0;
            if (names.size() == limit) {
                return;
            } else if (name.endsWith("/") && (later || after.startsWith(name))) {
                collect(name, prefix, after, limit, names);
            } else if (later && files.exists(root.resolve(name))) {
                names.add(name);
            }
        }
    }

    @Override
    public void versions(String prefix, String after, Visitor visitor) throws IOException {
        versions(prefix, after, PAGE, visitor);
    }

    @Override
    public void versions(String prefix, String after, int expected, Visitor visitor) throws IOException {
        for (List<String> page = list(prefix, after, Math.min(expected, PAGE));
                !page.isEmpty();
                page = list(prefix, page.get(page.size() - 1), PAGE)) {
            for (String name : page) {
                long size;
                try {
                    size = files.size(root.resolve(name));
                } catch (NoSuchFileException deletedMeanwhile) {
                    guard.check();
                    continue;
                }
                visitor.visit(new Version(name, ONLY_VERSION, false, null, size, true));
            }
        }
    }

    @Override
    public void delete(String name) throws IOException {
        deleteFiles(List.of(name));
    }

    @Override
    public List<Version> deleteVersions(List<Version> versions) throws IOException {
        deleteFiles(versions.stream().map(Version::name).toList());
        return List.of();
    }

    /**
     * Deletes objects. Also deletes all temporary files of interrupted writes in the same directories, because such a
     * file may have a deleted object's content.
     */
    private void deleteFiles(List<String> names) throws IOException {
        Set<Path> named = new TreeSet<>();
        names.forEach(name -> named.add(root.resolve(Buckets.checkName(name))));
        lock.writeLock().lock();
        try {
            for (Path directory :
                    named.stream().map(DirectoryBucket::parent).distinct().toList()) {
                boolean unused = guarded(() -> deleteIn(directory, named));
            }
        } finally {
            lock.writeLock().unlock();
        }
    }

    /**
     * Deletes the named files and all temporary files in one directory, and then the directories that have become
     * empty. Returns whether the directory existed.
     */
    private boolean deleteIn(Path directory, Set<Path> named) throws IOException {
        if (!files.isDirectory(directory)) {
            return false;
        }
        for (String child : files.list(directory)) {
            if (child.startsWith(UNFINISHED) || named.contains(directory.resolve(child))) {
                files.delete(directory.resolve(child));
            }
        }
        files.syncDirectory(directory);
        for (Path empty = directory; !empty.equals(root) && files.list(empty).isEmpty(); empty = parent(empty)) {
            files.delete(empty);
        }
        return true;
    }
}
