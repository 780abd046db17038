package io.blockdb.db.stateproofs;

import io.blockdb.base.TableName;
import io.blockdb.db.Options;
import io.blockdb.db.VerifyScope;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.db.format.RunDirectories;
import io.blockdb.db.state.LedgerState;
import io.blockdb.io.FileSystem;
import io.blockdb.ledger.DiskFullException;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.Locale;

/**
 * The temporary directory in which {@code verify} rebuilds the sorted runs of proved tables, with a limit on the disk
 * space that they may use. Runs contain keys and entry hashes, but no values.
 *
 * <p>Unless the caller names a directory, a writable database uses {@code index/}, because the system's temporary
 * directory is often small. The next open deletes whatever a crash has left there. A read-only database must not modify
 * its directory, and so uses the system's.
 *
 * <p>Threading: any thread may call {@link #room}. The other methods are confined to one thread.
 */
final class AuditDirectory implements Closeable {
    /** Additional free space, in bytes, for what the database writes between two measurements. */
    private static final long MARGIN = 64 << 20;

    private final LedgerState state;
    private final Options options;
    private final VerifyScope scope;
    private final FileSystem files;
    private final Path path;

    /** Whether this process has the database open for writing. */
    private final boolean writable;

    /** Whether a run has needed a file, as shown by a call of {@link #room}. */
    private volatile boolean used;

    AuditDirectory(LedgerState state, DataDirectory directory, Options options, VerifyScope scope) {
        this.state = state;
        this.options = options;
        this.scope = scope;
        this.files = options.environment().fileSystem();
        Path parent = scope.tempDirectory();
        if (parent == null) {
            parent = options.readOnly() ? Path.of(System.getProperty("java.io.tmpdir")) : directory.index();
        }
        byte[] name = new byte[16];
        options.environment().randomness().fill(name);
        this.path = parent.resolve(RunDirectories.TEMPORARY + HexFormat.of().formatHex(name));
        this.writable = !options.readOnly();
    }

    RunFiles filesOf(TableName table) {
        return RunFiles.temporary(files, path, table);
    }

    /** Returns the number of bytes that must stay free on the disk. */
    private long reservedBytes() {
        return writable
                ? Math.max(
                                scope.keptFree(),
                                options.diskReserve() + state.index().unflushedBytes())
                        + MARGIN
                : scope.keptFree();
    }

    /** Returns how many more bytes of disk space the temporary runs may use. */
    long room() throws IOException {
        used = true;
        return Math.max(0, files.usableSpace(path) - reservedBytes());
    }

    /**
     * Throws a {@link DiskFullException} if temporary runs are on disk and the free space has fallen to the amount that
     * must stay free.
     */
    void checkRoom() throws IOException {
        if (used && room() == 0) {
            throw new DiskFullException(path + " has no room left");
        }
    }

    /** Wraps a full-disk failure in an exception that explains why verification stopped, and what to do. */
    DiskFullException stopped(DiskFullException cause) {
        DiskFullException stopped = new DiskFullException(String.format(
                Locale.ROOT,
                "verify stopped before it had checked the proved tables: their temporary files do not fit into %s, where"
                        + " %,d bytes must stay free. Free some space, or run 'blockdb-cli -d DIR verify --temp-dir"
                        + " OTHER' with a larger disk",
                path.getParent(),
                reservedBytes()));
        stopped.initCause(cause);
        return stopped;
    }

    @Override
    public void close() throws IOException {
        RunDirectories.deleteTemporary(files, path);
    }
}
