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
 * The blocks of a backup copy after the end that its description names. They have one of two causes. An update has
 * broken off, and the original has them too. Or somebody has used the copy as a database, and they exist nowhere else.
 *
 * <p>The directory {@code tree/} tells these apart. Every release creates it durably when it opens a database for
 * writing, and the backup of a single ledger never does.
 *
 * <p>Threading: one thread, which has locked the copy.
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

    /** The end of the blocks that a writer may have acknowledged in the copy; genesis if no writer has opened it. */
    public LedgerPoint writtenEnd() throws IOException {
        return fileSystem.exists(copy.tree()) ? end() : Ledger.GENESIS;
    }

    /**
     * The end of the copy's ledger. The record of a clean close knows it also behind damage, and a scan also after a
     * crash.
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
     * Forgets that a writer has opened the copy. Otherwise the blocks of an interrupted update would count as its
     * writes.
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
