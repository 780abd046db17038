package io.blockdb.raft.ratis;

import io.blockdb.io.DiskFileSystem;
import io.blockdb.raft.log.DurableFile;
import io.blockdb.raft.log.LogFiles;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import org.apache.ratis.server.RaftServer;

/**
 * The file in which Ratis keeps term and vote.
 *
 * <p>Change "vote after a failed write": if a write of this file fails, as on a full disk, Ratis replaces it by an
 * empty one. It then goes on with the term in its memory, and does not try again. So there is a copy from the start,
 * and it is updated before each promise.
 */
public final class VoteFile {
    private static final String NAME = "current/raft-meta";
    private static final String COPY = NAME + ".copy";

    VoteFile() {}

    /** Makes term and vote durable, with a copy. Must precede each message that promises something in a new term. */
    static void store(RaftServer.Division division) throws IOException {
        Path log = division.getRaftStorage().getStorageDir().getRoot().toPath();
        synchronized (division) { // Ratis writes the file under this lock.
            try {
                // Writes only what is not stored yet.
                Reflection.call(Reflection.call(division, "getState"), "persistMetadata");
            } catch (IOException e) {
                throw new IOException("term and vote cannot be stored in " + log + ": " + e.getMessage(), e);
            }
            if (!DurableStateMachine.of(division).vote.updateCopy(log)) {
                LogSegments.syncNames(log);
            }
        }
    }

    /**
     * Copies the file durably, unless it is empty or the copy is current. Returns whether it has. Takes no lock of
     * Ratis.
     */
    synchronized boolean updateCopy(Path log) throws IOException {
        byte[] stored = Files.readAllBytes(log.resolve(NAME));
        Path copy = log.resolve(COPY);
        if (stored.length == 0 || (Files.exists(copy) && Arrays.equals(stored, Files.readAllBytes(copy)))) {
            return false;
        }
        DurableFile.replace(copy, stored);
        return true;
    }

    /**
     * Replaces each empty file by its copy, before Ratis reads it. The member has promised nothing that the copy lacks.
     */
    public static void restoreAll(Path groups) throws IOException {
        for (Path log : LogFiles.all(new DiskFileSystem(), groups)) {
            if (Files.exists(log.resolve(COPY))
                    && Files.exists(log.resolve(NAME))
                    && Files.size(log.resolve(NAME)) == 0) {
                DurableFile.replace(log.resolve(NAME), Files.readAllBytes(log.resolve(COPY)));
            }
        }
    }
}
