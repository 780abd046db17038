package io.blockdb.raft.ratis;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.blockdb.raft.log.DurableFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.exceptions.GroupMismatchException;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.raftlog.LogProtoUtils;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.jspecify.annotations.Nullable;

/** A state machine that makes the syncs which Ratis leaves out. Each start of a group has a new one. */
public class DurableStateMachine extends BaseStateMachine {
    static final String MEMBERS = "current/raft-meta.conf";

    final AppendQueue appends = new AppendQueue();
    final VoteFile vote = new VoteFile();

    private final Object writeBufferLock = new Object();

    private volatile @Nullable Path directory;
    private volatile RaftServer.@Nullable Division division;

    /** Only the thread that writes the log uses this. */
    private @Nullable Object syncedFile;

    @GuardedBy("writeBufferLock")
    private boolean writeBufferGrows;

    static DurableStateMachine of(RaftServer.Division division) {
        return (DurableStateMachine) division.getStateMachine();
    }

    @Override
    public void initialize(RaftServer server, RaftGroupId group, RaftStorage storage) throws IOException {
        super.initialize(server, group, storage);
        Path log = storage.getStorageDir().getRoot().toPath();
        directory = log;
        vote.updateCopy(log);
    }

    /**
     * Change "durable file": Ratis syncs neither the name of a new file of the log, nor the truncation before it. A
     * power failure could take the file with all its entries. Ratis calls this before each sync of the log, and waits
     * for it.
     */
    @Override
    public CompletableFuture<Void> flush(long index) {
        try {
            Object file = openFile();
            if (!file.equals(syncedFile)) {
                Path log = Objects.requireNonNull(directory);
                LogSegments.syncClosed(log);
                // Each term begins a file. A member that is alone has sent no message that would have stored its vote.
                vote.updateCopy(log);
                syncedFile = file;
            }
            return CompletableFuture.completedFuture(null);
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** Must be called before an entry of about this many bytes is appended to the log ({@link LogWriteBuffer}). */
    protected final void prepareAppend(int bytes) throws IOException {
        RaftServer.Division known = bytes > LogWriteBuffer.ALWAYS_FITS_BYTES ? division() : null;
        if (known != null) {
            synchronized (writeBufferLock) {
                if (!writeBufferGrows) {
                    LogWriteBuffer.install(known.getRaftLog());
                    writeBufferGrows = true;
                }
            }
        }
    }

    private Object openFile() throws IOException {
        RaftServer.Division known = division();
        return known == null ? new Object() : OpenLogFile.stream(known.getRaftLog());
    }

    /**
     * Change "members after a failed write": if Ratis cannot write its file of members, it only logs that. The file is
     * then empty or outdated, and only the log names the members. So this must precede a purge of the log up to
     * {@code index}.
     */
    protected final void storeMembers(long index) throws IOException {
        RaftServer.Division known = division();
        if (known == null) {
            throw new IOException("this member is leaving its group");
        }
        RaftConfiguration members = known.getRaftConf();
        long named = members.getLogEntryIndex();
        if (named >= 0 && named <= index) {
            DurableFile.replace(
                    Objects.requireNonNull(directory).resolve(MEMBERS),
                    LogProtoUtils.toLogEntryProto(members, null, named).toByteArray());
        }
    }

    /** Null if the member began to leave its group before the first call. */
    private RaftServer.@Nullable Division division() throws IOException {
        try {
            if (division == null) {
                division = getServer().join().getDivision(getGroupId());
            }
            return division;
        } catch (GroupMismatchException leaving) {
            return null;
        }
    }
}
