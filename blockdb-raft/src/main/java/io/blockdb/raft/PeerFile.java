package io.blockdb.raft;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.BooleanSupplier;
import org.apache.ratis.protocol.RaftPeerId;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file {@code PEER}: this member's id in Raft, and the address that the others know it by, a line each.
 *
 * <p>The id is kept as long as the votes and the log in the same directory. Raft does not accept another address for a known id, so a
 * member that has moved gets a new id and joins again.
 */
final class PeerFile {
    private static final Logger LOG = LoggerFactory.getLogger(PeerFile.class);
    private static final String NAME = "PEER";

    private PeerFile() {}

    /**
     * Reads the id, or draws one.
     *
     * @param groups directory of the Raft log
     * @param clusterRuns whether other members have a leader, and so everything that was committed
     * @throws IOException if the directory belongs to another node, or if this member has moved and no cluster runs that it can join
     */
    static String id(MemberConfig config, Path directory, Path groups, BooleanSupplier clusterRuns) throws IOException {
        Path file = directory.resolve(NAME);
        if (Files.exists(file)) {
            List<String> lines = Files.readAllLines(file);
            String id = lines.isEmpty() ? "" : lines.get(0).strip();
            if (!id.contains("~")) {
                throw LogFiles.unusable(directory, new IOException(file + " does not begin with this member's id"));
            }
            String owner = Group.nodeId(RaftPeerId.valueOf(id));
            if (!owner.equals(config.nodeId())) {
                throw new IOException(file + " says that this directory belongs to node '" + owner + "', not to '"
                        + config.nodeId() + "'; start it with its own --cluster-id");
            }
            String address =
                    lines.size() < 2 ? config.raftAddress() : lines.get(1).strip();
            if (address.equals(config.raftAddress())) {
                return id;
            }
            if (Files.exists(groups)) {
                if (!clusterRuns.getAsBoolean()) {
                    throw new IOException("this member has moved from " + address + " to " + config.raftAddress()
                            + ", and no other member with a leader answers. Start the other members first, or start this"
                            + " one under its former address");
                }
                Files.move(
                        groups, Files.createTempDirectory(directory, "moved-").resolve("groups"));
            }
            LOG.info("this member has moved from {} to {}, and joins again", address, config.raftAddress());
        }
        String id = config.nodeId() + "~"
                + HexFormat.of().toHexDigits(ThreadLocalRandom.current().nextInt());
        DurableFile.replace(file, (id + "\n" + config.raftAddress() + "\n").getBytes(UTF_8));
        return id;
    }
}
