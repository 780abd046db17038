package io.blockdb.raft.simulation;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.io.MemoryFileSystem;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * What Ratis keeps on disk for a group. Its files hold only a reference to this record, and the real code moves and deletes them.
 *
 * @param number tells this log from all others of the history
 * @param base the last entry that the member got as a block, and not from Raft
 */
record ModelLog(int number, long term, Entry base, Entry last) {
    private static final String VOTE = "current/raft-meta";
    private static final String MEMBERS = "current/raft-meta.conf";
    private static final String ENTRIES = "current/log_inprogress_0";

    /** Null if the directory has no entries. */
    static ModelLog read(World world, MemoryFileSystem disk, Path directory) throws IOException {
        Path file = directory.resolve(ENTRIES);
        return disk.exists(file) ? world.logs.get(Integer.parseInt(new String(disk.content(file), UTF_8))) : null;
    }

    /** Ratis refuses a directory that has lost some files. If it has lost others, Ratis starts and has forgotten them. */
    static boolean isWhole(MemoryFileSystem disk, Path directory) throws IOException {
        return disk.exists(directory.resolve(VOTE)) && disk.exists(directory.resolve(ENTRIES));
    }

    static void format(MemoryFileSystem disk, Path directory) throws IOException {
        for (String name : List.of(VOTE, MEMBERS)) {
            disk.setContent(directory.resolve(name), new byte[0]);
        }
    }

    void write(World world, MemoryFileSystem disk, Path directory) throws IOException {
        disk.setContent(
                directory.resolve(ENTRIES), Integer.toString(world.logs.size()).getBytes(UTF_8));
        world.logs.add(this);
    }
}
