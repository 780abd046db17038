package io.blockdb.raft.membership;

import io.blockdb.db.format.MemberList;
import io.blockdb.io.FileSystem;
import io.blockdb.raft.calls.MemberChannels;
import io.blockdb.raft.calls.MemberRefusedException;
import io.blockdb.raft.calls.RecipientId;
import io.blockdb.raft.group.MemberCalls;
import io.blockdb.raft.group.MemberConfig;
import io.blockdb.raft.group.MemberInfo;
import io.blockdb.raft.log.DurableFile;
import io.blockdb.raft.log.GroupIds;
import io.blockdb.raft.log.LogFiles;
import io.blockdb.raft.tls.MemberCredentials;
import io.blockdb.raft.tls.MemberTls;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.BiPredicate;
import java.util.function.Predicate;
import org.apache.ratis.protocol.RaftGroupId;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks whether the cluster that a data directory belonged to is still running. A server does this before it replaces
 * that cluster, or discards its own Raft log and votes.
 */
public final class FormerCluster {
    private static final Logger LOG = LoggerFactory.getLogger(FormerCluster.class);
    private static final long RPC_TIMEOUT_MILLIS = 3_000;
    private static final long RETRY_MILLIS = 200;

    /** How long {@link #findLeaderless} waits for leaders, because an election may be in progress. */
    private static final long LEADER_WAIT_NANOS = TimeUnit.SECONDS.toNanos(10);

    private FormerCluster() {}

    /**
     * Converts a restored data directory to that of a standalone server, by deleting its list of members.
     *
     * @throws IOException if the directory's former cluster is still running
     */
    public static void leave(FileSystem disk, Path directory, @Nullable MemberCredentials credentials)
            throws IOException {
        try (MemberChannels channels = new MemberChannels(
                credentials == null ? null : MemberTls.of(credentials), shard -> RecipientId.UNKNOWN)) {
            requireStopped(new MemberCalls(channels), disk, directory, List.of());
        }
        DurableFile.delete(disk, directory.resolve(MemberList.FILE_NAME));
    }

    /**
     * Returns the Raft addresses in a directory's {@link MemberList} file, or an empty list if there is no such file.
     */
    public static List<String> addresses(FileSystem disk, Path directory) throws IOException {
        MemberList members = MemberList.read(disk, directory);
        return members == null ? List.of() : members.addresses();
    }

    /**
     * Checks that the cluster named in a directory's {@link MemberList} file is no longer running.
     *
     * @param except the Raft addresses of the servers that are forming the new cluster, which are not queried
     * @throws MemberRefusedException if the former cluster has a leader
     * @throws IOException if the former cluster may have a leader soon
     */
    static void requireStopped(MemberCalls calls, FileSystem disk, Path directory, List<String> except)
            throws IOException {
        MemberList members = MemberList.read(disk, directory);
        List<MemberInfo> running = members == null ? List.of() : ask(calls, members, except);
        for (MemberInfo member : running) {
            if (member.leads()) {
                throw new MemberRefusedException(refusal(member));
            }
        }
        for (MemberInfo member : running) {
            long voters = running.stream()
                    .filter(other -> Objects.equals(other.group(), member.group()))
                    .count();
            if (!member.leader().isEmpty() || 2 * voters > member.names().size()) {
                throw new IOException(refusal(member));
            }
        }
    }

    /**
     * Returns the message that explains why this server does not replace the running cluster of {@code member}, and
     * what to do instead.
     */
    static String refusal(MemberInfo member) {
        return "the cluster of this ledger still works, with " + member.nodeId() + " at " + member.httpAddress()
                + ", so this server does not begin a second history. To join it, stop this server, run"
                + " 'blockdb-cli -d DIR cluster choose --other', and start it with --join " + member.httpAddress()
                + " or with --peers. To replace that cluster, stop its members first. To try out a backup, use"
                + " 'restore --detached'";
    }

    /**
     * Returns the status of all reachable servers that are in any Raft group of the list's ledger. Queries the listed
     * addresses and, transitively, the voters that those servers report, skipping {@code except}.
     */
    public static List<MemberInfo> ask(MemberCalls calls, MemberList members, List<String> except) {
        return ask(calls, members.addresses(), except, members.ledgerId()::equals);
    }

    private static List<MemberInfo> ask(
            MemberCalls calls, List<String> first, List<String> except, Predicate<String> ledger) {
        List<MemberInfo> running = new ArrayList<>();
        Set<String> visited = new HashSet<>(except);
        Deque<String> remaining = new ArrayDeque<>(first);
        for (String address; (address = remaining.poll()) != null; ) {
            try {
                MemberInfo server = visited.add(address) ? calls.info(address, RPC_TIMEOUT_MILLIS) : null;
                if (server != null
                        && ledger.test(server.ledgerId())
                        && !server.role().isEmpty()) {
                    running.add(server);
                    server.details().voters().forEach(voter -> remaining.add(voter.raftAddress()));
                }
            } catch (IOException e) {
                LOG.debug("{} does not answer", address, e);
            }
        }
        return running;
    }

    /**
     * Checks that each Raft group in {@code logs} has a confirmed leader without this member. Only then may the member
     * discard its votes and logs. Returns the name of a group without such a leader, or null if there is none. Retries
     * for up to 10 seconds.
     *
     * @param acceptsLeader given a log's group ID and the group ID of a confirmed leader, tests whether that leader is
     *     acceptable
     */
    static @Nullable String findLeaderless(
            MemberCalls calls, MemberConfig config, List<Path> logs, BiPredicate<UUID, UUID> acceptsLeader)
            throws IOException {
        List<RaftGroupId> remaining =
                new ArrayList<>(logs.stream().map(LogFiles::groupOf).toList());
        long begin = config.clock().nanos();
        while (!remaining.isEmpty()) {
            for (MemberInfo server : ask(calls, config.peers(), List.of(config.raftAddress()), ledger -> true)) {
                remaining.removeIf(group -> knowsLeader(calls, server.raftAddress(), group, acceptsLeader));
            }
            if (remaining.isEmpty()
                    || config.peers().isEmpty()
                    || config.clock().nanos() - begin > LEADER_WAIT_NANOS) {
                break;
            }
            calls.pause(RETRY_MILLIS);
        }
        return remaining.isEmpty() ? null : GroupIds.name(GroupIds.shardOf(remaining.get(0)));
    }

    private static boolean knowsLeader(
            MemberCalls calls, String address, RaftGroupId group, BiPredicate<UUID, UUID> acceptsLeader) {
        MemberCalls ofShard = calls.ofShard(GroupIds.shardOf(group));
        try {
            String leader = ofShard.info(address, MemberCalls.ANSWER_MILLIS).leader();
            return !leader.isEmpty()
                    && acceptsLeader.test(
                            group.getUuid(), ofShard.confirm(leader).group());
        } catch (IOException e) {
            LOG.debug("{} knows no leader of {}", address, group, e);
            return false;
        }
    }
}
