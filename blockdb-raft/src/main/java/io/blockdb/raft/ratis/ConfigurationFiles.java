package io.blockdb.raft.ratis;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The two files in which Ratis stores the members of a group beside its log. */
public final class ConfigurationFiles {
    private static final Logger LOG = LoggerFactory.getLogger(ConfigurationFiles.class);

    /** The last configuration entry that was applied. */
    static final String APPLIED = "current/raft-meta.conf";

    /** The members with which the division was last started, until it applies a configuration entry. */
    private static final String BOOTSTRAP = "current/raft-meta.bootstrap";

    private ConfigurationFiles() {}

    /**
     * Ratis patch "start after a failed write": deletes the files that would keep Ratis from starting a division. Must
     * precede each start.
     *
     * <p>A failed write, as on a full disk, leaves either file empty or torn, and Ratis then refuses to start. The log
     * normally still has the entry that was being stored ({@link DurableStateMachine#storeMembers}). If the file was
     * corrupted after a purge, the member starts without a configuration, and gets it from the leader
     * ({@code Membership#repeatConfigurationIfLost}).
     *
     * <p>The bootstrap file is always deleted, because Ratis also refuses a restart with other members than it names,
     * and the members can change between two restarts of a joining server.
     */
    public static void deleteUnusable(Path log) throws IOException {
        Files.deleteIfExists(log.resolve(BOOTSTRAP));
        Path applied = log.resolve(APPLIED);
        if (Files.exists(applied) && !isConfigurationEntry(Files.readAllBytes(applied))) {
            LOG.warn(
                    "deleting {}, which is empty or corrupt. The members are read from the Raft log, or else from the"
                            + " leader",
                    applied);
            Files.delete(applied);
        }
    }

    private static boolean isConfigurationEntry(byte[] stored) {
        try {
            return LogEntryProto.parseFrom(stored).hasConfigurationEntry();
        } catch (InvalidProtocolBufferException torn) {
            return false;
        }
    }
}
