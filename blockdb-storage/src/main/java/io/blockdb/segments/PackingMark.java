package io.blockdb.segments;

import io.blockdb.io.FileSystem;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Marker files in the ledger directory that record the state of segment compression ("packing"). Each is an empty file
 * named after its constant.
 */
public enum PackingMark {
    /**
     * Background compression of sealed segments is enabled. Backups do not include this marker. A new cluster member
     * creates it if the leader has it.
     */
    PACKING,
    /** The ledger may contain compressed segments, so releases without compression must refuse to open it. */
    PACKED;

    public boolean isIn(FileSystem fileSystem, Path ledger) throws IOException {
        return fileSystem.exists(ledger.resolve(name()));
    }

    /** Creates the marker file if {@code wanted} is true, and otherwise deletes it. The change is durable on return. */
    public void set(FileSystem fileSystem, Path ledger, boolean wanted) throws IOException {
        if (isIn(fileSystem, ledger) == wanted) {
            return;
        }
        if (wanted) {
            fileSystem.create(ledger.resolve(name())).close();
        } else {
            fileSystem.delete(ledger.resolve(name()));
        }
        fileSystem.syncDirectory(ledger);
    }
}
