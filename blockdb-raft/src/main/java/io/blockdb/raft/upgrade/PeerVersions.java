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
import org.apache.ratis.protocol.RaftPeer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers which servers run a release that knows the current rules for conditions. Servers tell each other what they know, so
 * a server also learns of one that is down. The file {@code UPGRADED} keeps their ids in Raft over a restart, one on each line.
 *
 * <p>Threading: any thread.
 */
public final class PeerVersions {
    private static final Logger LOG = LoggerFactory.getLogger(PeerVersions.class);

    private final Path file;

    /** For each id in Raft of which anything is known, whether that server is upgraded. */
    private final Map<String, Boolean> upgraded = new ConcurrentHashMap<>();

    /** The level of the rules that each server has said it knows, since this process started. */
    private final Map<String, Integer> levels = new ConcurrentHashMap<>();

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

    /** The highest level of the rules that a server knows; 0 if it has not answered yet. */
    int levelOf(RaftPeer server) {
        return levels.getOrDefault(server.getId().toString(), 0);
    }

    /** Takes note of a server's answer. What a server says of itself counts more than what others say of it. */
    public synchronized void recordPeer(MemberInfo server) {
        String id = server.details().peerId();
        List<String> named = server.upgraded();
        levels.put(id, server.level());
        boolean now = named.contains(id);
        boolean changed = !Objects.equals(upgraded.put(id, now), now);
        if (changed && !now) {
            LOG.info(
                    "{} runs an older release. Until it is upgraded, a write may still be applied after a revocation"
                            + " or an erasure that came while it was under way",
                    server.nodeId());
        }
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
