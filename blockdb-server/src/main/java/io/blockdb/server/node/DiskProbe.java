package io.blockdb.server.node;

import io.blockdb.io.FileSystem;
import io.blockdb.io.Volumes;
import io.blockdb.io.WritableFile;
import io.blockdb.ledger.DiskFullException;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Checks whether a disk accepts writes. The check precedes closing and reopening a database that can still serve reads.
 *
 * <p>Threading: not thread-safe.
 */
final class DiskProbe {
    private static final String FILE_NAME = "PROBE";
    private static final int LENGTH = 4 << 10;

    private final FileSystem fileSystem;
    private final Volumes volumes;
    private final long requiredFreeBytes;

    /**
     * Creates a probe for the volumes of a data directory.
     *
     * @param requiredFreeBytes how many bytes must be free to open the database
     */
    DiskProbe(FileSystem fileSystem, Path directory, long requiredFreeBytes) {
        this.fileSystem = fileSystem;
        this.volumes = Volumes.of(fileSystem, directory);
        this.requiredFreeBytes = requiredFreeBytes;
    }

    /**
     * Writes, syncs and deletes a small file on each volume of the database.
     *
     * @throws DiskFullException if a volume has too little free space
     * @throws IOException if a volume does not accept the write
     */
    void check() throws IOException {
        for (Path directory : volumes.directories()) {
            check(directory);
        }
    }

    private void check(Path directory) throws IOException {
        long usable = fileSystem.usableSpace(directory);
        if (usable < requiredFreeBytes) {
            throw new DiskFullException(directory.toString(), usable, requiredFreeBytes);
        }
        Path file = directory.resolve(FILE_NAME);
        if (fileSystem.exists(file)) {
            fileSystem.delete(file);
        }
        try (WritableFile probe = fileSystem.create(file)) {
            probe.write(0, new byte[LENGTH], 0, LENGTH);
            probe.sync();
        }
        fileSystem.delete(file);
        fileSystem.syncDirectory(directory);
    }
}
