package io.blockdb.io;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * The volumes of a data directory. Its {@code ledger/} may have one of its own, and a write needs room on both.
 *
 * <p>Threading: any thread.
 *
 * @param root the data directory
 * @param ledger the directory of its segments, which need not exist yet
 */
public record Volumes(FileSystem fileSystem, Path root, Path ledger) {
    /** The free space of the volume of a directory, in bytes. */
    public record Space(Path directory, long usable) {}

    /** The volumes of a data directory. */
    public static Volumes of(FileSystem fileSystem, Path root) {
        return new Volumes(fileSystem, root, root.resolve("ledger"));
    }

    /** Whether the ledger has a volume of its own. */
    public boolean areTwo() throws IOException {
        return !fileSystem.isSameVolume(root, ledger);
    }

    /** One directory on each volume. */
    public List<Path> directories() throws IOException {
        return areTwo() ? List.of(root, ledger) : List.of(root);
    }

    /** The volume with the least free space. */
    public Space fullest() throws IOException {
        Space ofRoot = new Space(root, fileSystem.usableSpace(root));
        if (!areTwo()) {
            return ofRoot;
        }
        Space ofLedger = new Space(ledger, fileSystem.usableSpace(ledger));
        return ofLedger.usable < ofRoot.usable ? ofLedger : ofRoot;
    }

    /** The free space of all volumes together. */
    public long usable() throws IOException {
        long sum = 0;
        for (Path directory : directories()) {
            sum += Math.min(Long.MAX_VALUE - sum, fileSystem.usableSpace(directory));
        }
        return sum;
    }

    /**
     * How much a database on two volumes can grow until one of them has only {@code kept} bytes free. The ledger and
     * the other files grow in proportion to their present sizes.
     */
    public long growthLeft(long ledgerBytes, long otherBytes, long kept) throws IOException {
        double ofLedger = Math.max(1, ledgerBytes);
        double ofOthers = Math.max(1, otherBytes);
        double times = Math.min(
                (fileSystem.usableSpace(ledger) - kept) / ofLedger, (fileSystem.usableSpace(root) - kept) / ofOthers);
        return (long) (Math.max(0, times) * (ofLedger + ofOthers));
    }

    /**
     * Refuses if an entry of a directory is a mount point, which cannot be renamed, or a symbolic link, whose files
     * would stay where they are.
     *
     * @param advice what the operator can do instead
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
}
