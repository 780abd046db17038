package io.blockdb.io;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A memory-mapped file that switches to positional reads while its {@link MapPolicy} disallows maps.
 *
 * <p>The map stays open, which costs nothing while it is unused. Positional reads need to open the file, at first and
 * after each interrupt, and that fails once another process has deleted the file. So after any failed positional read,
 * all further reads use the map.
 */
final class AdaptiveFile implements MappedFile {
    private static final Logger LOG = LoggerFactory.getLogger(AdaptiveFile.class);

    private final FileSystem fileSystem;
    private final Path path;
    private final MapPolicy policy;
    private final @Nullable Object fileKey;
    private final MappedFile map;
    private volatile @Nullable UnmappedFile unmapped;
    private volatile boolean mapOnly;

    AdaptiveFile(FileSystem fileSystem, Path path, MapPolicy policy) throws IOException {
        this.fileSystem = fileSystem;
        this.path = path;
        this.policy = policy;
        this.fileKey = fileSystem.fileKey(path);
        this.map = fileSystem.map(path);
        policy.review(map.size());
    }

    @Override
    public boolean isMapped() {
        return map.isMapped();
    }

    @Override
    public long size() {
        return map.size();
    }

    @Override
    public byte getByte(long position) throws IOException {
        return map.getByte(position);
    }

    @Override
    public int getInt(long position) throws IOException {
        return map.getInt(position);
    }

    @Override
    public void get(long position, byte[] target, int offset, int length) throws IOException {
        // Switch only if the file is really mapped. An unmapped DeferredMappedFile already uses positional reads, and a
        // second descriptor would not be counted in the budget.
        if (!policy.usesMaps() && !mapOnly && map.isMapped()) {
            try {
                UnmappedFile file = unmapped;
                (file != null ? file : openUnmapped()).get(position, target, offset, length);
                return;
            } catch (IOException e) {
                mapOnly = true;
                LOG.debug("{} is read from its map: {}", path, e.toString());
            }
        }
        map.get(position, target, offset, length);
    }

    private synchronized UnmappedFile openUnmapped() throws IOException {
        UnmappedFile file = unmapped;
        if (file == null) {
            file = new UnmappedFile(fileSystem, path);
            try {
                // Check that this is still the mapped file, because a rebuilt index reuses file names.
                if (file.size() != map.size() || !Objects.equals(fileKey, fileSystem.fileKey(path))) {
                    throw new IOException("another file has its name now");
                }
            } catch (IOException e) {
                file.close();
                throw e;
            }
            unmapped = file;
        }
        return file;
    }

    @Override
    public IOException damaged(InternalError error) {
        return map.damaged(error);
    }

    @Override
    public void close() {
        mapOnly = true;
        map.close();
        UnmappedFile file = unmapped;
        if (file != null) {
            file.close();
        }
    }
}
