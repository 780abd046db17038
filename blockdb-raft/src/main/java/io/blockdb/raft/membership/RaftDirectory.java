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
 * Manages a server's directory {@code raft/}, which holds its Raft peer ID, and the marker files and Raft logs of its
 * replicas.
 *
 * <p>A server gets a new peer ID when it starts without any Raft log, with a changed address, or after
 * {@code cluster recover}, because it then no longer has its votes. The ID never changes while the server runs, even if
 * a replica is removed and added again.
 *
 * <p>Threading: thread-safe once shard 0 is {@linkplain #open open}.
 */
public final class RaftDirectory {
    private static final Logger LOG = LoggerFactory.getLogger(RaftDirectory.class);

    /**
     * The marker files that persist a replica's lifecycle phase across crashes. Any replica can have the first five,
     * and only shard 0 the other three. {@link #REMOVED} means that the Raft group has removed the replica, which
     * rejoins only if it is invited.
     */
    public enum Marker {
        REMOVED,
        /** The replica is forming a Raft group, and does not serve until a majority has joined. */
        FORMING,
        /** The replica has started Raft for a group, and must ask the leader to add it. */
        ENTERING,
        /**
         * The replica joins in place of the member with the same node ID. If an operator removes that member meanwhile,
         * the replica must not join as a new member. The file contains the group ID and then the members' addresses,
         * one per line. The addresses are needed in case the one member in the replica's settings fails.
         */
        REPLACING,
        /** A block transfer by {@code SnapshotInstaller} is unfinished, so the replica must not apply Raft entries. */
        FETCHING,
        /**
         * The command line has requested a recovery at the next start. The file contains the name of a
         * {@link Recovery}.
         */
        RECOVER,
        /**
         * A recovery is in progress. This file replaces {@link #RECOVER} once the Raft logs are set aside, and is
         * deleted when the server has caught up.
         */
        RECOVERING,
        /** The server's cluster has lost to another {@code Generation} of the ledger, so the server does not start. */
        SUPERSEDED
    }

    public final FileSystem disk;
    public final Path directory;

    /** The storage directory of Ratis, with one subdirectory for each Raft group's log. */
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

    /** Returns the directory for a replica's marker files and other Raft state, apart from its log. */
    public Path directoryOf(int shard) {
        return shard == 0 ? directory : directory.resolve("shard-" + shard);
    }

    /**
     * Prepares a replica's directory. For shard 0, which must be opened first, this also begins a requested recovery
     * and selects the Raft peer ID. The database of shard 0 must be open, because its lock also protects these files.
     *
     * @throws IOException if the directory belongs to another node, or its state forbids this server to start
     */
    public void open(int shard) throws IOException {
        disk.createDirectories(directoryOf(shard));
        if (shard == 0) {
            beginRecovery();
            if (has(0, Marker.SUPERSEDED)) {
                throw new IOException("another cluster goes on with this ledger, so the member in " + config.directory()
                        + " has stopped. " + ForkRecords.ADVICE);
            }
            recovery(Marker.RECOVERING); // Fails the start if the marker is corrupt.
            PeerFile known = PeerFile.read(disk, config.directory());
            wasMember = known != null;
            peer = known == null ? firstId() : keepOrRenew(known);
        }
        String replacement = DurableFile.read(disk, path(shard, Marker.REPLACING));
        replacements.put(shard, replacement.lines().toList());
    }

    // ---- Markers

    /**
     * Derives a replica's phase from its marker files and its Raft log. A marker that contradicts the log is stale and
     * ignored, because a crash can separate a marker from its action. Releases up to 0.3.0 also keep {@code REMOVED}
     * until a re-added member serves. So that marker is ignored if the replica has a log, and only the leader can
     * confirm the removal.
     *
     * @param inGroup whether Ratis has a log for the replica
     * @param knowsMembers whether that log contains a configuration. Needed because the first releases wrote no
     *     {@code ENTERING}
     * @param reason the replica's last reason for waiting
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

    boolean has(int shard, Marker marker) throws IOException {
        return disk.exists(path(shard, marker));
    }

    public void mark(int shard, Marker marker) throws IOException {
        assert shard == 0 || marker.compareTo(Marker.FETCHING) <= 0 : "only shard 0 has " + marker;
        DurableFile.replace(disk, path(shard, marker), new byte[0]);
    }

    void unmark(int shard, Marker marker) throws IOException {
        if (marker != Marker.REPLACING) {
            DurableFile.delete(disk, path(shard, marker));
        } else if (has(shard, marker) || !replacement(shard).isEmpty()) {
            synchronized (this) { // An invitation may delete the marker while the replica writes it.
                DurableFile.delete(disk, path(shard, marker));
                replacements.remove(shard);
            }
        }
    }

    /** Returns the lines of the {@link Marker#REPLACING} file, or an empty list if that marker is absent. */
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

    // ---- The Raft peer ID

    public String peerId() {
        return Objects.requireNonNull(peer).peerId();
    }

    /** Returns this server's Raft peer ID and address. */
    public RaftPeer self() {
        return ReplicationGroup.peer(peerId(), config.raftAddress());
    }

    /**
     * Persists the Raft peer ID, which marks the data directory as a cluster member's. Called before this server copies
     * a block or enters a group.
     */
    synchronized void recordId() throws IOException {
        if (!disk.exists(peerFile)) {
            Objects.requireNonNull(peer).write(disk, config.directory());
        }
    }

    /**
     * Deletes the peer ID file, so that the directory can be opened as a standalone database to create a new ledger.
     */
    public synchronized void eraseId() throws IOException {
        DurableFile.delete(disk, peerFile);
    }

    private PeerFile newId() {
        return PeerFile.generate(
                config.nodeId(), config.raftAddress(), config.options().environment());
    }

    /**
     * Generates the peer ID for a directory that has no ID file. Fails if Raft logs or membership markers exist. Every
     * release persists the ID before entering a group, so no crash can leave those without the ID file.
     */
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
            // Keep the ID only if the address is unchanged, because Raft accepts no new address for a known ID.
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

    /**
     * Begins the recovery that the {@code RECOVER} marker requests, if there is one: sets the Raft logs aside, clears
     * the other markers, and writes {@code RECOVERING}. Each step can be repeated after a crash.
     */
    private void beginRecovery() throws IOException {
        Recovery requested = recovery(Marker.RECOVER);
        if (requested == null) {
            return;
        }
        GenerationFile chosen = requested == Recovery.CHOSEN
                ? GenerationFile.read(disk, directory).chosen()
                : null;
        if (chosen != null) {
            unmark(0, Marker.RECOVER); // First, or a crash would turn the request into a recovery.
            chosen.write(disk, directory);
            return;
        }
        List<Path> logs = LogFiles.all(disk, groups);
        if (requested == Recovery.REJOIN) {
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
            if (requested == Recovery.REJOIN) {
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
     * Checks that the Raft logs may be discarded. A log may hold the only copy of an acknowledged write, unless its
     * group or a later generation has a leader without this server.
     */
    private void requireDispensable(List<Path> logs) throws IOException {
        boolean superseded = has(0, Marker.SUPERSEDED);
        String group = FormerCluster.findLeaderless(
                calls, config, logs, (own, led) -> superseded || Generation.of(led) >= Generation.of(own));
        if (group != null) {
            throw new IOException("this member keeps its Raft log, because without it " + group
                    + " has no leader that answers. Start the other members first, or name one with --join."
                    + " If they are no majority, stop them, and recover all members without --rejoin");
        }
    }

    /** Returns whether a recovery that an operator requested is still in progress. */
    public boolean isRecovering() throws IOException {
        return has(0, Marker.RECOVERING);
    }

    /** Returns whether this server may only join a cluster, and never form one. */
    boolean onlyJoins() throws IOException {
        return config.join() || recovery(Marker.RECOVERING) == Recovery.REJOIN;
    }

    /**
     * Returns whether this server may form a cluster without any peer. A former member may not, because that would fork
     * the ledger. The exceptions are a request by the operator, and an earlier forming that was interrupted.
     */
    boolean mayFormAlone() throws IOException {
        Recovery recovery = recovery(Marker.RECOVERING);
        return !wasMember || recovery == Recovery.ALONE || recovery == Recovery.CHOSEN || has(0, Marker.FORMING);
    }

    /**
     * Deletes a replica's set-aside Raft logs once it has caught up with its new group. For shard 0, this also ends the
     * recovery.
     */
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

    /**
     * Returns the directory of a replica's Raft log from before a recovery. The list is empty if there is none, or if
     * the replica already has a new log.
     */
    public List<Path> formerLogs(int shard) throws IOException {
        return LogFiles.ofShard(disk, groups, shard).isEmpty() ? copiesOf(shard).former() : List.of();
    }

    /** Deletes a replica's Raft log. The server must no longer belong to that log's group. */
    public void deleteLog(int shard) throws IOException {
        for (Path log : LogFiles.ofShard(disk, groups, shard)) {
            copiesOf(shard).delete(log);
        }
    }
}
