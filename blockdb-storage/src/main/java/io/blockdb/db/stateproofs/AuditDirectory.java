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
 * The temporary directory in which verify builds runs, and the room that it may take there. Runs have keys and hashes
 * of entries, but no values.
 *
 * <p>A database that is open for writing uses {@code index/}, because the system's directory is often small. The next
 * open deletes what a crash has left there. A reader changes no byte of the database, so it uses the system's
 * directory.
 *
 * <p>Threading: {@link #room} from any thread, the rest from one.
 */
final class AuditDirectory implements Closeable {
    /** Room for what is written between two measurements of the free space. */
    private static final long MARGIN = 64 << 20;

    private final LedgerState state;
    private final Options options;
    private final VerifyScope scope;
    private final FileSystem files;
    private final Path path;

    /** Whether this process writes to the database. */
    private final boolean besideWrites;

    /** Whether a run has asked for a file. */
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
        this.besideWrites = !options.readOnly();
    }

    RunFiles filesOf(TableName table) {
        return RunFiles.temporary(files, path, table);
    }

    /** The number of bytes that must stay free. */
    private long keptFree() {
        return besideWrites
                ? Math.max(
                                scope.keptFree(),
                                options.diskReserve() + state.index().unflushedBytes())
                        + MARGIN
                : scope.keptFree();
    }

    /** How many more bytes the runs may take. */
    long room() throws IOException {
        used = true;
        return Math.max(0, files.usableSpace(path) - keptFree());
    }

    /** Throws if others need the room that the runs take. */
    void checkRoom() throws IOException {
        if (used && room() == 0) {
            throw new DiskFullException(path + " has no room left");
        }
    }

    /** Says why the verification has ended, and what to do. */
    DiskFullException stopped(DiskFullException cause) {
        DiskFullException stopped = new DiskFullException(String.format(
                Locale.ROOT,
                "verify stopped before it had checked the proved tables: their temporary files do not fit into %s, where"
                        + " %,d bytes must stay free. Free some space, or run 'blockdb-cli -d DIR verify --temp-dir"
                        + " OTHER' with a larger disk",
                path.getParent(),
                keptFree()));
        stopped.initCause(cause);
        return stopped;
    }

    @Override
    public void close() throws IOException {
        RunDirectories.deleteTemporary(files, path);
    }
}
