package io.blockdb.service;

import io.blockdb.db.Commit;
import io.blockdb.db.ErasureCopies;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The result of erasing a value, once it has been overwritten in the ledger.
 *
 * @param commit the commit of the erasure's entry in {@code _erasures}
 * @param copies the locations where copies of the value may remain
 * @param members the progress of the erasure on each cluster member; empty without a cluster
 * @param backupPending whether a continuous backup may still contain the value; null if no continuous backup is known
 * @param memberBackups which members wrote the snapshot backups in {@code copies}, and which members may have more
 */
public record ErasedValue(
        Commit commit,
        ErasureCopies copies,
        List<Member> members,
        @Nullable Boolean backupPending,
        List<MemberBackups> memberBackups) {
    /** Copies the lists of members and of their backups. */
    public ErasedValue {
        members = List.copyOf(members);
        memberBackups = List.copyOf(memberBackups);
    }

    /** Creates the result of an erasure in a data directory that no server has open. */
    public ErasedValue(Commit commit, ErasureCopies copies) {
        this(commit, copies, List.of(), null, List.of());
    }

    /**
     * The snapshot backups of a current or former cluster member that may contain the erased value.
     *
     * @param id the member's id
     * @param backups the backups' directories on that member's machine
     * @param incomplete whether the member may have more backups, because it does not respond or runs an older release
     */
    public record MemberBackups(String id, List<Path> backups, boolean incomplete) {}

    /**
     * The progress of an erasure on one cluster member.
     *
     * @param id the member's id
     * @param reachable whether the member responds. If not, its state is unknown and the other flags are false
     * @param overwritten whether the member's ledger no longer contains the value
     * @param logPurged whether the member's Raft log no longer contains the value
     */
    public record Member(String id, boolean reachable, boolean overwritten, boolean logPurged) {
        /** Returns whether the value is gone from both the ledger and the Raft log of this member. */
        public boolean done() {
            return overwritten && logPurged;
        }
    }
}
