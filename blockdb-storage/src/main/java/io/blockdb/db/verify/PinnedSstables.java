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
 * Keeps the SSTables of a version readable, although another process may delete them before they are verified.
 *
 * <p>Threading: {@link #open} from any thread.
 */
final class PinnedSstables implements Closeable {
    private final FileSystem fileSystem;
    private final Path root;
    private final Map<Long, ReadableFile> held = new ConcurrentHashMap<>();

    PinnedSstables(FileSystem fileSystem, Path root) {
        this.fileSystem = fileSystem;
        this.root = root;
    }

    /** Opens the files of a version, instead of those held before. Returns false if one is missing. */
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

    /** Opens a file to read it from the disk. A file that was deleted is read as the system still has it. */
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

    /** A deleted file. What is on the disk does not matter any more, so reading it normally counts as direct. */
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
            // It stays open for further readers.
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
