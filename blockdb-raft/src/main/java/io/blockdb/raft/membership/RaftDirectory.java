package io.blockdb.raft.membership;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.db.MemberFiles.Recovery;
import io.blockdb.db.format.DataDirectory;
import io.blockdb.io.FileSystem;
import io.blockdb.raft.calls.MemberIntent;
import io.blockdb.raft.group.MemberCalls;
import io.blockdb.raft.group.MemberConfig;
import io.blockdb.raft.group.MemberInfo;
import io.blockdb.raft.group.ReplicationGroup;
import io.blockdb.raft.log.AppliedPoint;
import io.blockdb.raft.log.DurableFile;
import io.blockdb.raft.log.Generation;
import io.blockdb.raft.log.LogCopies;
import io.blockdb.raft.log.LogFiles;
import io.blockdb.raft.recovery.ForkRecords;
import io.blockdb.raft.recovery.GenerationFile;
import io.blockdb.raft.recovery.PeerFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.ratis.protocol.RaftPeer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The directory {@code raft/} of a server: its id in Raft, and the markers and logs of its replicas.
 *
 * <p>A server keeps its id as long as it keeps its votes and its logs. It gets a new one if it has lost them, if its
 * address has changed, and after {@code cluster recover}.
 *
 * <p>Threading: any thread, once shard 0 is {@linkplain #open open}.
 */
public final class RaftDirectory {
    private static final Logger LOG = LoggerFactory.getLogger(RaftDirectory.class);

    /**
     * The files that say where a member is in its life. Each replica has the first five, and only shard 0 the others.
     */
    public enum Marker {
        REMOVED,
        FORMING,
        /** It has entered a group, and must ask to be added. */
        ENTERING,
        /**
         * It joins in place of the member of its name. If an operator removes that member meanwhile, it must not join
         * as a new one. The lines are the id of the group and the addresses of its members, because the one that it
         * knows may fail.
         */
        REPLACING,
        /** As {@code SnapshotInstaller} describes. */
        FETCHING,
        /** From the command line: one word, which says what the next start does ({@link Recovery}). */
        RECOVER,
        /** The same, from when the logs are set aside until the server serves. */
        RECOVERING,
        /** The server has lost to another {@code Generation}, and does not start. */
        SUPERSEDED
    }

    public final FileSystem disk;
    public final Path directory;

    /** Where Ratis keeps the logs. */
    public final Path groups;

    final MemberConfig config;
    final MemberCalls calls;

    private final Path peerFile;
    private final Map<Integer, List<String>> replacements = new ConcurrentHashMap<>();
    private @Nullable PeerFile peer;
    private boolean wasMember;

    public RaftDirectory(MemberConfig config, MemberCalls calls) {
        this.config = config;
        this.calls = calls;
        this.disk = config.options().environment().fileSystem();
        this.directory = DataDirectory.raftIn(config.directory());
        this.groups = directory.resolve("groups");
        this.peerFile = PeerFile.path(config.directory());
    }

    /** Where a replica keeps its own files of Raft. */
    public Path directoryOf(int shard) {
        return shard == 0 ? directory : directory.resolve("shard-" + shard);
    }

    /**
     * Prepares the files of a replica. Shard 0 comes first. Its database must be open, because that lock protects the
     * files.
     *
     * @throws IOException if the directory belongs to another node, or if this server must not start as it is
     */
    public void open(int shard) throws IOException {
        disk.createDirectories(directoryOf(shard));
        if (shard == 0) {
            beginRecovery();
            if (has(0, Marker.SUPERSEDED)) {
                throw new IOException("another cluster goes on with this ledger, so the member in " + config.directory()
                        + " has stopped. " + ForkRecords.ADVICE);
            }
            recovery(Marker.RECOVERING); // A damaged file stops the start.
            PeerFile known = PeerFile.read(disk, config.directory());
            wasMember = known != null;
            peer = known == null ? firstId() : keepOrRenew(known);
        }
        String replacement = DurableFile.read(disk, path(shard, Marker.REPLACING));
        replacements.put(shard, replacement.lines().toList());
    }

    // ---- Markers

    /**
     * The state in which a replica goes on. A marker that does not fit is stale, because a crash can come between a
     * marker and its step. Also, releases up to 0.3.0 keep {@code REMOVED} until a member that was taken back serves.
     * So only the leader can say whether a replica with a log was removed.
     *
     * @param inGroup whether Ratis has its log
     * @param knowsMembers whether that log has a list of members. The first releases wrote no {@code ENTERING}
     * @param reason what the replica has last waited for
     */
    MemberState state(int shard, boolean inGroup, boolean knowsMembers, String reason) throws IOException {
        if (!inGroup && has(shard, Marker.REMOVED)) {
            return new MemberState.Removed(reason);
        } else if (!inGroup) {
            return has(0, Marker.RECOVERING)
                    ? new MemberState.Recovering(reason, new MemberIntent.None())
                    : new MemberState.Searching(reason, new MemberIntent.None());
        } else if (has(shard, Marker.FORMING)) {
            return new MemberState.Forming(reason);
        }
        boolean added = knowsMembers && !has(shard, Marker.ENTERING);
        return added ? new MemberState.CatchingUp(reason, "") : new MemberState.Joining("");
    }

    private Path path(int shard, Marker marker) {
        return directoryOf(shard).resolve(marker.name());
    }

    private boolean has(int shard, Marker marker) throws IOException {
        return disk.exists(path(shard, marker));
    }

    public void mark(int shard, Marker marker) throws IOException {
        DurableFile.replace(disk, path(shard, marker), new byte[0]);
    }

    void unmark(int shard, Marker marker) throws IOException {
        if (marker != Marker.REPLACING) {
            DurableFile.delete(disk, path(shard, marker));
        } else if (has(shard, marker) || !replacement(shard).isEmpty()) {
            synchronized (this) { // An invitation deletes it while the replica may be writing it.
                DurableFile.delete(disk, path(shard, marker));
                replacements.remove(shard);
            }
        }
    }

    /** The lines of {@link Marker#REPLACING}; none without it. */
    List<String> replacement(int shard) {
        return replacements.getOrDefault(shard, List.of());
    }

    boolean replacesIn(int shard, MemberInfo leader) {
        List<String> lines = replacement(shard);
        return !lines.isEmpty() && lines.get(0).equals(String.valueOf(leader.group()));
    }

    synchronized void markReplacement(int shard, MemberInfo leader) throws IOException {
        List<String> lines = new ArrayList<>(List.of(String.valueOf(leader.group())));
        leader.details().voters().forEach(member -> lines.add(member.raftAddress()));
        DurableFile.replace(
                disk, path(shard, Marker.REPLACING), String.join("\n", lines).getBytes(UTF_8));
        replacements.put(shard, lines);
    }

    // ---- The id

    public String peerId() {
        return Objects.requireNonNull(peer).peerId();
    }

    /** This server in Raft. */
    public RaftPeer self() {
        return ReplicationGroup.peer(peerId(), config.raftAddress());
    }

    /** Marks the directory as a member's. Called before this server copies a block or enters a group. */
    synchronized void recordId() throws IOException {
        if (!disk.exists(peerFile)) {
            Objects.requireNonNull(peer).write(disk, config.directory());
        }
    }

    /** Takes that mark away, so that a new ledger can be founded in the directory. */
    public synchronized void eraseId() throws IOException {
        DurableFile.delete(disk, peerFile);
    }

    private PeerFile newId() {
        return PeerFile.generate(
                config.nodeId(), config.raftAddress(), config.options().environment());
    }

    /** Each release records the id before it enters a group, so no crash leaves these files without one. */
    private PeerFile firstId() throws IOException {
        List<Path> found = new ArrayList<>(LogFiles.all(disk, groups));
        for (Marker marker : List.of(Marker.ENTERING, Marker.REMOVED)) {
            if (has(0, marker)) {
                found.add(path(0, marker));
            }
        }
        if (!found.isEmpty()) {
            throw new IOException(peerFile + " is missing, although " + found + " shows that this server was a member."
                    + " Put the file back. If it is lost and the other members have a leader, run 'blockdb-cli -d "
                    + config.directory() + " cluster choose --other', and start the server with --peers or --join");
        }
        return newId();
    }

    private PeerFile keepOrRenew(PeerFile known) throws IOException {
        if (!known.nodeId().equals(config.nodeId())) {
            throw new IOException(peerFile + " says that this directory belongs to node '" + known.nodeId()
                    + "', not to '" + config.nodeId() + "'; start it with its own --cluster-id");
        }
        List<Path> logs = LogFiles.all(disk, groups);
        if (!logs.isEmpty()) {
            // Raft accepts no other address for a known id.
            if (known.raftAddress().isEmpty() || known.raftAddress().equals(config.raftAddress())) {
                return known;
            }
            String group = FormerCluster.findLeaderless(calls, config, logs, UUID::equals);
            if (group != null) {
                throw new IOException(
                        "this member has moved from " + known.raftAddress() + " to " + config.raftAddress()
                                + ", and without it " + group + " has no leader that answers."
                                + " Start the other members first, name one with --join, or start this one under its former address."
                                + " To move all members, see 'blockdb-cli cluster recover --help'");
            }
            copiesOf(0).setAside(groups);
            LOG.info("this member has moved from {} to {}, and joins again", known.raftAddress(), config.raftAddress());
        }
        PeerFile renewed = newId();
        renewed.write(disk, config.directory());
        return renewed;
    }

    // ---- Recovering

    private @Nullable Recovery recovery(Marker marker) throws IOException {
        if (!has(0, marker)) {
            return null;
        }
        String word = DurableFile.read(disk, path(0, marker)).strip();
        for (Recovery each : Recovery.values()) {
            if (each.name().equalsIgnoreCase(word)) {
                return each;
            }
        }
        throw new IOException(path(0, marker) + " is damaged; run 'cluster recover' again");
    }

    /** Each step can be repeated after a crash. */
    private void beginRecovery() throws IOException {
        Recovery asked = recovery(Marker.RECOVER);
        if (asked == null) {
            return;
        }
        GenerationFile chosen =
                asked == Recovery.CHOSEN ? GenerationFile.read(disk, directory).chosen() : null;
        if (chosen != null) {
            unmark(0, Marker.RECOVER); // First, because the same request would mean a recovery afterwards.
            chosen.write(disk, directory);
            return;
        }
        List<Path> logs = LogFiles.all(disk, groups);
        if (asked == Recovery.REJOIN) {
            requireDispensable(logs.isEmpty() ? copiesOf(0).allFormer() : logs);
            copiesOf(0).giveUpFormer();
            if (!logs.isEmpty()) {
                copiesOf(0).setAside(groups);
            }
        } else if (!logs.isEmpty()) {
            copiesOf(0).setAsideAsFormer(groups);
        }
        List<Path> replicas = new ArrayList<>(LogCopies.list(disk, directory, "shard-"));
        replicas.add(directory);
        for (Path replica : replicas) {
            for (Marker marker : EnumSet.range(Marker.REMOVED, Marker.FETCHING)) {
                DurableFile.delete(disk, replica.resolve(marker.name()));
            }
            if (asked == Recovery.REJOIN) {
                AppliedPoint.delete(disk, replica);
            }
        }
        if (!DurableFile.read(disk, peerFile).contains("~")) {
            newId().write(disk, config.directory());
        }
        DurableFile.delete(disk, directory.resolve(GenerationFile.NAME));
        unmark(0, Marker.SUPERSEDED);
        byte[] word = DurableFile.read(disk, path(0, Marker.RECOVER)).getBytes(UTF_8);
        DurableFile.replace(disk, path(0, Marker.RECOVERING), word);
        unmark(0, Marker.RECOVER);
    }

    /**
     * A log may have the only copy of an acknowledged write, unless its group or a successor has a leader without it.
     */
    private void requireDispensable(List<Path> logs) throws IOException {
        boolean lost = has(0, Marker.SUPERSEDED);
        String group = FormerCluster.findLeaderless(
                calls, config, logs, (own, led) -> lost || Generation.of(led) >= Generation.of(own));
        if (group != null) {
            throw new IOException("this member keeps its Raft log, because without it " + group
                    + " has no leader that answers. Start the other members first, or name one with --join."
                    + " If they are no majority, stop them, and recover all members without --rejoin");
        }
    }

    /** Whether an operator has asked for a recovery that has not ended yet. */
    public boolean isRecovering() throws IOException {
        return has(0, Marker.RECOVERING);
    }

    /** Whether this server only ever joins a cluster. */
    boolean onlyJoins() throws IOException {
        return config.join() || recovery(Marker.RECOVERING) == Recovery.REJOIN;
    }

    /** Whether this server may form a cluster without any peer. A member's directory would begin a second history. */
    boolean mayFormAlone() throws IOException {
        Recovery recovery = recovery(Marker.RECOVERING);
        return !wasMember || recovery == Recovery.ALONE || recovery == Recovery.CHOSEN || has(0, Marker.FORMING);
    }

    /** A replica has caught up with its group, so it needs nothing from an earlier one. */
    void endRecovery(int shard) throws IOException {
        copiesOf(shard).deleteLogs();
        if (shard == 0) {
            unmark(0, Marker.RECOVERING);
        }
    }

    // ---- Logs

    public LogCopies copiesOf(int shard) {
        return new LogCopies(disk, directory, directoryOf(shard), shard);
    }

    /** The log of a replica from before a recovery, unless it has a new one. */
    public List<Path> formerLogs(int shard) throws IOException {
        return LogFiles.ofShard(disk, groups, shard).isEmpty() ? copiesOf(shard).former() : List.of();
    }

    /** Deletes the log of a group to which this server does not belong. */
    public void deleteLog(int shard) throws IOException {
        for (Path log : LogFiles.ofShard(disk, groups, shard)) {
            copiesOf(shard).delete(log);
        }
    }
}
