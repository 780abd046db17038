package io.blockdb.io;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.Hash;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * A file system in memory that simulates crashes, failures, full disks and corruption. It distinguishes synced data
 * from data that was only written, so that {@link #crashClone} can show the state after a power failure.
 *
 * <p>A crash test runs a scenario once to count its {@link #mutations}, then once for every n with {@link #crashAt}(n),
 * opens a {@link #crashClone} and checks its invariants. A failure test does the same with {@link #operations} and
 * {@link #failOperation}. Clones share their bytes until they are modified, so thousands of them are cheap.
 *
 * <p>It is stricter than disks. Any unsynced sector and any unsynced change of a directory may be lost, independent of
 * their order, and every byte of a map after the end of its file is unreadable, not only whole pages.
 *
 * <p>With {@link #windows}, or {@code -Dblockdb.windows=true} for all instances, it has the rules of Windows at their
 * strictest: nothing that is open can be deleted, renamed or replaced, and nothing that is mapped can be cut.
 *
 * <p>Threading: any thread; one lock for everything.
 */
public final class MemoryFileSystem implements FileSystem {
    private static final long UNLIMITED = 1L << 40;
    private static final long IN_USE_WAIT_NANOS = TimeUnit.SECONDS.toNanos(2);

    /** What a power failure does to unsynced data (in sectors of 512 bytes), file lengths and names. */
    public enum UnsyncedPolicy {
        /** All of it is lost. */
        DROP_ALL,
        /** None of it is lost, except what an earlier failed sync has lost. */
        DROP_NONE,
        /** Each sector, length and name is randomly the old or the new one. */
        DROP_RANDOM
    }

    /** Operations that are counted and can fail. */
    public enum Operation {
        OPEN_READ(false),
        OPEN_WRITE(false),
        MAP(false),
        READ(false),
        SIZE(false),
        EXISTS(false),
        LIST(false),
        USABLE_SPACE(false),
        LOCK(false),
        CREATE(true),
        WRITE(true),
        TRUNCATE(true),
        SYNC(true),
        CREATE_DIRECTORY(true),
        RENAME(true),
        LINK(true),
        DELETE(true),
        SYNC_DIRECTORY(true);

        private final boolean mutates;

        Operation(boolean mutates) {
            this.mutates = mutates;
        }

        /** Whether it changes data on the disk, or makes it durable. */
        public boolean mutates() {
            return mutates;
        }
    }

    /** Decides which operations fail. Called with the file system's lock held. */
    @FunctionalInterface
    public interface FaultRule {
        /** Whether this operation fails; {@code number} counts all operations from 1. */
        boolean fails(Operation operation, Path path, long number);
    }

    private final boolean windows;
    private final MemoryTree tree;
    private final Faults faults = new Faults();
    private final Set<MemoryHandle> open = new LinkedHashSet<>();
    private long capacity = UNLIMITED;
    private @Nullable Path mount;
    private long usableInMount;
    private boolean readOnly;
    private boolean failedSyncMarksClean;
    private boolean linkable = true;
    /** Counts the calls of {@link MappedFile#prefetch}. */
    public final AtomicLong prefetches = new AtomicLong();

    /** How many bytes were read from open files. Maps do not count. */
    public final AtomicLong bytesRead = new AtomicLong();

    private final Map<Thread, Long> segmentBytesRead = new HashMap<>();

    private volatile long cacheBytesMax = Long.MAX_VALUE;

    /** Creates a file system with only the root directory. */
    public MemoryFileSystem() {
        this(new MemoryNode.Directory(), Boolean.getBoolean("blockdb.windows"));
    }

    /** A file system with the rules of Windows. */
    public static MemoryFileSystem windows() {
        return new MemoryFileSystem(new MemoryNode.Directory(), true);
    }

    private MemoryFileSystem(MemoryNode.Directory root, boolean windows) {
        this.windows = windows;
        this.tree = new MemoryTree(root);
    }

    // ---- Crashes and faults

    /**
     * The disk as it would be after a power failure now. In the clone nothing is open or locked, no faults are set, and
     * everything is durable.
     */
    public synchronized MemoryFileSystem crashClone(UnsyncedPolicy unsynced, Random random) {
        return new MemoryFileSystem(tree.root().afterPowerFailure(unsynced, random, new IdentityHashMap<>()), windows);
    }

    /**
     * The disk as the next process would find it if this one were killed now. All written data is there, but unsynced
     * data may still be lost in a power failure.
     */
    public synchronized MemoryFileSystem processCrashClone() {
        return new MemoryFileSystem(tree.root().copy(new IdentityHashMap<>()), windows);
    }

    /** Number of operations so far. */
    public synchronized long operations() {
        return faults.operations();
    }

    /** Number of mutating operations so far. */
    public synchronized long mutations() {
        return faults.mutations();
    }

    synchronized void countRead(Path file, long bytes) {
        bytesRead.addAndGet(bytes);
        if (file.toString().endsWith(".seg")) {
            segmentBytesRead.merge(Thread.currentThread(), bytes, Long::sum);
        }
    }

    /** The part of {@link #bytesRead} that was read from segments of a ledger. */
    public synchronized long segmentBytesRead() {
        return segmentBytesRead.values().stream().mapToLong(Long::longValue).sum();
    }

    /** As {@link #segmentBytesRead}, by the calling thread alone. */
    public synchronized long segmentBytesReadHere() {
        return segmentBytesRead.getOrDefault(Thread.currentThread(), 0L);
    }

    /**
     * The n-th operation from now (1 = the next) throws. A failed write still writes its first half; other operations
     * do nothing.
     */
    public synchronized void failOperation(long n) {
        faults.fail(n, false);
    }

    /** The n-th operation from now and all later ones throw. */
    public synchronized void failOperationsFrom(long n) {
        faults.fail(n, true);
    }

    /** Operations that match the rule throw, in addition to those of {@link #failOperation}. */
    public synchronized void failWhen(FaultRule rule) {
        faults.failWhen(rule);
    }

    /**
     * The n-th mutating operation from now and every later operation throw without effect, as if the process had died
     * there.
     */
    public synchronized void crashAt(long n) {
        faults.crash(n, null);
    }

    /** Like {@link #crashAt(long)}, but if the operation is a write, a random part of its beginning is written. */
    public synchronized void crashAt(long n, Random torn) {
        faults.crash(n, torn);
    }

    /** Whether the crash of {@link #crashAt} has happened. */
    public synchronized boolean crashed() {
        return faults.crashed();
    }

    /** Stops all failures. Does not change read-only mode, free space or the effect of failed syncs. */
    public synchronized void clearFaults() {
        faults.clear();
    }

    /**
     * Sets whether a failed sync marks its data as clean, as Linux does. The data is then readable until a power
     * failure and lost after it, and later syncs do not help unless the bytes are written again.
     */
    public synchronized void setFailedSyncMarksClean(boolean marksClean) {
        failedSyncMarksClean = marksClean;
    }

    /** Sets the free space in bytes. Truncating and deleting files frees space. */
    public synchronized void setUsableSpace(long bytes) {
        capacity = tree.used() + bytes;
    }

    /** Sets the size of the disk in bytes. A file with several names takes its space once. */
    public synchronized void setCapacity(long bytes) {
        capacity = bytes;
    }

    /** Sets whether files can have several names. Initially they can. */
    public synchronized void setLinkable(boolean can) {
        linkable = can;
    }

    /** Sets whether all mutating operations throw. */
    public synchronized void setReadOnly(boolean only) {
        readOnly = only;
    }

    // ---- Access from outside: these operations are not counted, and faults do not affect them

    /** A copy of all bytes of a file. */
    public synchronized byte[] content(Path file) throws IOException {
        return tree.file(file).content().toBytes();
    }

    /**
     * Replaces the bytes of a file durably, even while it is open. Creates the file and its directories if they are
     * missing.
     */
    public synchronized void setContent(Path file, byte[] bytes) throws IOException {
        if (tree.find(file) == null) {
            tree.directories(MemoryTree.parent(file), true).putDurably(MemoryTree.name(file), new MemoryNode.File());
        }
        tree.file(file).replace(bytes);
    }

    /** Flips the bits of {@code xor} in one byte of a file, durably. */
    public synchronized void corrupt(Path file, long offset, int xor) throws IOException {
        byte[] bytes = content(file);
        bytes[Math.toIntExact(offset)] ^= (byte) xor;
        setContent(file, bytes);
    }

    /** Truncates a file durably, even while it is read or mapped. */
    public synchronized void truncate(Path file, long size) throws IOException {
        byte[] bytes = content(file);
        if (size < 0 || size > bytes.length) {
            throw new IllegalArgumentException(file + ": cannot be cut to " + size + " of " + bytes.length);
        }
        setContent(file, Arrays.copyOf(bytes, (int) size));
    }

    /** Every path, with the SHA-256 of its bytes in hex, or {@code directory}. */
    public synchronized SortedMap<String, String> snapshot() {
        return tree.snapshot();
    }

    /** A hash of all paths and bytes. */
    public Hash digest() {
        return MemoryTree.sha256(snapshot().toString().getBytes(StandardCharsets.UTF_8));
    }

    /** Number of open files, maps and locks. */
    public synchronized int openFiles() {
        return open.size();
    }

    /** Fails if something is still open, with the stack traces of the open calls. */
    public synchronized void assertNoOpenFiles() {
        if (!open.isEmpty()) {
            AssertionError leak = new AssertionError(open.size() + " files, maps or locks are still open");
            open.forEach(handle -> leak.addSuppressed(handle.opened()));
            throw leak;
        }
    }

    // ---- Called by the handles, with the lock held

    void begin(Operation operation, Path path) throws IOException {
        Faults.Failure failure = faults.next(operation, path);
        if (failure != null) {
            throw failure.error();
        }
        requireWritable(operation, path);
    }

    private void requireWritable(Operation operation, Path path) throws IOException {
        if (readOnly && (operation.mutates() || operation == Operation.OPEN_WRITE)) {
            throw new FileSystemException(path.toString(), null, "Read-only file system");
        }
    }

    void write(Path path, MemoryNode.File file, long position, byte[] source, int offset, int length)
            throws IOException {
        Faults.Failure failure = faults.next(Operation.WRITE, path);
        requireWritable(Operation.WRITE, path);
        int fits = capacity == UNLIMITED ? length : (int) Math.min(length, Math.max(0, room(file) - position));
        int written = failure == null ? fits : Math.min(fits, (int) (length * failure.written()));
        file.write(position, source, offset, written);
        if (failure != null) {
            throw failure.error();
        }
        if (fits < length) {
            throw new IOException(path + ": No space left on device");
        }
    }

    /** The greatest length that the file can have. */
    private long room(MemoryNode.File file) {
        return capacity - tree.used() + file.content().length();
    }

    void sync(Path path, MemoryNode.File file) throws IOException {
        Faults.Failure failure = faults.next(Operation.SYNC, path);
        requireWritable(Operation.SYNC, path);
        if (failure == null) {
            file.sync();
            return;
        }
        if (failedSyncMarksClean && !faults.crashed()) {
            file.forgetDirty();
        }
        throw failure.error();
    }

    void forget(MemoryHandle handle) {
        open.remove(handle);
        notifyAll();
    }

    /** Throws if a handle is in the way. Like {@link DiskFileSystem}, it gives another thread time to close it. */
    void refuseOnWindows(Path path, Predicate<MemoryHandle.OpenFile> inTheWay) throws IOException {
        long deadline = System.nanoTime() + IN_USE_WAIT_NANOS;
        while (windows) {
            MemoryHandle user = open.stream()
                    .filter(handle -> handle instanceof MemoryHandle.OpenFile file && inTheWay.test(file))
                    .findAny()
                    .orElse(null);
            if (user == null) {
                return;
            }
            // Readers keep their SSTables open, so waiting for those would only cost time.
            if (user.opener.equals(Thread.currentThread())
                    || Thread.currentThread().isInterrupted()
                    || path.toString().endsWith(".sst")
                    || deadline - System.nanoTime() <= 0) {
                IOException refused = new AccessDeniedException(path.toString(), null, "the file is in use");
                refused.addSuppressed(user.opened());
                throw refused;
            }
            try {
                TimeUnit.NANOSECONDS.timedWait(this, deadline - System.nanoTime());
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private <T extends MemoryHandle> T opened(T handle) {
        open.add(handle);
        return handle;
    }

    // ---- FileSystem

    @Override
    public synchronized ReadableFile openForReading(Path file) throws IOException {
        begin(Operation.OPEN_READ, file);
        return opened(new MemoryHandle.ForReading(this, file, tree.file(file)));
    }

    @Override
    public synchronized UncachedFile openUncached(Path file) throws IOException {
        begin(Operation.OPEN_READ, file);
        return opened(new MemoryHandle.Uncached(this, file, tree.file(file)));
    }

    @Override
    public synchronized WritableFile create(Path file) throws IOException {
        begin(Operation.CREATE, file);
        MemoryNode.Directory parent = tree.directoryOf(file);
        if (parent.entries().containsKey(MemoryTree.name(file))) {
            throw new FileAlreadyExistsException(file.toString());
        }
        MemoryNode.File created = new MemoryNode.File();
        parent.put(MemoryTree.name(file), created);
        return opened(new MemoryHandle.Writable(this, file, created));
    }

    @Override
    public WritableFile createPrivate(Path file) throws IOException {
        return create(file);
    }

    @Override
    public synchronized WritableFile openForWriting(Path file) throws IOException {
        begin(Operation.OPEN_WRITE, file);
        return opened(new MemoryHandle.Writable(this, file, tree.file(file)));
    }

    @Override
    public synchronized MappedFile map(Path file) throws IOException {
        begin(Operation.MAP, file);
        MemoryNode.File node = tree.file(file);
        if (node.content().length() == 0) {
            throw new CorruptionException(MemoryTree.name(file), 0, 0, "the file is empty");
        }
        return opened(new MemoryHandle.Mapped(this, file, node));
    }

    @Override
    public boolean protectsOpenFiles() {
        return windows;
    }

    @Override
    public synchronized boolean exists(Path path) throws IOException {
        begin(Operation.EXISTS, path);
        return tree.find(path) != null;
    }

    @Override
    public synchronized boolean isDirectory(Path path) throws IOException {
        begin(Operation.EXISTS, path);
        return tree.find(path) instanceof MemoryNode.Directory;
    }

    @Override
    public synchronized long size(Path file) throws IOException {
        begin(Operation.SIZE, file);
        return tree.file(file).content().length();
    }

    @Override
    public synchronized List<String> list(Path directory) throws IOException {
        begin(Operation.LIST, directory);
        return new ArrayList<>(tree.directory(directory).entries().keySet());
    }

    @Override
    public synchronized void createDirectories(Path directory) throws IOException {
        if (tree.find(directory) instanceof MemoryNode.Directory) {
            begin(Operation.EXISTS, directory);
            return;
        }
        begin(Operation.CREATE_DIRECTORY, directory);
        tree.directories(directory, false);
    }

    @Override
    public synchronized void rename(Path from, Path to) throws IOException {
        if (!MemoryTree.parent(from).equals(MemoryTree.parent(to))) {
            throw new IllegalArgumentException(from + " and " + to + " are not in the same directory");
        }
        begin(Operation.RENAME, from);
        MemoryNode.Directory parent = tree.directoryOf(from);
        if (tree.find(from) == null) {
            throw new NoSuchFileException(from.toString());
        }
        if (tree.find(to) instanceof MemoryNode.Directory) {
            throw new FileSystemException(to.toString(), null, "Is a directory");
        }
        MemoryNode replaced = tree.find(to);
        refuseOnWindows(to, handle -> handle.file == replaced || handle.path.startsWith(from));
        parent.rename(MemoryTree.name(from), MemoryTree.name(to));
    }

    @Override
    public synchronized void move(Path from, Path to) throws IOException {
        begin(Operation.RENAME, from);
        MemoryNode node = tree.find(from);
        if (node == null) {
            throw new NoSuchFileException(from.toString());
        }
        if (tree.find(to) != null) {
            throw new FileAlreadyExistsException(to.toString());
        }
        refuseOnWindows(to, handle -> handle.path.startsWith(from));
        tree.directoryOf(to).put(MemoryTree.name(to), node);
        tree.directoryOf(from).remove(MemoryTree.name(from));
    }

    @Override
    public synchronized boolean link(Path existing, Path link) throws IOException {
        begin(Operation.LINK, link);
        MemoryNode.File node = tree.file(existing);
        MemoryNode.Directory parent = tree.directoryOf(link);
        if (parent.entries().containsKey(MemoryTree.name(link))) {
            throw new FileAlreadyExistsException(link.toString());
        }
        if (linkable) {
            parent.put(MemoryTree.name(link), node);
        }
        return linkable;
    }

    @Override
    public synchronized boolean isSameFile(Path one, Path other) throws IOException {
        MemoryNode node = tree.find(one);
        return node != null && node.equals(tree.find(other));
    }

    @Override
    public synchronized void delete(Path file) throws IOException {
        begin(Operation.DELETE, file);
        MemoryNode node = tree.find(file);
        if (node == null) {
            throw new NoSuchFileException(file.toString());
        }
        if (node instanceof MemoryNode.Directory directory
                && !directory.entries().isEmpty()) {
            throw new DirectoryNotEmptyException(file.toString());
        }
        refuseOnWindows(file, handle -> handle.file == node && handle.path.equals(file));
        tree.directoryOf(file).remove(MemoryTree.name(file));
    }

    @Override
    public synchronized void syncDirectory(Path directory) throws IOException {
        begin(Operation.SYNC_DIRECTORY, directory);
        tree.directory(directory).sync();
    }

    public void setCacheBytesMax(long bytes) {
        cacheBytesMax = bytes;
    }

    @Override
    public long cacheBytesMax() {
        return cacheBytesMax;
    }

    @Override
    public synchronized long usableSpace(Path path) throws IOException {
        begin(Operation.USABLE_SPACE, path);
        return isMounted(path) ? usableInMount : Math.max(0, capacity - tree.used());
    }

    /** Makes a directory a volume of its own, which always reports this free space. Clones do not have it. */
    public synchronized void mount(Path directory, long usable) {
        mount = directory;
        usableInMount = usable;
    }

    private boolean isMounted(Path path) {
        return mount != null && path.startsWith(mount);
    }

    @Override
    public synchronized boolean isSameVolume(Path one, Path other) {
        return isMounted(one) == isMounted(other);
    }

    @Override
    public synchronized boolean isMountPoint(Path path) {
        return path.equals(mount);
    }

    @Override
    public synchronized @Nullable Lock lock(Path file, boolean shared) throws IOException {
        begin(Operation.LOCK, file);
        if (!shared) {
            requireWritable(Operation.OPEN_WRITE, file);
            if (tree.find(file) == null) {
                create(file).close();
            }
        }
        MemoryNode.File node = tree.file(file);
        for (MemoryHandle handle : open) {
            if (handle instanceof MemoryHandle.Locked held && held.file == node && !(shared && held.shared)) {
                return null;
            }
        }
        return opened(new MemoryHandle.Locked(this, file, node, shared));
    }
}
