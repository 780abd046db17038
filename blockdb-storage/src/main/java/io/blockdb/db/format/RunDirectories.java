package io.blockdb.db.format;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.TableName;
import io.blockdb.io.FileSystem;
import io.blockdb.proof.MerkleTree;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Names and deletes the subdirectories of {@code index/} that hold the sorted run files from which state proofs are
 * built. Each table with state proofs has one such directory.
 */
public final class RunDirectories {
    /** The name prefix of the temporary directories in which {@code verify} builds its own runs. */
    public static final String TEMPORARY = "blockdb-verify-";

    private static final String PREFIX = "state-";

    private RunDirectories() {}

    /**
     * Returns the name of the directory for a table's state proof files. It is derived from a hash, because a table
     * name may not be a valid file name.
     */
    public static String nameOf(TableName table) {
        return PREFIX
                + MerkleTree.leafHash(table.toString().getBytes(UTF_8))
                        .toString()
                        .substring(0, 32);
    }

    /** Returns whether a name in {@code index/} is that of a proved table's run directory. */
    public static boolean isName(String name) {
        return name.startsWith(PREFIX);
    }

    /** Deletes a temporary directory of {@code verify}, including the run directories in it, if it exists. */
    public static void deleteTemporary(FileSystem files, Path directory) throws IOException {
        if (files.exists(directory)) {
            for (String name : files.list(directory)) {
                delete(files, directory.resolve(name));
            }
            files.delete(directory);
        }
    }

    /** Deletes a directory with its files, if it exists. */
    public static void delete(FileSystem files, Path directory) throws IOException {
        if (files.exists(directory)) {
            for (String name : files.list(directory)) {
                files.delete(directory.resolve(name));
            }
            files.delete(directory);
        }
    }
}
