package io.blockdb.raft.membership;

import io.blockdb.db.format.MemberList;
import io.blockdb.io.DiskFileSystem;
import io.blockdb.raft.calls.MemberChannels;
import io.blockdb.raft.calls.MemberRefusedException;
import io.blockdb.raft.calls.RecipientId;
import io.blockdb.raft.group.MemberInfo;
import io.blockdb.raft.group.MemberService;
import io.blockdb.raft.tls.MemberCredentials;
import io.blockdb.raft.tls.MemberTls;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Asks the members that a data directory names whether their cluster still works, before a server replaces it. */
public final class FormerCluster {
    private static final Logger LOG = LoggerFactory.getLogger(FormerCluster.class);
    private static final long ANSWER_MILLIS = 3_000;

    private FormerCluster() {}

    /**
     * Lets a restored directory go on as that of a single server, which then forgets the members.
     *
     * @throws IOException if its cluster still works
     */
    public static void leave(Path directory, @Nullable MemberCredentials credentials) throws IOException {
        try (MemberChannels channels = new MemberChannels(
                credentials == null ? null : MemberTls.of(credentials), shard -> RecipientId.UNKNOWN)) {
            requireStopped(channels, directory, List.of());
        }
        Files.deleteIfExists(directory.resolve(MemberList.FILE_NAME));
    }

    /** The Raft addresses that a directory names. */
    public static List<String> addresses(Path directory) throws IOException {
        MemberList members = MemberList.read(new DiskFileSystem(), directory);
        return members == null ? List.of() : members.addresses();
    }

    /**
     * Returns unless the cluster of a directory works.
     *
     * @param except the servers that form the new cluster
     * @throws MemberRefusedException if it has a leader
     * @throws IOException if it may have one soon
     */
    static void requireStopped(MemberChannels channels, Path directory, List<String> except) throws IOException {
        MemberList members = MemberList.read(new DiskFileSystem(), directory);
        List<MemberInfo> running = members == null ? List.of() : ask(channels, members, except);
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
    public static List<MemberInfo> ask(MemberChannels channels, MemberList members, List<String> except) {
        List<MemberInfo> running = new ArrayList<>();
        Set<String> asked = new HashSet<>(except);
        Deque<String> left = new ArrayDeque<>(members.addresses());
        for (String address; (address = left.poll()) != null; ) {
            try {
                MemberInfo server = asked.add(address) ? MemberService.info(channels.to(address), ANSWER_MILLIS) : null;
                if (server != null
                        && server.ledgerId().equals(members.ledgerId())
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
}
