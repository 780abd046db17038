package io.blockdb.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;

import io.blockdb.proof.Signer;
import io.blockdb.server.Server;
import io.blockdb.testing.Ports;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A client that wants the signatures of both members of a cluster without shards. */
@Tag("full")
@Timeout(300)
class ThresholdTest {
    @TempDir
    private Path temp;

    private Server member(String id, Map<String, String> more) throws IOException {
        Map<String, String> settings = new HashMap<>(more);
        settings.putAll(Map.of(
                "database.data_dir",
                temp.resolve(id).toString(),
                "cluster.node_id",
                id,
                "cluster.election_timeout",
                "2000"));
        return Server.start(ServerConfig.of(settings));
    }

    @Test
    void everyReadIsSignedByBoth() throws Exception {
        String first = Integer.toString(Ports.reserveForMember());
        try (Server founder = member("a", Map.of("server.port", first, "cluster.peers", "a:127.0.0.1:" + first));
                Server joined = member(
                        "b",
                        Map.of(
                                "server.port",
                                Integer.toString(Ports.reserveForMember()),
                                "cluster.join",
                                "127.0.0.1:" + founder.port()));
                Front front = Front.of(joined.port());
                BlockDbClient writer = BlockDbClient.builder(front.url()).build()) {
            // A new member signs from the block after its key.
            Front.Request checkpoint =
                    new Front.Request("GET", "/api/v1/ledger/checkpoint?cosigned=true", Map.of(), new byte[0]);
            for (int i = 0; front.passOn(checkpoint).text().split("—", -1).length <= 2; i++) {
                writer.write(new Batch().put(Key.of("start" + i), "v"));
            }
            List<Signer> signers =
                    writer.verifierKeys().stream().map(Signer::of).toList();

            try (BlockDbClient client =
                    BlockDbClient.builder(front.url()).signers(signers, 2).build()) {
                for (String name : List.of("one", "two")) {
                    client.write(new Batch().put(Key.of(name), name));
                    assertArrayEquals(
                            name.getBytes(UTF_8),
                            client.getVerified(Key.of(name)).orElseThrow().value());
                }
            }
        }
    }
}
