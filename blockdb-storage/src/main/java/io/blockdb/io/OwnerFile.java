package io.blockdb.io;

import java.io.Closeable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The PID file {@code OWNER}, which names the process and host that write to a data directory. Every writer, of every
 * release, deletes the existing file and creates its own.
 *
 * <p>The file's text alone proves nothing: it survives a crash, is included in copies, and process ids are reused. So
 * the writer keeps the file open. Other processes check whether the named process has this very file open. The writer
 * checks that the path {@code OWNER} still refers to the file that it created.
 *
 * <p>Threading: not thread-safe.
 */
public final class OwnerFile implements Closeable {
    public static final String NAME = "OWNER";

    private static final Logger LOG = LoggerFactory.getLogger(OwnerFile.class);
    private static final Pattern TEXT = Pattern.compile("process (\\d{1,18}) on host (.*)");
    private static final int TEXT_LENGTH_MAX = 256;

    private final FileSystem files;
    private final Path directory;
    private final WritableFile file;

    /**
     * The owner file's {@link FileSystem#fileKey}, which no other file can get while {@link #file} is open. Null if the
     * system has no file keys.
     */
    private final @Nullable Object fileKey;

    private OwnerFile(FileSystem files, Path directory, WritableFile file, @Nullable Object fileKey) {
        this.files = files;
        this.directory = directory;
        this.file = file;
        this.fileKey = fileKey;
    }

    /** Creates an owner file that names this process. The directory must not have one yet. */
    static OwnerFile create(FileSystem files, Path directory) throws IOException {
        Path path = directory.resolve(NAME);
        byte[] text = ("process " + ProcessHandle.current().pid() + " on host " + hostName(files) + "\n")
                .getBytes(StandardCharsets.UTF_8);
        WritableFile file = files.create(path);
        try {
            Object fileKey = files.fileKey(path);
            try {
                file.write(0, text, 0, text.length);
            } catch (IOException e) {
                if (files.usableSpace(directory) >= text.length) {
                    throw e;
                }
                // Leave the file empty, because a database on a full volume must still open. The file lock and the
                // lease work without the text.
                LOG.debug("{} stays empty: {}", path, e.toString());
            }
            if (fileKey == null) {
                file.close();
            }
            return new OwnerFile(files, directory, file, fileKey);
        } catch (IOException | RuntimeException | Error e) {
            try (file) {
                throw e;
            }
        }
    }

    /** Deletes the directory's owner file, whichever process created it. Returns whether there was one. */
    static boolean delete(FileSystem files, Path directory) throws IOException {
        Path path = directory.resolve(NAME);
        boolean exists = files.exists(path);
        if (exists) {
            files.delete(path);
        }
        return exists;
    }

    /**
     * Returns true if the process that the owner file names is known to be writing to the directory of
     * {@code lockFile}. Returns false if it is not, or if its open files cannot be inspected.
     */
    static boolean isInUse(FileSystem files, Path lockFile) {
        Path path = lockFile.resolveSibling(NAME);
        Matcher named = TEXT.matcher(read(files, path));
        if (!named.matches()) {
            return false;
        }
        long process = Long.parseLong(named.group(1));
        // Releases up to 0.4.0 keep only the lock file open, so check that file too. Within this process that is
        // unnecessary, because the JVM detects overlapping locks itself.
        return files.isOpenForWriting(path, process)
                || (process != ProcessHandle.current().pid() && files.isOpenForWriting(lockFile, process));
    }

    /**
     * Describes the directory's writer for a message, such as "process 12 on host a". Returns null if the owner file
     * names no process, or a process on this host that has exited.
     */
    public static @Nullable String writer(FileSystem files, Path directory) {
        Matcher named = TEXT.matcher(read(files, directory.resolve(NAME)));
        boolean mayBeAlive = named.matches()
                && (!named.group(2).equals(hostName(files))
                        || ProcessHandle.of(Long.parseLong(named.group(1))).isPresent());
        return mayBeAlive ? named.group() : null;
    }

    /**
     * Returns whether this process can detect that another writer has replaced the owner file. That requires a file key
     * (such as an inode number), which Windows does not provide. Windows needs no such detection, because a process
     * there cannot lose its lock on the data directory unnoticed.
     */
    boolean isIdentifiable() {
        return fileKey != null;
    }

    /** Returns whether the name {@code OWNER} still refers to this file. Always true on systems without file keys. */
    boolean isInPlace() throws IOException {
        return fileKey == null || fileKey.equals(files.fileKey(directory.resolve(NAME)));
    }

    /** Closes and deletes the owner file, unless another writer's file has taken its name. */
    @Override
    public void close() throws IOException {
        boolean inPlace;
        // Close the file before deleting it, because NFS would keep an open file under another name.
        try (file) {
            inPlace = isInPlace();
        }
        try {
            if (inPlace) {
                files.delete(directory.resolve(NAME));
            }
        } catch (NoSuchFileException goneAlready) {
            LOG.debug("{} was deleted by somebody else", goneAlready.getMessage());
        }
    }

    private static String hostName(FileSystem files) {
        String name = System.getenv(Windows.IS_HOST ? "COMPUTERNAME" : "HOSTNAME");
        if (name == null || name.isEmpty()) {
            name = read(files, Path.of("/proc/sys/kernel/hostname"));
        }
        return name.isEmpty() ? "unknown" : name;
    }

    /** Returns the trimmed start of a short text file, or an empty string if the file cannot be read. */
    private static String read(FileSystem files, Path path) {
        try (ReadableFile file = files.openForReading(path)) {
            byte[] bytes = new byte[TEXT_LENGTH_MAX];
            int length = file.read(0, bytes, 0, bytes.length);
            return new String(bytes, 0, Math.max(0, length), StandardCharsets.UTF_8).strip();
        } catch (NoSuchFileException absent) {
            return "";
        } catch (IOException e) {
            LOG.debug("{} cannot be read: {}", path, e.toString());
            return "";
        }
    }
}
