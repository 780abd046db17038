package io.blockdb.io;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether segments and SSTables are read from maps. They are while ledger, indexes and tree together fit into
 * the memory, with those of all shards. When a page of a map is missing, the kernel also reads many pages around it. A
 * positional read fetches only what it needs.
 *
 * <p>Threading: any thread.
 */
public final class MapPolicy {
    private static final Logger LOG = LoggerFactory.getLogger(MapPolicy.class);
    private static final String SHARDS = "shards";
    private static final List<String> DIRECTORIES = List.of("ledger", "index", "tree", SHARDS);

    /** The files are measured again when this part of their size was opened, so the cost for each file is constant. */
    private static final int REVIEW_PART = 16;

    private final FileSystem fileSystem;
    private final Path root;
    private volatile boolean outgrown;

    @GuardedBy("this")
    private long bytesUntilReview;

    /** @param directory a data directory, or a shard in one */
    public MapPolicy(FileSystem fileSystem, Path directory) {
        Path parent = directory.getParent();
        this.fileSystem = fileSystem;
        this.root = parent != null && parent.endsWith(SHARDS) ? parent.resolveSibling("") : directory;
    }

    /** Whether maps are used, as of the last {@link #review}. */
    public boolean usesMaps() {
        return !outgrown;
    }

    /** Call it with the length of a file before that is mapped. Returns {@link #usesMaps}. */
    public synchronized boolean review(long fileBytes) {
        bytesUntilReview -= fileBytes;
        if (bytesUntilReview <= 0) {
            long memory = fileSystem.cacheBytesMax();
            try {
                long bytes = memory == Long.MAX_VALUE ? 0 : measure();
                outgrown = bytes > memory;
                bytesUntilReview = bytes / REVIEW_PART;
            } catch (IOException e) {
                LOG.debug("the size of {} is unknown, so its files are read as before: {}", root, e.toString());
            }
        }
        return usesMaps();
    }

    private long measure() throws IOException {
        long bytes = 0;
        for (String name : DIRECTORIES) {
            bytes += DirectorySize.of(fileSystem, root.resolve(name)).bytes();
        }
        return bytes;
    }
}
