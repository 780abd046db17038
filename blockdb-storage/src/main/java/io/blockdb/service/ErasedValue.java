package io.blockdb.service;

import io.blockdb.db.Commit;
import io.blockdb.db.ErasureCopies;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of erasing a value. Its bytes are gone from the ledger.
 *
 * @param commit of the entry in {@code _erasures}
 * @param copies the copies that may still contain the value
 * @param members how far each member of the cluster is; empty without a cluster
 * @param backupPending whether a continuous backup may still have the value; null if none is known
 * @param memberBackups which members have written the backups of {@code copies}, and which may have more
 */
public record ErasedValue(
        Commit commit,
        ErasureCopies copies,
        List<Member> members,
        @Nullable Boolean backupPending,
        List<MemberBackups> memberBackups) {
    /** Copies the lists. */
    public ErasedValue {
        members = List.copyOf(members);
        memberBackups = List.copyOf(memberBackups);
    }

    /** The result in a directory that no server has open. */
    public ErasedValue(Commit commit, ErasureCopies copies) {
        this(commit, copies, List.of(), null, List.of());
    }

    /**
     * The backup copies of a present or former member that may have the value.
     *
     * @param id the member's id
     * @param backups directories on its machine
     * @param incomplete whether it may have more, because it does not answer, or runs an older release
     */
    public record MemberBackups(String id, List<Path> backups, boolean incomplete) {}

    /**
     * A member of the cluster.
     *
     * @param id its id
     * @param reachable whether it answers; if not, the rest is false, because nothing is known
     * @param overwritten whether its ledger no longer holds the value
     * @param logPurged whether its Raft log no longer holds the value
     */
    public record Member(String id, boolean reachable, boolean overwritten, boolean logPurged) {
        /** Whether the value is gone there. */
        public boolean done() {
            return overwritten && logPurged;
        }
    }
}
