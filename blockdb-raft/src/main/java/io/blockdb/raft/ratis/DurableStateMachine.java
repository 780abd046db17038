package io.blockdb.raft.ratis;

import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.exceptions.GroupMismatchException;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.RaftLog;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.jspecify.annotations.Nullable;

/** A state machine that makes the syncs which Ratis leaves out. Each start of a group has a new one. */
public class DurableStateMachine extends BaseStateMachine {
    final AppendQueue appends = new AppendQueue();

    private volatile @Nullable Path directory;

    /** Only the thread that writes the log uses these two. */
    private @Nullable RaftLog log;

    private @Nullable Object syncedFile;

    static DurableStateMachine of(RaftServer.Division division) {
        return (DurableStateMachine) division.getStateMachine();
    }

    @Override
    public void initialize(RaftServer server, RaftGroupId group, RaftStorage storage) throws IOException {
        super.initialize(server, group, storage);
        directory = storage.getStorageDir().getRoot().toPath();
    }

    /**
     * Change "durable file": Ratis syncs neither the name of a new file of the log, nor the truncation before it. A power failure
     * could take the file with all its entries. Ratis calls this before each sync of the log, and waits for it.
     */
    @Override
    public CompletableFuture<Void> flush(long index) {
        try {
            Object file = openFile();
            if (!file.equals(syncedFile)) {
                LogSegments.syncClosed(Objects.requireNonNull(directory));
                syncedFile = file;
            }
            return CompletableFuture.completedFuture(null);
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    private Object openFile() throws IOException {
        try {
            if (log == null) {
                log = getServer().join().getDivision(getGroupId()).getRaftLog();
            }
            return OpenLogFile.stream(log);
        } catch (GroupMismatchException leaving) {
            return new Object();
        }
    }
}
