package io.blockdb.io;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * Reports the free space on the one or two volumes of a data directory. Its {@code ledger/} may be on a separate
 * volume, in which case a write needs space on both.
 *
 * <p>Threading: thread-safe.
 *
 * @param root the data directory
 * @param ledger the directory of the segments, which need not exist yet
 */
public record Volumes(FileSystem fileSystem, Path root, Path ledger) {
    /** A directory, and the usable free space in bytes on its volume. */
    public record Space(Path directory, long usable) {}

    /**
     * Returns the volumes of the data directory {@code root}, whose segments are in its {@code ledger/} subdirectory.
     */
    public static Volumes of(FileSystem fileSystem, Path root) {
        return new Volumes(fileSystem, root, root.resolve("ledger"));
    }

    /** Returns whether the ledger is on a different volume than the rest of the data directory. */
    public boolean areTwo() throws IOException {
        return !fileSystem.isSameVolume(root, ledger);
    }

    /**
     * Returns one directory for each volume: the data directory, and the ledger's directory if it is on another volume.
     */
    public List<Path> directories() throws IOException {
        return areTwo() ? List.of(root, ledger) : List.of(root);
    }

    /** Returns the volume with the least usable free space. */
    public Space fullest() throws IOException {
        Space ofRoot = new Space(root, fileSystem.usableSpace(root));
        if (!areTwo()) {
            return ofRoot;
        }
        Space ofLedger = new Space(ledger, fileSystem.usableSpace(ledger));
        return ofLedger.usable < ofRoot.usable ? ofLedger : ofRoot;
    }

    /** Returns the total usable free space in bytes on all volumes of the data directory. */
    public long usable() throws IOException {
        long sum = 0;
        for (Path directory : directories()) {
            sum += Math.min(Long.MAX_VALUE - sum, fileSystem.usableSpace(directory));
        }
        return sum;
    }

    /**
     * Estimates by how many bytes a database on two volumes can grow before either volume has only {@code kept} bytes
     * free. Assumes that the ledger and the other files grow in proportion to their current sizes.
     */
    public long growthLeft(long ledgerBytes, long otherBytes, long kept) throws IOException {
        double ofLedger = Math.max(1, ledgerBytes);
        double ofOthers = Math.max(1, otherBytes);
        double times = Math.min(
                (fileSystem.usableSpace(ledger) - kept) / ofLedger, (fileSystem.usableSpace(root) - kept) / ofOthers);
        return (long) (Math.max(0, times) * (ofLedger + ofOthers));
    }

    /**
     * Throws if one of the named entries of {@code root} cannot be moved aside. A mount point cannot be renamed, and
     * renaming a symbolic link would leave its files in place.
     *
     * @param advice what the operator can do instead, which is appended to the message
     */
    public static void requireMovable(FileSystem fileSystem, Path root, List<String> names, String advice)
            throws IOException {
        for (String name : names) {
            Path path = root.resolve(name);
            boolean link = fileSystem.linkTarget(path) != null;
            if (link || fileSystem.isMountPoint(path)) {
                throw new IOException(path + " is a " + (link ? "symbolic link" : "mount point")
                        + ", so it cannot be moved aside. Nothing was changed. " + advice);
            }
        }
    }

    /**
     * Returns whether a failure is the operating system's report of a full disk or an exhausted quota. Java exposes
     * only its text, so a translated report is not recognised.
     */
    public static boolean isOutOfSpace(Throwable failure) {
        String message = String.valueOf(failure.getMessage());
        return message.contains("No space left on device") || message.contains("Disk quota exceeded");
    }
}
