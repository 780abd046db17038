package io.blockdb.raft.log;

import java.util.List;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.FileInfo;
import org.apache.ratis.statemachine.SnapshotInfo;

/**
 * Presents an {@link AppliedPoint} to Ratis as a snapshot. It has no files, because the ledger holds the state.
 *
 * @param termIndex the term and index of the last applied entry
 */
public record LedgerSnapshot(TermIndex termIndex) implements SnapshotInfo {
    @Override
    public TermIndex getTermIndex() {
        return termIndex;
    }

    @Override
    public List<FileInfo> getFiles() {
        return List.of();
    }
}
