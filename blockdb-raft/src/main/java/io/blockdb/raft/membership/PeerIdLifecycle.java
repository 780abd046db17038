package io.blockdb.raft.membership;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.db.MemberFiles.Recovery;
import io.blockdb.raft.calls.MemberChannels;
import io.blockdb.raft.group.MemberConfig;
import io.blockdb.raft.group.MemberService;
import io.blockdb.raft.group.ReplicationGroup;
import io.blockdb.raft.log.AppliedPoint;
import io.blockdb.raft.log.DurableFile;
import io.blockdb.raft.log.GroupIds;
import io.blockdb.raft.log.LogCopies;
import io.blockdb.raft.log.LogFiles;
import io.blockdb.raft.recovery.ForkRecords;
import io.blockdb.raft.recovery.GenerationFile;
import io.blockdb.raft.recovery.PeerFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides at the start under which id a server takes part in Raft. It keeps its id as long as it keeps its votes and its
 * logs. It gets a new one if it has lost them, if its address has changed, and after {@code cluster recover}.
 *
 * <pre>
 *   RECOVER      written by the command line: one word, which says what the next start does ({@link Recovery})
 *   RECOVERING   the same, once the logs are set aside; deleted when the server serves again
 *   SUPERSEDED   the server has lost to another {@code Generation}, and does not start
 * </pre>
 *
 * <p>Threading: any thread.
 */
public final class PeerIdLifecycle {
    private static final Logger LOG = LoggerFactory.getLogger(PeerIdLifecycle.class);
    private static final long ANSWER_MILLIS = 1_000;
    private static final long CONFIRM_MILLIS = 5_000;

    /** The others may be electing a leader just now. */
    private static final long LEADERS_NANOS = TimeUnit.SECONDS.toNanos(10);

    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(200);

    private final MemberConfig config;
    private final MemberChannels channels;
    private final Path raft;
    private final Path groups;
    private final Path recovering;
    private final Path superseded;

    private final PeerFile peer;
    private final boolean wasMember;
    private volatile @Nullable Recovery recovery;

    /**
     * The database of shard 0 must be open, because its lock protects these files.
     *
     * @throws IOException if the directory belongs to another node, or if this server must not start as it is
     */
    PeerIdLifecycle(MemberConfig config, MemberChannels channels, Path raft, Path groups) throws IOException {
        this.config = config;
        this.channels = channels;
        this.raft = raft;
        this.groups = groups;
        this.recovering = raft.resolve("RECOVERING");
        this.superseded = raft.resolve("SUPERSEDED");
        beginRecovery();
        if (Files.exists(superseded)) {
            throw new IOException("another cluster goes on with this ledger, so the member in " + config.directory()
                    + " has stopped. " + ForkRecords.ADVICE);
        }
        this.recovery = Files.exists(recovering) ? recovery(recovering) : null;
        PeerFile known = PeerFile.read(config.directory());
        this.wasMember = known != null;
        this.peer = known == null ? PeerFile.generate(config.nodeId(), config.raftAddress()) : keepOrRenew(known);
    }

    /** This server in Raft. */
    RaftPeer peer() {
        return ReplicationGroup.peer(peer.peerId(), config.raftAddress());
    }

    /** Marks the directory as a member's. Called before this server copies a block or enters a group. */
    synchronized void record() throws IOException {
        if (!Files.exists(PeerFile.path(config.directory()))) {
            peer.write(config.directory());
        }
    }

    /** Takes that mark away, so that a new ledger can be founded in the directory. */
    public synchronized void erase() throws IOException {
        Files.deleteIfExists(PeerFile.path(config.directory()));
    }

    private PeerFile keepOrRenew(PeerFile known) throws IOException {
        if (!known.nodeId().equals(config.nodeId())) {
            throw new IOException(PeerFile.path(config.directory()) + " says that this directory belongs to node '"
                    + known.nodeId() + "', not to '" + config.nodeId() + "'; start it with its own --cluster-id");
        }
        List<Path> logs = LogFiles.all(groups);
        if (!logs.isEmpty()) {
            // Raft accepts no other address for a known id.
            if (known.raftAddress().isEmpty() || known.raftAddress().equals(config.raftAddress())) {
                return known;
            }
            requireLeaders(known, logs);
            LogCopies.setAside(raft, groups);
            LOG.info("this member has moved from {} to {}, and joins again", known.raftAddress(), config.raftAddress());
        }
        PeerFile renewed = PeerFile.generate(config.nodeId(), config.raftAddress());
        renewed.write(config.directory());
        return renewed;
    }

    // ---- Moving

    /** A member may give up its votes and logs only if each of its groups works without it. */
    private void requireLeaders(PeerFile known, List<Path> logs) throws IOException {
        List<RaftGroupId> left =
                new ArrayList<>(logs.stream().map(LogFiles::groupOf).toList());
        long begin = System.nanoTime();
        do {
            Set<String> servers = servers();
            left.removeIf(group -> servers.stream().anyMatch(server -> knowsLeader(server, group)));
            if (left.isEmpty()) {
                return;
            }
            LockSupport.parkNanos(RETRY_NANOS);
        } while (!config.peers().isEmpty() && System.nanoTime() - begin < LEADERS_NANOS);
        throw new IOException("this member has moved from " + known.raftAddress() + " to " + config.raftAddress()
                + ", and without it " + GroupIds.name(GroupIds.shardOf(left.get(0)))
                + " has no leader that answers. Start the"
                + " other members first, or start this one under its former address. To move all members, see"
                + " 'blockdb-cli cluster recover --help'");
    }

    /** The peers, and the members that they know. */
    private Set<String> servers() {
        Set<String> servers = new LinkedHashSet<>(config.peers());
        for (String address : config.peers()) {
            try {
                MemberService.info(channels.to(address), ANSWER_MILLIS)
                        .details()
                        .voters()
                        .forEach(voter -> servers.add(voter.raftAddress()));
            } catch (IOException e) {
                LOG.debug("{} does not answer", address, e);
            }
        }
        return servers;
    }

    private boolean knowsLeader(String address, RaftGroupId group) {
        MemberChannels toShard = new MemberChannels(channels, GroupIds.shardOf(group));
        try {
            String leader =
                    MemberService.info(toShard.to(address), ANSWER_MILLIS).leader();
            return !leader.isEmpty()
                    && group.getUuid()
                            .equals(MemberService.confirm(toShard.to(leader), CONFIRM_MILLIS)
                                    .group());
        } catch (IOException e) {
            LOG.debug("{} knows no leader of {}", address, group, e);
            return false;
        }
    }

    // ---- Recovering

    private static Recovery recovery(Path file) throws IOException {
        String word = Files.readString(file, UTF_8).strip();
        for (Recovery each : Recovery.values()) {
            if (each.name().equalsIgnoreCase(word)) {
                return each;
            }
        }
        throw new IOException(file + " is damaged; run 'cluster recover' again");
    }

    /** Each step can be repeated after a crash. */
    private void beginRecovery() throws IOException {
        Path asked = raft.resolve("RECOVER");
        if (!Files.exists(asked)) {
            return;
        }
        GenerationFile chosen =
                recovery(asked) == Recovery.CHOSEN ? GenerationFile.read(raft).chosen() : null;
        if (chosen != null) {
            Files.delete(asked); // First, because the same request would mean a recovery afterwards.
            chosen.write(raft);
            return;
        }
        if (recovery(asked) == Recovery.REJOIN) {
            LogCopies.giveUpFormer(raft);
        }
        if (!LogFiles.all(groups).isEmpty()) {
            if (recovery(asked) == Recovery.REJOIN) {
                LogCopies.setAside(raft, groups);
            } else {
                LogCopies.setAsideAsFormer(raft, groups);
            }
        }
        List<Path> replicas = new ArrayList<>(LogCopies.list(raft, "shard-*"));
        replicas.add(raft);
        for (Path replica : replicas) {
            for (String mark : GroupJoiner.MARKS) {
                Files.deleteIfExists(replica.resolve(mark));
            }
            if (recovery(asked) == Recovery.REJOIN) {
                AppliedPoint.delete(replica);
            }
        }
        if (!isReadable(PeerFile.path(config.directory()))) {
            PeerFile.generate(config.nodeId(), config.raftAddress()).write(config.directory());
        }
        Files.deleteIfExists(raft.resolve(GenerationFile.NAME));
        Files.deleteIfExists(superseded);
        DurableFile.replace(recovering, Files.readAllBytes(asked));
        Files.delete(asked);
    }

    private static boolean isReadable(Path peerFile) throws IOException {
        return Files.exists(peerFile) && new String(Files.readAllBytes(peerFile), UTF_8).contains("~");
    }

    /** Whether this server only ever joins a cluster. */
    boolean onlyJoins() {
        return config.join() || recovery == Recovery.REJOIN;
    }

    /** Whether this server may form a cluster without any peer. A member's directory would begin a second history. */
    boolean mayFormAlone() {
        return !wasMember || recovery == Recovery.ALONE || recovery == Recovery.CHOSEN;
    }

    /** Called when this server serves. */
    void endRecovery() throws IOException {
        recovery = null;
        Files.deleteIfExists(recovering);
    }

    /** Records that another generation goes on with this ledger. */
    public void supersede() throws IOException {
        DurableFile.replace(superseded, new byte[0]);
    }
}
