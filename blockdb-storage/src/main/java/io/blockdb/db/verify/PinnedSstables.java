package io.blockdb.db.verify;

import io.blockdb.io.FileSystem;
import io.blockdb.io.ReadableFile;
import io.blockdb.io.UncachedFile;
import io.blockdb.manifest.IndexVersion;
import io.blockdb.manifest.SstableInfo;
import io.blockdb.sstable.SstableFormat;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Holds the SSTables of an index version open, so that they stay readable even if another process deletes them before
 * they are verified.
 *
 * <p>Threading: any thread may call {@link #open}. The other methods are confined to one thread.
 */
final class PinnedSstables implements Closeable {
    private final FileSystem fileSystem;
    private final Path root;
    private final Map<Long, ReadableFile> held = new ConcurrentHashMap<>();

    PinnedSstables(FileSystem fileSystem, Path root) {
        this.fileSystem = fileSystem;
        this.root = root;
    }

    /** Opens the files of an index version, and closes those held before. Returns false if one is missing. */
    boolean hold(IndexVersion version) throws IOException {
        close();
        boolean all = true;
        for (SstableInfo file : version.files()) {
            try {
                held.put(file.fileNumber(), fileSystem.openForReading(SstableFormat.path(root, file.fileNumber())));
            } catch (NoSuchFileException e) {
                all = false;
            }
        }
        return all;
    }

    /** Opens an SSTable for direct I/O. If it has been deleted, it is read through the handle that is held open. */
    UncachedFile open(long fileNumber) throws IOException {
        try {
            return fileSystem.openUncached(SstableFormat.path(root, fileNumber));
        } catch (NoSuchFileException e) {
            ReadableFile file = held.get(fileNumber);
            if (file == null) {
                throw e;
            }
            return new DeletedFile(file);
        }
    }

    /**
     * An open handle to a deleted SSTable. Its bytes on disk no longer matter, so buffered reads are reported as direct
     * I/O.
     */
    private record DeletedFile(ReadableFile file) implements UncachedFile {
        @Override
        public boolean isDirect() {
            return true;
        }

        @Override
        public int read(long position, byte[] target, int offset, int length) throws IOException {
            return file.read(position, target, offset, length);
        }

        @Override
        public long size() throws IOException {
            return file.size();
        }

        @Override
        public void close() {
            // The handle stays open for other readers.
        }
    }

    @Override
    public void close() throws IOException {
        for (ReadableFile file : held.values()) {
            file.close();
        }
        held.clear();
    }
}
