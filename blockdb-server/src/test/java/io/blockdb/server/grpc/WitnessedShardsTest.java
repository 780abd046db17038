package io.blockdb.server.grpc;

import static io.blockdb.testing.Await.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.blockdb.proof.Bundle;
import io.blockdb.proof.Checkpoint;
import io.blockdb.proof.Receipt;
import io.blockdb.proof.ReceiptVerifier;
import io.blockdb.proof.WitnessPolicy;
import io.blockdb.server.http.fixtures.RunningServer;
import io.blockdb.server.http.fixtures.ShardedServers;
import io.blockdb.server.http.fixtures.WitnessServer;
import io.blockdb.v1.GetBundleRequest;
import io.blockdb.v1.GetBundleResponse;
import io.blockdb.v1.GetReceiptRequest;
import io.blockdb.v1.GetReceiptResponse;
import java.nio.file.Path;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Each member serves cosigned proofs and tiles of each shard, also if it does not lead or hold that one. */
@Tag("soak")
@Timeout(600)
class WitnessedShardsTest {
    private static final int SHARDS = 3;
    private static final int MEMBERS = 4;

    @Test
    void everyMemberServesEveryShard(@TempDir Path directory) throws Exception {
        try (WitnessServer witness = new WitnessServer(directory.resolve("witness"));
                ShardedServers cluster = new ShardedServers(directory, SHARDS, witness.settingsOfALog())) {
            String keys =
                    cluster.member(0).get("/api/v1/ledger/submission-keys").body();
            assertEquals(SHARDS, keys.lines().count());
            witness.register(keys);
            cluster.growTo(MEMBERS);
            assertFalse(IntStream.range(0, MEMBERS).allMatch(member -> cluster.holds(member, 1)));
            String id = cluster.member(0)
                    .post(
                            "/api/v1/batch",
                            IntStream.range(0, 20)
                                    .mapToObj(i -> "{\"key\":\"k" + i + "\",\"value\":\"v\"}")
                                    .collect(Collectors.joining(",", "{\"operations\":[", "]}")))
                    .field("tx_id");
            for (int member = 0; member < MEMBERS; member++) {
                RunningServer server = cluster.member(member);
                assertEquals(keys, server.get("/api/v1/ledger/submission-keys").body());
                check(server, id, WitnessPolicy.parse(witness.key()));
            }

            int leader = Integer.parseInt(
                    cluster.member(0).get("/cluster/status").field("leader").substring("node".length()));
            cluster.member(leader).close();
            RunningServer other = cluster.member((leader + 1) % MEMBERS);
            await(
                    "a write",
                    () -> other.post("/api/v1/tables", "{\"name\":\"later\"}").status() / 100 == 2);
            await(
                    "a cosignature under the next leader",
                    () -> other.get("/api/v1/receipt/later?table=_tables&witnessed=true")
                                    .status()
                            == 200);
        }
    }

    private static void check(RunningServer server, String id, WitnessPolicy policy) throws Exception {
        await(
                "cosignatures",
                () -> server.get("/api/v1/tx/" + id + "/receipt?witnessed=true").status() == 200);
        try (GrpcClient client = new GrpcClient(server.port())) {
            GetBundleRequest.Builder request =
                    GetBundleRequest.newBuilder().setTransactionId(id).setWitnessed(true);
            Bundle bundle = Bundle.parse(client.call(request, GetBundleResponse.parser())
                    .getBundleBytes()
                    .toByteArray());
            assertEquals(SHARDS, bundle.parts().size());
            for (Bundle.Part part : bundle.parts()) {
                Checkpoint checkpoint = Checkpoint.parse(part.outcome().checkpoint());
                assertEquals(1, policy.verify(checkpoint).size());
                assertEquals(
                        checkpoint,
                        ReceiptVerifier.verifyUnder(part.outcome(), checkpoint).checkpoint());
                String prefix = "/api/v1/tiles/" + checkpoint.origin().ledgerId();
                assertEquals(
                        checkpoint.origin(),
                        Checkpoint.parse(server.get(prefix + "/checkpoint").body())
                                .origin());
                for (String tile : new String[] {"/tile/0/000.p/", "/tile/entries/000.p/"}) {
                    assertEquals(
                            200,
                            server.get(prefix + tile + checkpoint.treeSize()).status());
                }
            }
            for (int i = 0; i < 20; i++) {
                GetReceiptRequest.Builder byKey = GetReceiptRequest.newBuilder()
                        .setKey(GrpcClient.bytes("k" + i))
                        .setWitnessed(true);
                Receipt receipt = Receipt.parse(
                        client.call(byKey, GetReceiptResponse.parser()).getReceipt());
                Checkpoint checkpoint = Checkpoint.parse(receipt.checkpoint());
                assertEquals(
                        'v', ReceiptVerifier.verifyUnder(receipt, checkpoint).value()[0]);
                assertEquals(1, policy.verify(checkpoint).size());
            }
        }
    }
}
