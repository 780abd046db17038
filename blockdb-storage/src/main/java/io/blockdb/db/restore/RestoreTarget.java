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
 * The directory that a restore fills, and the temporary one inside it in which it works. The directory itself is never
 * replaced, because it may be a link or a mount point, and has its owner's permissions. Nothing opens it as a database
 * while it contains the temporary one.
 */
final class RestoreTarget {
    private final FileSystem fileSystem;
    private final Path target;

    RestoreTarget(FileSystem fileSystem, Path target) {
        this.fileSystem = fileSystem;
        this.target = target.toAbsolutePath().normalize();
    }

    /** Checks the target, and returns the temporary directory. Changes nothing but what an earlier run has left. */
    Path begin() throws IOException {
        if (!fileSystem.exists(target)) {
            return temporary();
        }
        if (!fileSystem.isDirectory(target)) {
            throw new BackupRefusedException(target + " is not a directory; restore the backup into a new one");
        }
        if (fileSystem.exists(proved())) {
            // The earlier run may have had another request, so its files go back.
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

    /** Creates the temporary directory. This shows at the start whether the target can be written. */
    void create() throws IOException {
        try {
            DataDirectory.claim(fileSystem, temporary());
            deleteAll(target.resolve(DataDirectory.BACKUP_CONFLICT)); // It was about the missing database.
        } catch (FileSystemException e) {
            throw new IOException(
                    "cannot write to " + target
                            + ". This user needs write permission, and a symbolic link must lead to a directory that"
                            + " exists (" + e.getClass().getSimpleName() + ": " + e.getMessage() + ")",
                    e);
        }
    }

    /** Marks the directory as temporary, and deletes files of an earlier run that this one cannot use. */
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
     * Leaves the break of this restore beside a ledger. No restore can know whether the original has written later
     * blocks.
     *
     * @param earlier breaks that the backup knows, and that the restored blocks lack
     * @param survived the end of the blocks that are those of the original
     */
    void recordBreak(Path ledgerRoot, List<Break> earlier, End survived, long now) throws IOException {
        List<Break> all = new ArrayList<>(earlier);
        all.add(new Break(Break.Kind.RESTORED, survived.blocks(), survived.time(), now, "", "", ""));
        BreaksFile.write(fileSystem, ledgerRoot, all);
    }

    /** Marks the directory as temporary, and deletes all that an earlier run has restored. */
    void clear() throws IOException {
        DataDirectory.unmarkAsPast(fileSystem, temporary());
        try (DataDirectory locked = DataDirectory.open(fileSystem, temporary(), false, true)) {
            LedgerId unknown = LedgerId.of(new byte[LedgerId.LENGTH]);
            prepare(locked.root(), new BackupFormat.Content(unknown, Ledger.GENESIS, 0, false, false, List.of()));
        }
    }

    /** Deletes the index that an earlier run has begun, because nothing has proved it. */
    void deleteIndex(Path database) throws IOException {
        deleteBelow(database.resolve("index"), "index", Set.of());
    }

    /** Deletes files of an earlier run that this one cannot use. */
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

    /** Moves the files into the target. It becomes a database when the directory that they came from is deleted. */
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
