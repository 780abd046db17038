package io.blockdb.db.restore;

import io.blockdb.base.LedgerId;
import io.blockdb.db.BackupRefusedException;
import io.blockdb.db.RestoreResult;
import io.blockdb.db.backup.BucketFormat.End;
import io.blockdb.db.format.BackupFormat;
import io.blockdb.db.format.Break;
import io.blockdb.db.format.BreaksFile;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.io.FileSystem;
import io.blockdb.ledger.Ledger;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * The target directory of a restore, and the temporary directory inside it in which the restore works. The target
 * itself is never replaced, because it may be a symbolic link or a mount point, and has permissions set by its owner.
 * The target cannot be opened as a database while it contains the temporary directory.
 */
final class RestoreTarget {
    private final FileSystem fileSystem;
    private final Path target;

    RestoreTarget(FileSystem fileSystem, Path target) {
        this.fileSystem = fileSystem;
        this.target = target.toAbsolutePath().normalize();
    }

    /**
     * Checks that the target is empty or absent, and returns the path of the temporary directory. Modifies only files
     * that an interrupted restore has left.
     */
    Path begin() throws IOException {
        if (!fileSystem.exists(target)) {
            return temporary();
        }
        if (!fileSystem.isDirectory(target)) {
            throw new BackupRefusedException(target + " is not a directory; restore the backup into a new one");
        }
        if (fileSystem.exists(proved())) {
            // An earlier run was interrupted while moving its files into the target. Move them back instead of
            // finishing, because that run may have restored something else.
            for (String name : others(DataDirectory.RESTORED)) {
                deleteAll(proved().resolve(name));
                fileSystem.move(target.resolve(name), proved().resolve(name));
            }
            rename(proved(), temporary());
        }
        List<String> others = others(DataDirectory.RESTORING);
        if (!others.isEmpty()) {
            throw new BackupRefusedException(target + " is not empty: it contains " + others.get(0)
                    + ". Restore the backup into a new directory");
        }
        return temporary();
    }

    private List<String> others(String own) throws IOException {
        return fileSystem.list(target).stream()
                .filter(name -> !name.equals(own) && !DataDirectory.IN_EMPTY_DIRECTORY.contains(name))
                .toList();
    }

    Path temporary() {
        return target.resolve(DataDirectory.RESTORING);
    }

    private Path proved() {
        return target.resolve(DataDirectory.RESTORED);
    }

    /** Creates the temporary directory, which also checks early that the target is writable. */
    void create() throws IOException {
        try {
            DataDirectory.claim(fileSystem, temporary());
            deleteAll(target.resolve(DataDirectory.BACKUP_CONFLICT)); // Left by a server that found no database.
        } catch (FileSystemException e) {
            throw new IOException(
                    "cannot write to " + target
                            + ". This user needs write permission, and a symbolic link must lead to a directory that"
                            + " exists (" + e.getClass().getSimpleName() + ": " + e.getMessage() + ")",
                    e);
        }
    }

    /**
     * Marks a directory as unfinished, with the file {@code BACKUP.part}, and deletes the files of an earlier run that
     * this run cannot reuse.
     */
    void prepare(Path temporary, BackupFormat.Content content) throws IOException {
        BackupFormat.write(fileSystem, temporary, BackupFormat.PART_NAME, content);
        Set<String> wanted = new HashSet<>();
        content.files().forEach(file -> wanted.add(file.name()));
        for (String directory : List.of("ledger", "index", "keys", "tree", "shards", "anchors")) {
            deleteBelow(temporary.resolve(directory), directory, wanted);
        }
        deleteAll(temporary.resolve(RestoreResult.LOST));
        BreaksFile.write(fileSystem, temporary, List.of());
    }

    /**
     * Stores a pending recording gap for this restore beside a ledger. Every restore records such a gap, because the
     * original database may have written blocks that the backup lacks.
     *
     * @param earlier other recording gaps that the backup has, but the restored blocks lack
     * @param survived the end of the blocks that come from the original
     * @param now the current time, in microseconds since the epoch
     */
    void recordBreak(Path ledgerRoot, List<Break> earlier, End survived, long now) throws IOException {
        List<Break> all = new ArrayList<>(earlier);
        all.add(new Break(Break.Kind.RESTORED, survived.blocks(), survived.time(), now, "", "", ""));
        BreaksFile.write(fileSystem, ledgerRoot, all);
    }

    /** Marks the temporary directory as unfinished, and deletes everything that an earlier run has restored into it. */
    void clear() throws IOException {
        DataDirectory.unmarkAsPast(fileSystem, temporary());
        try (DataDirectory locked = DataDirectory.open(fileSystem, temporary(), false, true)) {
            LedgerId unknown = LedgerId.of(new byte[LedgerId.LENGTH]);
            prepare(locked.root(), new BackupFormat.Content(unknown, Ledger.GENESIS, 0, false, false, List.of()));
        }
    }

    /** Deletes any index that an earlier run has begun to build, because nothing has verified that index. */
    void deleteIndex(Path database) throws IOException {
        deleteBelow(database.resolve("index"), "index", Set.of());
    }

    /** Recursively deletes a directory's contents, except for the ledger files listed in {@code wanted}. */
    private void deleteBelow(Path directory, String name, Set<String> wanted) throws IOException {
        if (!fileSystem.isDirectory(directory)) {
            return;
        }
        for (String file : fileSystem.list(directory)) {
            Path path = directory.resolve(file);
            if (fileSystem.isDirectory(path)) {
                deleteBelow(path, name + "/" + file, Set.of());
                fileSystem.delete(path);
            } else if (!name.equals("ledger") || !wanted.contains("ledger/" + file)) {
                fileSystem.delete(path);
            }
        }
    }

    private void deleteAll(Path path) throws IOException {
        if (fileSystem.exists(path)) {
            deleteBelow(path, "", Set.of());
            fileSystem.delete(path);
        }
    }

    /**
     * Moves the restored files into the target. The target becomes a database only at the end, when the emptied
     * temporary directory and the file {@code BACKUP.part} are deleted.
     */
    void finish() throws IOException {
        rename(temporary(), proved());
        for (String name : fileSystem.list(proved())) {
            fileSystem.move(proved().resolve(name), target.resolve(name));
        }
        fileSystem.syncDirectory(target);
        for (Path mark : List.of(proved(), target.resolve(BackupFormat.PART_NAME))) {
            fileSystem.delete(mark);
            fileSystem.syncDirectory(target);
        }
    }

    private void rename(Path from, Path to) throws IOException {
        fileSystem.syncDirectory(from);
        fileSystem.syncDirectory(target);
        fileSystem.rename(from, to);
        fileSystem.syncDirectory(target);
    }
}
