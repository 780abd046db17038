package io.blockdb.db.backup;

import io.blockdb.base.CorruptionException;
import io.blockdb.base.LedgerPoint;
import io.blockdb.base.UnsupportedFormatException;
import io.blockdb.db.Options;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.io.FileSystem;
import io.blockdb.ledger.Ledger;
import io.blockdb.ledger.LedgerCopy;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds surplus blocks in a snapshot backup: those after the end that the backup's description file records. They have
 * one of two causes. Either an update of the backup was interrupted, and the original database has the blocks too. Or
 * the backup was used as a database, and the blocks exist nowhere else.
 *
 * <p>The directory {@code tree/} distinguishes the two cases. Every release creates that directory durably when opening
 * a database for writing, and writing the backup of a single ledger never creates it.
 *
 * <p>Not thread-safe. The caller must hold the backup directory's lock.
 */
public final class CopyTail {
    private static final Logger LOG = LoggerFactory.getLogger(CopyTail.class);

    private final DataDirectory copy;
    private final Options options;
    private final FileSystem fileSystem;

    public CopyTail(DataDirectory copy, Options options) {
        this.copy = copy;
        this.options = options;
        this.fileSystem = options.environment().fileSystem();
    }

    /**
     * Returns the end of the backup's ledger if the backup has been opened for writing, and so may have acknowledged
     * writes. Otherwise returns genesis.
     */
    public LedgerPoint writtenEnd() throws IOException {
        return fileSystem.exists(copy.tree()) ? end() : Ledger.GENESIS;
    }

    /**
     * Returns the end of the backup's ledger. This is the later of the end recorded at the last clean close, and the
     * end found by a scan. A scan stops at corruption, and the recorded end is outdated after a crash.
     */
    public LedgerPoint end() throws IOException {
        LedgerPoint end = Ledger.GENESIS;
        try (Ledger ledger = Ledger.open(
                options.environment(),
                copy.ledger(),
                copy.quarantine(),
                options.withReadOnly(true).ledgerOptions(),
                null,
                blocks -> 0)) {
            end = Objects.requireNonNullElse(ledger.head(), end);
        } catch (CorruptionException | UnsupportedFormatException e) {
            LOG.debug("the ledger of {} cannot be read: {}", copy.root(), e.toString());
        }
        try {
            LedgerPoint recorded = LedgerCopy.recorded(fileSystem, copy.ledger());
            return recorded.blocks() > end.blocks() ? recorded : end;
        } catch (CorruptionException | UnsupportedFormatException e) {
            return end;
        }
    }

    /**
     * Deletes {@code tree/}, the sign that the backup has been opened for writing. Otherwise the blocks of an
     * interrupted update would be mistaken for writes to the backup.
     */
    void forgetWriter() throws IOException {
        if (fileSystem.exists(copy.tree())) {
            delete(copy.tree());
            fileSystem.syncDirectory(copy.root());
        }
    }

    private void delete(Path path) throws IOException {
        if (fileSystem.linkTarget(path) == null && fileSystem.isDirectory(path)) {
            for (String name : fileSystem.list(path)) {
                delete(path.resolve(name));
            }
        }
        fileSystem.delete(path);
    }
}
