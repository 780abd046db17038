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
 * Tracks which servers are <i>upgraded</i>, which means that their release evaluates write conditions by the current
 * rules, and which feature version each supports. Servers gossip the upgraded peer IDs, so a server also learns about
 * one that is down. The file {@code UPGRADED} persists those IDs, one per line.
 *
 * <p>A server of a release after 0.3.0 is listed a second time, with a suffix. Release 0.3.0 treats that as the ID of
 * an unknown server.
 *
 * <p>Threading: thread-safe.
 */
public final class PeerVersions {
    private static final Logger LOG = LoggerFactory.getLogger(PeerVersions.class);

    /**
     * The suffix after the peer ID of a server that can evaluate a range condition without counting the range's deleted
     * keys.
     */
    private static final String SKIPS_DELETED_KEYS = "+deleted-keys";

    private final Path file;

    /**
     * What each server is known to support. Under its Raft peer ID: whether it evaluates write conditions by the
     * current rules. Under that ID followed by {@link #SKIPS_DELETED_KEYS}: whether it skips deleted keys. Unknown
     * servers are absent.
     */
    private final Map<String, Boolean> upgraded = new ConcurrentHashMap<>();

    /** The highest feature version that each server has reported since this process started, keyed by Raft peer ID. */
    private final Map<String, Integer> levels = new ConcurrentHashMap<>();

    /** The feature versions of the servers that responded while they were not members, keyed by Raft address. */
    private final Map<String, Integer> levelsOfNewcomers = new ConcurrentHashMap<>();

    public PeerVersions(Path directory) throws IOException {
        this.file = directory.resolve("UPGRADED");
        if (Files.exists(file)) {
            // A corrupt line matches no peer ID, so it is harmless.
            new String(Files.readAllBytes(file), UTF_8).lines().forEach(id -> upgraded.put(id, true));
        }
    }

    public boolean isUpgraded(RaftPeer server) {
        return upgraded.getOrDefault(server.getId().toString(), false);
    }

    /** Returns whether a server is known to support proposals whose range conditions do not count deleted keys. */
    public boolean skipsDeletedKeys(RaftPeer server) {
        return upgraded.getOrDefault(server.getId() + SKIPS_DELETED_KEYS, false);
    }

    /**
     * Returns the list to report as {@link MemberInfo#upgraded}: this server's own ID, and those of {@code others} that
     * are known to be upgraded.
     */
    List<String> announcement(String ownId, List<RaftPeer> others) {
        Stream<String> known = others.stream()
                .flatMap(peer -> listed(peer.getId().toString()))
                .filter(name -> upgraded.getOrDefault(name, false));
        return Stream.concat(listed(ownId), known).toList();
    }

    private static Stream<String> listed(String id) {
        return Stream.of(id, id + SKIPS_DELETED_KEYS);
    }

    /**
     * Returns the highest feature version that a server supports, or 0 if it has not responded since this process
     * started.
     */
    int levelOf(RaftPeer server) {
        return levels.getOrDefault(server.getId().toString(), 0);
    }

    /**
     * Returns the Raft addresses of the non-members that reported a feature version below {@code level}, and may be
     * about to join.
     */
    List<String> newcomersBelow(int level) {
        return levelsOfNewcomers.entrySet().stream()
                .filter(each -> each.getValue() < level)
                .map(Map.Entry::getKey)
                .toList();
    }

    void forgetNewcomer(String address) {
        levelsOfNewcomers.remove(address);
    }

    /**
     * Records the versions in a server's status. A server's report about itself overrides what others report about it.
     */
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
