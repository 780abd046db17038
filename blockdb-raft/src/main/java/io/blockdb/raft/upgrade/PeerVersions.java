package io.blockdb.raft.upgrade;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.blockdb.raft.group.MemberInfo;
import io.blockdb.raft.log.DurableFile;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.ratis.protocol.RaftPeer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers which servers run a release that knows the current rules for conditions. Servers tell each other what they
 * know, so a server also learns of one that is down. The file {@code UPGRADED} keeps their ids in Raft over a restart,
 * one on each line.
 *
 * <p>A server of a release after 0.3.0 is listed a second time, with a suffix. Release 0.3.0 takes that for the id of a
 * stranger.
 *
 * <p>Threading: any thread.
 */
public final class PeerVersions {
    private static final Logger LOG = LoggerFactory.getLogger(PeerVersions.class);

    /** Follows the id of a server that can decide a range without counting its deleted keys. */
    private static final String SKIPS_DELETED_KEYS = "+deleted-keys";

    private final Path file;

    /** For each id in Raft, with or without the suffix, of which anything is known, whether that server is upgraded. */
    private final Map<String, Boolean> upgraded = new ConcurrentHashMap<>();

    /** The level of the rules that each server has said it knows, since this process started. */
    private final Map<String, Integer> levels = new ConcurrentHashMap<>();

    /** The same by address, for the servers that have answered while they were no members. */
    private final Map<String, Integer> levelsOfNewcomers = new ConcurrentHashMap<>();

    public PeerVersions(Path directory) throws IOException {
        this.file = directory.resolve("UPGRADED");
        if (Files.exists(file)) {
            // A damaged line names no server, so it does no harm.
            new String(Files.readAllBytes(file), UTF_8).lines().forEach(id -> upgraded.put(id, true));
        }
    }

    public boolean isUpgraded(RaftPeer server) {
        return upgraded.getOrDefault(server.getId().toString(), false);
    }

    /** Whether a server is known to read proposals that do not count the deleted keys of their ranges. */
    public boolean skipsDeletedKeys(RaftPeer server) {
        return upgraded.getOrDefault(server.getId() + SKIPS_DELETED_KEYS, false);
    }

    /** What a server tells others as {@link MemberInfo#upgraded}: about itself, and what it knows of some members. */
    List<String> announcement(String ownId, List<RaftPeer> others) {
        Stream<String> known = others.stream()
                .flatMap(peer -> listed(peer.getId().toString()))
                .filter(name -> upgraded.getOrDefault(name, false));
        return Stream.concat(listed(ownId), known).toList();
    }

    private static Stream<String> listed(String id) {
        return Stream.of(id, id + SKIPS_DELETED_KEYS);
    }

    /** The highest level of the rules that a server knows; 0 if it has not answered yet. */
    int levelOf(RaftPeer server) {
        return levels.getOrDefault(server.getId().toString(), 0);
    }

    /** The addresses at which a server without a level may be about to join. */
    List<String> newcomersBelow(int level) {
        return levelsOfNewcomers.entrySet().stream()
                .filter(each -> each.getValue() < level)
                .map(Map.Entry::getKey)
                .toList();
    }

    void forgetNewcomer(String address) {
        levelsOfNewcomers.remove(address);
    }

    /** Takes note of a server's answer. What a server says of itself counts more than what others say of it. */
    public synchronized void recordPeer(MemberInfo server) {
        String id = server.details().peerId();
        List<String> named = server.upgraded();
        levels.put(id, server.level());
        if (!server.lists(id)) {
            levelsOfNewcomers.put(server.raftAddress(), server.level());
        }
        boolean now = named.contains(id);
        boolean changed = !Objects.equals(upgraded.put(id, now), now);
        if (changed && !now) {
            LOG.info(
                    "{} runs an older release. Until it is upgraded, a write may still be applied after a revocation"
                            + " or an erasure that came while it was under way",
                    server.nodeId());
        }
        boolean skips = named.contains(id + SKIPS_DELETED_KEYS);
        changed |= !Objects.equals(upgraded.put(id + SKIPS_DELETED_KEYS, skips), skips);
        for (String other : named) {
            changed |= upgraded.putIfAbsent(other, true) == null;
        }
        if (changed) {
            store();
        }
    }

    private void store() {
        String ids = upgraded.entrySet().stream()
                .filter(Map.Entry::getValue)
                .map(server -> server.getKey() + "\n")
                .sorted()
                .collect(Collectors.joining());
        try {
            DurableFile.replace(file, ids.getBytes(UTF_8));
        } catch (IOException e) {
            LOG.debug("{} cannot be written, so the members are asked again after a restart", file, e);
        }
    }
}
