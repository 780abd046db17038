package io.blockdb.raft.placement;

import io.blockdb.io.FileSystem;
import io.blockdb.raft.log.FileTrees;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Locates and deletes the directories of a server's shard replicas. Shard 0 is stored in the data directory itself, and
 * shard N in its subdirectory {@code shards/N}. A deletion first renames that to the trash directory
 * {@code shards/deleted-N}, so that a crash leaves no partial ledger, and the next start knows whose files remain.
 *
 * <p>An erasure is reported as complete once no other copy remains, so files never count as absent merely because they
 * are out of reach. A path that cannot be examined is an error, and so is a symbolic link in a deletion.
 *
 * <p>Threading: immutable. The caller must not delete one shard in two threads.
 */
public final class ReplicaDirectories {
    /** The trash directory of all shards in 0.6.0 and earlier releases. */
    private static final String FORMER_TRASH = "deleted";

    private final FileSystem disk;
    private final Path data;
    private final Path shards;

    /**
     * Creates the locator, without touching the disk.
     *
     * @param data the server's data directory
     */
    public ReplicaDirectories(FileSystem disk, Path data) {
        this.disk = disk;
        this.data = data;
        this.shards = data.resolve("shards");
    }

    /** Returns the data directory of a replica. */
    public Path of(int shard) {
        return shard == 0 ? data : shards.resolve(Integer.toString(shard));
    }

    private Path trashOf(int shard) {
        return shards.resolve("deleted-" + shard);
    }

    /** Creates {@code shards/}, which marks the data directory as sharded for other programs. */
    public void markAsSharded() throws IOException {
        disk.createDirectories(shards);
    }

    /** Returns whether the data directory of a replica exists. */
    public boolean hasReplica(int shard) throws IOException {
        return isPresent(of(shard));
    }

    /** Returns whether an unfinished deletion has left files of a shard. */
    public boolean hasTrash(int shard) throws IOException {
        return isPresent(trashOf(shard));
    }

    /** A broken symbolic link is present too, because its target may be on a volume that is not mounted. */
    private boolean isPresent(Path path) throws IOException {
        return disk.exists(path) || disk.linkTarget(path) != null;
    }

    /** Durably deletes the directory of a closed replica. After a failure or a crash, it can be called again. */
    public void delete(int shard) throws IOException {
        if (shard == 0) {
            throw new IllegalArgumentException("shard 0 is the data directory, and is never deleted");
        }
        if (hasReplica(shard)) {
            deleteTrash(shard);
            disk.rename(of(shard), trashOf(shard));
        }
        disk.syncDirectory(shards);
        deleteTrash(shard);
        disk.syncDirectory(shards);
    }

    /** Deletes what an unfinished deletion has left of a shard, and keeps its current replica. */
    public void deleteTrash(int shard) throws IOException {
        FileTrees.delete(disk, trashOf(shard));
    }

    /** Finishes a deletion that an earlier release began. */
    public void deleteFormerTrash() throws IOException {
        FileTrees.delete(disk, shards.resolve(FORMER_TRASH));
    }
}
