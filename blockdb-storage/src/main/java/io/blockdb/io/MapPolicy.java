package io.blockdb.io;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides whether segments and SSTables are read through memory maps or with positional reads. Maps are used while the
 * ledger, index and Merkle tree files of all shards together fit into the page cache. Beyond that, positional reads are
 * cheaper: they fetch only what is needed, whereas each page fault also reads many neighbouring pages.
 *
 * <p>Threading: thread-safe.
 */
public final class MapPolicy {
    private static final Logger LOG = LoggerFactory.getLogger(MapPolicy.class);
    private static final String SHARDS = "shards";
    private static final List<String> DIRECTORIES = List.of("ledger", "index", "tree", SHARDS);

    /**
     * The database is measured again once the newly mapped files add up to 1/16 of its last measured size. That keeps
     * the amortised cost per file constant.
     */
    private static final int REVIEW_SIZE_DIVISOR = 16;

    private final FileSystem fileSystem;
    private final Path root;
    private volatile boolean exceedsMemory;

    @GuardedBy("this")
    private long bytesUntilReview;

    /**
     * Creates the policy for a database. For a shard, it measures the whole enclosing data directory.
     *
     * @param directory a data directory, or the directory of a shard in one
     */
    public MapPolicy(FileSystem fileSystem, Path directory) {
        Path parent = directory.getParent();
        this.fileSystem = fileSystem;
        this.root = parent != null && parent.endsWith(SHARDS) ? parent.resolveSibling("") : directory;
    }

    /** Returns whether reads should use memory maps, as decided by the last {@link #review}. */
    public boolean usesMaps() {
        return !exceedsMemory;
    }

    /**
     * Accounts for a file of {@code fileBytes} that is being mapped, measures the database again if that is due, and
     * returns {@link #usesMaps}.
     */
    public synchronized boolean review(long fileBytes) {
        bytesUntilReview -= fileBytes;
        if (bytesUntilReview <= 0) {
            long memory = fileSystem.cacheBytesMax();
            try {
                long bytes = memory == Long.MAX_VALUE ? 0 : measure();
                exceedsMemory = bytes > memory;
                bytesUntilReview = bytes / REVIEW_SIZE_DIVISOR;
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
