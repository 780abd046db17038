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
 * Pins one version of the index, so that its SSTables can be copied until this object is closed. If this process is the
 * writer, a reference count keeps the files. A writer in another process may delete them at any time, so a read-only
 * database opens them all first.
 *
 * <p>Not thread-safe.
 */
final class PinnedIndex implements Closeable {
    private final FileSystem fileSystem;
    private final FileCopies copies;
    private final Path root;
    private final LiveSstables tables;

    /** The open SSTables, by file number. Empty if this process is the writer. */
    private final Map<Long, ReadableFile> opened = new HashMap<>();

    private PinnedIndex(FileSystem fileSystem, Path root, LiveSstables tables) {
        this.fileSystem = fileSystem;
        this.copies = new FileCopies(fileSystem);
        this.root = root;
        this.tables = tables;
    }

    /** Pins the current index version of the database in the directory {@code root}. */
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
                // If a compaction has deleted the SSTable, a refresh finds a newer index version to try.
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
     * Makes {@code to} a copy of one SSTable, and returns how: by a hard link, by copying, or by keeping an equal file.
     * An existing independent copy is never replaced by a link.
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

    /**
     * Hard-links an SSTable, and returns whether the link has the pinned content. The path may have been deleted
     * meanwhile, or may belong to another file if the index was rebuilt.
     */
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
