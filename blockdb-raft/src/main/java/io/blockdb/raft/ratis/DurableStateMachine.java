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

/**
 * A base class for state machines that performs the fsyncs that Ratis omits. Each start of a Raft group creates a new
 * instance.
 */
public class DurableStateMachine extends BaseStateMachine {
    final AppendQueue appends = new AppendQueue();
    final VoteFile vote = new VoteFile();

    private final Object writeBufferLock = new Object();

    private volatile @Nullable Path directory;
    private volatile RaftServer.@Nullable Division division;

    /**
     * The output stream of the last log segment whose directory entry was synced. Confined to the log writer thread.
     */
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
     * Ratis patch "durable file": on the first flush of a new log segment, syncs the log directory and the previous
     * segment. Ratis syncs neither the new segment's directory entry nor the truncation before it, so a power failure
     * could lose the whole segment. Ratis calls this method before each fsync of the log, and waits for it.
     */
    @Override
    public CompletableFuture<Void> flush(long index) {
        try {
            Object file = openFile();
            if (!file.equals(syncedFile)) {
                Path log = Objects.requireNonNull(directory);
                LogSegments.syncClosed(log);
                // Each term starts a new segment, so sync the vote here. Votes are normally synced before a message is
                // sent, but a sole member sends none.
                vote.updateCopy(log);
                syncedFile = file;
            }
            return CompletableFuture.completedFuture(null);
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /**
     * Enables the growing write buffer ({@link LogWriteBuffer}) if an entry of about this size might not fit. Must be
     * called before the entry is appended to the log.
     */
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
     * Ratis patch "members after a failed write": durably rewrites Ratis's configuration file. Must precede a purge of
     * the log up to {@code index}. After a failed write that file is empty, outdated or deleted,
     * and the Raft log is the only record of the configuration.
     */
    protected final void storeMembers(long index) throws IOException {
        RaftServer.Division known = division();
        if (known == null) {
            throw new IOException("this member is leaving its group");
        }
        RaftConfiguration members = known.getRaftConf();
        long configurationIndex = members.getLogEntryIndex();
        if (configurationIndex >= 0 && configurationIndex <= index) {
            DurableFile.replace(
                    Objects.requireNonNull(directory).resolve(ConfigurationFiles.APPLIED),
                    LogProtoUtils.toLogEntryProto(members, null, configurationIndex)
                            .toByteArray());
        }
    }

    /** Returns this state machine's division, or null if the member began to leave its group before the first call. */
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
