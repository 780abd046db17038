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

/** Asks whether the cluster of a data directory still works, before its server replaces it or gives up its votes. */
public final class FormerCluster {
    private static final Logger LOG = LoggerFactory.getLogger(FormerCluster.class);
    private static final long ANSWER_MILLIS = 3_000;
    private static final long RETRY_MILLIS = 200;

    /** The others may be electing a leader just now. */
    private static final long LEADERS_NANOS = TimeUnit.SECONDS.toNanos(10);

    private FormerCluster() {}

    /**
     * Lets a restored directory go on as that of a single server, which then forgets the members.
     *
     * @throws IOException if its cluster still works
     */
    public static void leave(FileSystem disk, Path directory, @Nullable MemberCredentials credentials)
            throws IOException {
        try (MemberChannels channels = new MemberChannels(
                credentials == null ? null : MemberTls.of(credentials), shard -> RecipientId.UNKNOWN)) {
            requireStopped(new MemberCalls(channels), disk, directory, List.of());
        }
        DurableFile.delete(disk, directory.resolve(MemberList.FILE_NAME));
    }

    /** The Raft addresses that a directory names. */
    public static List<String> addresses(FileSystem disk, Path directory) throws IOException {
        MemberList members = MemberList.read(disk, directory);
        return members == null ? List.of() : members.addresses();
    }

    /**
     * Returns unless the cluster of a directory works.
     *
     * @param except the servers that form the new cluster
     * @throws MemberRefusedException if it has a leader
     * @throws IOException if it may have one soon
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

    /** Why a server does not replace the cluster of a member, and what to do instead. */
    static String refusal(MemberInfo member) {
        return "the cluster of this ledger still works, with " + member.nodeId() + " at " + member.httpAddress()
                + ", so this server does not begin a second history. To join it, stop this server, run"
                + " 'blockdb-cli -d DIR cluster choose --other', and start it with --join " + member.httpAddress()
                + " or with --peers. To replace that cluster, stop its members first. To try out a backup, use"
                + " 'restore --detached'";
    }

    /** The servers that take part in any cluster of a ledger: those of a list, and the members that they know. */
    public static List<MemberInfo> ask(MemberCalls calls, MemberList members, List<String> except) {
        return ask(calls, members.addresses(), except, members.ledgerId()::equals);
    }

    private static List<MemberInfo> ask(
            MemberCalls calls, List<String> first, List<String> except, Predicate<String> ledger) {
        List<MemberInfo> running = new ArrayList<>();
        Set<String> asked = new HashSet<>(except);
        Deque<String> left = new ArrayDeque<>(first);
        for (String address; (address = left.poll()) != null; ) {
            try {
                MemberInfo server = asked.add(address) ? calls.info(address, ANSWER_MILLIS) : null;
                if (server != null
                        && ledger.test(server.ledgerId())
                        && !server.role().isEmpty()) {
                    running.add(server);
                    server.details().voters().forEach(voter -> left.add(voter.raftAddress()));
                }
            } catch (IOException e) {
                LOG.debug("{} does not answer", address, e);
            }
        }
        return running;
    }

    /**
     * A member may give up its votes and logs only if each of its groups works without it. Names one that does not, or
     * returns null.
     *
     * @param counts whether the group of a log may rely on the leader of the second group
     */
    static @Nullable String findLeaderless(
            MemberCalls calls, MemberConfig config, List<Path> logs, BiPredicate<UUID, UUID> counts)
            throws IOException {
        List<RaftGroupId> left =
                new ArrayList<>(logs.stream().map(LogFiles::groupOf).toList());
        long begin = config.clock().nanos();
        while (!left.isEmpty()) {
            for (MemberInfo server : ask(calls, config.peers(), List.of(config.raftAddress()), ledger -> true)) {
                left.removeIf(group -> knowsLeader(calls, server.raftAddress(), group, counts));
            }
            if (left.isEmpty() || config.peers().isEmpty() || config.clock().nanos() - begin > LEADERS_NANOS) {
                break;
            }
            calls.pause(RETRY_MILLIS);
        }
        return left.isEmpty() ? null : GroupIds.name(GroupIds.shardOf(left.get(0)));
    }

    private static boolean knowsLeader(
            MemberCalls calls, String address, RaftGroupId group, BiPredicate<UUID, UUID> counts) {
        MemberCalls ofShard = calls.ofShard(GroupIds.shardOf(group));
        try {
            String leader = ofShard.info(address, MemberCalls.ANSWER_MILLIS).leader();
            return !leader.isEmpty()
                    && counts.test(group.getUuid(), ofShard.confirm(leader).group());
        } catch (IOException e) {
            LOG.debug("{} knows no leader of {}", address, group, e);
            return false;
        }
    }
}
