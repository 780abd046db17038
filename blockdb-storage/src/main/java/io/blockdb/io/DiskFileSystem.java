package io.blockdb.io;

import com.sun.management.OperatingSystemMXBean;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.channels.AsynchronousFileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The {@link FileSystem} implementation for this machine's real files. Paths must belong to the default file system.
 *
 * <p>Interrupting a thread does not close a file. A {@code FileChannel} closes itself for all users when one of their
 * threads is interrupted. So writes use {@code RandomAccessFile} and syncs use {@code AsynchronousFileChannel}, which
 * stay open, and reads reopen their channel.
 *
 * <p>Measured from the page cache: a positional read takes 0.5 µs, or 7 to 17 µs through
 * {@code AsynchronousFileChannel}. A write of 64 KiB takes 4.8 µs; longer writes are no faster per byte, and take as
 * much native memory as they have bytes. See docs/internals/decisions/file-access.md for the alternatives.
 *
 * <p>Files are mapped with Chronicle Bytes if the JVM was started with the required flags. Otherwise they are mapped
 * with the JDK, which unmaps at a garbage collection and not on close, so {@link #usableSpace(Path, long)} triggers a
 * collection if disk space is short. {@link MapBudget} bounds the number of maps.
 *
 * <p>On Windows {@link #syncDirectory} does nothing, because Java cannot open a directory there. {@link #rename} syncs
 * the file under its new name instead.
 *
 * <p>Threading: thread-safe. Instances are stateless, and the file locks and the budget of maps are shared by the whole
 * process.
 */
public final class DiskFileSystem implements FileSystem {
    private static final Logger LOG = LoggerFactory.getLogger(DiskFileSystem.class);
    private static final FileAttribute<?>[] NO_ATTRIBUTES = {};
    private static final int UNMAP_WAITS = 50;
    private static final long UNMAP_WAIT_NANOS = 2_000_000;

    private final MapBudget maps;

    /** Creates an instance. It is cheap and need not be closed. */
    public DiskFileSystem() {
        this(MapBudget.PROCESS);
    }

    DiskFileSystem(MapBudget maps) {
        this.maps = maps;
    }

    @Override
    public ReadableFile openForReading(Path file) throws IOException {
        return Windows.retrying(() -> DiskReadableFile.open(file));
    }

    @Override
    public UncachedFile openUncached(Path file) throws IOException {
        return DiskUncachedFile.open(file);
    }

    @Override
    public WritableFile create(Path file) throws IOException {
        return DiskWritableFile.create(file, NO_ATTRIBUTES);
    }

    @Override
    public WritableFile createPrivate(Path file) throws IOException {
        if (Windows.IS_HOST) {
            Windows.restrictToOwner(Files.createFile(file));
            return openForWriting(file);
        }
        return DiskWritableFile.create(file, new FileAttribute<?>[] {
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"))
        });
    }

    @Override
    public void copyAccess(Path from, Path to) throws IOException {
        if (!Windows.IS_HOST) {
            // Set the owner last: only root can change it, and a failure should not prevent the other changes.
            for (String name : List.of("posix:group", "posix:permissions", "posix:owner")) {
                Object wanted = Files.getAttribute(from, name);
                if (!wanted.equals(Files.getAttribute(to, name))) {
                    Files.setAttribute(to, name, wanted);
                }
            }
        }
    }

    @Override
    public void copyModifiedTime(Path from, Path to) throws IOException {
        try {
            Files.setLastModifiedTime(to, Files.getLastModifiedTime(from));
        } catch (FileSystemException e) {
            LOG.debug("{} cannot get the time of {}: {}", to, from, e.toString());
        }
    }

    @Override
    public void limitAccess(Path path, Path model) throws IOException {
        if (!Windows.IS_HOST) {
            int allowed = (int) Files.getAttribute(model, "unix:mode") | ~077;
            int mode = (int) Files.getAttribute(path, "unix:mode");
            try {
                Files.setAttribute(path, "unix:mode", mode & allowed);
            } catch (FileSystemException withoutModes) {
                // FAT and some network file systems have no per-file modes. Their mount options determine the
                // permissions.
            }
        }
    }

    @Override
    public WritableFile openForWriting(Path file) throws IOException {
        return Windows.retrying(() -> DiskWritableFile.open(file));
    }

    @Override
    public MappedFile map(Path file) throws IOException {
        return FileMapper.map(file, maps);
    }

    @Override
    public boolean canMap() {
        return maps.allowsMap();
    }

    @Override
    public boolean canPrefetch() {
        return FileMapper.isChronicle();
    }

    @Override
    public boolean protectsOpenFiles() {
        return Windows.IS_HOST;
    }

    @Override
    public boolean exists(Path path) throws IOException {
        return attributes(path) != null;
    }

    @Override
    public boolean isDirectory(Path path) throws IOException {
        BasicFileAttributes attributes = attributes(path);
        return attributes != null && attributes.isDirectory();
    }

    @Override
    public boolean isSameVolume(Path one, Path other) throws IOException {
        try {
            // Prefer device numbers, which take one system call each. Looking up a FileStore reads the whole mount
            // table.
            return one.getFileSystem().supportedFileAttributeViews().contains("unix")
                    ? Files.getAttribute(one, "unix:dev").equals(Files.getAttribute(other, "unix:dev"))
                    : Files.getFileStore(one).equals(Files.getFileStore(other));
        } catch (FileSystemException absentOrUnknown) {
            // Assume one volume if a path is missing or has no file store. Windows reports none for some working
            // drives, such as those created with subst.
            return true;
        }
    }

    @Override
    public boolean isMountPoint(Path path) throws IOException {
        if (!isDirectory(path)) {
            return false;
        }
        Path real = Windows.IS_HOST ? path.toAbsolutePath().normalize() : path.toRealPath();
        Path parent = real.getParent();
        if (parent == null || !isSameVolume(real, parent)) {
            return true;
        }
        // A bind mount may have the same device as its parent. Only Linux's mount table reveals it, with the mount
        // point in the fifth field.
        Path table = Path.of("/proc/self/mountinfo");
        if (!Files.isReadable(table)) {
            return false;
        }
        String escaped = real.toString()
                .replace("\\", "\\134")
                .replace(" ", "\\040")
                .replace("\t", "\\011")
                .replace("\n", "\\012");
        return new String(Files.readAllBytes(table), StandardCharsets.UTF_8)
                .lines()
                .map(line -> line.split(" ", 6))
                .anyMatch(fields -> fields.length > 4 && fields[4].equals(escaped));
    }

    @Override
    public @Nullable Path linkTarget(Path path) throws IOException {
        return Files.isSymbolicLink(path) ? path.resolveSibling(Files.readSymbolicLink(path)) : null;
    }

    @Override
    public void move(Path from, Path to) throws IOException {
        Windows.retrying(() -> Files.move(from, to));
    }

    /**
     * Returns a path's attributes, or null if it does not exist. Unlike {@link Files#exists}, throws if the path is
     * inaccessible, instead of treating it as absent.
     */
    private static @Nullable BasicFileAttributes attributes(Path path) throws IOException {
        try {
            return Files.readAttributes(path, BasicFileAttributes.class);
        } catch (NoSuchFileException absent) {
            return null;
        }
    }

    @Override
    public long size(Path file) throws IOException {
        return Files.size(file);
    }

    @Override
    public List<String> list(Path directory) throws IOException {
        List<String> names = new ArrayList<>();
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory)) {
            for (Path entry : entries) {
                names.add(Objects.requireNonNull(entry.getFileName()).toString());
            }
        } catch (DirectoryIteratorException e) {
            throw located(directory, Objects.requireNonNull(e.getCause()));
        }
        Collections.sort(names);
        return names;
    }

    @Override
    public void createDirectories(Path directory) throws IOException {
        Files.createDirectories(directory);
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        if (!Objects.equals(from.getParent(), to.getParent())) {
            throw new IllegalArgumentException(from + " and " + to + " are not in the same directory");
        }
        Windows.retrying(
                () -> Files.move(from, to, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING));
        JdkMappedFile.fileDeleted();
        if (Windows.IS_HOST && !isDirectory(to)) {
            try (WritableFile renamed = openForWriting(to)) {
                renamed.sync();
            }
        }
    }

    @Override
    public boolean link(Path existing, Path link) throws IOException {
        try {
            Files.createLink(link, existing);
            return true;
        } catch (FileAlreadyExistsException | NoSuchFileException e) {
            throw e;
        } catch (UnsupportedOperationException | FileSystemException e) {
            LOG.debug("{} cannot be a link to {}: {}", link, existing, e.toString());
            return false;
        }
    }

    @Override
    public boolean hasOtherNames(Path file) throws IOException {
        if (file.getFileSystem().supportedFileAttributeViews().contains("unix")) {
            return (int) Files.getAttribute(file, "unix:nlink") > 1;
        }
        return protectsOpenFiles() && WindowsHardLinks.ofSystem().hasOtherNames(file);
    }

    @Override
    public @Nullable Object fileKey(Path file) throws IOException {
        BasicFileAttributes attributes = attributes(file);
        return attributes == null ? null : attributes.fileKey();
    }

    @Override
    public boolean isOpenForWriting(Path file, long process) {
        return ProcessFiles.isOpenForWriting(file, process);
    }

    @Override
    public void delete(Path file) throws IOException {
        Windows.retrying(() -> {
            Files.delete(file);
            return file;
        });
        JdkMappedFile.fileDeleted();
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        if (!isDirectory(directory)) {
            throw exists(directory)
                    ? new FileSystemException(directory.toString(), null, "Not a directory")
                    : new NoSuchFileException(directory.toString());
        }
        if (Windows.IS_HOST) {
            return;
        }
        try (AsynchronousFileChannel channel = AsynchronousFileChannel.open(directory, StandardOpenOption.READ)) {
            channel.force(true);
        } catch (IOException e) {
            throw located(directory, e);
        }
    }

    @Override
    public long usableSpace(Path path) throws IOException {
        // File.getUsableSpace needs a single statvfs call, but returns 0 on errors. Files.getFileStore reports errors,
        // but reads the mount table each time.
        long bytes = path.toFile().getUsableSpace();
        if (bytes == 0) {
            bytes = Files.getFileStore(path).getUsableSpace();
        }
        return bytes < 0 ? Long.MAX_VALUE : bytes;
    }

    /**
     * Returns the physical memory of the machine or container minus the current Java heap, in bytes, or
     * {@link Long#MAX_VALUE} if that is unknown.
     */
    @Override
    public long cacheBytesMax() {
        // A minimal Java runtime may lack the module jdk.management.
        if (ModuleLayer.boot().findModule("jdk.management").isPresent()
                && ManagementFactory.getOperatingSystemMXBean() instanceof OperatingSystemMXBean system) {
            return system.getTotalMemorySize() - Runtime.getRuntime().totalMemory();
        }
        return Long.MAX_VALUE;
    }

    @Override
    public long usableSpace(Path path, long wanted) throws IOException {
        long usable = usableSpace(path);
        if (usable >= wanted || !JdkMappedFile.collectDeleted()) {
            return usable;
        }
        // Poll briefly, because the JVM unmaps the files on a separate thread shortly after the garbage collection.
        for (int i = 0; i < UNMAP_WAITS && usable < wanted; i++) {
            LockSupport.parkNanos(UNMAP_WAIT_NANOS);
            usable = usableSpace(path);
        }
        return usable;
    }

    @Override
    public @Nullable Lock lock(Path file, boolean shared) throws IOException {
        return FileLocks.lock(file, shared);
    }

    /**
     * Returns an exception whose message includes {@code path}. The JDK omits the path from failures on files that are
     * already open.
     */
    static IOException located(Path path, IOException failure) {
        return failure instanceof FileSystemException
                ? failure
                : new IOException(path + ": " + describe(failure), failure);
    }

    private static String describe(IOException failure) {
        String message = failure.getMessage();
        return message == null || message.isEmpty() ? failure.getClass().getSimpleName() : message;
    }
}
