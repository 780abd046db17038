package io.blockdb.raft.recovery;

import io.blockdb.base.ByteReader;
import io.blockdb.base.LedgerPoint;
import io.blockdb.base.Position;
import io.blockdb.db.Batch;
import io.blockdb.db.Engine;
import io.blockdb.db.Proposal;
import io.blockdb.raft.calls.Voter;
import io.blockdb.raft.log.AppliedPoint;
import io.blockdb.raft.log.Generation;
import io.blockdb.raft.log.GroupIds;
import io.blockdb.raft.log.LogFiles;
import io.blockdb.raft.log.ProposalCodec;
import io.blockdb.raft.log.ProposalHeader;
import io.blockdb.raft.log.RaftPositions;
import io.blockdb.raft.ratis.LogSegments;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.server.protocol.TermIndex;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A replica's Raft log from before {@code cluster recover}. The log may contain acknowledged writes that the ledger
 * lacks, because a member learns of a commit only after it has stored the entry.
 *
 * <p>Only one surviving server replays its log: the server with the most up-to-date log, which would win a Raft
 * election. The other logs may end with entries that were never committed, and the other ledgers contain nothing that
 * the replayed log lacks.
 *
 * <p>Threading: only one thread may call {@link #replay}. {@link #end} is thread-safe.
 */
public final class FormerLog {
    private static final Logger LOG = LoggerFactory.getLogger(FormerLog.class);

    private final RaftGroupId group;
    private final List<Path> files;

    /** The last entry of this log that the ledger had applied when the log was opened. */
    private final TermIndex applied;

    private final TermIndex last;
    private final RaftConfigurationProto members;
    private volatile boolean replayed;

    /**
     * The term and index at which a server's Raft log from before a recovery ends. Members send this record to each
     * other, so its components must never change.
     *
     * @param group the ID of the former Raft group
     * @param replayed whether the server's ledger has applied the whole log
     */
    public record End(String group, long term, long index, boolean replayed) {
        public static final Comparator<End> ORDER = Comparator.comparingLong((End end) -> Generation.of(end.groupId()))
                .thenComparingLong(End::term)
                .thenComparingLong(End::index);

        public UUID groupId() {
            return UUID.fromString(group);
        }
    }

    /**
     * Scans a former log for its last entry and newest configuration, after truncating any torn write.
     *
     * @param log the storage directory of the former Raft group
     * @param directory where the {@link AppliedPoint} is stored
     */
    public FormerLog(Path log, Path directory, Engine engine) throws IOException {
        this.group = LogFiles.groupOf(log);
        this.files = LogSegments.list(log);
        AppliedPoint recorded = AppliedPoint.read(directory, group);
        LedgerPoint head = engine.head();
        TermIndex ofHead = head == null ? null : RaftPositions.termIndex(group, head.position());
        this.applied = later(
                ofHead == null ? TermIndex.INITIAL_VALUE : ofHead,
                recorded == null ? TermIndex.INITIAL_VALUE : TermIndex.valueOf(recorded.term(), recorded.index()));
        LogSegments.cutTornEntry(log, directory);
        TermIndex end = applied;
        LogEntryProto configuration = LogSegments.storedMembers(log);
        for (Path file : files) {
            for (LogEntryProto entry : LogSegments.read(file)) {
                end = later(end, TermIndex.valueOf(entry));
                if (entry.hasConfigurationEntry() && entry.getIndex() >= configuration.getIndex()) {
                    configuration = entry;
                }
            }
        }
        this.last = end;
        this.members = configuration.getConfigurationEntry();
        this.replayed = last.equals(applied);
    }

    private static TermIndex later(TermIndex left, TermIndex right) {
        return left.compareTo(right) >= 0 ? left : right;
    }

    public End end() {
        return new End(group.getUuid().toString(), last.getTerm(), last.getIndex(), replayed);
    }

    /**
     * Returns whether the members with these node IDs form a quorum of the former group, so that together they have
     * every committed entry. A joint configuration needs a majority of both its old and new voters.
     */
    public boolean isMajority(Set<String> names) {
        return Stream.of(
                        members.getPeersList(),
                        members.getOldPeersCount() == 0 ? members.getPeersList() : members.getOldPeersList())
                .allMatch(voters -> 2
                                * voters.stream()
                                        .map(voter -> Voter.nameOf(RaftPeerId.valueOf(voter.getId())))
                                        .filter(names::contains)
                                        .count()
                        > voters.size());
    }

    /** Applies the log entries that the ledger lacks, whether or not they were committed, and syncs the ledger. */
    public void replay(Engine engine) throws IOException {
        long before = engine.publishedBlocks();
        TermIndex ofHead = RaftPositions.termIndex(group, engine.appliedPosition());
        long next = later(applied, ofHead == null ? applied : ofHead).getIndex() + 1;
        for (Path file : files) {
            for (LogEntryProto entry : LogSegments.read(file)) {
                if (entry.getIndex() == next) {
                    apply(engine, entry);
                    next++;
                }
            }
        }
        engine.sync();
        replayed = true;
        LOG.info(
                "the former log of {} had {} blocks that the ledger lacked",
                GroupIds.name(GroupIds.shardOf(group)),
                engine.publishedBlocks() - before);
    }

    private void apply(Engine engine, LogEntryProto entry) throws IOException {
        if (!entry.hasStateMachineLogEntry()) {
            return;
        }
        byte[] bytes = entry.getStateMachineLogEntry().getLogData().toByteArray();
        ByteReader in = new ByteReader("the former Raft log", 0, bytes, 0, bytes.length);
        ProposalHeader head = ProposalHeader.read(in);
        List<Batch> batches = head.term() == entry.getTerm() ? ProposalCodec.read(in) : List.of();
        if (!batches.isEmpty()) {
            Position position = RaftPositions.of(group, entry.getTerm(), entry.getIndex());
            engine.apply(new Proposal(position, head.timestamp(), null, batches));
            engine.publish(position);
        }
    }
}
