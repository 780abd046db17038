package io.blockdb.server.node;

import io.blockdb.base.TableName;
import io.blockdb.db.BlockDb;
import io.blockdb.db.Commit;
import io.blockdb.db.ErasedRevisions;
import io.blockdb.db.KeyRotation;
import io.blockdb.db.Principals;
import io.blockdb.db.RevisionScope;
import io.blockdb.db.Stats;
import io.blockdb.ledger.DiskFullException;
import io.blockdb.proof.Checkpoint;
import io.blockdb.service.KeyChange;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * The base class of nodes whose database is open in this process. A subclass opens the database, and translates write
 * failures for the client.
 *
 * <p>Threading: thread-safe.
 */
abstract class LocalNode implements Node {
    /**
     * The writable bytes below which the disk is reported as full, because the engine then rejects writes of a typical
     * size.
     */
    private static final long WRITABLE_MIN = 64 << 10;

    private final DiskSpaceMonitor disk;

    LocalNode(DiskSpaceMonitor disk) {
        this.disk = disk;
    }

    final DiskSpaceMonitor disk() {
        return disk;
    }

    /** A blocking write operation on a database. */
    private interface Write<T> {
        T on(BlockDb db) throws IOException;
    }

    /** Translates the failure of a write into the exception that the client gets. Called after each failed write. */
    abstract Throwable failed(Throwable failure);

    /**
     * Returns the exception that the client gets if the database was closed before a write. Rethrows {@code failure} if
     * it has another cause.
     */
    abstract UnavailableException closed(BlockDb used, IllegalStateException failure);

    @Override
    public final long watermark() {
        return disk.watermark();
    }

    @Override
    public void checkRoom() throws IOException {
        disk.check();
    }

    @Override
    public final Throwable failed(BlockDb written, Throwable failure) {
        return failure instanceof IllegalStateException e ? closed(written, e) : failed(failure);
    }

    private <T> T runWrite(Write<T> write) throws IOException {
        BlockDb current = database();
        try {
            return write.on(current);
        } catch (IOException e) {
            throw failed(e) instanceof IOException translated ? translated : e;
        } catch (IllegalStateException e) {
            throw closed(current, e);
        }
    }

    /**
     * Erases a value, and waits until it is overwritten. An erasure may be obligatory, so it is allowed even below the
     * disk watermark.
     */
    @Override
    public Commit erase(TableName table, byte[] key, long sequence, String reason, String author) throws IOException {
        return runWrite(db -> {
            Commit commit = db.erase(table, key, sequence, reason, author);
            db.awaitErased(commit);
            return commit;
        });
    }

    @Override
    public ErasedRevisions eraseRevisions(
            TableName table, byte[] key, RevisionScope scope, String reason, String author) throws IOException {
        return runWrite(db -> db.eraseRevisions(table, key, scope, reason, author));
    }

    @Override
    public boolean reportStolenKey(String keyId, @Nullable Checkpoint kept, String author) throws IOException {
        return runWrite(db -> db.reportStolenKey(keyId, kept, author));
    }

    @Override
    public KeyRotation rotateKey(KeyChange change, String author) throws IOException {
        return runWrite(db -> change.apply(db, author));
    }

    @Override
    public Principals principals() throws UnavailableException {
        return database().principals();
    }

    @Override
    public Stats stats() throws IOException {
        Stats stats = database().stats();
        return stats.withDisk(disk.above(stats.disk()));
    }

    /** Returns the status of a database that is open for writing: serving, or out of disk space. */
    final NodeStatus writable(BlockDb db) {
        String full = diskFullReason(db);
        return full == null
                ? new NodeStatus(NodeStatus.State.SERVING, "")
                : new NodeStatus(NodeStatus.State.DISK_FULL, full);
    }

    /** Returns why the disk has no space for writes, or null if it has enough. */
    private @Nullable String diskFullReason(BlockDb current) {
        try {
            disk.check();
            long writable = current.engine().writableBytes();
            return writable >= WRITABLE_MIN
                    ? null
                    : "disk full: " + writable + " bytes are available above the disk reserve";
        } catch (DiskFullException e) {
            return String.valueOf(e.getMessage());
        } catch (IOException e) {
            return "the free space on the disk cannot be read: " + e.getMessage();
        }
    }
}
