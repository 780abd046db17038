package io.blockdb.db.backup;

import io.blockdb.db.format.FileCopies;
import io.blockdb.db.index.LiveSstables;
import io.blockdb.db.index.OpenLedger;
import io.blockdb.io.FileSystem;
import io.blockdb.io.ReadableFile;
import io.blockdb.ledger.LedgerCopy.CopyMode;
import io.blockdb.manifest.IndexVersion;
import io.blockdb.manifest.SstableInfo;
import io.blockdb.sstable.SstableFormat;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/**
 * One version of the index, whose SSTables can be copied until this is closed. A writer in this process keeps them. A
 * writer in another process may delete them at any time, so a read-only database opens them all first.
 *
 * <p>Threading: one thread.
 */
final class PinnedIndex implements Closeable {
    private final FileSystem fileSystem;
    private final FileCopies copies;
    private final Path root;
    private final LiveSstables tables;

    /** By file number. Empty if this process is the writer. */
    private final Map<Long, ReadableFile> opened = new HashMap<>();

    private PinnedIndex(FileSystem fileSystem, Path root, LiveSstables tables) {
        this.fileSystem = fileSystem;
        this.copies = new FileCopies(fileSystem);
        this.root = root;
        this.tables = tables;
    }

    /** Pins the current version of the database in a directory. */
    static PinnedIndex of(FileSystem fileSystem, Path root, OpenLedger open, boolean readOnly) throws IOException {
        while (true) {
            LiveSstables tables = open.index().state().tables();
            if (!tables.acquire()) {
                continue;
            }
            PinnedIndex pinned = new PinnedIndex(fileSystem, root, tables);
            try {
                if (readOnly) {
                    pinned.openAll();
                }
                return pinned;
            } catch (NoSuchFileException gone) {
                // If a compaction has deleted the file, there is a newer version.
                pinned.close();
                open.refresh();
                if (open.index().state().tables().version().number()
                        == tables.version().number()) {
                    throw gone;
                }
            } catch (IOException | RuntimeException | Error e) {
                pinned.close();
                throw e;
            }
        }
    }

    private void openAll() throws IOException {
        for (SstableInfo info : version().files()) {
            opened.put(info.fileNumber(), fileSystem.openForReading(SstableFormat.path(root, info.fileNumber())));
        }
    }

    IndexVersion version() {
        return tables.version();
    }

    /**
     * Gives a file the content of one SSTable, and says how. A link never replaces a file that has bytes of its own.
     */
    CopyMode copy(long fileNumber, Path to, boolean mayLink) throws IOException {
        Path from = SstableFormat.path(root, fileNumber);
        boolean link = mayLink && (!fileSystem.exists(to) || fileSystem.isSameFile(from, to));
        ReadableFile content = opened.get(fileNumber);
        if (content != null) {
            return link && linkIfSame(from, content, to) ? CopyMode.LINKED : keepOrCopy(content, to);
        }
        if (link && copies.link(from, to)) {
            return CopyMode.LINKED;
        }
        try (ReadableFile file = fileSystem.openForReading(from)) {
            return keepOrCopy(file, to);
        }
    }

    /** The name may be gone by now. It may also belong to another file, if the index was rebuilt. */
    private boolean linkIfSame(Path from, ReadableFile content, Path to) throws IOException {
        try {
            return copies.link(from, to) && copies.same(content, to);
        } catch (NoSuchFileException gone) {
            return false;
        }
    }

    private CopyMode keepOrCopy(ReadableFile content, Path to) throws IOException {
        if (copies.same(content, to)) {
            return CopyMode.KEPT;
        }
        copies.copy(content, to, false);
        return CopyMode.COPIED;
    }

    @Override
    public void close() throws IOException {
        tables.release();
        for (ReadableFile file : opened.values()) {
            file.close();
        }
    }
}
