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
 * Makes the file {@code raft-meta}, in which Ratis stores the current term and vote, durable.
 *
 * <p>Ratis patch "vote after a failed write": if a write of that file fails, as on a full disk, Ratis leaves it empty.
 * Ratis then continues with the term in memory, and does not retry. This class therefore keeps a copy from startup on,
 * and updates it before each message that depends on the term or vote.
 */
public final class VoteFile {
    private static final String NAME = "current/raft-meta";
    private static final String COPY = NAME + ".copy";

    VoteFile() {}

    /**
     * Makes the current term and vote durable, and updates their copy. Must precede each vote, vote request or
     * acknowledgement of entries in a new term.
     */
    static void store(RaftServer.Division division) throws IOException {
        Path log = division.getRaftStorage().getStorageDir().getRoot().toPath();
        synchronized (division) { // Ratis writes the vote file under this lock.
            try {
                // Ratis writes the file only if the term or vote is not stored yet.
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
     * Durably copies the vote file, unless it is empty or the copy is current. Returns whether the copy was written.
     * Takes no Ratis lock.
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
     * Restores each empty vote file from its copy, before Ratis reads it. This is safe, because no term or vote was
     * promised to another member before the copy had it.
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
