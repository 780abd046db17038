package io.blockdb.db.format;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.base.TableName;
import io.blockdb.io.FileSystem;
import io.blockdb.proof.MerkleTree;
import java.io.IOException;
import java.nio.file.Path;

/** The directories in {@code index/} that have the runs of proved tables. */
public final class RunDirectories {
    /** The name of a directory begins like this if verify builds runs in it. */
    public static final String TEMPORARY = "blockdb-verify-";

    private static final String PREFIX = "state-";

    private RunDirectories() {}

    /** A table's name may not be a file's name, so its directory is named by a hash. */
    public static String nameOf(TableName table) {
        return PREFIX
                + MerkleTree.leafHash(table.toString().getBytes(UTF_8))
                        .toString()
                        .substring(0, 32);
    }

    /** Whether a name in {@code index/} is that of such a directory. */
    public static boolean isName(String name) {
        return name.startsWith(PREFIX);
    }

    /** Deletes a temporary directory with the directories of its tables, if it exists. */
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
