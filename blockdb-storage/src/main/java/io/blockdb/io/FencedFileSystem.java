package io.blockdb.io;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A {@link FileSystem} wrapper that checks the writer's lease before every change (fencing). A writer that has lost its
 * {@link DirectoryLock} therefore stops modifying files everywhere: in the ledger, in background tasks, and during
 * shutdown. Reads still work.
 */
final class FencedFileSystem implements FileSystem {
    private final FileSystem files;
    private final Lease lease;

    /**
     * Checks that this process may still write, and throws {@link LockLostException} otherwise.
     * {@link DirectoryLock#check} implements it.
     */
    @FunctionalInterface
    interface Lease {
        void check() throws IOException;
    }

    FencedFileSystem(FileSystem files, Lease lease) {
        this.files = files;
        this.lease = lease;
    }

    private final class FencedFile implements WritableFile {
        private final WritableFile file;

        FencedFile(WritableFile file) {
            this.file = file;
        }

        @Override
        public void write(long position, byte[] source, int offset, int length) throws IOException {
            lease.check();
            file.write(position, source, offset, length);
            checkAfterChange();
        }

        @Override
        public void truncate(long size) throws IOException {
            lease.check();
            file.truncate(size);
            checkAfterChange();
        }

        /**
         * Checks the lease again after a write or truncation. If the process was paused after the first check, a new
         * writer may have taken over without seeing the change.
         */
        private void checkAfterChange() throws IOException {
            try {
                lease.check();
            } catch (LockLostException e) {
                throw new LockLostException(e.getMessage()
                        + ". A write was in progress, and may have damaged what the other process wrote: run 'verify'");
            }
        }

        @Override
        public void sync() throws IOException {
            file.sync();
        }

        @Override
        public long size() throws IOException {
            return file.size();
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }

    // ---- Operations that modify files, and so check the lease

    @Override
    public WritableFile create(Path file) throws IOException {
        lease.check();
        return new FencedFile(files.create(file));
    }

    @Override
    public WritableFile createPrivate(Path file) throws IOException {
        lease.check();
        return new FencedFile(files.createPrivate(file));
    }

    @Override
    public void copyAccess(Path from, Path to) throws IOException {
        lease.check();
        files.copyAccess(from, to);
    }

    @Override
    public void copyModifiedTime(Path from, Path to) throws IOException {
        lease.check();
        files.copyModifiedTime(from, to);
    }

    @Override
    public void limitAccess(Path path, Path model) throws IOException {
        lease.check();
        files.limitAccess(path, model);
    }

    @Override
    public WritableFile openForWriting(Path file) throws IOException {
        lease.check();
        return new FencedFile(files.openForWriting(file));
    }

    @Override
    public void createDirectories(Path directory) throws IOException {
        lease.check();
        files.createDirectories(directory);
    }

    @Override
    public void rename(Path from, Path to) throws IOException {
        lease.check();
        files.rename(from, to);
    }

    @Override
    public void move(Path from, Path to) throws IOException {
        lease.check();
        files.move(from, to);
    }

    @Override
    public boolean link(Path existing, Path link) throws IOException {
        lease.check();
        return files.link(existing, link);
    }

    @Override
    public void delete(Path file) throws IOException {
        lease.check();
        files.delete(file);
    }

    // ---- Operations that need no lease

    @Override
    public ReadableFile openForReading(Path file) throws IOException {
        return files.openForReading(file);
    }

    @Override
    public UncachedFile openUncached(Path file) throws IOException {
        return files.openUncached(file);
    }

    @Override
    public MappedFile map(Path file) throws IOException {
        return files.map(file);
    }

    @Override
    public boolean canMap() {
        return files.canMap();
    }

    @Override
    public boolean canPrefetch() {
        return files.canPrefetch();
    }

    @Override
    public boolean protectsOpenFiles() {
        return files.protectsOpenFiles();
    }

    @Override
    public long cacheBytesMax() {
        return files.cacheBytesMax();
    }

    @Override
    public boolean exists(Path path) throws IOException {
        return files.exists(path);
    }

    @Override
    public boolean isDirectory(Path path) throws IOException {
        return files.isDirectory(path);
    }

    @Override
    public boolean isSameVolume(Path one, Path other) throws IOException {
        return files.isSameVolume(one, other);
    }

    @Override
    public boolean isMountPoint(Path path) throws IOException {
        return files.isMountPoint(path);
    }

    @Override
    public @Nullable Path linkTarget(Path path) throws IOException {
        return files.linkTarget(path);
    }

    @Override
    public long size(Path file) throws IOException {
        return files.size(file);
    }

    @Override
    public List<String> list(Path directory) throws IOException {
        return files.list(directory);
    }

    @Override
    public boolean hasOtherNames(Path file) throws IOException {
        return files.hasOtherNames(file);
    }

    @Override
    public boolean isSameFile(Path one, Path other) throws IOException {
        return files.isSameFile(one, other);
    }

    @Override
    public @Nullable Object fileKey(Path file) throws IOException {
        return files.fileKey(file);
    }

    @Override
    public boolean isOpenForWriting(Path file, long process) {
        return files.isOpenForWriting(file, process);
    }

    @Override
    public void syncDirectory(Path directory) throws IOException {
        files.syncDirectory(directory);
    }

    @Override
    public long usableSpace(Path path) throws IOException {
        return files.usableSpace(path);
    }

    @Override
    public long usableSpace(Path path, long wanted) throws IOException {
        return files.usableSpace(path, wanted);
    }

    @Override
    public @Nullable Lock lock(Path file, boolean shared) throws IOException {
        return files.lock(file, shared);
    }
}
